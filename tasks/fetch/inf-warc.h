#pragma once

#include "tasks/inf-task-error.h"

#include <stddef.h>
#include <stdint.h>
#include <time.h>
#include <zlib.h>

#define INF_WARC_PATH_SIZE 64

/* A WARC 1.1 archive (ISO 28500:2017) of HTTP responses, with one gzip member per record. */
typedef struct
{
  int fd; /* -1 if not open */
  char path[INF_WARC_PATH_SIZE];
  off_t whole_bytes; /* the end of the last complete record */
  z_stream deflater;
  unsigned char compressed[1 << 16];
} InfWarc;

/* The metadata of a response record. */
typedef struct
{
  const char *url;
  struct timespec date; /* the time of the request */
  const char *head;     /* status line and headers, with the final empty line */
  size_t head_size_bytes;
  uint64_t body_size_bytes;
  const char *block_sha256; /* hexadecimal SHA-256 of the headers and body */
  const char *payload_sha256;
} InfWarcResponse;

bool inf_warc_open (InfWarc *warc, const char *stem, const char *software, InfTaskError *error);
void inf_warc_close (InfWarc *warc);

bool inf_warc_begin_response (InfWarc *warc, const InfWarcResponse *response, InfTaskError *error);
bool inf_warc_add (InfWarc *warc, const char *data, size_t size_bytes, InfTaskError *error);
bool inf_warc_end_record (InfWarc *warc, InfTaskError *error);
