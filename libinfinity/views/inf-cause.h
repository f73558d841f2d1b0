#pragma once

#include "libinfinity/views/inf-remedy.h"

/* The meaning and the fields of each code are in docs/reference/exit-codes.md. */
typedef enum
{
  INF_CAUSE_NONE,

  /* The job cannot start. */
  INF_CAUSE_TOO_FEW_HOSTS,
  INF_CAUSE_TOO_MANY_RANKS,
  INF_CAUSE_NO_GPUS,
  INF_CAUSE_TOO_FEW_CREDITS,
  INF_CAUSE_RESERVED_BY_JOB,
  INF_CAUSE_RESERVED_FOR_HOST,
  INF_CAUSE_NEXT_ALLOWANCE,
  INF_CAUSE_HOSTS_BUSY,
  INF_CAUSE_GPUS_BUSY,
  INF_CAUSE_SLOTS_HELD,
  INF_CAUSE_BEHIND_EARLIER_JOBS,
  INF_CAUSE_ABOVE_MAX_COST,
  INF_CAUSE_AWAITING_JOB,
  INF_CAUSE_CANNOT_LAUNCH,
  INF_CAUSE_UNSUITABLE_INPUT,

  /* A host is unsuitable. */
  INF_CAUSE_OFFLINE,
  INF_CAUSE_NOT_HOSTING,
  INF_CAUSE_EXCLUDED,
  INF_CAUSE_OWN_NODE,
  INF_CAUSE_UNKNOWN_HOST,
  INF_CAUSE_FAILED_BEFORE,
  INF_CAUSE_CANNOT_REACH,
  INF_CAUSE_OLDER_RELEASE,
  INF_CAUSE_NEWER_RELEASE,
  INF_CAUSE_WRONG_ARCHITECTURE,
  INF_CAUSE_NO_OPEN_MPI,
  INF_CAUSE_WRONG_OPEN_MPI,
  INF_CAUSE_NOT_OFFERED,
  INF_CAUSE_NO_INTERNET,
  INF_CAUSE_RESTRICTED_INTERNET,
  INF_CAUSE_NO_SHARED_FOLDER,
  INF_CAUSE_TOO_EXPENSIVE,
  INF_CAUSE_OVERPRICED,
  INF_CAUSE_OVERBILLED,
  INF_CAUSE_TOO_FEW_SLOTS,
  INF_CAUSE_TOO_LITTLE_MEMORY,
  INF_CAUSE_TOO_FEW_GPUS,
  INF_CAUSE_TOO_LITTLE_GPU_MEMORY,

  /* The job is suspended, and why. */
  INF_CAUSE_SUSPENDED,
  INF_CAUSE_SLOTS_SUSPENDED,
  INF_CAUSE_HOST_PAUSED,
  INF_CAUSE_HOST_OUTSIDE_HOURS,
  INF_CAUSE_HOST_ON_BATTERY,
  INF_CAUSE_HOST_IN_USE,
  INF_CAUSE_HOST_ASLEEP,
  INF_CAUSE_MOVES_AT,
  INF_CAUSE_MOVES_WHEN_FREE,
  INF_CAUSE_MOVED,
  INF_CAUSE_SUSPENSION_TIMEOUT,

  /* The job failed. */
  INF_CAUSE_EXITED,
  INF_CAUSE_BAD_DATA,
  INF_CAUSE_IO_ERROR,
  INF_CAUSE_KILLED,
  INF_CAUSE_MISSING_SOFTWARE,
  INF_CAUSE_INCOMPATIBLE_PROGRAM,
  INF_CAUSE_TIME_LIMIT,
  INF_CAUSE_OUT_OF_MEMORY,
  INF_CAUSE_HOST_DIED,
  INF_CAUSE_LINK_LOST,
  INF_CAUSE_HOST_SILENT,
  INF_CAUSE_HOST_STOPPED,
  INF_CAUSE_HOST_REFUSED,
  INF_CAUSE_HOST_FORGOT,
  INF_CAUSE_HOST_ABORTED,
  INF_CAUSE_PLANNING_FAILED,
  INF_CAUSE_STAGING_FAILED,
  INF_CAUSE_CHECKING_FAILED,
  INF_CAUSE_LAUNCHING_FAILED,
  INF_CAUSE_COLLECTING_FAILED,
  INF_CAUSE_STAGING_TIMEOUT,
  INF_CAUSE_CHECKING_TIMEOUT,
  INF_CAUSE_LAUNCHING_TIMEOUT,
  INF_CAUSE_QUEUE_TIMEOUT,
  INF_CAUSE_DEPENDENCY_FAILED,
  INF_CAUSE_TASKS_FAILED,
  INF_CAUSE_TOO_MANY_FAILS,
  INF_CAUSE_FIRST_TASKS_FAILED,
  INF_CAUSE_TASK_FAILED,
  INF_CAUSE_TASK_STOPPED,
  INF_CAUSE_STEP_FAILED,
  INF_CAUSE_OUT_OF_CREDITS,
  INF_CAUSE_RESTARTED,
  INF_CAUSE_NODE_STOPPED,
  INF_CAUSE_NODE_FAILED,
  INF_CAUSE_SAVING_FAILED,
  INF_CAUSE_CANCELLED,
  INF_CAUSE_NO_OTHER_HOSTS,

  /* The job has another attempt. */
  INF_CAUSE_STARTS_AGAIN,
  INF_CAUSE_RESUMES,
  INF_N_CAUSES
} InfCauseCode;

