#pragma once

#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-job-view.h"

/**
 * InfJobListing:
 * @keys: (nullable): the only fields that the jobs need, which must include the name
 * @condition: (nullable): selects the jobs that have it
 */
typedef struct
{
  const char *filter;
  const char *const *keys;
  const char *condition;
} InfJobListing;

/* @jobs: an `aa{sv}` */
typedef void (*InfJobPageFunc) (GVariant *jobs, gpointer user_data);
/* @job: an #inf_job_summary_type */
typedef void (*InfJobSummaryFunc) (InfJobView *job, gpointer user_data);

gboolean inf_job_listing_read (InfDBusJobs1 *jobs, const InfJobListing *listing,
                               InfJobPageFunc func, gpointer user_data, GError **error);
gboolean inf_job_listing_read_summaries (InfDBusJobs1 *jobs, const InfJobListing *listing,
                                         InfJobSummaryFunc func, gpointer user_data,
                                         GError **error);
GVariant *inf_job_listing_fetch (InfDBusJobs1 *jobs, const InfJobListing *listing, GError **error);
char *inf_job_listing_choose_job (const char *name, GError **error);
