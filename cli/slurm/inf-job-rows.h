#pragma once

#include "common/inf-slurm-query.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-job-spec.h"

/* A job script, or one task of an array. @row points into the other members. */
typedef struct
{
  InfSlurmRow row;
  InfJobView *job; /* has only the fields that the row needs */
  InfJobSpec *spec;
  char *name;
  char *nodes;
} InfJobRow;

GPtrArray *inf_job_rows_fetch (InfDBusJobs1 *jobs, const InfSlurmQuery *query, bool *ret_knows_id,
                               GError **error);
