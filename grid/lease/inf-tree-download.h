#pragma once

#include "discovery/files/inf-files.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/lease/inf-pack-request.h"

#define INF_TYPE_TREE_DOWNLOAD (inf_tree_download_get_type ())
G_DECLARE_FINAL_TYPE (InfTreeDownload, inf_tree_download, INF, TREE_DOWNLOAD, GObject)

/**
 * InfTreeDownload:
 *
 * Downloads a job's software, inputs, checkpoint or outputs from one peer into the store. Each run
 * downloads the files that were added, and then performs a finisher in a thread. Typically, the
 * first run downloads a tree's list, and its finisher adds the listed files for the second run.
 *
 * Files can be added between runs or by a finisher. They stay pinned, once for each time they were
 * added.
 */

/* @copy: receives the finisher's progress, and is cancelled with the run */
typedef gboolean (*InfTreeDownloadFinisher) (gpointer data, InfCopy *copy, GError **error);

/**
 * InfPackSwarm:
 * @other_hosts: (element-type InfPeerId): the hosts that may share packs, best source first
 * @get_space_bytes: returns the disk space for the download's packs; receives the steps' data
 */
typedef struct
{
  InfLinks *links;
  const guint8 *job_id;
  GPtrArray *other_hosts;
  guint64 (*get_space_bytes) (gpointer data);
} InfPackSwarm;

InfTreeDownload *inf_tree_download_new (InfFiles *files, InfStore *store, const InfPeerId *source,
                                        const InfPackSwarm *swarm, gpointer data);
void inf_tree_download_watch (InfTreeDownload *self, InfFilesProgressFunc progress,
                              gpointer user_data);

void inf_tree_download_add (InfTreeDownload *self, const InfObject *object);
void inf_tree_download_add_tree (InfTreeDownload *self, const InfTree *tree);
void inf_tree_download_add_packs (InfTreeDownload *self, InfPackKind kind,
                                  const InfPackFiles *files, const GArray *indexes);

void inf_tree_download_run_async (InfTreeDownload *self, InfTreeDownloadFinisher finisher,
                                  GCancellable *cancellable, GAsyncReadyCallback callback,
                                  gpointer user_data);
gboolean inf_tree_download_run_finish (GAsyncResult *result, GError **error);

InfStorePins *inf_tree_download_steal_pins (InfTreeDownload *self);
gboolean inf_tree_download_get_progress (InfTreeDownload *self, InfFetchProgress *ret_progress);
guint64 inf_tree_download_get_pack_bytes (InfTreeDownload *self);
