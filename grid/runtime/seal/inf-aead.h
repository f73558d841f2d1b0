#pragma once

#include <stddef.h>
#include <stdint.h>

#define INF_AEAD_KEY_BYTES 16
#define INF_AEAD_NONCE_BYTES 12
#define INF_AEAD_TAG_BYTES 16

typedef struct gcry_cipher_handle InfAeadState;

/**
 * InfAead:
 * @create: returns a state without a key, or %NULL if there is no memory
 * @encrypt: @to may equal @from
 * @decrypt: likewise. It writes to @to even if the tag is wrong, and then returns %FALSE
 *
 * The functions of infinity-cipher.so: AES-128-OCB (RFC 7253).
 */
typedef struct
{
  InfAeadState *(*create) (void);
  void (*destroy) (InfAeadState *state);
  void (*set_key) (InfAeadState *state, const uint8_t key[INF_AEAD_KEY_BYTES]);
  void (*encrypt) (InfAeadState *state, const uint8_t nonce[INF_AEAD_NONCE_BYTES], void *to,
                   const void *from, size_t size_bytes, uint8_t tag[INF_AEAD_TAG_BYTES]);
  bool (*decrypt) (InfAeadState *state, const uint8_t nonce[INF_AEAD_NONCE_BYTES], void *to,
                   const void *from, size_t size_bytes, const uint8_t tag[INF_AEAD_TAG_BYTES]);
} InfAead;

const InfAead *inf_aead_load (void);
