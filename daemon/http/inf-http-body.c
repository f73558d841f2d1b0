#include "daemon/http/inf-http-body.h"

#include "common/inf-error.h"
#include "discovery/files/inf-file-find-message.h"
#include "common/inf-json.h"
#include "discovery/registry/inf-resource.h"
#include "grid/job/inf-job-spec.h"

/**
 * inf_http_body_parse:
 * @error: #INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable): the JSON object in @body; an empty object if @body is empty
 */
JsonObject *
inf_http_body_parse (GBytes *body, GError **error)
{
  gsize size_bytes;
  const char *text = g_bytes_get_data (body, &size_bytes);
  JsonObject *object = size_bytes ? inf_json_parse_object (text, size_bytes) : json_object_new ();

  if (!object)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                         "the request body must be a JSON object");
  return object;
}

/* Checks that the numbers in @node fit @type, because json-glib silently truncates them. */
static gboolean
is_in_range (JsonNode *node, const GVariantType *type)
{
  gint64 number = json_node_get_value_type (node) == G_TYPE_INT64 ? json_node_get_int (node) : 0;

  if (g_variant_type_equal (type, G_VARIANT_TYPE_UINT32))
    return number == (guint32)number;
  if (g_variant_type_equal (type, G_VARIANT_TYPE_UINT64))
    return number >= 0;
  if (!JSON_NODE_HOLDS_ARRAY (node) || g_variant_type_is_basic (type))
    return TRUE;

  JsonArray *array = json_node_get_array (node);
  gboolean is_tuple = g_variant_type_is_tuple (type);
  const GVariantType *item = is_tuple ? g_variant_type_first (type) : g_variant_type_element (type);
  for (guint i = 0; item && i < json_array_get_length (array); i++)
    {
      if (!is_in_range (json_array_get_element (array, i), item))
        return FALSE;
      if (is_tuple)
        item = g_variant_type_next (item);
    }
  return TRUE;
}

static GVariant *
read_value (JsonNode *node, const char *type)
{
  if (!is_in_range (node, G_VARIANT_TYPE (type)))
    return NULL;
  return json_gvariant_deserialize (node, type, NULL);
}

/**
 * inf_http_body_read_job:
 * @error: #INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable): a job spec as `a{sv}`; only its keys and types are validated
 */
GVariant *
inf_http_body_read_job (JsonObject *object, GError **error)
{
  g_auto (GVariantDict) spec = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (GList) names = json_object_get_members (object);

  for (const GList *link = names; link; link = link->next)
    {
      const char *type = inf_job_spec_get_key_type (link->data);
      GVariant *value
          = type ? read_value (json_object_get_member (object, link->data), type) : NULL;
      if (!value)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       type ? "invalid value for job key '%s'" : "unknown job key '%s'",
                       (const char *)link->data);
          return NULL;
        }
      g_variant_dict_insert_value (&spec, link->data, value);
    }
  return g_variant_ref_sink (g_variant_dict_end (&spec));
}

/**
 * inf_http_body_read_text:
 * @text: (inout) (transfer none): unchanged if @object has no member @name
 * @error: #INF_ERROR_INVALID if the member is not a string
 */
gboolean
inf_http_body_read_text (JsonObject *object, const char *name, const char **text, GError **error)
{
  JsonNode *node = json_object_get_member (object, name);

  if (node && json_node_get_value_type (node) != G_TYPE_STRING)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "'%s' must be a string", name);
      return FALSE;
    }
  if (node)
    *text = json_node_get_string (node);
  return TRUE;
}

/* Parses the description of a shared file, {"hash_id": …, "file_name": …, "size": …}, into a new
 * #InfResource. The last two members are optional. */
static InfResource *
read_resource (JsonNode *node, GError **error)
{
  const char *hash = "";
  InfResource draft = { 0 };

  if (!JSON_NODE_HOLDS_OBJECT (node))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "each resource must be an object with 'hash_id' and 'file_name'");
      return NULL;
    }
  JsonObject *object = json_node_get_object (node);
  if (!inf_http_body_read_text (object, "hash_id", &hash, error)
      || !inf_http_body_read_text (object, "file_name", &draft.name, error))
    return NULL;
  if (!inf_sha256_from_hex (hash, draft.id.bytes))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "'%s' is not a SHA-256 hash; expected 64 hexadecimal digits", hash);
      return NULL;
    }
  if (draft.name && *draft.name && !inf_file_name_is_safe (draft.name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "invalid 'file_name' for %s; it must be a plain file name", hash);
      return NULL;
    }
  JsonNode *size = json_object_get_member (object, "size");
  if (size && json_node_get_value_type (size) == G_TYPE_INT64)
    draft.size_bytes = (guint64)MAX (json_node_get_int (size), 0);
  return inf_resource_new (&draft);
}

/**
 * inf_http_body_read_resources:
 * @error: #INF_ERROR_INVALID
 *
 * Returns: (transfer full) (element-type InfResource) (nullable): the shared files listed in the
 *   JSON member "resources"; empty if that member is missing
 */
GPtrArray *
inf_http_body_read_resources (JsonObject *object, GError **error)
{
  g_autoptr (GPtrArray) resources
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  JsonNode *list = json_object_get_member (object, "resources");

  if (list && !JSON_NODE_HOLDS_ARRAY (list))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "'resources' must be an array");
      return NULL;
    }
  guint n = list ? json_array_get_length (json_node_get_array (list)) : 0;
  for (guint i = 0; i < n; i++)
    {
      InfResource *resource
          = read_resource (json_array_get_element (json_node_get_array (list), i), error);
      if (!resource)
        return NULL;
      g_ptr_array_add (resources, resource);
    }
  return g_steal_pointer (&resources);
}
