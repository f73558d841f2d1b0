#include "libinfinity/views/inf-cause.h"

#include "common/inf-credits.h"
#include "common/inf-display.h"
#include "common/inf-quantity.h"

#include <glib/gi18n.h>
#include <string.h>

/* A cause is a dictionary with a `code`, which selects the other keys. Some keys have another type
 * for another code, so each code uses a subset of one field table. Its text refers to those fields
 * as {name}. Only the apps select a text domain, so other programs get the English text. */

#define MAX_DEPTH 8

static const InfField unusable_host_fields[] = {
  { "name", INF_STRING (InfUnusableHost, name) },
  { "cause", INF_CAUSE (InfUnusableHost, cause), .min = 1 },
};

static const InfRecordType unusable_host_type
    = { "unusable host", INF_FIELDS (InfUnusableHost, unusable_host_fields) };

/* One bit for each row of the field table, in the same order. */
enum
{
  HOST = 1 << 0,
  PHASE = 1 << 1,
  STATUS = 1 << 2,
  SIGNAL = 1 << 3,
  DETAIL = 1 << 4,
  ADVICE = 1 << 5,
  LIMIT = 1 << 6,
  MISSING = 1 << 7,
  FOUND = 1 << 8,
  FREE_SLOTS = 1 << 9,
  TOTAL_SLOTS = 1 << 10,
  REQUESTED = 1 << 11,
  FREE_CREDITS = 1 << 12,
  NEEDED_CREDITS = 1 << 13,
  PRICE = 1 << 14,
  MAX_PRICE = 1 << 15,
  MEMORY = 1 << 16,
  REQUESTED_MEMORY = 1 << 17,
  ARCH = 1 << 18,
  VERSION = 1 << 19,
  NEEDED = 1 << 20,
  PROGRAM = 1 << 21,
  OTHER = 1 << 22,
  UNUSABLE = 1 << 23,
  MORE_UNUSABLE = 1 << 24,
  REMEDY = 1 << 25,
  VALUE = 1 << 26,
  FIRST = 1 << 27,
  THEN = 1 << 28,
  ERROR_LINE = 1 << 29,
  TIME = 1 << 30,
  LAST_FILE = (int)(1u << 31),

  SHORTAGE = FOUND | REQUESTED | UNUSABLE | MORE_UNUSABLE,
  LOSS = HOST | PHASE | DETAIL,
  /* Any code may have these fields. They are omitted if they are unset. */
  OPTIONAL = PHASE | DETAIL | ADVICE | MISSING | PROGRAM | OTHER | REMEDY | VALUE | THEN
             | ERROR_LINE | LAST_FILE,
};

