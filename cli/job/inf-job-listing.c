#include "cli/job/inf-job-listing.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-progress.h"
#include "common/inf-error.h"
#include "common/record/inf-message.h"

#define ROWS_PER_PAGE 1000

static gboolean
has_condition (const InfJobListing *listing, const char *condition)
{
  return !listing->condition || g_str_equal (condition, listing->condition);
}

static gboolean
is_selected (const InfJobListing *listing, GVariant *row)
{
  const char *condition = "";

  if (listing->condition)
    g_variant_lookup (row, "condition", "&s", &condition);
  return has_condition (listing, condition);
}

static gboolean
fetch_page (InfDBusJobs1 *jobs, const InfJobListing *listing, guint offset, guint32 *ret_total,
            GVariant **ret_rows, GError **error)
{
  if (listing->keys)
    return inf_dbus_jobs1_call_list_fields_sync (jobs, listing->filter, offset, ROWS_PER_PAGE,
                                                 listing->keys, ret_total, ret_rows, NULL, error);
  return inf_dbus_jobs1_call_list_range_sync (jobs, listing->filter, offset, ROWS_PER_PAGE,
                                              ret_total, ret_rows, NULL, error);
}

/* A job that is submitted between two pages shifts the others, so one of them comes twice. */
static gboolean
is_repeated (GVariant *row, GHashTable *seen_names)
{
  /* g_variant_lookup() would serialize the row, which is then slower to read. */
  g_autoptr (GVariant) name = g_variant_lookup_value (row, "name", G_VARIANT_TYPE_STRING);

  return name && !g_hash_table_add (seen_names, g_variant_dup_string (name, NULL));
}

/* Calls @func with each page of the list. */
gboolean
inf_job_listing_read (InfDBusJobs1 *jobs, const InfJobListing *listing, InfJobPageFunc func,
                      gpointer user_data, GError **error)
{
  g_autoptr (InfProgress) progress = inf_progress_new_delayed ();
  g_autoptr (GHashTable) seen_names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  guint32 total = 0;

  for (guint32 offset = 0; offset == 0 || offset < total;)
    {
      g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
      g_autoptr (GVariant) part = NULL;

      if (!fetch_page (jobs, listing, offset, &total, &part, error))
        return FALSE;
      gsize n_rows = g_variant_n_children (part);
      for (gsize i = 0; i < n_rows; i++)
        {
          g_autoptr (GVariant) job = g_variant_get_child_value (part, i);
          if (is_selected (listing, job) && !is_repeated (job, seen_names))
            g_variant_builder_add_value (&builder, job);
        }
      g_autoptr (GVariant) page = g_variant_ref_sink (g_variant_builder_end (&builder));
      func (page, user_data);
      if (n_rows == 0)
        break;
      offset += (guint32)n_rows;
      inf_progress_count (progress, "Listing", offset, total);
    }
  return TRUE;
}

/* Calls @func with each job of the list. This is the fastest way to list jobs, and ignores the
 * `keys` of @listing. */
gboolean
inf_job_listing_read_summaries (InfDBusJobs1 *jobs, const InfJobListing *listing,
                                InfJobSummaryFunc func, gpointer user_data, GError **error)
{
  g_autoptr (InfProgress) progress = inf_progress_new_delayed ();
  g_autoptr (GHashTable) seen_names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  guint32 total = 0;

  for (guint32 offset = 0; offset == 0 || offset < total;)
    {
      g_autoptr (GVariant) page = NULL;

      if (!inf_dbus_jobs1_call_list_summaries_sync (jobs, listing->filter, offset, ROWS_PER_PAGE,
                                                    &total, &page, NULL, error))
        return FALSE;
      gsize n_rows = g_variant_n_children (page);
      for (gsize i = 0; i < n_rows; i++)
        {
          g_autoptr (GVariant) row = g_variant_get_child_value (page, i);
          g_autoptr (GBytes) message = g_variant_get_data_as_bytes (row);
          g_autoptr (InfJobView) job = inf_message_decode (&inf_job_summary_type, message, error);

          if (!job)
            return FALSE;
          gboolean is_new = g_hash_table_add (seen_names, g_strdup (job->name));
          if (is_new && has_condition (listing, inf_job_condition_names[job->condition]))
            func (job, user_data);
        }
      if (n_rows == 0)
        break;
      offset += (guint32)n_rows;
      inf_progress_count (progress, "Listing", offset, total);
    }
  return TRUE;
}

static void
collect_page (GVariant *jobs, gpointer builder)
{
  for (gsize i = 0; i < g_variant_n_children (jobs); i++)
    {
      g_autoptr (GVariant) job = g_variant_get_child_value (jobs, i);

      g_variant_builder_add_value (builder, job);
    }
}

/* Returns: (transfer full) (nullable): an `aa{sv}` */
GVariant *
inf_job_listing_fetch (InfDBusJobs1 *jobs, const InfJobListing *listing, GError **error)
{
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!inf_job_listing_read (jobs, listing, collect_page, &builder, error))
    return NULL;
  return g_variant_ref_sink (g_variant_builder_end (&builder));
}

/* Returns: (transfer full) (nullable): @name, or that of the newest job if that is NULL */
char *
inf_job_listing_choose_job (const char *name, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) rows = NULL;
  g_autoptr (GPtrArray) newest = NULL;

  if (jobs && name)
    return g_strdup (name);
  if (!jobs || !inf_dbus_jobs1_call_list_range_sync (jobs, "", 0, 1, NULL, &rows, NULL, error))
    return NULL;
  newest = inf_record_list_from_variant (&inf_job_view_type, rows, error);
  if (!newest)
    return NULL;
  if (newest->len > 0)
    return g_strdup (((InfJobView *)newest->pdata[0])->name);
  inf_error_set (error, INF_ERROR_NOT_FOUND, "this node has no jobs");
  return NULL;
}
