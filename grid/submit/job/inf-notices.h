#pragma once

#include "grid/submit/job/inf-job-host.h"
#include "libinfinity/views/inf-remedy.h"

/* A host chooses them, and the user must read them all in the question. */
#define INF_NOTICES_MAX_MISSED_PATHS 64
#define INF_NOTICES_MAX_MISSED_HOSTS 16

/**
 * InfNotices:
 * @text: (nullable): messages about the result, one per line
 * @missed_paths: what the program did not find, although this node has it; see #InfMissedPaths
 * @tolerated_paths: those that an array task has missed without failing, in any attempt
 * @missed_software: likewise
 * @missed_hosts: the internet host names that it tried to resolve without internet access
 * @not_found: the software that the program has reported as missing, although it succeeded
 * @remedy: a setting that the program has needed, according to its output
 *
 * What the user should hear about a run or a job, besides its outcome.
 */
typedef struct
{
  char *text;
  char **missed_paths;
  char **tolerated_paths;
  char **missed_software;
  char **missed_hosts;
  char **not_found;
  InfRemedyCode remedy;
} InfNotices;

extern const InfRecordType inf_notices_type;

void inf_notices_add (InfNotices *self, const char *line);
void inf_notices_add_all (InfNotices *self, const InfNotices *other);
void inf_notices_reset (InfNotices *self);

void inf_notices_add_missed (InfNotices *self, char **paths, char **software);
void inf_notices_add_tolerated (InfNotices *self, char **paths);
gboolean inf_notices_is_miss_tolerated (const InfNotices *self);
void inf_notices_add_missed_hosts (InfNotices *self, GBytes *lookups);
void inf_notices_add_not_found (InfNotices *self, const char *const *items);
void inf_notices_suggest (InfNotices *self, InfRemedyCode remedy);
void inf_notices_copy_not_found (InfNotices *self, const InfNotices *other);
void inf_notices_add_dropped_host (InfNotices *self, const InfJobHost *host);
void inf_notices_set_missing_bill (InfNotices *self, const InfJobHost *host,
                                   guint64 reserved_ucredits);
void inf_notices_remove_missing_bill (InfNotices *self, const InfJobHost *host);
