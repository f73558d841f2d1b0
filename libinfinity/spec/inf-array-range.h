#pragma once

#include <glib.h>

/**
 * InfArrayRange:
 * @indices: (element-type guint32): ascending, without repetitions, and never empty
 * @max_running: the most tasks that may run at once; 0 for no limit
 *
 * The indices of an array's tasks. Tasks for files, lines or decimals are numbered from 1.
 */
typedef struct
{
  GArray *indices;
  guint max_running;
} InfArrayRange;

gboolean inf_array_range_parse (InfArrayRange *range, const char *text, GError **error);
gboolean inf_array_range_parse_or_all (InfArrayRange *range, const char *text, guint n_tasks,
                                       GError **error);
void inf_array_range_clear (InfArrayRange *range);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfArrayRange, inf_array_range_clear)
