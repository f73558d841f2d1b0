#pragma once

#include "daemon/node/inf-copy-tracker.h"
#include "discovery/files/inf-shared-folders.h"
#include "discovery/files/inf-transfer-queue.h"
#include "grid/cache/inf-file-cache.h"
#include "grid/detect/inf-software-finder.h"
#include "grid/standby/inf-standby-store.h"
#include "grid/submit/result/inf-result-writer.h"
#include "results/inf-provenance.h"

/**
 * InfStorage:
 * @owner_files: the files that the owner added to @store
 * @transfers: the owner's downloads, which run only while the node is connected
 * @copies: the file copies in progress for clients
 *
 * The files, jobs and results in the state directory. They are available while the node is locked
 * or disconnected. The fields are read-only.
 */
typedef struct
{
  char *state_dir;
  char *local_dir; /* has the store, the cache and the job folders; usually @state_dir */
  int local_fd;
  GFileMonitor *local_monitor;
  InfStore *store;
  InfFileCache *file_cache;
  InfSoftwareFinder *software_finder;
  InfJobStore *job_store;
  InfProvenance *provenance;
  InfResults *results;
  InfResultWriter *result_writer;
  InfStandbyStore *standby;
  InfTraffic *traffic;
  InfSharedFolders *folders;
  InfOwnerFiles *owner_files;
  InfTransferQueue *transfers;
  InfCopyTracker *copies;
} InfStorage;

InfStorage *inf_storage_open (const char *state_dir, GError **error);
void inf_storage_free (InfStorage *storage);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStorage, inf_storage_free)
