#include "discovery/files/inf-file-find-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/files/inf-file-request-message.h"

#include <string.h>

#define MAX_FOUND_SIZE_BYTES 512
#define FOUND_TYPE G_VARIANT_TYPE ("(bts)")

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

GBytes *
inf_file_find_encode (const InfObjectId *id)
{
  return inf_file_id_encode (INF_KIND_FILE_FIND, id);
}

/**
 * inf_file_find_decode:
 * @ret_id: (out): unchanged on failure
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_file_find_decode (InfObjectId *ret_id, GBytes *bytes, GError **error)
{
  return inf_file_id_decode (INF_KIND_FILE_FIND, ret_id, bytes, error);
}

GBytes *
inf_file_found_encode (const InfFileFound *found)
{
  return inf_wire_encode (INF_KIND_FILE_FOUND, g_variant_new ("(bts)", found->is_present,
                                                              found->size_bytes, found->name));
}

/**
 * inf_file_found_decode:
 * @ret_found: (out): unchanged on failure
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID, also for an unsafe name or an impossible size; #INF_ERROR_TOO_LARGE
 */
gboolean
inf_file_found_decode (InfFileFound *ret_found, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_FILE_FOUND, FOUND_TYPE, MAX_FOUND_SIZE_BYTES, error);
  gboolean is_present;
  guint64 size_bytes;
  const char *name;

  if (!body)
    return FALSE;
  g_variant_get (body, "(bt&s)", &is_present, &size_bytes, &name);
  if ((*name && !inf_file_name_is_safe (name)) || size_bytes > G_MAXINT64
      || (!is_present && (size_bytes > 0 || *name)))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "invalid name or size in the reply to a file query");
      return FALSE;
    }
  ret_found->is_present = is_present;
  ret_found->size_bytes = size_bytes;
  g_strlcpy (ret_found->name, name, sizeof ret_found->name);
  return TRUE;
}

GBytes *
inf_file_offer_encode (const InfObject *object, const char *name)
{
  GVariant *id = inf_wire_variant_from_data (&object->id, sizeof object->id);

  return inf_wire_encode (INF_KIND_FILE_OFFER,
                          g_variant_new ("(t@ays)", object->size_bytes, id, name));
}

/**
 * inf_file_offer_decode:
 * @ret_id: (out): unchanged on failure
 * @ret_found: (out): the size and the validated name
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_file_offer_decode (InfObjectId *ret_id, InfFileFound *ret_found, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_FILE_OFFER, G_VARIANT_TYPE ("(tays)"), 2 * MAX_FOUND_SIZE_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  guint64 size_bytes;
  const char *name;

  if (!body)
    return FALSE;
  g_variant_get (body, "(t@ay&s)", &size_bytes, &id, &name);
  if (!inf_file_name_is_safe (name) || size_bytes > G_MAXINT64
      || g_variant_get_size (id) != sizeof *ret_id)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "invalid name, size or hash in a file offer");
      return FALSE;
    }
  g_variant_store (id, ret_id);
  *ret_found = (InfFileFound){ .is_present = TRUE, .size_bytes = size_bytes };
  g_strlcpy (ret_found->name, name, sizeof ret_found->name);
  return TRUE;
}
