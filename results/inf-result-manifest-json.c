#include "results/inf-result-manifest.h"

#include "common/inf-error.h"
#include "common/inf-job-name.h"

#include <json-glib/json-glib.h>

/* Converts the manifest to and from manifest.json, which users and their tools also read. */

#define FORMAT 1
#define MAX_ARGS 65536
#define MAX_HOSTS 4096 /* hosts in one manifest, counting all attempts */

static void
add_string (JsonBuilder *json, const char *name, const char *value)
{
  json_builder_set_member_name (json, name);
  if (value)
    json_builder_add_string_value (json, value);
  else
    json_builder_add_null_value (json);
}

static void
add_number (JsonBuilder *json, const char *name, gint64 value)
{
  json_builder_set_member_name (json, name);
  json_builder_add_int_value (json, value);
}

static void
add_strings (JsonBuilder *json, const char *name, char **values)
{
  json_builder_set_member_name (json, name);
  json_builder_begin_array (json);
  for (; *values; values++)
    json_builder_add_string_value (json, *values);
  json_builder_end_array (json);
}

static void
add_job (JsonBuilder *json, const InfResultManifest *manifest)
{
  add_string (json, "job", manifest->job_id);
  add_string (json, "name", manifest->job_name);
  add_string (json, "state", manifest->state);
  add_string (json, "reason", manifest->reason);
  add_string (json, "summary", manifest->summary);
  add_string (json, "program", manifest->program);
  add_string (json, "program-sha256", manifest->program_sha256);
  add_string (json, "program-path", manifest->program_path);
  add_strings (json, "args", manifest->args);
  add_strings (json, "output-patterns", manifest->output_patterns);
  add_number (json, "nodes", manifest->nodes);
  add_number (json, "slots", manifest->slots);
  add_number (json, "submitted-unix-us", manifest->submitted_unix_us);
  add_number (json, "started-unix-us", manifest->started_unix_us);
  add_number (json, "ended-unix-us", manifest->ended_unix_us);
  add_number (json, "spent-ucredits", (gint64)manifest->spent_ucredits);
}

static void
add_hosts (JsonBuilder *json, const InfResultManifest *manifest)
{
  json_builder_set_member_name (json, "hosts");
  json_builder_begin_array (json);
  for (guint i = 0; i < manifest->hosts->len; i++)
    {
      const InfResultManifestHost *host = manifest->hosts->pdata[i];
      g_autofree char *id = inf_peer_id_to_text (&host->peer_id);
      gsize size = 0;
      const guint8 *data = host->statement ? g_bytes_get_data (host->statement, &size) : NULL;
      g_autofree char *statement = data ? g_base64_encode (data, size) : NULL;
      json_builder_begin_object (json);
      add_string (json, "peer", id);
      add_string (json, "name", host->name);
      add_number (json, "slots", host->slots);
      add_number (json, "spent-ucredits", (gint64)host->spent_ucredits);
      add_string (json, "statement", statement);
      json_builder_end_object (json);
    }
  json_builder_end_array (json);
}

static void
add_inputs (JsonBuilder *json, const InfResultManifest *manifest)
{
  json_builder_set_member_name (json, "inputs");
  json_builder_begin_array (json);
  for (guint i = 0; i < manifest->inputs->len; i++)
    {
      const InfResultManifestInput *input = manifest->inputs->pdata[i];
      g_autofree char *sha256 = inf_sha256_to_hex (input->sha256);
      json_builder_begin_object (json);
      add_string (json, "path", input->path);
      add_number (json, "size-bytes", (gint64)input->size_bytes);
      add_string (json, "sha256", sha256);
      json_builder_end_object (json);
    }
  json_builder_end_array (json);
}

static void
add_true (JsonBuilder *json, const char *name)
{
  json_builder_set_member_name (json, name);
  json_builder_add_boolean_value (json, TRUE);
}

static void
add_content (JsonBuilder *json, const InfResultManifestOutput *output)
{
  g_autofree char *sha256 = inf_sha256_to_hex (output->sha256);

  if (output->kind == INF_LISTED_LINK)
    add_string (json, "link", output->target);
  else if (output->kind == INF_LISTED_DIRECTORY)
    add_true (json, "directory");
  else
    {
      add_number (json, "size-bytes", (gint64)output->size_bytes);
      add_string (json, "sha256", sha256);
      if (output->is_executable)
        add_true (json, "executable");
    }
}

