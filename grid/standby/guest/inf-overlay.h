#pragma once

#include "grid/standby/guest/inf-kept-runs.h"

/* Gives a dependent job the outputs of its ancestors, as if they had been delivered to the user's
 * folder and read from there. The submitter checks the result when it gets the job back. */
typedef struct _InfOverlay InfOverlay;

InfOverlay *inf_overlay_new (InfStore *store, const InfJob *job, GBytes *snapshot,
                             guint64 max_bytes);
void inf_overlay_free (InfOverlay *self);

void inf_overlay_add_unexported (InfOverlay *self, const InfJob *ancestor, const InfObject *list);
void inf_overlay_add_run (InfOverlay *self, const InfJob *ancestor, const InfKeptRun *run,
                          const InfObject *saved);

void inf_overlay_apply (gpointer overlay, GError **error);
GBytes *inf_overlay_get_snapshot (InfOverlay *self);
const InfObjectSet *inf_overlay_get_objects (InfOverlay *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfOverlay, inf_overlay_free)
