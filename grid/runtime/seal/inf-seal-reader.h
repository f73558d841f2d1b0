#pragma once

#include "grid/runtime/seal/inf-seal-cipher.h"
#include "grid/runtime/seal/inf-seal-cursor.h"

/*  HEADER → BODY → DATA → TRAILER → HEADER …
 *     └───────┴──────────────┴────→ DAMAGED */
typedef enum
{
  INF_SEAL_READER_HEADER,
  INF_SEAL_READER_BODY,
  INF_SEAL_READER_DATA, /* the body is authentic, and part of it waits for the program */
  INF_SEAL_READER_TRAILER,
  INF_SEAL_READER_DAMAGED,
} InfSealReaderState;

/**
 * InfSealReader:
 *
 * Turns records into data. It does no I/O.
 *
 * It never asks for the trailer of a record until the program has space for all of its data. So the
 * socket stays readable while data waits here, and poll() and epoll need no emulation.
 */
typedef struct
{
  InfSealCipher cipher;
  InfSealReaderState state;
  size_t data_bytes; /* what the current record has not delivered yet */
  size_t start;      /* the part of @buffer that is in use */
  size_t end;
  /* A full buffer ends with the next header, so a stream of full records is never moved. */
  uint8_t buffer[INF_SEAL_MAX_RECORD_BYTES];
} InfSealReader;

[[nodiscard]] bool inf_seal_reader_start (InfSealReader *reader, const InfAead *aead,
                                          const uint8_t key[INF_SEAL_KEY_BYTES]);
[[nodiscard]] bool inf_seal_reader_deliver (InfSealReader *reader, InfSealCursor *space);
struct iovec inf_seal_reader_prepare (InfSealReader *reader, size_t space_bytes);
void inf_seal_reader_advance (InfSealReader *reader, size_t received_bytes);
bool inf_seal_reader_is_within_record (const InfSealReader *reader);
