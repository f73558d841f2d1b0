#pragma once

#include "tasks/inf-builtin-error.h"

#include <stddef.h>
#include <stdint.h>

/* A buffer for a response body. It uses memory for short bodies and an unnamed file for long
 * ones. */
typedef struct
{
  char *memory;
  size_t capacity_bytes;
  int fd; /* the temporary file; -1 while the body is in memory */
  uint64_t size_bytes;
} InfBodySpool;

void inf_body_spool_init (InfBodySpool *spool);
bool inf_body_spool_append (InfBodySpool *spool, const char *data, size_t size_bytes,
                            InfBuiltinError *error);
bool inf_body_spool_read (const InfBodySpool *spool, uint64_t offset, char *ret_data,
                          size_t size_bytes, InfBuiltinError *error);
void inf_body_spool_reset (InfBodySpool *spool);
void inf_body_spool_clear (InfBodySpool *spool);
