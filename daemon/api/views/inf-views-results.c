#include "daemon/api/views/inf-views.h"

#include "results/inf-result-index.h"
#include "results/inf-result-notice.h"

/* These views read and parse manifests, so they are called in a thread. */

static char *
name_host (const InfResultManifest *manifest, const InfPeerId *peer_id)
{
  for (guint i = 0; i < manifest->hosts->len; i++)
    {
      const InfResultManifestHost *host = manifest->hosts->pdata[i];
      if (inf_peer_id_equal (&host->peer_id, peer_id))
        return g_strdup (host->name);
    }
  return inf_peer_id_to_short (peer_id);
}

static GPtrArray *
list_missing (const InfResultManifest *manifest)
{
  GPtrArray *list = inf_record_list_new ();

  for (guint i = 0; i < manifest->missing->len; i++)
    {
      const InfResultManifestMissing *missing = manifest->missing->pdata[i];
      g_autofree char *host = name_host (manifest, &missing->host);
      g_autofree char *text = inf_cause_explain (missing->cause, INF_CAUSE_STYLE_MESSAGE);
      inf_record_list_add (list, &inf_missing_output_view_type,
                           &(InfMissingOutputView){ missing->path, text, host });
    }
  return list;
}

/* Lists files and symbolic links, but not directories. */
static GPtrArray *
list_outputs (const InfResultManifest *manifest)
{
  GPtrArray *list = inf_record_list_new ();

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];
      gboolean is_file = output->entry.kind == INF_ENTRY_FILE;
      g_autofree char *hex
          = is_file ? inf_sha256_to_hex (output->entry.object.id.bytes) : g_strdup ("");
      g_autofree char *host
          = output->merge.is_combined ? g_strdup ("") : name_host (manifest, &output->host);
      if (output->entry.kind != INF_ENTRY_DIRECTORY)
        inf_record_list_add (list, &inf_output_file_view_type,
                             &(InfOutputFileView){ output->entry.path,
                                                   output->entry.object.size_bytes, hex, host,
                                                   output->task });
    }
  return list;
}

static bool
has_undelivered (InfResults *results, const char *name, char **undelivered)
{
  return g_strv_contains ((const char *const *)undelivered, name)
         || inf_results_is_undelivered (results, name);
}

/* @saved: the notices in the result's folder; none for a list of results */
static GVariant *
describe_manifest (InfNode *node, const InfResultManifest *manifest, const GPtrArray *saved,
                   char **undelivered)
{
  InfResults *results = inf_node_get_storage (node)->results;
  g_autoptr (GPtrArray) outputs = list_outputs (manifest), missing = list_missing (manifest);
  g_autofree char *path = inf_results_get_path (results, manifest->job_name);
  g_autoptr (GPtrArray) notice_lists = inf_notice_list_views_new (saved);
  g_autoptr (GPtrArray) unmatched = inf_record_list_new ();
  g_autoptr (GPtrArray) notices = inf_record_list_new ();

  inf_result_notice_add_patterns (unmatched, manifest);
  inf_notices_add_abridged (notices, saved);
  inf_notices_add_abridged (notices, unmatched);
  g_autofree char *text
      = inf_notices_explain (unmatched, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_TERMINAL);
  const InfResultView view = {
    .name = manifest->job_name,
    .job = manifest->job_id,
    .program = manifest->program,
    .directory = path,
    .finished_unix = manifest->ended_unix_us,
    .is_complete = inf_result_manifest_is_complete (manifest),
    .size_bytes = inf_results_get_size_bytes (results, manifest->job_name),
    .outputs = outputs,
    .n_outputs = outputs->len,
    .missing = missing,
    .n_missing = inf_result_manifest_count_missing (manifest),
    .notices = notices,
    .notice = text,
    .notice_lists = notice_lists,
    .has_originals = inf_results_has_originals (results, manifest->job_name),
    .has_undelivered = has_undelivered (results, manifest->job_name, undelivered),
  };
  return inf_record_to_variant (&inf_result_view_type, &view);
}

/* Returns: (transfer floating) (nullable): the result with its files */
static GVariant *
describe_row (InfNode *node, const char *name, char **undelivered, GError **error)
{
  InfResults *results = inf_node_get_storage (node)->results;
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, name, error);
  g_autoptr (GPtrArray) none = inf_record_list_new ();

  return manifest ? describe_manifest (node, manifest, none, undelivered) : NULL;
}

/* Returns: (transfer floating) (nullable): the result without its files and notices */
static GVariant *
summarize_row (InfNode *node, const char *name, char **undelivered, GError **error)
{
  InfResults *results = inf_node_get_storage (node)->results;
  g_autoptr (InfResultIndex) index = inf_result_index_open (results, name, error);

  if (!index)
    return NULL;
  g_auto (InfResultSummary) summary = inf_result_index_get_summary (index);
  g_autofree char *path = inf_results_get_path (results, name);
  g_autoptr (GPtrArray) none = inf_record_list_new ();
  const InfResultView view = {
    .name = name,
    .job = summary.job_id,
    .program = summary.program,
    .directory = path,
    .finished_unix = summary.ended_unix_us,
    .is_complete = summary.is_complete,
    .size_bytes = inf_results_estimate_size_bytes (results, name),
    .outputs = none,
    .n_outputs = inf_result_index_get_totals (index).n_outputs,
    .missing = none,
    .n_missing = summary.n_missing,
    .notices = none,
    .notice = "",
    .notice_lists = none,
    .has_originals = inf_results_has_originals (results, name),
    .has_undelivered = has_undelivered (results, name, undelivered),
  };
  return inf_record_to_variant (&inf_result_view_type, &view);
}

/**
 * inf_view_list_results:
 * @has_files: whether each result lists its files and notices
 * @undelivered: the names of the jobs with undelivered outputs
 *
 * Returns: (transfer floating) (nullable): up to @limit results as `aa{sv}`, newest first; damaged
 *   ones are skipped
 */
GVariant *
inf_view_list_results (InfNode *node, guint limit, bool has_files, char **undelivered,
                       GError **error)
{
  InfResults *results = inf_node_get_storage (node)->results;
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  g_auto (GStrv) names = inf_results_list (results, error);

  if (!names)
    return NULL;
  for (guint i = 0; names[i] && i < limit; i++)
    {
      g_autoptr (GError) skipped = NULL;
      GVariant *row = has_files ? describe_row (node, names[i], undelivered, &skipped)
                                : summarize_row (node, names[i], undelivered, &skipped);

      if (row)
        g_variant_builder_add_value (&builder, row);
      else if (inf_error_is_not_found (skipped)) /* it may just have been removed */
        g_info ("%s", skipped->message);
      else
        g_warning ("%s", skipped->message);
    }
  return g_variant_builder_end (&builder);
}

/**
 * inf_view_describe_result:
 * @name: the job's name
 * @undelivered: as for inf_view_list_results()
 *
 * Returns: (transfer floating) (nullable): a description of the job's saved result, as `a{sv}`
 */
GVariant *
inf_view_describe_result (InfNode *node, const char *name, char **undelivered, GError **error)
{
  InfResults *results = inf_node_get_storage (node)->results;
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, name, error);

  if (!manifest)
    return NULL;
  g_autoptr (GPtrArray) notices = inf_results_load_notices (results, name);
  return describe_manifest (node, manifest, notices, undelivered);
}
