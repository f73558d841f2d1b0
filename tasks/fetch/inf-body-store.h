#pragma once

#include "tasks/fetch/inf-body-spool.h"
#include "tasks/fetch/inf-fetch-options.h"
#include "tasks/inf-output-file.h"

/* The place of one body in the spool of an InfBodyStore. */
typedef struct
{
  uint32_t index; /* the position of its URL in the list */
  uint64_t offset;
  uint64_t size_bytes;
} InfStoredBody;

/* Saves one rank's bodies, one after the other: as files for --remote-name, and in a spool for
 * --stdout. It must not be moved. */
typedef struct
{
  const InfFetchOptions *options;
  InfOutputFile file; /* the current or last file */
  InfBodySpool spool;
  InfStoredBody *bodies;
  size_t n_bodies;
  size_t capacity;
} InfBodyStore;

void inf_body_store_init (InfBodyStore *store, const InfFetchOptions *options);
void inf_body_store_clear (InfBodyStore *store);
bool inf_body_store_is_used (const InfBodyStore *store);

bool inf_body_store_begin (InfBodyStore *store, uint32_t index, const char *file_name,
                           InfBuiltinError *error);
bool inf_body_store_add (InfBodyStore *store, const char *data, size_t size_bytes,
                         InfBuiltinError *error);
bool inf_body_store_end (InfBodyStore *store, InfBuiltinError *error);