static const InfField fields[] = {
  { "host", INF_STRING (InfCause, host) },
  { "phase", INF_STRING (InfCause, phase) },
  { "status", INF_INT32 (InfCause, status) },
  { "signal", INF_INT32 (InfCause, signal) },
  { "detail", INF_STRING (InfCause, detail), .max = 1000, .flags = INF_FIELD_SANITIZED },
  { "advice", INF_STRING (InfCause, advice), .max = 1000, .flags = INF_FIELD_SANITIZED },
  { "us", INF_UINT64 (InfCause, limit_us), .unit = INF_UNIT_MICROSECONDS },
  { "missing", INF_STRV (InfCause, missing) },
  { "found", INF_UINT32 (InfCause, found) },
  { "free", INF_UINT32 (InfCause, free_slots) },
  { "total", INF_UINT32 (InfCause, total_slots) },
  { "requested", INF_UINT32 (InfCause, requested) },
  { "free", INF_UINT64 (InfCause, free_ucredits), .unit = INF_UNIT_MICROCREDITS },
  { "needed", INF_UINT64 (InfCause, needed_ucredits), .unit = INF_UNIT_MICROCREDITS },
  { "price", INF_UINT64 (InfCause, price_ucredits), .unit = INF_UNIT_MICROCREDITS },
  { "max-price", INF_UINT64 (InfCause, max_price_ucredits), .unit = INF_UNIT_MICROCREDITS },
  { "bytes", INF_UINT64 (InfCause, memory_bytes), .unit = INF_UNIT_BYTES },
  { "requested", INF_UINT64 (InfCause, requested_bytes), .unit = INF_UNIT_BYTES },
  { "arch", INF_STRING (InfCause, arch) },
  { "version", INF_STRING (InfCause, version) },
  { "needed", INF_STRING (InfCause, needed) },
  { "program", INF_STRING (InfCause, program) },
  { "other", INF_STRING (InfCause, other) },
  { "unusable", INF_LIST (InfCause, unusable, unusable_host_type) },
  { "unusable-more", INF_UINT32 (InfCause, n_more_unusable) },
  { "try", INF_ENUM (InfCause, remedy, inf_remedy_names) },
  { "value", INF_UINT64 (InfCause, value) },
  { "first", INF_CAUSE (InfCause, first), .min = 1, .flags = INF_FIELD_NULLABLE },
  { "then", INF_CAUSE (InfCause, then), .min = 1, .flags = INF_FIELD_NULLABLE },
  { "error-line", INF_STRING (InfCause, error_line), .max = 300, .flags = INF_FIELD_SANITIZED },
  { "time", INF_INT64 (InfCause, time_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS },
  { "last-file", INF_STRING (InfCause, last_file), .max = 300, .flags = INF_FIELD_SANITIZED },
};

G_STATIC_ASSERT ((guint)LAST_FILE == 1u << (G_N_ELEMENTS (fields) - 1));

static const InfRecordType cause_type = { "cause", INF_FIELDS (InfCause, fields) };

typedef struct
{
  const char *name;
  guint fields;
  const char *text;
  const char *alternative; /* see wants_alternative() */
} Code;

static const Code codes[INF_N_CAUSES] = {
  /* Translators: this and the next texts say why a job waits or has failed. The first letter and
   * the period are added. Don't translate the names in braces. */
  [INF_CAUSE_TOO_FEW_HOSTS]
  = { "too-few-hosts", SHORTAGE, N_ ("not enough hosts: {found} of {requested} available") },
  [INF_CAUSE_TOO_MANY_RANKS]
  = { "too-many-ranks", SHORTAGE, N_ ("not enough free cores: {found} of {requested} available") },
  [INF_CAUSE_NO_GPUS]
  = { "no-gpus", SHORTAGE,
      N_ ("no host shares enough suitable GPUs: at most {found}, {requested} needed"),
      N_ ("no host shares a suitable GPU") },
  [INF_CAUSE_TOO_FEW_CREDITS]
  = { "too-few-credits", FREE_CREDITS | NEEDED_CREDITS | PRICE,
      N_ ("not enough credits: {free} available, {needed} needed to start ({price} per second)") },
  [INF_CAUSE_RESERVED_BY_JOB]
  = { "reserved-by-job", OTHER | TIME,
      N_ ("job {other} has reserved credits until it ends, by about {time}"),
      N_ ("job {other} has reserved credits until it ends") },
  [INF_CAUSE_RESERVED_FOR_HOST]
  = { "reserved-for-host", HOST | OTHER | TIME,
      N_ ("job {other} has reserved credits until its lost host {host} returns, or until {time}") },
  [INF_CAUSE_NEXT_ALLOWANCE]
  = { "next-allowance", TIME, N_ ("the next daily allowance is due by {time}") },
  [INF_CAUSE_HOSTS_BUSY]
  = { "hosts-busy", SHORTAGE,
      N_ ("other jobs or the owners are using the cores or memory that this job needs") },
  [INF_CAUSE_GPUS_BUSY]
  = { "gpus-busy", SHORTAGE, N_ ("the hosts with GPUs are busy, paused or offline") },
  [INF_CAUSE_SLOTS_HELD] = { "slots-held", OTHER | PROGRAM | TIME,
                             N_ ("waiting for {other}'s {program}, which ends by {time}"),
                             N_ ("waiting for {other}'s {program}, which is suspended") },
  [INF_CAUSE_BEHIND_EARLIER_JOBS]
  = { "behind-earlier-jobs", 0, N_ ("earlier jobs get the next free cores") },
  [INF_CAUSE_ABOVE_MAX_COST] = { "above-max-cost", FREE_CREDITS | NEEDED_CREDITS | OTHER,
                                 N_ ("the hosts would cost up to {needed} credits, but the job's "
                                     "maximum cost leaves {free} for this attempt") },
  [INF_CAUSE_CANNOT_LAUNCH] = { "cannot-launch", DETAIL, N_ ("this node cannot launch jobs") },
  [INF_CAUSE_UNSUITABLE_INPUT]
  = { "unsuitable-input", OTHER | DETAIL,
      N_ ("input '{other}' is not a text file in this task's format") },
  /* Translators: this and the next texts follow the name of a node and a colon */
  [INF_CAUSE_OFFLINE] = { "offline", 0, N_ ("offline") },
  [INF_CAUSE_NOT_HOSTING] = { "not-hosting", 0, N_ ("not accepting jobs"), N_ ("paused") },
  [INF_CAUSE_EXCLUDED] = { "excluded", 0, N_ ("excluded") },
  [INF_CAUSE_OWN_NODE]
  = { "own-node", 0, N_ ("your own node, used only if you name it as a host") },
  [INF_CAUSE_UNKNOWN_HOST] = { "unknown-host", 0, N_ ("unknown or removed node") },
  [INF_CAUSE_FAILED_BEFORE] = { "failed-before", 0, N_ ("refused or failed this job earlier") },
  [INF_CAUSE_CANNOT_REACH] = { "cannot-reach", OTHER, N_ ("cannot reach {other}") },
  [INF_CAUSE_OLDER_RELEASE]
  = { "older-release", 0, N_ ("runs an older release of Infinity, update that node") },
  [INF_CAUSE_NEWER_RELEASE]
  = { "newer-release", 0, N_ ("runs a newer release of Infinity, update this node") },
  [INF_CAUSE_WRONG_ARCHITECTURE]
  = { "wrong-architecture", ARCH | NEEDED, N_ ("architecture is {arch}, {needed} needed") },
  [INF_CAUSE_NO_OPEN_MPI] = { "no-open-mpi", 0, N_ ("Open MPI is not installed") },
  [INF_CAUSE_WRONG_OPEN_MPI]
  = { "wrong-open-mpi", VERSION | NEEDED, N_ ("has Open MPI {version}, {needed} needed") },
  [INF_CAUSE_NOT_OFFERED] = { "not-offered", PROGRAM, N_ ("does not offer '{program}'") },
  [INF_CAUSE_NO_INTERNET] = { "no-internet", 0, N_ ("does not allow internet access") },
  [INF_CAUSE_RESTRICTED_INTERNET]
  = { "restricted-internet", 0, N_ ("allows access to only some internet hosts") },
  [INF_CAUSE_NO_SHARED_FOLDER] = { "no-shared-folder", 0, N_ ("does not support a shared folder") },
  [INF_CAUSE_TOO_EXPENSIVE] = { "too-expensive", PRICE | MAX_PRICE,
                                N_ ("costs {price} per second, your limit is {max-price}") },
  [INF_CAUSE_OVERPRICED]
  = { "overpriced", PRICE, N_ ("costs {price} per second, over ten times the usual price") },
  [INF_CAUSE_OVERBILLED]
  = { "overbilled", 0, N_ ("has overbilled you, used only if you name it as a host") },
  [INF_CAUSE_TOO_FEW_SLOTS] = { "too-few-slots", FREE_SLOTS | TOTAL_SLOTS | REQUESTED,
                                N_ ("{free} of {total} cores free, {requested} needed") },
  [INF_CAUSE_TOO_LITTLE_MEMORY] = { "too-little-memory", MEMORY | REQUESTED_MEMORY,
                                    N_ ("{bytes} of memory, {requested} needed") },
  [INF_CAUSE_TOO_FEW_GPUS] = { "too-few-gpus", FREE_SLOTS | TOTAL_SLOTS | REQUESTED,
                               N_ ("{free} of {total} GPUs free, {requested} needed") },
  [INF_CAUSE_TOO_LITTLE_GPU_MEMORY] = { "too-little-gpu-memory", MEMORY | REQUESTED_MEMORY,
                                        N_ ("{bytes} of video memory, {requested} needed") },
  [INF_CAUSE_SUSPENDED] = { "suspended", FIRST, N_ ("suspended: {first}") },
  [INF_CAUSE_SLOTS_SUSPENDED] = { "slots-suspended", FOUND | REQUESTED | FIRST,
                                  N_ ("{found} of {requested} cores suspended: {first}") },
  [INF_CAUSE_HOST_PAUSED] = { "host-paused", HOST, N_ ("{host} is paused") },
  [INF_CAUSE_HOST_OUTSIDE_HOURS]
  = { "host-outside-hours", HOST, N_ ("{host} is outside its hours") },
  [INF_CAUSE_HOST_ON_BATTERY] = { "host-on-battery", HOST, N_ ("{host} is on battery") },
  [INF_CAUSE_HOST_IN_USE] = { "host-in-use", HOST, N_ ("{host} is in use by its owner") },
  [INF_CAUSE_HOST_ASLEEP] = { "host-asleep", HOST, N_ ("{host} is asleep") },
  [INF_CAUSE_MOVES_AT] = { "moves-at", TIME, N_ ("moves at {time} if other hosts are free") },
  [INF_CAUSE_MOVES_WHEN_FREE] = { "moves-when-free", 0, N_ ("moves when other hosts are free") },
  [INF_CAUSE_MOVED] = { "moved", FIRST, N_ ("moved because {first}") },
  [INF_CAUSE_SUSPENSION_TIMEOUT]
  = { "suspension-timeout", FIRST, N_ ("gave up after a day of suspension: {first}") },
  [INF_CAUSE_EXITED]
  = { "exited", STATUS | DETAIL, N_ ("the program exited with status {status}") },
  [INF_CAUSE_BAD_DATA]
  = { "bad-data", STATUS | DETAIL, N_ ("the program rejected its input (exit status {status})") },
  [INF_CAUSE_IO_ERROR]
  = { "io-error", STATUS | DETAIL,
      N_ ("the program could not read or write its files (exit status {status})") },
  [INF_CAUSE_KILLED]
  = { "killed", SIGNAL | DETAIL, N_ ("the program was killed by signal {signal}") },
  [INF_CAUSE_MISSING_SOFTWARE]
  = { "missing-software", HOST | DETAIL,
      N_ ("the program exited with status 0, but its result may be wrong"),
      N_ ("the program needs software that was not sent") },
  [INF_CAUSE_INCOMPATIBLE_PROGRAM]
  = { "incompatible-program", HOST | DETAIL, N_ ("no host can run the program") },
  [INF_CAUSE_TIME_LIMIT] = { "time-limit", LIMIT, N_ ("time limit of {us} exceeded") },
  [INF_CAUSE_OUT_OF_MEMORY]
  = { "out-of-memory", HOST | MEMORY, N_ ("needed more than {bytes} of memory") },
  [INF_CAUSE_HOST_DIED] = { "host-died", LOSS, N_ ("host {host} died {phase}") },
  [INF_CAUSE_LINK_LOST] = { "link-lost", LOSS, N_ ("lost the connection to host {host} {phase}") },
  [INF_CAUSE_HOST_SILENT]
  = { "host-silent", HOST | TIME, N_ ("waiting for {host}, not seen since {time}"),
      N_ ("waiting for {host}") },
  [INF_CAUSE_HOST_STOPPED] = { "host-stopped", LOSS, N_ ("host {host} stopped the job {phase}"),
                               N_ ("host {host} stopped the job") },
  [INF_CAUSE_HOST_REFUSED] = { "host-refused", HOST | DETAIL, N_ ("cannot get cores from {host}") },
  [INF_CAUSE_HOST_FORGOT]
  = { "host-forgot", HOST | DETAIL, N_ ("host {host} no longer has the job") },
  [INF_CAUSE_HOST_ABORTED]
  = { "host-aborted", HOST | DETAIL, N_ ("the program was aborted on {host}") },
  [INF_CAUSE_PLANNING_FAILED] = { "planning-failed", DETAIL, N_ ("cannot choose hosts") },
  [INF_CAUSE_STAGING_FAILED]
  = { "staging-failed", HOST | DETAIL, N_ ("cannot send the job's files to {host}"),
      N_ ("cannot send the job's files") },
  [INF_CAUSE_CHECKING_FAILED]
  = { "checking-failed", HOST | DETAIL, N_ ("the pre-launch check failed on {host}"),
      N_ ("the pre-launch check failed") },
  [INF_CAUSE_LAUNCHING_FAILED]
  = { "launching-failed", HOST | DETAIL, N_ ("cannot start the program on {host}"),
      N_ ("cannot start the program") },
  [INF_CAUSE_COLLECTING_FAILED]
  = { "collecting-failed", HOST | DETAIL, N_ ("cannot download the output files from {host}") },
  [INF_CAUSE_STAGING_TIMEOUT]
  = { "staging-timeout", HOST | DETAIL, N_ ("timed out transferring the input files to {host}") },
  [INF_CAUSE_CHECKING_TIMEOUT] = { "checking-timeout", HOST | DETAIL,
                                   N_ ("timed out waiting for the pre-launch check on {host}") },
  [INF_CAUSE_LAUNCHING_TIMEOUT] = { "launching-timeout", 0, N_ ("timed out starting the program") },
  [INF_CAUSE_QUEUE_TIMEOUT]
  = { "queue-timeout", FIRST, N_ ("gave up after waiting a week for hosts: {first}") },
  [INF_CAUSE_AWAITING_JOB] = { "awaiting-job", OTHER, N_ ("waiting for job {other}") },
  [INF_CAUSE_DEPENDENCY_FAILED]
  = { "dependency-failed", OTHER, N_ ("the dependency on job {other} can never be met") },
  [INF_CAUSE_TASKS_FAILED]
  = { "tasks-failed", FOUND | REQUESTED, N_ ("{found} of {requested} tasks did not succeed") },
  [INF_CAUSE_TOO_MANY_FAILS]
  = { "too-many-fails", FOUND, N_ ("stopped at the limit for failed tasks ({found})") },
  [INF_CAUSE_FIRST_TASKS_FAILED]
  = { "first-tasks-failed", FOUND | HOST,
      N_ ("stopped after {found} tasks failed on {host} and none succeeded"),
      N_ ("stopped after {found} tasks failed and none succeeded") },
  [INF_CAUSE_TASK_FAILED] = { "task-failed", OTHER | FIRST, N_ ("task {other}: {first}") },
  [INF_CAUSE_TASK_STOPPED] = { "task-stopped", DETAIL, N_ ("the task was stopped") },
  [INF_CAUSE_STEP_FAILED] = { "step-failed", OTHER | STATUS | DETAIL, N_ ("step {other} failed") },
  [INF_CAUSE_OUT_OF_CREDITS] = { "out-of-credits", 0, N_ ("out of credits") },
  [INF_CAUSE_RESTARTED] = { "restarted", 0, N_ ("this node restarted {phase}") },
  [INF_CAUSE_NODE_STOPPED] = { "node-stopped", 0, N_ ("the job was interrupted") },
  [INF_CAUSE_NODE_FAILED]
  = { "node-failed", HOST | DETAIL, N_ ("this node cannot continue the job") },
  [INF_CAUSE_SAVING_FAILED] = { "saving-failed", HOST | DETAIL, N_ ("the result was not saved") },
  [INF_CAUSE_CANCELLED] = { "cancelled", HOST | DETAIL, N_ ("cancelled by the submitter"),
                            N_ ("cancelled by the submitter after the program ended; outputs not "
                                "yet downloaded were discarded") },
  [INF_CAUSE_NO_OTHER_HOSTS]
  = { "no-other-hosts", FIRST | THEN, N_ ("{first}; cannot use other hosts: {then}") },
  [INF_CAUSE_STARTS_AGAIN]
  = { "starts-again", FIRST, N_ ("{first}; the job starts again from the beginning") },
  [INF_CAUSE_RESUMES]
  = { "resumes", FIRST, N_ ("{first}; the job starts again from its saved files") },
};

/* The remedies of causes that name none. */
static const InfRemedyCode usual_remedies[INF_N_CAUSES] = {
  [INF_CAUSE_TOO_FEW_HOSTS] = INF_REMEDY_MORE_HOSTS,
  [INF_CAUSE_TOO_MANY_RANKS] = INF_REMEDY_MORE_HOSTS,
  [INF_CAUSE_NO_GPUS] = INF_REMEDY_NO_GPUS,
  [INF_CAUSE_TOO_FEW_CREDITS] = INF_REMEDY_CREDITS,
  [INF_CAUSE_ABOVE_MAX_COST] = INF_REMEDY_ACCEPT_PRICES,
  [INF_CAUSE_CANNOT_LAUNCH] = INF_REMEDY_FIX,
  [INF_CAUSE_SUSPENSION_TIMEOUT] = INF_REMEDY_REPEAT,
  [INF_CAUSE_EXITED] = INF_REMEDY_FIX,
  [INF_CAUSE_BAD_DATA] = INF_REMEDY_FIX,
  [INF_CAUSE_IO_ERROR] = INF_REMEDY_FIX,
  [INF_CAUSE_KILLED] = INF_REMEDY_FIX,
  [INF_CAUSE_MISSING_SOFTWARE] = INF_REMEDY_NAME_SOFTWARE,
  [INF_CAUSE_INCOMPATIBLE_PROGRAM] = INF_REMEDY_FIX,
  [INF_CAUSE_TIME_LIMIT] = INF_REMEDY_TIME_LIMIT,
  [INF_CAUSE_OUT_OF_MEMORY] = INF_REMEDY_MEMORY,
  [INF_CAUSE_HOST_DIED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_LINK_LOST] = INF_REMEDY_REPEAT,
  [INF_CAUSE_HOST_SILENT] = INF_REMEDY_LEAVE_HOST,
  [INF_CAUSE_HOST_STOPPED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_HOST_REFUSED] = INF_REMEDY_FIX,
  [INF_CAUSE_HOST_FORGOT] = INF_REMEDY_REPEAT,
  [INF_CAUSE_HOST_ABORTED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_PLANNING_FAILED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_STAGING_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_CHECKING_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_LAUNCHING_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_COLLECTING_FAILED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_STAGING_TIMEOUT] = INF_REMEDY_REPEAT,
  [INF_CAUSE_CHECKING_TIMEOUT] = INF_REMEDY_REPEAT,
  [INF_CAUSE_LAUNCHING_TIMEOUT] = INF_REMEDY_REPEAT,
  [INF_CAUSE_QUEUE_TIMEOUT] = INF_REMEDY_REPEAT,
  [INF_CAUSE_DEPENDENCY_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_TASKS_FAILED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_TOO_MANY_FAILS] = INF_REMEDY_FIX,
  [INF_CAUSE_FIRST_TASKS_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_TASK_STOPPED] = INF_REMEDY_FIX,
  [INF_CAUSE_STEP_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_OUT_OF_CREDITS] = INF_REMEDY_CREDITS,
  [INF_CAUSE_RESTARTED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_NODE_STOPPED] = INF_REMEDY_REPEAT,
  [INF_CAUSE_NODE_FAILED] = INF_REMEDY_FIX,
  [INF_CAUSE_SAVING_FAILED] = INF_REMEDY_SAVE,
  [INF_CAUSE_CANCELLED] = INF_REMEDY_REPEAT,
};

/* Returns: whether a member has its zero value, an empty string or an empty list */
static gboolean
is_unset (GVariant *value)
{
  if (g_variant_is_container (value))
    return g_variant_n_children (value) == 0;
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_STRING))
    return !*g_variant_get_string (value, NULL);
  return g_variant_get_uint64 (value) == 0;
}

