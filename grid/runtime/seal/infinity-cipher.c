/* infinity-cipher.so contains libgcrypt, because the job's root may not. infinity-seal.so loads it
 * only when an MPI library is about to use the network. */

#include "grid/runtime/seal/inf-aead.h"

#include <gcrypt.h>

/* These calls fail only for invalid arguments. Going on could send plaintext. */
static void
require (gcry_error_t error)
{
  if (error)
    abort ();
}

static InfAeadState *
create (void)
{
  gcry_cipher_hd_t state = NULL;

  gcry_cipher_open (&state, GCRY_CIPHER_AES128, GCRY_CIPHER_MODE_OCB, 0);
  return state;
}

static void
set_key (InfAeadState *state, const uint8_t key[INF_AEAD_KEY_BYTES])
{
  require (gcry_cipher_setkey (state, key, INF_AEAD_KEY_BYTES));
}

static void
encrypt (InfAeadState *state, const uint8_t nonce[INF_AEAD_NONCE_BYTES], void *to, const void *from,
         size_t size_bytes, uint8_t tag[INF_AEAD_TAG_BYTES])
{
  require (gcry_cipher_setiv (state, nonce, INF_AEAD_NONCE_BYTES));
  require (gcry_cipher_final (state));
  require (gcry_cipher_encrypt (state, to, size_bytes, from, size_bytes));
  require (gcry_cipher_gettag (state, tag, INF_AEAD_TAG_BYTES));
}

static bool
decrypt (InfAeadState *state, const uint8_t nonce[INF_AEAD_NONCE_BYTES], void *to, const void *from,
         size_t size_bytes, const uint8_t tag[INF_AEAD_TAG_BYTES])
{
  require (gcry_cipher_setiv (state, nonce, INF_AEAD_NONCE_BYTES));
  require (gcry_cipher_final (state));
  require (gcry_cipher_decrypt (state, to, size_bytes, from, size_bytes));
  return gcry_cipher_checktag (state, tag, INF_AEAD_TAG_BYTES) == 0;
}

/* Call it once, before other threads use the result. */
[[gnu::visibility ("default")]] const InfAead *
inf_aead_load (void)
{
  static const InfAead aead = { create, gcry_cipher_close, set_key, encrypt, decrypt };

  /* In FIPS mode, libgcrypt would look for the checksum of its own shared library. */
  gcry_control (GCRYCTL_NO_FIPS_MODE);
  gcry_check_version (NULL);
  gcry_control (GCRYCTL_DISABLE_SECMEM);
  gcry_control (GCRYCTL_INITIALIZATION_FINISHED);
  return &aead;
}
