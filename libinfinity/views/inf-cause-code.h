#pragma once

#include "libinfinity/views/inf-cause.h"

/* The tables behind #InfCause. Only this folder and the generator of the manual use them. */

/* The rows of the field table. CODE also ends the list of a code's fields. */
typedef enum
{
  CODE,
  SEVERITY,
  TOPIC,
  HOST,
  PHASE,
  STATUS,
  SIGNAL,
  DETAIL,
  ADVICE,
  LIMIT,
  DURATION,
  MISSING,
  FOUND,
  FREE_SLOTS,
  TOTAL_SLOTS,
  REQUESTED,
  FREE_CREDITS,
  NEEDED_CREDITS,
  PRICE,
  MAX_PRICE,
  MEMORY,
  REQUESTED_MEMORY,
  ARCH,
  VERSION,
  NEEDED,
  PROGRAM,
  OTHER,
  UNUSABLE,
  MORE_UNUSABLE,
  REMEDY,
  VALUE,
  SETTINGS,
  FIRST,
  THEN,
  BECAUSE,
  ERROR_LINE,
  TIME,
  LAST_FILE,
  PATHS,
  MORE_PATHS,
  TARGETS,
  JOB,
  DIRECTORY,
  OTHER_DIRECTORY,
  TEXT,
  N_FIELDS
} InfCauseField;

/**
 * InfCauseRow:
 * @name: the value of the key `code`
 * @fields: those that this code always has, in addition to the optional ones
 * @text: starts in lower case and has no final period. {key} stands for a field, and {count} for
 *   the number of paths. NN_() sets it together with @plural
 * @plural: (nullable): for several paths, or for several `found` if the code has no paths
 * @alternative: (nullable): replaces @text; see wants_alternative()
 * @remedy: for a cause that names none
 * @shell_remedy: (nullable): the line for a terminal that follows a notice. Its fields are quoted.
 *   {file} is a placeholder for one of the paths
 * @severity: set for notices only
 * @may_come_from_host: whether #INF_HOST_CAUSE accepts the code
 * @list_kind: (nullable): the name of its paths in `notice-lists`, if that is not @name
 * @export_key: (nullable): the key of an export report that has its paths
 * @help: (nullable): for the manual, what @text doesn't say
 *
 * One code. The rows are in causes/.
 */
typedef struct
{
  const char *name;
  InfCauseField fields[8];
  const char *text;
  const char *plural;
  const char *alternative;
  InfRemedyCode remedy;
  const char *shell_remedy;
  InfSeverity severity;
  InfTopic topic;
  bool may_come_from_host;
  const char *list_kind;
  const char *export_key;
  const char *help;
} InfCauseRow;

extern const InfCauseRow inf_cause_rows[INF_N_CAUSES];
extern const InfField inf_cause_fields[N_FIELDS];
extern const InfRecordType inf_cause_type;
extern const char *const inf_severity_names[];

bool inf_cause_code_has_field (InfCauseCode code, InfCauseField field);