/* Returns: (transfer floating): an `a{sv}`, which is empty if @cause is %NULL */
GVariant *
inf_cause_to_variant (const InfCause *cause)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_VARDICT);

  if (!cause)
    return g_variant_builder_end (&builder);
  const Code *code = &codes[cause->code];
  g_variant_builder_add (&builder, "{sv}", "code", g_variant_new_string (code->name));
  for (guint i = 0; i < G_N_ELEMENTS (fields); i++)
    {
      g_autoptr (GVariant) value
          = (code->fields | OPTIONAL) & 1u << i ? inf_field_get (&fields[i], cause) : NULL;

      if (value && (code->fields & 1u << i || !is_unset (value)))
        g_variant_builder_add (&builder, "{sv}", fields[i].name, value);
    }
  return g_variant_builder_end (&builder);
}

static guint
get_depth (const InfCause *cause)
{
  guint first = cause->first ? get_depth (cause->first) : 0;
  guint then = cause->then ? get_depth (cause->then) : 0;

  return 1 + MAX (first, then);
}

/**
 * inf_cause_from_variant:
 * @value: (nullable): an `a{sv}`
 *
 * Returns: (transfer full) (nullable): the cause, or %NULL if @value is empty, is invalid or has an
 *   unknown code. Release it with inf_record_unref()
 */
