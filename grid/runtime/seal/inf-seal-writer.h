#pragma once

#include "grid/runtime/seal/inf-seal-cipher.h"
#include "grid/runtime/seal/inf-seal-cursor.h"

/**
 * InfSealWriter:
 *
 * Turns data into records. It does no I/O.
 *
 * A record is sealed once, and kept until it has been sent. Meanwhile its last byte of data is
 * *held back*: it counts as not written, so the program polls and offers it again.
 */
typedef struct
{
  InfSealCipher cipher;
  size_t sent_bytes;
  size_t record_bytes; /* 0 between records */
  const uint8_t *held_address;
  uint8_t held_byte;
  uint8_t record[INF_SEAL_MAX_RECORD_BYTES];
} InfSealWriter;

[[nodiscard]] bool inf_seal_writer_start (InfSealWriter *writer, const InfAead *aead,
                                          const uint8_t key[INF_SEAL_KEY_BYTES]);
bool inf_seal_writer_is_continued_by (const InfSealWriter *writer, InfSealCursor data);
struct iovec inf_seal_writer_prepare (InfSealWriter *writer, InfSealCursor *data);
void inf_seal_writer_advance (InfSealWriter *writer, InfSealCursor *data, size_t sent_bytes);