static void
add_outputs (JsonBuilder *json, const InfResultManifest *manifest)
{
  json_builder_set_member_name (json, "outputs");
  json_builder_begin_array (json);
  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];
      g_autofree char *id = inf_peer_id_to_text (&output->host);
      json_builder_begin_object (json);
      add_string (json, "path", output->path);
      add_content (json, output);
      add_number (json, "modified-unix-ns", output->mtime_unix_ns);
      add_string (json, "host", id);
      json_builder_end_object (json);
    }
  json_builder_end_array (json);
}

static void
add_missing (JsonBuilder *json, const InfResultManifest *manifest)
{
  add_number (json, "missing-count", (gint64)manifest->n_missing);
  json_builder_set_member_name (json, "missing");
  json_builder_begin_array (json);
  for (guint i = 0; i < manifest->missing->len; i++)
    {
      const InfResultManifestMissing *missing = manifest->missing->pdata[i];
      g_autofree char *id = inf_peer_id_to_text (&missing->host);
      json_builder_begin_object (json);
      add_string (json, "path", missing->path);
      add_string (json, "reason", missing->reason);
      add_string (json, "host", id);
      json_builder_end_object (json);
    }
  json_builder_end_array (json);
}

/**
 * inf_result_manifest_to_json:
 *
 * Returns: (transfer full): indented JSON with a final newline
 */
char *
inf_result_manifest_to_json (const InfResultManifest *manifest)
{
  g_autoptr (JsonBuilder) json = json_builder_new ();
  g_autoptr (JsonNode) root = NULL;

  json_builder_begin_object (json);
  add_number (json, "infinity-manifest", FORMAT);
  add_job (json, manifest);
  add_hosts (json, manifest);
  add_inputs (json, manifest);
  add_outputs (json, manifest);
  if (manifest->n_missing > 0)
    add_missing (json, manifest);
  json_builder_end_object (json);
  root = json_builder_get_root (json);
  g_autofree char *text = json_to_string (root, TRUE);
  return g_strconcat (text, "\n", NULL);
}

/* The state for reading one JSON object of a manifest. The file may be damaged or come from
 * another user, so a missing or invalid member is an error and never gets a default value. */
typedef struct
{
  JsonObject *object;
  const char *where;
  GError **error;
} Reader;

static JsonNode *
get_node (Reader *reader, const char *name, JsonNodeType type, GType value_type)
{
  JsonNode *node = json_object_get_member (reader->object, name);

  if (node && json_node_get_node_type (node) == type
      && (type != JSON_NODE_VALUE || json_node_get_value_type (node) == value_type))
    return node;
  if (reader->error && !*reader->error)
    g_set_error (reader->error, INF_ERROR, INF_ERROR_CORRUPT,
                 "invalid manifest: %s has a missing or invalid '%s'", reader->where, name);
  return NULL;
}

static gboolean
get_string (Reader *reader, const char *name, char **ret_text)
{
  JsonNode *node = get_node (reader, name, JSON_NODE_VALUE, G_TYPE_STRING);

  if (!node)
    return FALSE;
  *ret_text = g_strdup (json_node_get_string (node));
  return TRUE;
}

static gboolean
get_string_or_null (Reader *reader, const char *name, char **ret_text)
{
  JsonNode *node = json_object_get_member (reader->object, name);

  if (node && JSON_NODE_HOLDS_NULL (node))
    return TRUE;
  return get_string (reader, name, ret_text);
}

static gboolean
get_number (Reader *reader, const char *name, gint64 max, gint64 *ret_number)
{
  JsonNode *node = get_node (reader, name, JSON_NODE_VALUE, G_TYPE_INT64);
  gint64 number = node ? json_node_get_int (node) : -1;

  if (number < 0 || number > max)
    {
      if (node)
        g_set_error (reader->error, INF_ERROR, INF_ERROR_CORRUPT,
                     "invalid manifest: %s has an out-of-range '%s'", reader->where, name);
      return FALSE;
    }
  *ret_number = number;
  return TRUE;
}

static gboolean
get_peer (Reader *reader, const char *name, InfPeerId *ret_id)
{
  g_autofree char *text = NULL;

  if (!get_string (reader, name, &text))
    return FALSE;
  if (inf_peer_id_from_text (text, ret_id))
    return TRUE;
  return inf_error_set (reader->error, INF_ERROR_CORRUPT,
                        "invalid manifest: %s has a malformed peer id '%s'", reader->where, text);
}

static JsonArray *
get_array (Reader *reader, const char *name, guint max)
{
  JsonNode *node = get_node (reader, name, JSON_NODE_ARRAY, G_TYPE_INVALID);
  JsonArray *array = node ? json_node_get_array (node) : NULL;

  if (array && json_array_get_length (array) > max)
    {
      g_set_error (reader->error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "invalid manifest: too many entries in '%s'", name);
      return NULL;
    }
  return array;
}