InfCause *
inf_cause_from_variant (GVariant *value)
{
  InfCauseCode code = INF_N_CAUSES - 1;
  const char *name;

  if (!value || !g_variant_lookup (value, "code", "&s", &name))
    return NULL;
  while (code > INF_CAUSE_NONE && !g_str_equal (codes[code].name, name))
    code--;
  if (code == INF_CAUSE_NONE)
    return NULL;

  g_autoptr (InfCause) cause = inf_record_new (&cause_type);
  cause->code = code;
  for (guint i = 0; i < G_N_ELEMENTS (fields); i++)
    {
      g_autoptr (GVariant) member = (codes[code].fields | OPTIONAL) & 1u << i
                                        ? g_variant_lookup_value (value, fields[i].name, NULL)
                                        : NULL;

      /* An unknown remedy does not affect the explanation. */
      if (member && !inf_field_set (&fields[i], cause, member, NULL) && 1u << i != REMEDY)
        return NULL;
    }
  return get_depth (cause) <= MAX_DEPTH ? g_steal_pointer (&cause) : NULL;
}

/* Returns: (transfer full) (nullable): a sanitized copy of @cause, or %NULL if that is %NULL */
InfCause *
inf_cause_copy (const InfCause *cause)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_cause_to_variant (cause));

  return inf_cause_from_variant (value);
}

