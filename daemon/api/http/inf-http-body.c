#include "daemon/api/http/inf-http-body.h"

#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/inf-sha256.h"
#include "common/record/inf-record-json.h"
#include "discovery/files/inf-file-messages.h"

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

/* Shell scripts and web forms often put a number in quotes. */
static void
unquote_integers (const InfRecordType *type, JsonObject *object)
{
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      JsonNode *node = json_object_get_member (object, field->name);
      gint64 number;

      if ((field->type == &inf_field_uint32 || field->type == &inf_field_uint64) && node
          && json_node_get_value_type (node) == G_TYPE_STRING
          && g_ascii_string_to_signed (json_node_get_string (node), 10, 0, G_MAXINT64, &number,
                                       NULL))
        json_object_set_int_member (object, field->name, number);
    }
}

/**
 * inf_http_body_read_job:
 * @object: its quoted integers are replaced
 * @error: as for inf_job_spec_from_dictionary()
 *
 * Returns: (transfer full) (nullable): a job spec within the limits of its table
 */
InfJobSpec *
inf_http_body_read_job (JsonObject *object, GError **error)
{
  unquote_integers (&inf_job_spec_request_type, object);
  g_autoptr (GVariant) dictionary
      = inf_record_json_read_variant (&inf_job_spec_request_type, object, error);

  return dictionary ? inf_job_spec_from_dictionary (dictionary, error) : NULL;
}

static gboolean
is_sha256 (const char *text)
{
  guint8 hash[INF_SHA256_SIZE_BYTES];

  return inf_sha256_from_hex (text, hash);
}

static const InfField guest_file_fields[] = {
  { "hash_id", INF_STRING (InfGuestFile, sha256), .is_valid = is_sha256,
    .expected = "a SHA-256 hash of 64 hexadecimal digits", .flags = INF_FIELD_REQUIRED,
    .help = "The SHA-256 hash, as 64 hexadecimal digits" },
  { "file_name", INF_STRING (InfGuestFile, name), .is_valid = inf_file_path_is_safe,
    .flags = INF_FIELD_NULLABLE,
    .help = "The file name, optionally after its folder: data/mesh.dat" },
  { "size", INF_UINT64 (InfGuestFile, size_bytes), .max = G_MAXINT64, .unit = INF_UNIT_BYTES },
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

static const InfField job_extension_fields[] = {
  { "extra-us", INF_UINT64 (InfJobExtension, extra_us), .unit = INF_UNIT_MICROSECONDS,
    .flags = INF_FIELD_REQUIRED, .help = "The time to add to the job's limit" },
};
const InfRecordType inf_job_extension_type
    = { "job extension", INF_FIELDS (InfJobExtension, job_extension_fields),
        INF_RECORD_DICTIONARY };
