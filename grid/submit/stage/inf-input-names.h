#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "results/inf-provenance.h"

#include <sys/stat.h>

/* The local paths that a job's command, scripts and lists name. Only the command line is certainly
 * the user's own text. All functions block. */
typedef struct _InfInputNames InfInputNames;

typedef enum
{
  INF_NAMED_NOWHERE,
  INF_NAMED_BY_LINK,
  INF_NAMED_IN_LIST, /* an array's files or lines are part of the name */
  INF_NAMED_IN_SCRIPT,
  INF_NAMED_AS_PARENT, /* of a path on the command line */
  INF_NAMED_IN_TEXT,   /* of a variable or part of an argument */
  INF_NAMED_AS_ARGUMENT,
} InfNaming;

/**
 * InfMention:
 * @path: absolute and canonical. It exists, and may lead through symbolic links
 * @source: (nullable): the script, list or link that names it
 */
typedef struct
{
  char *path;
  InfNaming naming;
  char *source;
} InfMention;

InfInputNames *inf_input_names_new (const InfJobSpec *spec, const InfJobFindings *findings,
                                    InfProvenance *provenance, const GPtrArray *task_values);
void inf_input_names_free (InfInputNames *self);

void inf_input_names_add_script (InfInputNames *self, const char *path);
void inf_input_names_mention (InfInputNames *self, const char *path, InfNaming naming,
                              const char *source);
const GPtrArray *inf_input_names_get_mentions (const InfInputNames *self);
gboolean inf_input_names_is_mentioned (const InfInputNames *self, const char *path);

gboolean inf_input_names_leads_to_own_folder (const InfInputNames *self, const char *path);
char *inf_input_names_find_returned_link (const InfInputNames *self, const char *path);
gboolean inf_input_names_is_direct (const InfInputNames *self, const char *path);

InfNaming inf_input_names_lookup (const InfInputNames *self, const char *path);
gboolean inf_input_names_is_in_mentioned_folder (const InfInputNames *self, const char *path);
gboolean inf_input_names_is_record (const InfInputNames *self, const char *path,
                                    gboolean is_directory);
gboolean inf_input_names_ignore_number (const InfInputNames *self);
gboolean inf_input_names_has_secret_mode (const InfInputNames *self, const struct stat *info);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputNames, inf_input_names_free)
