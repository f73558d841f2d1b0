#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/submit/job/inf-job-store.h"
#include "results/inf-results.h"

#include <glib.h>

typedef struct _InfResultWriter InfResultWriter;

/**
 * InfOutputSink:
 * @add_part: gets the outputs of a host, or a copy of a checkpoint
 * @add_commit: gets what has been decided about them
 *
 * Takes the place of the results on a standby. It must pin the files that it needs.
 */
typedef struct
{
  void (*add_part) (gpointer user_data, const InfRun *run, const InfJobPart *part);
  void (*add_commit) (gpointer user_data, const InfJobCommit *commit);
  gpointer user_data;
} InfOutputSink;

InfResultWriter *inf_result_writer_new (InfResults *results, InfStore *store,
                                        InfJobStore *job_store, const char *state_dir);
InfResultWriter *inf_result_writer_new_for_guest (InfJobStore *job_store,
                                                  const InfOutputSink *sink);
void inf_result_writer_free (InfResultWriter *writer);

void inf_result_writer_set_inputs (InfResultWriter *writer, const char *id, InfStorePins *pins);
void inf_result_writer_release_outputs (InfResultWriter *writer, const char *id);
GArray *inf_result_writer_list_retained (InfResultWriter *writer);

gboolean inf_result_writer_has_outputs (InfResultWriter *writer, InfRun *run,
                                        const InfJobHost *host);
gboolean inf_result_writer_add_outputs (InfResultWriter *writer, InfRun *run,
                                        const InfJobHost *host, InfFileList *outputs,
                                        GBytes *statement, GError **error);
gboolean inf_result_writer_set_checkpoint (InfResultWriter *writer, InfRun *run, InfFileList *files,
                                           GBytes *statement, GError **error);

void inf_result_writer_note_commit (InfResultWriter *writer, const InfJobCommit *commit);
gboolean inf_result_writer_prepare_run (InfResultWriter *writer, InfJob *job, GError **error);

void inf_result_writer_merge (InfResultWriter *writer, InfJob *job, GTask *task);
void inf_result_writer_save (InfResultWriter *writer, InfJob *job, GTask *task);
gboolean inf_result_writer_has_result (InfResultWriter *writer, const char *name);