/* @cause may be %NULL. */
gboolean
inf_cause_is (const InfCause *cause, InfCauseCode code)
{
  return cause && cause->code == code;
}

/* Returns whether @cause (nullable) says that a job, or a part of an array, is suspended. */
gboolean
inf_cause_is_suspension (const InfCause *cause)
{
  return inf_cause_is (cause, INF_CAUSE_SUSPENDED)
         || inf_cause_is (cause, INF_CAUSE_SLOTS_SUSPENDED);
}

/* Returns: (transfer none) (nullable): the start of the chain of events that @cause (nullable)
 *   ends. For an array that has failed because of its tasks, that is their most common error */
const InfCause *
inf_cause_get_root (const InfCause *cause)
{
  if (cause && inf_cause_is (cause->then, INF_CAUSE_TASK_FAILED))
    return inf_cause_get_root (cause->then);
  return cause && cause->first ? inf_cause_get_root (cause->first) : cause;
}

/* Returns: (nullable): the part of @cause (nullable) that has a remedy. What still stands in the
 *   job's way comes before what has happened to it. */
static const InfCause *
find_remediable (const InfCause *cause)
{
  if (!cause || cause->remedy != INF_REMEDY_NONE)
    return cause;
  /* No other host would help if the first cause has its own remedy. */
  if (cause->first && cause->first->remedy != INF_REMEDY_NONE)
    return cause->first;
  gboolean has_obstacle = cause->code == INF_CAUSE_NO_OTHER_HOSTS
                          || inf_cause_is (cause->then, INF_CAUSE_TASK_FAILED);
  const InfCause *inner = has_obstacle ? find_remediable (cause->then) : NULL;

  if (!inner)
    inner = find_remediable (cause->first);
  if (inner)
    return inner;
  return usual_remedies[cause->code] != INF_REMEDY_NONE ? cause : NULL;
}

