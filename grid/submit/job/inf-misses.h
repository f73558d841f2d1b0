#pragma once

#include "libinfinity/views/inf-remedy.h"

/* A host chooses them, and the user must read them all in the question. */
#define INF_MISSES_MAX_PATHS 64
#define INF_MISSES_MAX_HOSTS 16

/**
 * InfMisses:
 * @paths: what the program did not find, although this node has it; see #InfMissedPaths
 * @tolerated_paths: those that an array task has missed without failing, in any attempt
 * @software: likewise
 * @hosts: the internet host names that it tried to resolve without internet access
 * @not_found: the software that the program has reported as missing, although it succeeded
 * @remedy: a setting that the program has needed, according to its output
 *
 * What a program has looked for in vain. It leads to a remedy, or else to a notice.
 */
typedef struct
{
  char **paths;
  char **tolerated_paths;
  char **software;
  char **hosts;
  char **not_found;
  InfRemedyCode remedy;
} InfMisses;

extern const InfRecordType inf_misses_type;

void inf_misses_reset (InfMisses *self);

void inf_misses_add (InfMisses *self, char **paths, char **software);
void inf_misses_add_tolerated (InfMisses *self, char **paths);
gboolean inf_misses_is_tolerated (const InfMisses *self);
void inf_misses_add_hosts (InfMisses *self, GBytes *lookups);
void inf_misses_add_not_found (InfMisses *self, const char *const *items);
void inf_misses_suggest (InfMisses *self, InfRemedyCode remedy);
void inf_misses_add_all (InfMisses *self, const InfMisses *other);
