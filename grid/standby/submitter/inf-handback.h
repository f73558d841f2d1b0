#pragma once

#include "grid/standby/inf-job-copy.h"
#include "grid/submit/inf-job-queue.h"

#define INF_TYPE_HANDBACK (inf_handback_get_type ())
G_DECLARE_FINAL_TYPE (InfHandback, inf_handback, INF, HANDBACK, GObject)

/**
 * InfHandback:
 *
 * Gives this node's jobs the runs that its standby has followed. No other run of those jobs may
 * start meanwhile. It can be repeated after any interruption.
 *
 * Signals:
 * `ended` (GError *error): @error is %NULL if nothing is needed from the standby any more
 */

InfHandback *inf_handback_start (InfJobQueue *queue, const InfPeerId *standby, GHashTable *job_ids);
void inf_handback_stop (InfHandback *self);
bool inf_handback_knows_run (InfHandback *self, const InfRun *run);
bool inf_handback_withholds (InfHandback *self, const char *id);
bool inf_handback_error_is_final (const GError *error);
gint64 inf_handback_get_epoch (InfHandback *self);
GPtrArray *inf_handback_list_finished (InfHandback *self);
