#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/submit/job/inf-job-store.h"
#include "results/inf-results.h"

#include <glib.h>

typedef struct _InfResultWriter InfResultWriter;

InfResultWriter *inf_result_writer_new (InfResults *results, InfStore *store,
                                        InfJobStore *job_store, const char *state_dir);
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
