#include "results/inf-result-manifest.h"

#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-missing-cause.h"
#include "libinfinity/views/inf-cause-code.h"

#include <string.h>

#define FORMAT 1
#define MAX_ARGS 65536
#define MAX_HOSTS 250000 /* hosts in one manifest, counting all attempts */

typedef InfResultManifest Manifest;
typedef InfResultManifestHost Host;
typedef InfTreeEntry Input;
typedef InfResultManifestOutput Output;
typedef InfResultManifestMissing Missing;

/* Users and their tools also read manifest.json, so binary values are text. */

static GVariant *
pack_sha256 (const InfField *field, gconstpointer member)
{
  return g_variant_new_take_string (inf_sha256_to_hex (member));
}

static gboolean
unpack_sha256 (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (!inf_sha256_from_hex (g_variant_get_string (value, NULL), member))
    return inf_field_reject (error, "must be a SHA-256 hash");
  return TRUE;
}

static GVariant *
pack_peer (const InfField *field, gconstpointer member)
{
  return g_variant_new_take_string (inf_peer_id_to_text (member));
}

static gboolean
unpack_peer (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (!inf_peer_id_from_text (g_variant_get_string (value, NULL), member))
    return inf_field_reject (error, "must be a peer id");
  return TRUE;
}

static GVariant *
pack_base64 (const InfField *field, gconstpointer member)
{
  GBytes *bytes = *(GBytes *const *)member;
  gsize size_bytes = 0;
  const guint8 *data = bytes ? g_bytes_get_data (bytes, &size_bytes) : NULL;

  return g_variant_new_take_string (g_base64_encode (data, size_bytes));
}

static gboolean
unpack_base64 (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  gsize size_bytes;
  guint8 *data = g_base64_decode (g_variant_get_string (value, NULL), &size_bytes);

  *(GBytes **)member = g_bytes_new_take (data, size_bytes);
  return TRUE;
}

static void
clear_base64 (const InfField *field, gpointer member)
{
  g_bytes_unref (*(GBytes **)member);
}

static GVariant *
pack_directory (const InfField *field, gconstpointer member)
{
  return g_variant_new_boolean (TRUE);
}

static gboolean
unpack_directory (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(InfEntryKind *)member = INF_ENTRY_DIRECTORY;
  return TRUE;
}

static GVariant *
pack_executable (const InfField *field, gconstpointer member)
{
  return g_variant_new_boolean ((*(const guint *)member & 0111) != 0);
}

static gboolean
unpack_executable (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(guint *)member = g_variant_get_boolean (value) ? 0111 : 0;
  return TRUE;
}

static const InfFieldType executable_field = { "b", pack_executable, unpack_executable };
static const InfFieldType sha256_field = { "s", pack_sha256, unpack_sha256 };
static const InfFieldType peer_field = { "s", pack_peer, unpack_peer };
static const InfFieldType base64_field = { "s", pack_base64, unpack_base64, clear_base64 };
static const InfFieldType directory_field = { "b", pack_directory, unpack_directory };

#define PEER(S, m) INF_MEMBER (S, m, peer_field, INF_IS (S, m, InfPeerId))

static const InfField host_fields[] = {
  { "peer", PEER (Host, peer_id) },
  { "name", INF_STRING (Host, name) },
  { "slots", INF_UINT32 (Host, slots), .max = G_MAXINT },
  { "spent-ucredits", INF_UINT64 (Host, spent_ucredits) },
  { "statement", INF_MEMBER (Host, statement, base64_field, TRUE), .flags = INF_FIELD_NULLABLE },
};
static const InfRecordType host_type = { "host", INF_FIELDS (Host, host_fields) };

static gboolean
set_kind (gpointer record, GError **error)
{
  InfTreeEntry *entry = record;

  entry->kind = entry->target ? INF_ENTRY_LINK : INF_ENTRY_FILE;
  return TRUE;
}

