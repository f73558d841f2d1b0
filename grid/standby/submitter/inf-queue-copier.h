#pragma once

#include "grid/standby/submitter/inf-job-copier.h"

#define INF_TYPE_QUEUE_COPIER (inf_queue_copier_get_type ())
G_DECLARE_FINAL_TYPE (InfQueueCopier, inf_queue_copier, INF, QUEUE_COPIER, GObject)

/**
 * InfQueueCopier:
 * @copy: the stored #InfQueueCopy that was made last
 * @stamp: of the state that it describes
 * @jobs: (element-type InfSurveyedJob): those that it has
 * @is_reading: whether arrays must not change the user's files now
 *
 * Makes copies of the queue for one standby, and lets that download the last one. It owns the
 * survey. The fields are read-only.
 */
struct _InfQueueCopier
{
  GObject parent;

  InfQueueSurvey *survey;
  InfObject copy;
  InfStamp stamp;
  GPtrArray *jobs;
  bool is_reading;

  /*< private >*/
  InfJobQueue *queue;
  InfPeerId standby;
  GHashTable *known_files; /* key → InfCopiedFiles */
  GHashTable *uploads;     /* InfCopiedFiles → InfTreeUpload */
  InfCopy *packing;
  InfStorePins *record_pins;
  InfStorePins *file_pins;
  GArray *snapshots;   /* of InfObject: those whose files are in @file_pins */
  guint64 files_bytes; /* with their software */
};

InfQueueCopier *inf_queue_copier_new (InfJobQueue *queue);
void inf_queue_copier_forget (InfQueueCopier *self);
bool inf_queue_copier_awaits_commit (InfQueueCopier *self);
void inf_queue_copier_run_async (InfQueueCopier *self, const InfPeerId *standby,
                                 guint64 quota_bytes, GCancellable *cancellable,
                                 GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_queue_copier_serve_pack (InfQueueCopier *self, InfRpcCall *call);
void inf_queue_copier_end_upload (InfQueueCopier *self, bool is_confirmed);
