#pragma once

#include "tasks/inf-task-error.h"

#include <stddef.h>
#include <stdint.h>
#include <time.h>
#include <zlib.h>

#define INF_WARC_PATH_SIZE 64

/* A file of answers as servers gave them, one gzip member each (ISO 28500:2017, WARC 1.1). */
typedef struct
{
  int fd; /* -1: none */
  char path[INF_WARC_PATH_SIZE];
  off_t whole_bytes; /* up to the end of the last whole record */
  z_stream packer;
  unsigned char packed[1 << 16];
} InfWarc;

/* What stands above an answer. */
typedef struct
{
  const char *url;
  struct timespec date; /* when it was asked for */
  const char *head;     /* with its empty line */
  size_t head_size_bytes;
  uint64_t body_size_bytes;
  const char *block_sha256; /* in hexadecimal, of head and body */
  const char *payload_sha256;
} InfWarcResponse;

bool inf_warc_open (InfWarc *warc, const char *stem, const char *software, InfTaskError *error);
void inf_warc_close (InfWarc *warc);

bool inf_warc_begin_response (InfWarc *warc, const InfWarcResponse *response, InfTaskError *error);
bool inf_warc_add (InfWarc *warc, const char *data, size_t size_bytes, InfTaskError *error);
bool inf_warc_end_record (InfWarc *warc, InfTaskError *error);
