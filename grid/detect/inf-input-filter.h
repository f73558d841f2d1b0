#pragma once

#include "grid/detect/inf-input-names.h"

/**
 * InfInputFilter:
 *
 * Decides which entries of an input directory are not sent: version control data, secrets, caches,
 * and whatever an ignore file excludes. It follows a depth-first walk. All functions block.
 */
typedef struct _InfInputFilter InfInputFilter;

typedef enum
{
  INF_INPUT_SENT,
  INF_INPUT_SKIPPED,
  INF_INPUT_IGNORED, /* by an ignore file */
} InfInputVerdict;

InfInputFilter *inf_input_filter_new (const char *root, const InfInputNames *names, GError **error);
void inf_input_filter_free (InfInputFilter *filter);

gboolean inf_input_filter_enter (InfInputFilter *filter, const char *dir, GError **error);
void inf_input_filter_leave (InfInputFilter *filter);
InfInputVerdict inf_input_filter_check (const InfInputFilter *filter, const char *path,
                                        const struct stat *info);
gboolean inf_input_filter_skips (const char *root, const InfInputNames *names, const char *path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputFilter, inf_input_filter_free)
