#pragma once

#include <glib.h>

/* Handles the item with this @index. Runs in several threads at once. */
typedef gboolean (*InfParallelFunc) (guint index, gpointer user_data, GError **error);
typedef gboolean (*InfParallelPredicate) (gconstpointer item);

GPtrArray *inf_parallel_filter (const GPtrArray *items, InfParallelPredicate predicate);
gboolean inf_parallel_for (guint n_items, InfParallelFunc func, gpointer user_data, GError **error);
