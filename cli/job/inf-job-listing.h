#pragma once

#include "libinfinity/client/inf-client.h"

/**
 * InfJobListing:
 * @array: (nullable): selects the tasks of this job, instead of jobs
 * @keys: (nullable): the only fields that the jobs need
 * @condition: (nullable): selects the jobs that have it
 */
typedef struct
{
  const char *filter;
  const char *array;
  const char *const *keys;
  const char *condition;
} InfJobListing;

GVariant *inf_job_listing_fetch (InfDBusJobs1 *jobs, const InfJobListing *listing, GError **error);
char *inf_job_listing_choose_job (const char *name, GError **error);
