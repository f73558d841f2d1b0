#pragma once

#include "grid/standby/submitter/inf-queue-survey.h"
#include "grid/submit/inf-job-reader.h"

/**
 * InfCopiedFiles:
 * @key: the hash of the snapshot that they come from
 * @snapshot: as in #InfJobCopy
 * @software: (nullable): locates the files of @manifest
 * @uses_dht: whether the program is a script that names the DHT
 *
 * A snapshot as a standby gets it. Jobs with the same files share one. It is constant.
 */
typedef struct
{
  InfObjectId key;
  InfObject snapshot;
  InfObject manifest;
  InfSoftware *software;
  bool uses_dht;

  /*< private >*/
  InfStorePins *pins;
} InfCopiedFiles;

/**
 * InfCopiedJob:
 * @full_stamp: of the state that it describes, with whether the job had dependents
 * @record: the stored #InfJobCopy
 * @import_bytes: see inf_job_copy_count_import_bytes()
 * @objects: @record, and all that it names except @files
 * @draft: (nullable): what a held job would get if it were released now
 */
typedef struct
{
  guint64 full_stamp;
  InfObject record;
  guint64 import_bytes;
  InfCopiedFiles *files;
  InfObjectSet *objects;
  InfJobReader *draft;
  guint64 draft_stamp;

  /*< private >*/
  InfStorePins *pins;
} InfCopiedJob;

InfCopiedFiles *inf_copied_files_ref (InfCopiedFiles *self);
void inf_copied_files_unref (gpointer files);

void inf_job_copier_run_async (InfJobQueue *queue, InfQueueSurvey *survey, InfSurveyedJob *job,
                               const InfPeerId *standby, GHashTable *known_files,
                               GAsyncReadyCallback callback, gpointer user_data);
bool inf_job_copier_is_current (const InfSurveyedJob *job);