static gboolean
get_strings (Reader *reader, const char *name, char ***values)
{
  JsonArray *array = get_array (reader, name, MAX_ARGS);
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();

  if (!array)
    return FALSE;
  for (guint i = 0; i < json_array_get_length (array); i++)
    {
      JsonNode *node = json_array_get_element (array, i);
      if (!JSON_NODE_HOLDS_VALUE (node) || json_node_get_value_type (node) != G_TYPE_STRING)
        return inf_error_set (reader->error, INF_ERROR_CORRUPT,
                              "invalid manifest: '%s' must contain only strings", name);
      g_strv_builder_add (args, json_node_get_string (node));
    }
  g_strfreev (*values);
  *values = g_strv_builder_end (args);
  return TRUE;
}

static gboolean
read_job (Reader *reader, InfResultManifest *manifest)
{
  gint64 format, nodes, slots, spent;

  if (!get_number (reader, "infinity-manifest", FORMAT, &format)
      || !get_string (reader, "job", &manifest->job_id)
      || !get_string (reader, "name", &manifest->job_name)
      || !get_string (reader, "state", &manifest->state)
      || !get_string_or_null (reader, "reason", &manifest->reason)
      || !get_string_or_null (reader, "summary", &manifest->summary)
      || !get_string (reader, "program", &manifest->program)
      || !get_string_or_null (reader, "program-sha256", &manifest->program_sha256)
      || !get_string_or_null (reader, "program-path", &manifest->program_path)
      || !get_strings (reader, "args", &manifest->args)
      || !get_strings (reader, "output-patterns", &manifest->output_patterns)
      || !get_number (reader, "nodes", G_MAXINT, &nodes)
      || !get_number (reader, "slots", G_MAXINT, &slots)
      || !get_number (reader, "submitted-unix-us", G_MAXINT64, &manifest->submitted_unix_us)
      || !get_number (reader, "started-unix-us", G_MAXINT64, &manifest->started_unix_us)
      || !get_number (reader, "ended-unix-us", G_MAXINT64, &manifest->ended_unix_us)
      || !get_number (reader, "spent-ucredits", G_MAXINT64, &spent))
    return FALSE;
  manifest->nodes = (guint)nodes;
  manifest->slots = (guint)slots;
  manifest->spent_ucredits = (guint64)spent;
  return TRUE;
}

static gboolean
read_host (Reader *reader, InfResultManifest *manifest)
{
  InfPeerId id;
  g_autofree char *name = NULL, *statement = NULL;
  gint64 slots, spent;

  if (!get_peer (reader, "peer", &id) || !get_string (reader, "name", &name)
      || !get_number (reader, "slots", G_MAXINT, &slots)
      || !get_number (reader, "spent-ucredits", G_MAXINT64, &spent)
      || !get_string_or_null (reader, "statement", &statement))
    return FALSE;
  InfResultManifestHost *host = inf_result_manifest_add_host (manifest, &id, name);
  host->slots = (guint)slots;
  host->spent_ucredits = (guint64)spent;
  if (statement)
    {
      gsize size;
      guchar *data = g_base64_decode (statement, &size);
      host->statement = g_bytes_new_take (data, size);
    }
  return TRUE;
}

static gboolean
read_input (Reader *reader, InfResultManifest *manifest)
{
  g_autofree char *path = NULL, *hex = NULL;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  gint64 size_bytes;

  if (!get_string (reader, "path", &path) || !get_string (reader, "sha256", &hex)
      || !get_number (reader, "size-bytes", G_MAXINT64, &size_bytes))
    return FALSE;
  if (!inf_job_path_is_safe (path) || inf_result_manifest_find_input (manifest, path)
      || !inf_sha256_from_hex (hex, sha256))
    return inf_error_set (
        reader->error, INF_ERROR_CORRUPT,
        "invalid manifest: an input is listed twice, or has an invalid path or hash");
  inf_result_manifest_add_input (manifest, path, sha256, (guint64)size_bytes);
  return TRUE;
}

static gboolean
has_member (Reader *reader, const char *name)
{
  return json_object_has_member (reader->object, name);
}

