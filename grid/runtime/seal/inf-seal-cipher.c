#include "grid/runtime/seal/inf-seal-cipher.h"

#include <string.h>

static_assert (INF_AEAD_KEY_BYTES + INF_AEAD_NONCE_BYTES == INF_SEAL_KEY_BYTES);

/* Begins a connection, whose @key must be new. Returns false if there is no memory. */
bool
inf_seal_cipher_start (InfSealCipher *self, const InfAead *aead,
                       const uint8_t key[INF_SEAL_KEY_BYTES])
{
  inf_seal_cipher_clear (self);
  self->aead = aead;
  self->state = aead->create ();
  if (!self->state)
    return false;
  aead->set_key (self->state, key);
  memcpy (self->initialization_vector, key + INF_AEAD_KEY_BYTES, INF_AEAD_NONCE_BYTES);
  return true;
}

void
inf_seal_cipher_clear (InfSealCipher *self)
{
  if (self->state)
    self->aead->destroy (self->state);
  *self = (InfSealCipher){ 0 };
}

/* The numbers are masked with the initialization vector, as in TLS 1.3 (RFC 8446, 5.3). */
static void
make_nonce (const InfSealCipher *self, InfSealPart part, uint8_t nonce[INF_AEAD_NONCE_BYTES])
{
  memcpy (nonce, self->initialization_vector, INF_AEAD_NONCE_BYTES);
  for (size_t i = 0; i < sizeof self->n_records; i++)
    nonce[i] ^= (uint8_t)(self->n_records >> (8 * i));
  nonce[sizeof self->n_records] ^= (uint8_t)part;
}

/* Writes the ciphertext and then its tag. Call it once for each part of a record. */
void
inf_seal_cipher_encrypt (InfSealCipher *self, InfSealPart part, uint8_t *to, const void *from,
                         size_t size_bytes)
{
  uint8_t nonce[INF_AEAD_NONCE_BYTES];

  make_nonce (self, part, nonce);
  self->aead->encrypt (self->state, nonce, to, from, size_bytes, to + size_bytes);
}

/* @from: the ciphertext and then its tag. If they don't match, it returns false. */
bool
inf_seal_cipher_decrypt (InfSealCipher *self, InfSealPart part, void *to, const uint8_t *from,
                         size_t size_bytes)
{
  uint8_t nonce[INF_AEAD_NONCE_BYTES];

  make_nonce (self, part, nonce);
  return self->aead->decrypt (self->state, nonce, to, from, size_bytes, from + size_bytes);
}

/* Both ends derive the next key from the last, as in the Noise protocol (Perrin 2018, 4.2). */
static void
replace_key (InfSealCipher *self)
{
  uint8_t key[INF_AEAD_KEY_BYTES + INF_AEAD_TAG_BYTES] = { 0 };

  inf_seal_cipher_encrypt (self, INF_SEAL_PART_NEXT_KEY, key, key, INF_AEAD_KEY_BYTES);
  self->aead->set_key (self->state, key);
}

void
inf_seal_cipher_end_record (InfSealCipher *self)
{
  self->n_records++;
  if (self->n_records % INF_SEAL_RECORDS_PER_KEY == 0)
    replace_key (self);
}
