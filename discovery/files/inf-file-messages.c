#include "discovery/files/inf-file-messages.h"

#include <string.h>

/**
 * inf_file_name_is_safe:
 * @name: untrusted
 *
 * Returns: whether @name is a single, printable path component that is not hidden
 */
gboolean
inf_file_name_is_safe (const char *name)
{
  gsize length = strlen (name);

  if (length == 0 || length > INF_FILE_NAME_MAX_BYTES || name[0] == '.' || strchr (name, '/')
      || !g_utf8_validate (name, -1, NULL))
    return FALSE;
  for (const char *p = name; *p; p = g_utf8_next_char (p))
    if (!g_unichar_isprint (g_utf8_get_char (p)))
      return FALSE;
  return TRUE;
}

/**
 * inf_file_path_is_safe:
 * @path: untrusted
 *
 * Returns: whether @path is a relative path, such as "data/run1/mesh.dat", whose components all
 *   pass inf_file_name_is_safe()
 */
gboolean
inf_file_path_is_safe (const char *path)
{
  char copy[INF_FILE_PATH_MAX_BYTES + 1];

  if (g_strlcpy (copy, path, sizeof copy) >= sizeof copy)
    return FALSE;
  for (char *rest = copy; rest;)
    if (!inf_file_name_is_safe (strsep (&rest, "/")))
      return FALSE;
  return TRUE;
}

/* Returns the last component of @path. */
const char *
inf_file_path_get_name (const char *path)
{
  const char *slash = strrchr (path, '/');

  return slash ? slash + 1 : path;
}

/* Returns whether @tail is the last component of @path, or its last few. */
gboolean
inf_file_path_ends_with (const char *path, const char *tail)
{
  return g_str_has_suffix (path, tail)
         && (strlen (path) == strlen (tail) || path[strlen (path) - strlen (tail) - 1] == '/');
}

static gboolean
check_found (gpointer record, GError **error)
{
  const InfFileFound *found = record;

  if (found->is_present || (found->size_bytes == 0 && !found->name))
    return TRUE;
  return inf_field_reject (error, "a missing file has no size or name");
}

static const InfField found_fields[] = {
  { "present", INF_BOOLEAN (InfFileFound, is_present) },
  { "size", INF_UINT64 (InfFileFound, size_bytes), .max = G_MAXINT64 },
  { "name", INF_STRING (InfFileFound, name), .is_valid = inf_file_name_is_safe,
    .flags = INF_FIELD_NULLABLE },
};
static const InfRecordType found_type
    = { "file query reply", INF_FIELDS (InfFileFound, found_fields), .check = check_found };

static const InfField offer_fields[] = {
  { "object", INF_RECORD (InfFileOffer, object, inf_object_type) },
  { "name", INF_STRING (InfFileOffer, name), .is_valid = inf_file_name_is_safe },
};
static const InfRecordType offer_type = { "file offer", INF_FIELDS (InfFileOffer, offer_fields) };

const InfRpcMethod inf_files_find_method
    = { "files.find", &inf_object_id_type, &found_type, .timeout_ms = 5000 };
const InfRpcMethod inf_files_offer_method
    = { "files.offer", &offer_type, .timeout_ms = 24 * 3600 * 1000 };
const InfRpcMethod inf_files_damaged_method
    = { "files.damaged", &inf_object_id_type, .timeout_ms = 10000 };

/* The ids are concatenated, because a list of that many would not fit in a channel header. */
typedef struct
{
  GBytes *ids;
} Request;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Request, inf_record_unref)

static gboolean
check_request (gpointer record, GError **error)
{
  if (g_bytes_get_size (((Request *)record)->ids) % sizeof (InfObjectId) != 0)
    return inf_field_reject (error, "the last id is incomplete");
  return TRUE;
}

static const InfField request_fields[] = {
  { "ids", INF_BYTES (Request, ids), .min = 1,
    .max = INF_FILE_REQUEST_MAX_OBJECTS * sizeof (InfObjectId) },
};
static const InfRecordType request_type = { "file request", INF_FIELDS (Request, request_fields),
                                            .max_size_bytes = 32 << 10, .check = check_request };

/**
 * inf_file_request_encode:
 * @objects: (array length=n_objects): in the order in which to send them
 * @n_objects: 1 to %INF_FILE_REQUEST_MAX_OBJECTS
 *
 * Returns: (transfer full): the header of an `infinity-pack` channel. The response is a pack.
 */
GBytes *
inf_file_request_encode (const InfObject *objects, guint n_objects)
{
  InfObjectId *ids = g_new (InfObjectId, n_objects);

  for (guint i = 0; i < n_objects; i++)
    ids[i] = objects[i].id;
  g_autoptr (GBytes) bytes = g_bytes_new_take (ids, n_objects * sizeof *ids);
  return inf_message_encode (&request_type, &(Request){ bytes });
}

/**
 * inf_file_request_decode:
 * @bytes: untrusted
 * @error: as for inf_message_decode()
 *
 * Returns: (transfer full) (element-type InfObjectId) (nullable): the requested objects
 */
GArray *
inf_file_request_decode (GBytes *bytes, GError **error)
{
  g_autoptr (Request) request = inf_message_decode (&request_type, bytes, error);

  if (!request)
    return NULL;
  return g_array_append_vals (g_array_new (FALSE, FALSE, sizeof (InfObjectId)),
                              g_bytes_get_data (request->ids, NULL),
                              g_bytes_get_size (request->ids) / sizeof (InfObjectId));
}

/**
 * inf_file_request_open_finish:
 *
 * Like inf_links_open_channel_finish(), for a download. The source chooses the code of its error,
 * but must not be able to claim #INF_ERROR_TOO_LARGE, which means that the local disk is full.
 */
InfLinkChannel *
inf_file_request_open_finish (InfLinks *links, GAsyncResult *result, GError **error)
{
  InfLinkChannel *channel = inf_links_open_channel_finish (links, result, error);

  if (error && g_error_matches (*error, INF_ERROR, INF_ERROR_TOO_LARGE))
    (*error)->code = INF_ERROR_REFUSED;
  return channel;
}
