#pragma once

#include <glib.h>

/**
 * InfCopy:
 *
 * The progress and cancellation state of a copy, shared between the worker thread and its
 * observers.
 */
typedef struct _InfCopy InfCopy;

InfCopy *inf_copy_new (void);
InfCopy *inf_copy_ref (InfCopy *copy);
void inf_copy_unref (InfCopy *copy);

/* Called by the thread that copies. */
void inf_copy_expect (InfCopy *copy, guint64 more_bytes);
gboolean inf_copy_advance (InfCopy *copy, guint64 n_bytes, GError **error);

/* Called by the threads that watch or cancel the copy. */
void inf_copy_get_progress (InfCopy *copy, guint64 *ret_done_bytes, guint64 *ret_total_bytes);
void inf_copy_cancel (InfCopy *copy);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCopy, inf_copy_unref)
