#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/submit/job/inf-job-store.h"
#include "results/inf-results.h"

#include <glib.h>

typedef struct _InfResultWriter InfResultWriter;

InfResultWriter *inf_result_writer_new (InfResults *results, InfStore *store,
                                        InfJobStore *job_store);
void inf_result_writer_free (InfResultWriter *writer);

void inf_result_writer_set_inputs (InfResultWriter *writer, InfRun *run, InfStorePins *pins);
gboolean inf_result_writer_has_outputs (InfResultWriter *writer, InfRun *run,
                                        const InfJobHost *host);
gboolean inf_result_writer_add_outputs (InfResultWriter *writer, InfRun *run,
                                        const InfJobHost *host, InfFileList *outputs,
                                        GBytes *statement, GError **error);
gboolean inf_result_writer_set_checkpoint (InfResultWriter *writer, InfRun *run, InfFileList *files,
                                           GBytes *statement, GError **error);
void inf_result_writer_prune_outputs (InfResultWriter *writer, InfRun *run);
void inf_result_writer_save (InfResultWriter *writer, InfJob *job, GTask *task);
void inf_result_writer_release_outputs (InfResultWriter *writer, InfRun *run);

/* The checkpoints of a running batch are saved as copies from these runs. */
typedef enum
{
  INF_RUN_NUMBER_MERGED = 1 << 30,
  INF_RUN_NUMBER_ACCEPTED,
} InfCheckpointRunNumber;

gboolean inf_result_writer_keep_tasks (InfResultWriter *writer, const InfJobPart *part,
                                       GError **error);
InfJobPart *inf_result_writer_find_part (InfResultWriter *writer, InfRun *batch, guint run_number);
void inf_result_writer_merge (InfResultWriter *writer, InfJob *array, InfRun *batch, guint n_tasks,
                              const GPtrArray *writers, GTask *task);
gboolean inf_result_writer_has_result (InfResultWriter *writer, const char *name);

GArray *inf_result_writer_list_retained (InfResultWriter *writer);
