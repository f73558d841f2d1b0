#pragma once

#include "tasks/inf-task-error.h"

#include <stddef.h>
#include <stdint.h>

/* A body that is being received: in memory while it is short, in a file without a name beyond. */
typedef struct
{
  char *memory;
  size_t capacity_bytes;
  int fd; /* -1: none */
  uint64_t size_bytes;
} InfBodySpool;

void inf_body_spool_init (InfBodySpool *spool);
bool inf_body_spool_append (InfBodySpool *spool, const char *data, size_t size_bytes,
                            InfTaskError *error);
bool inf_body_spool_read (const InfBodySpool *spool, uint64_t offset, char *ret_data,
                          size_t size_bytes, InfTaskError *error);
void inf_body_spool_reset (InfBodySpool *spool);
void inf_body_spool_clear (InfBodySpool *spool);