static const InfField input_fields[] = {
  { "path", INF_STRING (Input, path), .is_valid = inf_job_path_is_safe },
  { "size-bytes", INF_UINT64 (Input, object.size_bytes) },
  { "sha256", INF_MEMBER (Input, object.id, sha256_field, TRUE) },
  { "link", INF_STRING (Input, target), .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "modified-unix-ns", INF_INT64 (Input, mtime_unix_ns), .max = INF_FILE_TIME_MAX_UNIX_NS,
    .flags = INF_FIELD_OPTIONAL },
  { "write-mode", INF_UINT32 (Input, write_mode), .max = INF_WRITE_RESTARTED,
    .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType input_type
    = { "input file", INF_FIELDS (Input, input_fields), .check = set_kind };

/* inf-result-index.c stores the same values of an output. */
static const InfField file_fields[] = {
  { "path", INF_STRING (Output, entry.path), .is_valid = inf_job_path_is_safe },
  { "size-bytes", INF_UINT64 (Output, entry.object.size_bytes) },
  { "sha256", INF_MEMBER (Output, entry.object.id, sha256_field, TRUE) },
  { "executable", INF_MEMBER (Output, entry.mode, executable_field, TRUE),
    .flags = INF_FIELD_OPTIONAL },
  { "modified-unix-ns", INF_INT64 (Output, entry.mtime_unix_ns), .max = INF_FILE_TIME_MAX_UNIX_NS },
  { "host", PEER (Output, host) },
  { "write-mode", INF_UINT32 (Output, entry.write_mode), .max = INF_WRITE_RESTARTED,
    .flags = INF_FIELD_OPTIONAL },
  { "spare", INF_BOOLEAN (Output, stays_in_result), .flags = INF_FIELD_OPTIONAL },
  { "combined", INF_BOOLEAN (Output, merge.is_combined), .flags = INF_FIELD_OPTIONAL },
  { "task", INF_STRING (Output, task), .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
};

static const InfField directory_fields[] = {
  { "path", INF_STRING (Output, entry.path), .is_valid = inf_job_path_is_safe },
  { "directory", INF_MEMBER (Output, entry.kind, directory_field, TRUE) },
  { "modified-unix-ns", INF_INT64 (Output, entry.mtime_unix_ns), .max = INF_FILE_TIME_MAX_UNIX_NS },
  { "host", PEER (Output, host) },
};

static const InfField link_fields[] = {
  { "path", INF_STRING (Output, entry.path), .is_valid = inf_job_path_is_safe },
  { "link", INF_STRING (Output, entry.target) },
  { "modified-unix-ns", INF_INT64 (Output, entry.mtime_unix_ns), .max = INF_FILE_TIME_MAX_UNIX_NS },
  { "host", PEER (Output, host) },
  { "spare", INF_BOOLEAN (Output, stays_in_result), .flags = INF_FIELD_OPTIONAL },
};

/* Frees the link target of an output. Even one that was created as a file can get a target
 * later. */
static void
clear_target (gpointer record)
{
  Output *output = record;

  g_free ((char *)output->entry.target);
}

const InfRecordType inf_result_output_types[] = {
  [INF_ENTRY_FILE] = { "output", INF_FIELDS (Output, file_fields), .clear = clear_target },
  [INF_ENTRY_DIRECTORY]
  = { "output", INF_FIELDS (Output, directory_fields), .clear = clear_target },
  [INF_ENTRY_LINK] = { "output", INF_FIELDS (Output, link_fields), .check = set_kind },
};

static GVariant *
pack_code (const InfField *field, gconstpointer member)
{
  const InfCause *cause = *(InfCause *const *)member;

  if (!cause)
    return g_variant_new_string ("");
  if (cause->code == INF_CAUSE_STORED_TEXT)
    return g_variant_new_string (cause->text);
  return g_variant_new_string (inf_cause_rows[cause->code].name);
}

/* Releases before 0.13.0 stored a text in place of the code. */
static gboolean
unpack_code (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  const InfCause stored = { INF_CAUSE_STORED_TEXT, .text = g_variant_get_string (value, NULL) };
  g_autoptr (GVariant) cause = g_variant_ref_sink (g_variant_new_parsed ("{'code': %v}", value));

  *(InfCause **)member = inf_cause_from_variant (cause) ?: inf_cause_copy (&stored);
  return TRUE;
}

static void
clear_code (const InfField *field, gpointer member)
{
  inf_record_unref (*(InfCause **)member);
}

static const InfFieldType code_field = { "s", pack_code, unpack_code, clear_code };

static const InfField missing_fields[] = {
  { "path", INF_STRING (Missing, path) },
  { "reason", INF_MEMBER (Missing, cause, code_field, INF_IS (Missing, cause, InfCause *)) },
  { "host", PEER (Missing, host) },
};
const InfRecordType inf_result_missing_type
    = { "missing result file", INF_FIELDS (Missing, missing_fields) };

static const InfTreeRules rules = {
  .max_entries = INF_FILE_LIST_MAX_FILES,
  .path_is_valid = inf_job_path_is_safe,
  .target_is_valid = inf_link_target_is_safe,
};

/* This lets a list of outputs serve as an #InfTree. */
G_STATIC_ASSERT (G_STRUCT_OFFSET (Output, entry) == 0);

static gboolean
check_manifest (gpointer record, GError **error)
{
  Manifest *manifest = record;

  manifest->n_missing = MAX (manifest->n_missing, manifest->missing->len);
  manifest->n_temporary = MIN (manifest->n_temporary, manifest->n_missing);
  inf_tree_sort (manifest->inputs);
  inf_tree_sort (manifest->outputs);
  if (!inf_tree_validate (manifest->inputs, &rules, error))
    return FALSE;
  return inf_tree_validate (manifest->outputs, &rules, error);
}

static const InfField manifest_fields[] = {
  { "infinity-manifest", INF_UINT32 (Manifest, format), .max = FORMAT, .initial = FORMAT },
  { "job", INF_STRING (Manifest, job_id) },
  { "name", INF_STRING (Manifest, job_name) },
  { "attempt", INF_UINT32 (Manifest, attempt), .flags = INF_FIELD_OPTIONAL },
  { "earlier-results", INF_UINT32 (Manifest, ignored.n_earlier_results),
    .flags = INF_FIELD_OPTIONAL },
  { "array", INF_BOOLEAN (Manifest, ignored.is_array), .flags = INF_FIELD_OPTIONAL },
  { "workflow", INF_BOOLEAN (Manifest, is_workflow), .flags = INF_FIELD_OPTIONAL },
  { "state", INF_STRING (Manifest, state) },
  { "reason", INF_STRING (Manifest, reason), .flags = INF_FIELD_NULLABLE },
  { "summary", INF_STRING (Manifest, summary), .flags = INF_FIELD_NULLABLE },
  { "program", INF_STRING (Manifest, program) },
  { "program-sha256", INF_STRING (Manifest, program_sha256), .flags = INF_FIELD_NULLABLE },
  { "program-path", INF_STRING (Manifest, program_path), .flags = INF_FIELD_NULLABLE },
  { "start-folder", INF_STRING (Manifest, start_folder),
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "git-head", INF_STRING (Manifest, git_head), .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "args", INF_STRV (Manifest, args), .max = MAX_ARGS },
  { "output-patterns", INF_STRV (Manifest, output_patterns), .max = MAX_ARGS },
  { "checkpoint-patterns", INF_STRV (Manifest, checkpoint_patterns), .flags = INF_FIELD_OPTIONAL },
  { "log-patterns", INF_STRV (Manifest, log_patterns), .flags = INF_FIELD_OPTIONAL },
  { "hidden-names", INF_STRV (Manifest, hidden_names), .flags = INF_FIELD_OPTIONAL },
  { "shell-scripts", INF_STRV (Manifest, shell_scripts), .flags = INF_FIELD_OPTIONAL },
  { "software-changes", INF_STRV (Manifest, software_changes), .flags = INF_FIELD_OPTIONAL },
  { "skipped-folders", INF_STRV (Manifest, ignored.skipped_folders), .flags = INF_FIELD_OPTIONAL },
  { "search-path", INF_STRV (Manifest, search_path), .flags = INF_FIELD_OPTIONAL },
  { "nodes", INF_UINT32 (Manifest, nodes), .max = G_MAXINT },
  { "slots", INF_UINT32 (Manifest, slots), .max = G_MAXINT },
  { "submitted-unix-us", INF_INT64 (Manifest, submitted_unix_us), .max = G_MAXINT64 },
  { "started-unix-us", INF_INT64 (Manifest, started_unix_us), .max = G_MAXINT64 },
  { "ended-unix-us", INF_INT64 (Manifest, ended_unix_us), .max = G_MAXINT64 },
  { "spent-ucredits", INF_UINT64 (Manifest, spent_ucredits) },
  { "hosts", INF_LIST (Manifest, hosts, host_type), .max = MAX_HOSTS },
  { "inputs", INF_LIST (Manifest, inputs, input_type), .max = INF_FILE_LIST_MAX_FILES },
  { "removed", INF_STRV (Manifest, removed), .max = G_MAXINT32, .flags = INF_FIELD_OPTIONAL },
  { "outputs", INF_LIST (Manifest, outputs, inf_result_output_types[0]),
    .max = INF_RESULT_MANIFEST_MAX_OUTPUTS },
  { "missing-count", INF_UINT64 (Manifest, n_missing), .flags = INF_FIELD_OPTIONAL },
  { "scratch-count", INF_UINT64 (Manifest, n_temporary), .flags = INF_FIELD_OPTIONAL },
  { "harmless-count", INF_UINT64 (Manifest, n_harmless), .flags = INF_FIELD_OPTIONAL },
  { "missing", INF_LIST (Manifest, missing, inf_result_missing_type),
    .max = INF_RESULT_MANIFEST_MAX_MISSING, .flags = INF_FIELD_OPTIONAL },
  { "sent-paths", INF_STRV (Manifest, sent_paths), .max = G_MAXINT32, .flags = INF_FIELD_OPTIONAL },
  { "folders", INF_LIST (Manifest, folders, inf_result_folder_type), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
  { "script-outputs", INF_BOOLEAN (Manifest, has_script_outputs), .flags = INF_FIELD_OPTIONAL },
  { "job-file-destination", INF_BOOLEAN (Manifest, has_job_file_destination),
    .flags = INF_FIELD_OPTIONAL },
  { "umask", INF_UINT32 (Manifest, umask), INF_PRESENCE (Manifest, has_umask), .max = 0777,
    .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_result_manifest_type
    = { "manifest", INF_FIELDS (Manifest, manifest_fields), .check = check_manifest };

/* Returns: (transfer full): a record without hosts or files, for the caller to complete */
InfResultManifest *
inf_result_manifest_new (const char *job_id, const char *job_name, const char *state,
                         const char *program)
{
  InfResultManifest *manifest = inf_record_new (&inf_result_manifest_type);

  inf_set_string (&manifest->job_id, g_strdup (job_id));
  inf_set_string (&manifest->job_name, g_strdup (job_name));
  inf_set_string (&manifest->state, g_strdup (state));
  inf_set_string (&manifest->program, g_strdup (program));
  return manifest;
}

/**
 * inf_result_manifest_add_host:
 *
 * Returns: (transfer none): the new entry, for the caller to complete
 */
InfResultManifestHost *
inf_result_manifest_add_host (InfResultManifest *manifest, const InfPeerId *peer_id,
                              const char *name)
{
  InfResultManifestHost *host = inf_record_new (&host_type);

  host->peer_id = *peer_id;
  inf_set_string (&host->name, g_strdup (name));
  g_ptr_array_add (manifest->hosts, host);
  return host;
}

/* Adds a record that starts with a copy of @entry. It replaces the one with the same path. */
static gpointer
insert (InfTree *tree, const InfRecordType *type, const InfTreeEntry *entry)
{
  guint index = inf_tree_search (tree, entry->path);
  InfTreeEntry *added = inf_record_new (type);

  inf_set_string ((char **)&added->path, g_strdup (entry->path));
  inf_tree_entry_assign (added, entry);
  if (inf_tree_lookup (tree, entry->path))
    inf_record_unref (tree->pdata[index]);
  else
    g_ptr_array_insert (tree, (int)index, NULL);
  tree->pdata[index] = added;
  return added;
}

void
inf_result_manifest_add_input (InfResultManifest *manifest, const InfTreeEntry *entry)
{
  insert (manifest->inputs, &input_type, entry);
}

void
inf_result_manifest_remove_input (InfResultManifest *manifest, const char *path)
{
  if (inf_tree_lookup (manifest->inputs, path))
    g_ptr_array_remove_index (manifest->inputs, inf_tree_search (manifest->inputs, path));
}

/**
 * inf_result_manifest_find_output:
 * @path: relative to the result's folder
 *
 * Returns: (transfer none) (nullable): the output with that path
 */
const InfResultManifestOutput *
inf_result_manifest_find_output (const InfResultManifest *manifest, const char *path)
{
  return (const Output *)inf_tree_lookup (manifest->outputs, path);
}

/**
 * inf_result_manifest_has_below:
 * @path: relative to the result's folder
 *
 * Returns: whether any output is inside the directory @path
 */
gboolean
inf_result_manifest_has_below (const InfResultManifest *manifest, const char *path)
{
  g_autofree char *first = g_strconcat (path, "/", NULL);
  guint index = inf_tree_search (manifest->outputs, first);

  return index < manifest->outputs->len
         && g_str_has_prefix (inf_tree_get (manifest->outputs, index)->path, first);
}

/* Returns: (transfer none): the new output, which replaces the one with the same path */
InfResultManifestOutput *
inf_result_manifest_add_output (InfResultManifest *manifest, const InfTreeEntry *entry,
                                const InfPeerId *host)
{
  Output *output = insert (manifest->outputs, &inf_result_output_types[INF_ENTRY_FILE], entry);

  output->host = *host;
  return output;
}

/**
 * inf_result_manifest_add_missing:
 * @path: relative to the job's folder
 *
 * Records an output file that could not be copied back from @host.
 */
void
inf_result_manifest_add_missing (InfResultManifest *manifest, const char *path,
                                 const InfPeerId *host, InfMissingReason reason)
{
  manifest->n_missing++;
  if (manifest->missing->len >= INF_RESULT_MANIFEST_MAX_MISSING)
    return;
  InfResultManifestMissing *missing = inf_record_new (&inf_result_missing_type);
  inf_set_string (&missing->path, g_strdup (path));
  missing->host = *host;
  missing->cause = inf_missing_cause_new (reason);
  g_ptr_array_add (manifest->missing, missing);
}

/* Returns: the number of outputs that were not retrieved, without a job script's scratch files */
guint64
inf_result_manifest_count_missing (const InfResultManifest *manifest)
{
  return manifest->n_missing - manifest->n_temporary;
}

/* Returns whether the job succeeded, and no output is missing. */
bool
inf_result_manifest_is_complete (const InfResultManifest *manifest)
{
  return g_str_equal (manifest->state, "done") && inf_result_manifest_count_missing (manifest) == 0;
}

/* Returns: (transfer none): the output patterns that the user gave, which can name code and hidden
 *   files. Those of a job script only select outputs */
char **
inf_result_manifest_get_users_patterns (const InfResultManifest *manifest)
{
  static char *none[] = { NULL };

  return manifest->has_script_outputs ? none : manifest->output_patterns;
}
