#pragma once

#include "client-app/inf-client-model.h"
#include "libinfinity/views/inf-result-view.h"

#define INF_TYPE_JOB_RESULT (inf_job_result_get_type ())
G_DECLARE_FINAL_TYPE (InfJobResult, inf_job_result, INF, JOB_RESULT, InfItem)

/**
 * InfJobResult:
 *
 * A job's result as Results1 describes it. Until there is one, it can list the files that the job
 * has written so far. Emits "files-changed".
 */
struct _InfJobResult
{
  InfItem parent_instance;

  InfResultView view;
  InfClientModel *model;
  GCancellable *cancellable;
  InfJobItem *job;
  GPtrArray *files;    /* of InfOutputItem: images first, then by name */
  gint64 next_poll_us; /* monotonic; G_MAXINT64 while a list is pending */
  char *error;         /* why loading failed, or NULL */

  gboolean has_files;
  char *warning;
};

void inf_job_result_load (InfJobResult *self, InfClientModel *model, InfJobItem *job);
void inf_job_result_poll (InfJobResult *self);