typedef struct _InfCause InfCause;

/**
 * InfCause:
 * @host: the name of the host at fault
 * @phase: the name of the job's state at the time
 * @detail: an untrusted message from a host or this node, in English
 * @error_line: untrusted; the program's last line, if it was printed just before the end
 * @last_file: untrusted; without such a line, the relative path of the file that it wrote last
 * @advice: why missing software was not added, in English
 * @missing: the software that the program reported as missing
 * @unusable: (element-type InfUnusableHost): the rejected hosts; for a job, only the first few
 * @remedy: replaces the usual remedy for @code. It may apply to the program or path @program
 * @value: the new value for @remedy
 * @first: (nullable): the earlier cause that led to this one
 * @then: (nullable): a consequence of this cause, or why it could not be overcome
 *
 * Why a job waits, has failed or was cancelled. @code determines which members are used. Fill one
 * on the stack, and call inf_cause_copy() to retain or explain it.
 */
struct _InfCause
{
  InfCauseCode code;
  const char *host;
  const char *phase;
  const char *detail;
  const char *error_line;
  const char *last_file;
  const char *advice;
  gint32 status;
  gint32 signal;
  guint64 limit_us;
  gint64 time_unix_us;
  char **missing;

  guint32 found;
  guint32 requested;
  guint32 free_slots;
  guint32 total_slots;
  guint64 free_ucredits;
  guint64 needed_ucredits;
  guint64 price_ucredits;
  guint64 max_price_ucredits;
  guint64 memory_bytes;
  guint64 requested_bytes;
  const char *arch;
  const char *version;
  const char *needed;
  const char *program;
  const char *other;
  GPtrArray *unusable;
  guint32 n_more_unusable;

  InfRemedyCode remedy;
  guint64 value;
  InfCause *first;
  InfCause *then;
};

typedef struct
{
  const char *name;
  InfCause *cause;
} InfUnusableHost;

/**
 * InfCauseStyle:
 * @INF_CAUSE_STYLE_MESSAGE: like an error message
 * @INF_CAUSE_STYLE_DETAILED: a message that also lists the unusable hosts
 * @INF_CAUSE_STYLE_SENTENCE: a full sentence, for the apps
 * @INF_CAUSE_STYLE_SUMMARY: such a sentence without its error line, or else without its detail
 */
typedef enum
{
  INF_CAUSE_STYLE_MESSAGE,
  INF_CAUSE_STYLE_DETAILED,
  INF_CAUSE_STYLE_SENTENCE,
  INF_CAUSE_STYLE_SUMMARY,
} InfCauseStyle;

/* A field that points to a cause, or is %NULL. It is encoded as by inf_cause_to_variant(). */
#define INF_CAUSE(S, m) INF_MEMBER (S, m, inf_field_cause, INF_IS (S, m, InfCause *))
extern const InfFieldType inf_field_cause;

GVariant *inf_cause_to_variant (const InfCause *cause);
InfCause *inf_cause_from_variant (GVariant *value);
char *inf_cause_format_time (gint64 unix_us);
InfCause *inf_cause_copy (const InfCause *cause);
gboolean inf_cause_is (const InfCause *cause, InfCauseCode code);
gboolean inf_cause_is_suspension (const InfCause *cause);
const InfCause *inf_cause_get_root (const InfCause *cause);
InfRemedy *inf_cause_dup_remedy (const InfCause *cause);
char *inf_cause_explain (const InfCause *cause, InfCauseStyle style);
char *inf_cause_explain_suspension (const InfCause *cause, InfCauseStyle style);
char *inf_cause_list_unusable (const InfCause *cause, const char *separator);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCause, inf_record_unref)
