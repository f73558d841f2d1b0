#include "daemon/http/inf-http-body.h"

#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "discovery/files/inf-file-messages.h"
#include "common/inf-json.h"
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

static gboolean
is_sha256 (const char *text)
{
  guint8 hash[INF_SHA256_SIZE_BYTES];

  return inf_sha256_from_hex (text, hash);
}

static const InfField guest_file_fields[] = {
  { "hash_id", INF_STRING (InfGuestFile, sha256), .is_valid = is_sha256,
    .flags = INF_FIELD_REQUIRED, .help = "The SHA-256 hash, as 64 hexadecimal digits" },
  { "file_name", INF_STRING (InfGuestFile, name), .is_valid = inf_file_name_is_safe,
    .flags = INF_FIELD_NULLABLE, .help = "A plain file name" },
  { "size", INF_UINT64 (InfGuestFile, size_bytes), .unit = INF_UNIT_BYTES },
};
static const InfRecordType guest_file_type
    = { "resource", INF_FIELDS (InfGuestFile, guest_file_fields), INF_RECORD_DICTIONARY };

static const InfField registration_fields[] = {
  { "name", INF_STRING (InfRegistration, name), INF_PRESENCE (InfRegistration, has_name),
    .help = "The guest's name. Defaults to the name in the node token, and must match it" },
  { "location", INF_STRING (InfRegistration, location), .flags = INF_FIELD_REQUIRED,
    .help = "The guest's base URL, http://HOST:PORT" },
  { "resources", INF_LIST (InfRegistration, files, guest_file_type) },
};
const InfRecordType inf_registration_type
    = { "registration", INF_FIELDS (InfRegistration, registration_fields), INF_RECORD_DICTIONARY };

static const InfField health_check_fields[] = {
  { "node_name", INF_STRING (InfHealthCheck, name), INF_PRESENCE (InfHealthCheck, has_name),
    .help = "The guest to check (default: all)" },
};
const InfRecordType inf_health_check_type
    = { "health check", INF_FIELDS (InfHealthCheck, health_check_fields), INF_RECORD_DICTIONARY };