/**
 * inf_cause_dup_remedy:
 * @cause: (nullable): from inf_cause_copy() or inf_cause_from_variant()
 *
 * Returns: (transfer full): the one remedy of @cause, whose code may be %INF_REMEDY_NONE. A limit
 *   that was exceeded is doubled
 */
InfRemedy *
inf_cause_dup_remedy (const InfCause *cause)
{
  const InfCause *part = find_remediable (cause);
  InfRemedy remedy = { INF_REMEDY_NONE };

  if (!part)
    return inf_record_new (&inf_remedy_type);
  char *names[] = { *part->program ? (char *)part->program : NULL, NULL };

  if (part->remedy != INF_REMEDY_NONE)
    remedy = (InfRemedy){ part->remedy, part->value, names };
  else
    remedy.code = usual_remedies[part->code];
  if (part->code == INF_CAUSE_OUT_OF_MEMORY)
    remedy.value = MAX (2 * MIN (part->memory_bytes, G_MAXINT64 / 2), 1 << 20);
  if (part->code == INF_CAUSE_TIME_LIMIT)
    remedy.value = MAX (2 * MIN (part->limit_us, G_MAXINT64 / 2), G_TIME_SPAN_SECOND);
  return inf_record_copy (&inf_remedy_type, &remedy);
}

static GVariant *
pack_cause (const InfField *field, gconstpointer member)
{
  return inf_cause_to_variant (*(InfCause *const *)member);
}

/* An unknown cause is treated as no cause, unless the field has a minimum size. */
static gboolean
unpack_cause (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(InfCause **)member = inf_cause_from_variant (value);
  if (*(InfCause **)member || !field->min || g_variant_n_children (value) == 0)
    return TRUE;
  return inf_field_reject (error, "must be a known cause");
}

static void
clear_cause (const InfField *field, gpointer member)
{
  inf_record_unref (*(InfCause **)member);
}

const InfFieldType inf_field_cause = { "a{sv}", pack_cause, unpack_cause, clear_cause };

