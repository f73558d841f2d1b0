#pragma once

#include "grid/runtime/seal/inf-aead.h"
#include "grid/runtime/seal/inf-seal-protocol.h"

/* A record is a header, a body and a trailer:
 *
 *   size of the data (4 bytes, little-endian), tag | data, tag | a zero byte
 *
 * The size has its own tag, so that a changed one cannot make the reader wait forever. */
#define INF_SEAL_HEADER_BYTES (sizeof (uint32_t) + INF_AEAD_TAG_BYTES)
#define INF_SEAL_TRAILER_BYTES 1
#define INF_SEAL_OVERHEAD_BYTES                                                                    \
  (INF_SEAL_HEADER_BYTES + INF_AEAD_TAG_BYTES + INF_SEAL_TRAILER_BYTES)
/* Linux passes TCP's data down in packets of up to 45 Ethernet segments. A record fills two. */
#define INF_SEAL_MAX_RECORD_BYTES (2 * 45 * 1448)
#define INF_SEAL_MAX_DATA_BYTES (INF_SEAL_MAX_RECORD_BYTES - INF_SEAL_OVERHEAD_BYTES)

/* That is under 2^34 blocks. OCB allows 2^48 for one key (RFC 7253, 5). */
#define INF_SEAL_RECORDS_PER_KEY (1 << 20)

/* What is being encrypted. Each has its own nonce. */
typedef enum
{
  INF_SEAL_PART_HEADER,
  INF_SEAL_PART_BODY,
  INF_SEAL_PART_NEXT_KEY,
} InfSealPart;

/* The key and the nonces of one direction of a connection. It starts as zeros. */
typedef struct
{
  const InfAead *aead;
  InfAeadState *state;
  uint8_t initialization_vector[INF_AEAD_NONCE_BYTES];
  uint64_t n_records;
} InfSealCipher;

[[nodiscard]] bool inf_seal_cipher_start (InfSealCipher *cipher, const InfAead *aead,
                                          const uint8_t key[INF_SEAL_KEY_BYTES]);
void inf_seal_cipher_clear (InfSealCipher *cipher);
void inf_seal_cipher_encrypt (InfSealCipher *cipher, InfSealPart part, uint8_t *to,
                              const void *from, size_t size_bytes);
[[nodiscard]] bool inf_seal_cipher_decrypt (InfSealCipher *cipher, InfSealPart part, void *to,
                                            const uint8_t *from, size_t size_bytes);
void inf_seal_cipher_end_record (InfSealCipher *cipher);
