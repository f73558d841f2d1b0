#pragma once

#include "libinfinity/client/inf-client.h"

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

gboolean inf_job_listing_read (InfDBusJobs1 *jobs, const InfJobListing *listing,
                               InfJobPageFunc func, gpointer user_data, GError **error);
GVariant *inf_job_listing_fetch (InfDBusJobs1 *jobs, const InfJobListing *listing, GError **error);
char *inf_job_listing_choose_job (const char *name, GError **error);
