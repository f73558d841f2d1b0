#pragma once

#include "common/record/inf-record.h"

/* The meaning of each code is in docs/reference/messages.md. */
typedef enum
{
  INF_REMEDY_NONE,

  /* A setting of the job changes; see inf_remedy_dup_settings(). */
  INF_REMEDY_SLOTS,
  INF_REMEDY_NODES,
  INF_REMEDY_RANKS,
  INF_REMEDY_MAX_PRICE,
  INF_REMEDY_MEMORY,
  INF_REMEDY_TIME_LIMIT,
  INF_REMEDY_RETRIES,
  INF_REMEDY_SEPARATE_FOLDERS,
  INF_REMEDY_WORKFLOW,
  INF_REMEDY_REQUEST_INTERNET,
  INF_REMEDY_FIT,

  /* The user must edit the job. */
  INF_REMEDY_COMMAND,
  INF_REMEDY_PROGRAM,
  INF_REMEDY_CPUS_PER_RANK,
  INF_REMEDY_HOSTS,
  INF_REMEDY_INTERNET,
  INF_REMEDY_NO_GPUS,
  INF_REMEDY_OTHER_GPU,
  INF_REMEDY_NAME_SOFTWARE,
  INF_REMEDY_SMALLER_JOB,

  /* The job stays as it is, but something else must change first. */
  INF_REMEDY_NETWORK,
  INF_REMEDY_MORE_HOSTS,
  INF_REMEDY_CREDITS,
  INF_REMEDY_FIX,

  /* The job runs again as it is. */
  INF_REMEDY_REPEAT,
  INF_REMEDY_ACCEPT_PRICES,
  INF_REMEDY_LEAVE_HOST,
  INF_REMEDY_SAVE,

  /* It runs again with paths that a host has named, once the user has approved them. */
  INF_REMEDY_SEND_FILES,
  INF_REMEDY_SEND_FOLDERS,
  INF_REMEDY_SEND_SOFTWARE,
  INF_N_REMEDIES
} InfRemedyCode;

/**
 * InfRemedy:
 *
 * The one thing that the user can do about a job or a plan. The command line prints it as a hint,
 * and the client app shows it as a button. The table in inf-remedy.c describes the members.
 */
typedef struct
{
  InfRemedyCode code;
  guint64 value;
  char **names;
  gboolean is_retry;
  char **repeated;
  GVariant *settings;
} InfRemedy;

extern const char *const inf_remedy_names[]; /* ends with NULL */
extern const InfRecordType inf_remedy_type;

bool inf_remedy_has_settings (const InfRemedy *remedy);
GVariant *inf_remedy_dup_settings (const InfRemedy *remedy);
gboolean inf_remedy_needs_edit (const InfRemedy *remedy);
gboolean inf_remedy_sends_more (const InfRemedy *remedy);
char *inf_remedy_list_paths (const InfRemedy *remedy);
char *inf_remedy_list_repeated (const InfRemedy *remedy);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRemedy, inf_record_unref)
