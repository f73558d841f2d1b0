#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "results/inf-provenance.h"

#include <sys/stat.h>

/* The local paths that a job's command and scripts name. They are sent even if they look like
 * secrets, so text that a job wrote names nothing. All functions block. */
typedef struct _InfInputNames InfInputNames;

typedef enum
{
  INF_NAMED_NOWHERE,
  INF_NAMED_AS_PARENT, /* of a named path */
  INF_NAMED_IN_TEXT,   /* of a script, a variable or part of an argument */
  INF_NAMED_AS_ARGUMENT,
} InfNaming;

InfInputNames *inf_input_names_new (const InfJobSpec *spec, const GPtrArray *task_values,
                                    InfProvenance *provenance, GError **error);
void inf_input_names_free (InfInputNames *self);

InfNaming inf_input_names_lookup (const InfInputNames *self, const char *path);
gboolean inf_input_names_allows (const InfInputNames *self, const char *path);
gboolean inf_input_names_is_from_job (const InfInputNames *self, const char *path);
gboolean inf_input_names_has_secret_mode (const InfInputNames *self, const struct stat *info);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputNames, inf_input_names_free)
