#include "libinfinity/views/inf-cause-code.h"

#include <glib/gi18n.h>

/* A cause is a dictionary with a `code`, which selects the other keys. Some keys have another type
 * for another code, so each code uses a subset of one field table. */

/* Marks a text and its plural for translation. */
#define NN_(singular, several) singular, .plural = several

const InfCauseRow inf_cause_rows[INF_N_CAUSES] = {
#define CAUSE(id, code_name, ...) [INF_CAUSE_##id] = { .name = code_name, __VA_ARGS__ },
#include "libinfinity/views/causes/inf-all.def"
#undef CAUSE
};

static const char *const code_names[INF_N_CAUSES + 1] = {
  [INF_CAUSE_NONE] = "",
#define CAUSE(id, code_name, ...) [INF_CAUSE_##id] = code_name,
#include "libinfinity/views/causes/inf-all.def"
#undef CAUSE
};

const char *const inf_severity_names[] = { "", "note", "warning", "error", NULL };
static const char *const topic_names[]
    = { "", "submission", "software", "checkpoint", "routine", NULL };

static const InfField unusable_host_fields[] = {
  { "name", INF_STRING (InfUnusableHost, name) },
  { "cause", INF_CAUSE (InfUnusableHost, cause), .min = 1 },
};

static const InfRecordType unusable_host_type
    = { "unusable host", INF_FIELDS (InfUnusableHost, unusable_host_fields) };

/* Any code may have such a field. It is omitted while it is unset, unless the code lists it. */
#define ANY INF_FIELD_OPTIONAL

const InfField inf_cause_fields[N_FIELDS] = {
  [CODE] = { "code", INF_ENUM (InfCause, code, code_names) },
  [SEVERITY] = { "severity", INF_ENUM (InfCause, severity, inf_severity_names), .flags = ANY },
  [TOPIC] = { "topic", INF_ENUM (InfCause, topic, topic_names), .flags = ANY },
  [HOST] = { "host", INF_STRING (InfCause, host) },
  [PHASE] = { "phase", INF_STRING (InfCause, phase), .flags = ANY },
  [STATUS] = { "status", INF_INT32 (InfCause, status) },
  [SIGNAL] = { "signal", INF_INT32 (InfCause, signal) },
  [DETAIL]
  = { "detail", INF_STRING (InfCause, detail), .max = 1000, .flags = ANY | INF_FIELD_SANITIZED },
  [ADVICE]
  = { "advice", INF_STRING (InfCause, advice), .max = 1000, .flags = ANY | INF_FIELD_SANITIZED },
  [LIMIT] = { "us", INF_UINT64 (InfCause, limit_us), .unit = INF_UNIT_MICROSECONDS },
  [DURATION] = { "duration-us", INF_UINT64 (InfCause, duration_us), .unit = INF_UNIT_MICROSECONDS },
  [MISSING] = { "missing", INF_STRV (InfCause, missing), .flags = ANY },
  [FOUND] = { "found", INF_UINT32 (InfCause, found) },
  [FREE_SLOTS] = { "free", INF_UINT32 (InfCause, free_slots) },
  [TOTAL_SLOTS] = { "total", INF_UINT32 (InfCause, total_slots) },
  [REQUESTED] = { "requested", INF_UINT32 (InfCause, requested) },
  [FREE_CREDITS] = { "free", INF_UINT64 (InfCause, free_ucredits), .unit = INF_UNIT_MICROCREDITS },
  [NEEDED_CREDITS]
  = { "needed", INF_UINT64 (InfCause, needed_ucredits), .unit = INF_UNIT_MICROCREDITS },
  [PRICE] = { "price", INF_UINT64 (InfCause, price_ucredits), .unit = INF_UNIT_MICROCREDITS },
  [MAX_PRICE]
  = { "max-price", INF_UINT64 (InfCause, max_price_ucredits), .unit = INF_UNIT_MICROCREDITS },
  [MEMORY] = { "bytes", INF_UINT64 (InfCause, memory_bytes), .unit = INF_UNIT_BYTES },
  [REQUESTED_MEMORY]
  = { "requested", INF_UINT64 (InfCause, requested_bytes), .unit = INF_UNIT_BYTES },
  [ARCH] = { "arch", INF_STRING (InfCause, arch) },
  [VERSION] = { "version", INF_STRING (InfCause, version) },
  [NEEDED] = { "needed", INF_STRING (InfCause, needed) },
  [PROGRAM] = { "program", INF_STRING (InfCause, program), .flags = ANY },
  [OTHER] = { "other", INF_STRING (InfCause, other), .flags = ANY },
  [UNUSABLE] = { "unusable", INF_LIST (InfCause, unusable, unusable_host_type) },
  [MORE_UNUSABLE] = { "unusable-more", INF_UINT32 (InfCause, n_more_unusable) },
  [REMEDY] = { "try", INF_ENUM (InfCause, remedy, inf_remedy_names), .flags = ANY },
  [VALUE] = { "value", INF_UINT64 (InfCause, value), .flags = ANY },
  [SETTINGS] = { "settings", INF_DICTIONARY (InfCause, settings), .flags = ANY },
  [FIRST] = { "first", INF_CAUSE (InfCause, first), .min = 1, .flags = INF_FIELD_NULLABLE },
  [THEN] = { "then", INF_CAUSE (InfCause, then), .min = 1, .flags = ANY | INF_FIELD_NULLABLE },
  [BECAUSE] = { "because", INF_CAUSE (InfCause, because), .flags = ANY },
  [ERROR_LINE] = { "error-line", INF_STRING (InfCause, error_line), .max = 300,
                   .flags = ANY | INF_FIELD_SANITIZED },
  [TIME] = { "time", INF_INT64 (InfCause, time_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS },
  [LAST_FILE] = { "last-file", INF_STRING (InfCause, last_file), .max = 300,
                  .flags = ANY | INF_FIELD_SANITIZED },
  [PATHS] = { "paths", INF_STRV (InfCause, paths), .max = G_MAXINT32, .flags = ANY },
  [MORE_PATHS] = { "paths-more", INF_UINT32 (InfCause, n_more_paths), .flags = ANY },
  [TARGETS] = { "targets", INF_STRV (InfCause, targets), .max = G_MAXINT32 },
  [JOB] = { "job", INF_STRING (InfCause, job) },
  [DIRECTORY] = { "directory", INF_STRING (InfCause, directory) },
  [OTHER_DIRECTORY] = { "other-directory", INF_STRING (InfCause, other_directory) },
  [TEXT] = { "text", INF_STRING (InfCause, text), .max = G_MAXINT32 },
};

const InfRecordType inf_cause_type = { "cause", INF_FIELDS (InfCause, inf_cause_fields) };

/* Returns whether the row of @code lists @field. */
bool
inf_cause_code_has_field (InfCauseCode code, InfCauseField field)
{
  for (const InfCauseField *listed = inf_cause_rows[code].fields; *listed != CODE; listed++)
    if (*listed == field)
      return true;
  return false;
}
