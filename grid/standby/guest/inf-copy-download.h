#pragma once

#include "grid/standby/inf-job-copy.h"

/**
 * InfCopyDownload:
 * @jobs: the records of the copy. Its size includes what they will need in a job store
 * @files: (nullable): their inputs and software; %NULL if those are the ones that are held
 * @files_key: identifies @files
 * @read_jobs: saves the next download from reading the same jobs again
 *
 * Downloads a guest's #InfQueueCopy with all that it refers to. The results are valid once it has
 * succeeded, and stay in the store until it is freed.
 */
typedef struct
{
  InfQueueCopy *copy;
  InfObjectSet *jobs;
  InfObjectSet *files;
  InfObjectId files_key;
  GHashTable *read_jobs;
} InfCopyDownload;

/* @files_key: of the files that are held, or all zero
 * @files_bytes: their size
 * @read_jobs: (nullable): of an earlier download */
typedef struct
{
  InfPeerId guest;
  InfObject copy;
  guint64 quota_bytes;
  InfObjectId files_key;
  guint64 files_bytes;
  GHashTable *read_jobs;
} InfCopyRequest;

InfCopyDownload *inf_copy_download_start (InfJobContext *context, const InfCopyRequest *request,
                                          GCancellable *cancellable, GAsyncReadyCallback callback,
                                          gpointer user_data);
guint64 inf_copy_download_get_left_bytes (InfCopyDownload *self);
void inf_copy_download_free (InfCopyDownload *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCopyDownload, inf_copy_download_free)
