#pragma once

#include "client-app/inf-client-model.h"
#include "libinfinity/views/inf-result-view.h"

#define INF_TYPE_JOB_RESULT (inf_job_result_get_type ())
G_DECLARE_FINAL_TYPE (InfJobResult, inf_job_result, INF, JOB_RESULT, InfItem)

/**
 * InfJobResult:
 *
 * A job's result as Results1 describes it. Its files are verified once it has been loaded.
 */
struct _InfJobResult
{
  InfItem parent_instance;

  InfResultView view;
  InfClientModel *model;
  GCancellable *cancellable;
  GListStore *files; /* of InfOutputItem */
  char *error;       /* why loading or verifying failed, or NULL */
  guint n_damaged;   /* found by the last verification */

  gboolean has_files;
  char *warning;
};

void inf_job_result_load (InfJobResult *self, InfClientModel *model, const char *name);
void inf_job_result_verify (InfJobResult *self);
GListModel *inf_job_result_get_files (InfJobResult *self);
