#pragma once

#include <stdint.h>

/* The path of the #InfLookupTable inside the sandbox. */
#define INF_LOOKUP_TABLE_PATH "/infinity/lookups"
/* Longer paths are not recorded. The size includes the NUL. */
#define INF_LOOKUP_MAX_PATH_BYTES 1024
#define INF_LOOKUP_MAX_TEXT_BYTES (512 * 1024)
/* A program that probes a million names in one folder must not crowd out the other folders. */
#define INF_LOOKUP_MAX_MISSES_IN_FOLDER 200
/* Precedes a host name in the text. The slash makes all host names count as one folder. */
#define INF_LOOKUP_HOST_PREFIX "host:/"
/* Takes the place of a path's first slash until an array task succeeds without that path. */
#define INF_LOOKUP_UNTOLERATED '!'
/* Keeps a stray write to the table from failing the job. */
#define INF_LOOKUP_CONFLICT_TAG UINT64_C (0x6d6d617000000000)
#define INF_LOOKUP_N_SLOTS 16384
#define INF_LOOKUP_N_ACCESSES 262144

/**
 * InfLookupTable:
 * @text_bytes: how much of @text is reserved; may exceed its size
 * @n_misses: the number of paths in @text, by the hash of their folder
 * @hashes: a hash set of the paths in @text; 0 marks a free slot
 * @text: absolute paths that were not found, each followed by a NUL. A process that is killed while
 *   it adds one leaves more NULs. The paths may contain "." and "..". Between them are the host
 *   names that were not resolved, each after %INF_LOOKUP_HOST_PREFIX. See also
 *   %INF_LOOKUP_UNTOLERATED
 * @misses: for each of @hashes, where the path is in @text, and the last task that missed it
 * @task_number: counts the array tasks that have started in the sandbox
 * @accesses: what the current task did first with each file; see inf-first-access.c
 * @mapping_conflicts: 0, or %INF_LOOKUP_CONFLICT_TAG plus the number of refused mappings; see
 *   inf-mapping-lock.h
 *
 * A file in memory that all processes of a sandbox map and update without locks. It starts as all
 * zero. The job can write anything to it.
 */
typedef struct
{
  _Atomic uint32_t text_bytes;
  _Atomic uint8_t n_misses[INF_LOOKUP_N_SLOTS];
  _Atomic uint32_t hashes[INF_LOOKUP_N_SLOTS];
  char text[INF_LOOKUP_MAX_TEXT_BYTES];
  struct
  {
    _Atomic uint32_t start;
    _Atomic uint32_t task_number;
  } misses[INF_LOOKUP_N_SLOTS];
  _Atomic uint32_t task_number;
  _Atomic uint64_t accesses[INF_LOOKUP_N_ACCESSES];
  _Atomic uint64_t mapping_conflicts;
} InfLookupTable;