/* Returns: (nullable): when something happened, or %NULL if the program had already ended */
static const char *
describe_phase (const InfCause *cause)
{
  static const char *const phases[][2] = {
    /* Translators: this and the next texts replace {phase} */
    { "leasing", N_ ("during leasing") },
    { "staging", N_ ("while transferring the input files") },
    { "checking", N_ ("during the pre-launch check") },
    { "launching", N_ ("while the program was starting") },
    { "running", N_ ("while the program was running") },
  };

  for (guint i = 0; i < G_N_ELEMENTS (phases); i++)
    if (g_str_equal (cause->phase, phases[i][0]))
      return _ (phases[i][1]);
  return NULL;
}

static gboolean
wants_alternative (const InfCause *cause)
{
  switch (cause->code)
    {
    case INF_CAUSE_NO_GPUS:
      return cause->found == 0;
    case INF_CAUSE_MISSING_SOFTWARE:
      return cause->missing[0] != NULL;
    case INF_CAUSE_HOST_STOPPED: /* such a host still provides its output files */
      return !describe_phase (cause);
    case INF_CAUSE_HOST_SILENT: /* such a host is online */
      return cause->then != NULL;
    case INF_CAUSE_RESERVED_BY_JOB:
    case INF_CAUSE_SLOTS_HELD:
      return cause->time_unix_us == 0;
    case INF_CAUSE_NOT_HOSTING:
    case INF_CAUSE_CANCELLED:
      return *cause->phase != '\0';
    default:
      return codes[cause->code].alternative && !*cause->host;
    }
}

static char *
format_more (guint n)
{
  return g_strdup_printf (ngettext ("and %u more", "and %u more", n), n);
}

/* Returns whether @amount could seem to be within @limit if both were rounded. */
static gboolean
exceeds_barely (guint64 amount, guint64 limit)
{
  return amount > limit && amount - limit <= amount / 100;
}

static char *
format_amount (const InfCause *cause, InfUnit unit, guint64 amount)
{
  gboolean is_barely_over = exceeds_barely (cause->price_ucredits, cause->max_price_ucredits)
                            || exceeds_barely (cause->needed_ucredits, cause->free_ucredits);

  if (unit == INF_UNIT_MICROCREDITS && is_barely_over)
    return inf_localize_number (inf_credits_format_exact ((gint64)MIN (amount, G_MAXINT64)));
  if (unit == INF_UNIT_MICROCREDITS)
    return inf_localize_number (inf_credits_format_rate ((gint64)MIN (amount, G_MAXINT64), 0));
  if (unit == INF_UNIT_BYTES)
    return inf_localize_number (inf_quantity_format_size (amount));
  if (amount % G_TIME_SPAN_HOUR == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT " h", amount / G_TIME_SPAN_HOUR);
  if (amount % G_TIME_SPAN_MINUTE == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT " min", amount / G_TIME_SPAN_MINUTE);
  return inf_quantity_format_duration ((gint64)MIN (amount, G_MAXINT64));
}

/* Returns: (transfer full): a local time, with its date unless that is today */
char *
inf_cause_format_time (gint64 unix_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (unix_us / G_USEC_PER_SEC);
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  if (!time)
    return g_strdup (_ ("unknown"));
  gboolean is_today = g_date_time_get_year (time) == g_date_time_get_year (now)
                      && g_date_time_get_day_of_year (time) == g_date_time_get_day_of_year (now);
  return g_date_time_format (time, is_today ? "%R" : "%F %R");
}

static char *describe (const InfCause *cause, InfCauseStyle style);

/* Returns: (transfer full): the text that replaces the name of field @index */
static char *
format_field (const InfCause *cause, guint index, InfCauseStyle style)
{
  g_autoptr (GVariant) value = inf_field_get (&fields[index], cause);
  const char *phase = describe_phase (cause);

  switch (1u << index)
    {
    case TIME:
      return inf_cause_format_time (cause->time_unix_us);
    case PHASE:
      return g_strdup (phase ? phase : _ ("before its output files were downloaded"));
    case SIGNAL:
      return g_strdup_printf ("%d (%s)", cause->signal, g_strsignal (cause->signal));
    case STATUS:
      return g_strdup_printf ("%d", cause->status);
    case FIRST:
      return describe (cause->first, style);
    case THEN:
      return describe (cause->then, style);
    default:
      if (fields[index].type == &inf_field_string)
        return is_unset (value) ? g_strdup (_ ("unknown")) : g_variant_dup_string (value, NULL);
      if (fields[index].type == &inf_field_uint32)
        return g_strdup_printf ("%u", g_variant_get_uint32 (value));
      return format_amount (cause, fields[index].unit, g_variant_get_uint64 (value));
    }
}

static const char *
get_template (const InfCause *cause)
{
  const Code *code = &codes[cause->code];

  return _ (wants_alternative (cause) ? code->alternative : code->text);
}

/* Appends the code's text, with each {name} replaced. Replacements are never scanned again. */
static void
append_text (GString *text, const InfCause *cause, InfCauseStyle style)
{
  const Code *code = &codes[cause->code];
  g_auto (GStrv) parts = g_strsplit_set (get_template (cause), "{}", -1);

  for (guint k = 0; parts[k]; k++)
    {
      if (k % 2 == 0)
        g_string_append (text, parts[k]);
      for (guint i = 0; k % 2 == 1 && i < G_N_ELEMENTS (fields); i++)
        if ((code->fields | PHASE) & 1u << i && g_str_equal (fields[i].name, parts[k]))
          {
            g_autofree char *value = format_field (cause, i, style);
            g_string_append (text, value);
          }
    }
}

