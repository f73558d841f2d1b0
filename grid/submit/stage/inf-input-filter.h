#pragma once

#include <glib.h>
#include <sys/stat.h>

/**
 * InfInputFilter:
 *
 * Decides which entries of an input directory are not sent: version control data, secrets, caches,
 * and whatever an ignore file excludes. It follows a depth-first walk. All functions block.
 */
typedef struct _InfInputFilter InfInputFilter;

InfInputFilter *inf_input_filter_new (const char *root, GError **error);
void inf_input_filter_free (InfInputFilter *filter);

gboolean inf_input_filter_enter (InfInputFilter *filter, const char *dir, GError **error);
void inf_input_filter_leave (InfInputFilter *filter);
gboolean inf_input_filter_skips (const InfInputFilter *filter, const char *path,
                                 const struct stat *info, gboolean is_link);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputFilter, inf_input_filter_free)