static gboolean
read_content (Reader *reader, InfResultManifestOutput *output)
{
  g_autofree char *hex = NULL;
  gint64 size_bytes;

  if (!get_number (reader, "modified-unix-ns", INF_FILE_TIME_MAX_UNIX_NS, &output->mtime_unix_ns))
    return FALSE;
  if (has_member (reader, "link"))
    {
      output->kind = INF_LISTED_LINK;
      return get_string (reader, "link", &output->target)
             && inf_link_target_is_safe (output->path, output->target);
    }
  if (has_member (reader, "directory"))
    {
      output->kind = INF_LISTED_DIRECTORY;
      return TRUE;
    }
  if (!get_string (reader, "sha256", &hex) || !inf_sha256_from_hex (hex, output->sha256)
      || !get_number (reader, "size-bytes", G_MAXINT64, &size_bytes))
    return FALSE;
  output->size_bytes = (guint64)size_bytes;
  output->is_executable = has_member (reader, "executable");
  return TRUE;
}

static gboolean
read_output (Reader *reader, InfResultManifest *manifest)
{
  static const guint8 unknown[INF_SHA256_SIZE_BYTES];
  g_autofree char *path = NULL;
  InfPeerId host;

  if (!get_string (reader, "path", &path) || !get_peer (reader, "host", &host))
    return FALSE;
  if (inf_job_path_is_safe (path) && !inf_result_manifest_find_output (manifest, path)
      && read_content (reader, inf_result_manifest_add_output (manifest, path, &host, unknown, 0)))
    return TRUE;
  if (!*reader->error)
    g_set_error_literal (
        reader->error, INF_ERROR, INF_ERROR_CORRUPT,
        "invalid manifest: an output is listed twice, or has an invalid path or hash");
  return FALSE;
}

static gboolean
read_missing (Reader *reader, InfResultManifest *manifest)
{
  g_autofree char *path = NULL, *reason = NULL;
  InfPeerId host;

  if (!get_string (reader, "path", &path) || !get_string (reader, "reason", &reason)
      || !get_peer (reader, "host", &host))
    return FALSE;
  inf_result_manifest_add_missing (manifest, path, &host, reason);
  return TRUE;
}

static gboolean
read_objects (Reader *reader, const char *name, guint max, const char *where,
              gboolean (*read_one) (Reader *, InfResultManifest *), InfResultManifest *manifest)
{
  JsonArray *array = get_array (reader, name, max);

  if (!array)
    return FALSE;
  for (guint i = 0; i < json_array_get_length (array); i++)
    {
      JsonNode *node = json_array_get_element (array, i);
      Reader inner = { .where = where, .error = reader->error };
      if (!JSON_NODE_HOLDS_OBJECT (node))
        return inf_error_set (reader->error, INF_ERROR_CORRUPT,
                              "invalid manifest: '%s' must contain only objects", name);
      inner.object = json_node_get_object (node);
      if (!read_one (&inner, manifest))
        return FALSE;
    }
  return TRUE;
}

static gboolean
read_all_missing (Reader *reader, InfResultManifest *manifest)
{
  gint64 n_missing;

  if (!get_number (reader, "missing-count", G_MAXINT64, &n_missing)
      || !read_objects (reader, "missing", INF_RESULT_MANIFEST_MAX_MISSING, "a missing-file entry",
                        read_missing, manifest))
    return FALSE;
  manifest->n_missing = MAX (manifest->n_missing, (guint64)n_missing);
  return TRUE;
}

/**
 * inf_result_manifest_from_json:
 * @text: untrusted
 * @size_bytes: the length of @text, or -1 if it is NUL-terminated
 * @error: #INF_ERROR_CORRUPT or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the manifest; its paths are safe to append to a directory
 */
InfResultManifest *
inf_result_manifest_from_json (const char *text, gssize size_bytes, GError **error)
{
  g_autoptr (JsonParser) parser = json_parser_new_immutable ();
  g_autoptr (InfResultManifest) manifest = inf_result_manifest_new ();
  g_autoptr (GError) local = NULL;
  Reader reader = { .where = "the top level", .error = &local };
  JsonNode *root;

  if (!json_parser_load_from_data (parser, text, size_bytes, &local)
      || !(root = json_parser_get_root (parser)) || !JSON_NODE_HOLDS_OBJECT (root))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT, "the manifest is not a JSON object: %s",
                   local ? local->message : "it is empty or holds another JSON value");
      return NULL;
    }
  reader.object = json_node_get_object (root);
  if (read_job (&reader, manifest)
      && read_objects (&reader, "hosts", MAX_HOSTS, "a host entry", read_host, manifest)
      && read_objects (&reader, "inputs", INF_FILE_LIST_MAX_FILES, "an input entry", read_input,
                       manifest)
      && read_objects (&reader, "outputs", INF_RESULT_MANIFEST_MAX_OUTPUTS, "an output entry",
                       read_output, manifest)
      && (!has_member (&reader, "missing") || read_all_missing (&reader, manifest)))
    return g_steal_pointer (&manifest);
  g_propagate_error (error, g_steal_pointer (&local));
  return NULL;
}