/* Returns: (transfer full): "NAME: reason" for each host that @cause (nullable) rejects, or "" */
char *
inf_cause_list_unusable (const InfCause *cause, const char *separator)
{
  if (!cause)
    return g_strdup ("");
  if (cause->unusable->len == 0)
    return inf_cause_list_unusable (cause->then ?: cause->first, separator);

  GString *text = g_string_new (NULL);
  guint n_shown = MIN (cause->unusable->len, INF_DISPLAY_MAX_NAMES);
  guint n_more = cause->n_more_unusable + cause->unusable->len - n_shown;
  for (guint i = 0; i < n_shown; i++)
    {
      const InfUnusableHost *host = cause->unusable->pdata[i];
      g_autofree char *reason = describe (host->cause, INF_CAUSE_STYLE_SENTENCE);

      g_string_append_printf (text, "%s%s: %s", i == 0 ? "" : separator, host->name, reason);
    }
  g_autofree char *more = format_more (n_more);
  if (n_more > 0)
    g_string_append_printf (text, "%s%s", separator, more);
  return g_string_free (text, FALSE);
}

static gboolean
is_message (InfCauseStyle style)
{
  return style == INF_CAUSE_STYLE_MESSAGE || style == INF_CAUSE_STYLE_DETAILED;
}

static char *
describe (const InfCause *cause, InfCauseStyle style)
{
  if (!cause)
    return g_strdup (_ ("unknown"));
  /* These details are complete English messages, which the code's text would only repeat. */
  if (is_message (style) && *cause->detail
      && (cause->code == INF_CAUSE_SAVING_FAILED || cause->code == INF_CAUSE_NODE_FAILED
          || cause->code == INF_CAUSE_INCOMPATIBLE_PROGRAM
          || cause->code == INF_CAUSE_AWAITING_JOB))
    return g_strdup (cause->detail);

  GString *text = g_string_new (NULL);
  guint used = codes[cause->code].fields;
  /* After the loss of a host, an exit status only shows how the program reacted. */
  gboolean adds_then
      = cause->then && !(used & THEN) && !(codes[cause->then->code].fields & (STATUS | SIGNAL));
  g_autofree char *then = adds_then ? describe (cause->then, style) : NULL;

  append_text (text, cause, style);
  if (style == INF_CAUSE_STYLE_DETAILED && cause->unusable->len > 0)
    {
      g_autofree char *unusable = inf_cause_list_unusable (cause, "; ");
      g_string_append_printf (text, " (%s)", unusable);
    }
  /* The detail of a step, and that of a job from an older release, already ends with the line. */
  gboolean adds_line = !g_str_has_suffix (cause->detail, cause->error_line);
  gboolean adds_details = style != INF_CAUSE_STYLE_SUMMARY || adds_line;
  if (*cause->detail && adds_details)
    g_string_append_printf (text, used == LOSS || adds_line ? " (%s)" : ": %s", cause->detail);
  if (adds_line && style != INF_CAUSE_STYLE_SUMMARY)
    g_string_append_printf (text, ": %s", cause->error_line);
  if (*cause->last_file)
    /* Translators: this follows the reason why a program has failed; %s is the name of a file */
    g_string_append_printf (text, _ ("; it last wrote %s"), cause->last_file);
  if (then)
    g_string_append_printf (text, "; %s", then);
  if (*cause->advice && adds_details)
    g_string_append_printf (text, "; %s", cause->advice);
  return g_string_free (text, FALSE);
}

/* A field may be the name of a node, which keeps its case. @cause may be %NULL. */
static gboolean
starts_with_field (const InfCause *cause)
{
  const char *text = cause ? get_template (cause) : "";

  return g_str_has_prefix (text, "{first}") ? starts_with_field (cause->first) : *text == '{';
}

/**
 * inf_cause_explain:
 * @cause: (nullable): from inf_cause_copy() or inf_cause_from_variant()
 *
 * Returns: (transfer full) (nullable): why the job waits or has failed, in the user's language in
 *   the apps, and in English elsewhere; %NULL if @cause is %NULL
 */
char *
inf_cause_explain (const InfCause *cause, InfCauseStyle style)
{
  g_autofree char *text = cause ? describe (cause, style) : NULL;

  if (!text || is_message (style))
    return g_steal_pointer (&text);
  const char *rest = starts_with_field (cause) ? text : g_utf8_next_char (text);
  g_autofree char *initial = g_utf8_strup (text, rest - text);
  gboolean has_end = strchr (".!?", text[strlen (text) - 1]) != NULL;
  return g_strconcat (initial, rest, has_end ? "" : ".", NULL);
}

/* Explains the @cause of a suspended job to a user who can already see its state. */
char *
inf_cause_explain_suspension (const InfCause *cause, InfCauseStyle style)
{
  if (!cause || !cause->first)
    return inf_cause_explain (cause, style);
  InfCause why = *cause->first;

  why.then = cause->then;
  return inf_cause_explain (&why, style);
}
