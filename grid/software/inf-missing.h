#pragma once

#include "libinfinity/views/inf-cause.h"

#include <glib.h>

#define INF_MISSING_MAX_NAME_BYTES 200
#define INF_MISSING_MAX_MESSAGES 16
/* The only item of the kind %INF_MISSING_COPY. */
#define INF_MISSING_COPY_ITEM "copy device"

typedef enum
{
  INF_MISSING_COMMAND,
  INF_MISSING_LIBRARY,
  INF_MISSING_PYTHON_MODULE,
  INF_MISSING_PERL_MODULE,
  INF_MISSING_COPY, /* of the inputs: an overlay cannot rename a directory of its layers */
  INF_MISSING_PATH, /* of a program in a folder "bin"; leads only to a remedy */
  INF_MISSING_FILE, /* the path of a package's header or library. No message of a job gives one */
} InfMissingKind;

/**
 * InfMissing:
 * @name: such as "awk", "libz.so.1", "scipy.linalg" or "List::Util". It has only ASCII letters,
 *   digits and "_.+-:", and no "..", unless it is a path
 *
 * Software that a job's output reports as missing. A host wrote that output, so it may be a lie.
 */
typedef struct
{
  InfMissingKind kind;
  char name[INF_MISSING_MAX_NAME_BYTES + 1];
} InfMissing;

/**
 * InfMissingMessages:
 * @needs_internet: whether a program could not look up a host name
 * @needs_workflow: whether it has called sbatch outside a workflow
 *
 * Collects the missing software that one attempt's output reports. All zero when empty.
 */
typedef struct
{
  gboolean needs_internet;
  gboolean needs_workflow;

  /*< private >*/
  InfMissing items[INF_MISSING_MAX_MESSAGES];
  gboolean is_error[INF_MISSING_MAX_MESSAGES]; /* %FALSE if the message may be only a warning */
  guint n_items;
  gboolean is_in_subprocess_traceback;
} InfMissingMessages;

gboolean inf_missing_from_text (const char *text, InfMissing *ret_missing);
char *inf_missing_to_text (InfMissingKind kind, const char *name);
InfCause inf_missing_to_cause (const InfMissing *missing);
char *inf_missing_describe (const InfMissing *missing);

gboolean inf_missing_has_keyword (const char *text, gsize size_bytes);
gboolean inf_missing_messages_add_line (InfMissingMessages *reports, const char *line);
char **inf_missing_messages_list (const InfMissingMessages *reports, gboolean only_errors);
