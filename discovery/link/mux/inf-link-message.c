#include "discovery/link/mux/inf-link-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/link/mux/inf-link-kinds.h"

#include <gio/gio.h>
#include <string.h>

/* Fields: stream kind, name, header. */
#define OPEN_TYPE G_VARIANT_TYPE ("(ysay)")
/* Fields: name of the error code, message. */
#define ERROR_TYPE G_VARIANT_TYPE ("(ss)")

#define OPEN_MAX_BYTES (INF_LINK_CHANNEL_HEADER_MAX_BYTES + INF_LINK_NAME_MAX_BYTES + 32)
#define ERROR_ENVELOPE_MAX_BYTES (INF_LINK_ERROR_MAX_BYTES + 64)

/**
 * inf_link_open_encode:
 * @open: the message; the name must not exceed %INF_LINK_NAME_MAX_BYTES, and the header must not
 *   exceed %INF_LINK_CHANNEL_HEADER_MAX_BYTES
 *
 * Returns: (transfer full): the message in wire format
 */
GBytes *
inf_link_open_encode (const InfLinkOpen *open)
{
  return inf_wire_encode (INF_KIND_LINK_OPEN,
                          g_variant_new ("(ys@ay)", (guchar)open->kind, open->name,
                                         inf_wire_variant_from_bytes (open->header)));
}

/**
 * inf_link_open_decode:
 * @open: (out): set on success; clear it with inf_link_open_clear()
 * @bytes: untrusted data
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_link_open_decode (InfLinkOpen *open, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_LINK_OPEN, OPEN_TYPE, OPEN_MAX_BYTES, error);
  g_autoptr (GVariant) header = NULL;
  const char *name;
  guchar kind;

  if (!body)
    return FALSE;
  g_variant_get (body, "(y&s@ay)", &kind, &name, &header);
  if (kind > INF_LINK_STREAM_CHANNEL || !*name || strlen (name) > INF_LINK_NAME_MAX_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "link stream has an invalid kind or name");
      return FALSE;
    }
  open->kind = kind;
  open->name = g_strdup (name);
  open->header = inf_wire_bytes_from_variant (header);
  return TRUE;
}

void
inf_link_open_clear (InfLinkOpen *open)
{
  g_clear_pointer (&open->name, g_free);
  g_clear_pointer (&open->header, g_bytes_unref);
}

/* Maps @error to #INF_ERROR, the only domain on the wire. Handlers can also fail with GIO's
 * cancellation and timeout errors. */
static InfError
code_of (const GError *error)
{
  if (error->domain == INF_ERROR && (guint)error->code < INF_N_ERRORS)
    return error->code;
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return INF_ERROR_CANCELLED;
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_TIMED_OUT))
    return INF_ERROR_TIMED_OUT;
  return INF_ERROR_FAILED;
}

/**
 * inf_link_error_encode:
 * @error: an error of any domain; see code_of() for how its code is mapped
 *
 * Returns: (transfer full): the error in wire format, with a long message truncated
 */
GBytes *
inf_link_error_encode (const GError *error)
{
  g_autofree char *message = g_utf8_make_valid (error->message, -1);

  if (strlen (message) > INF_LINK_ERROR_MAX_BYTES)
    {
      char *end = g_utf8_find_prev_char (message, message + INF_LINK_ERROR_MAX_BYTES);
      *end = '\0';
    }
  return inf_wire_encode (INF_KIND_LINK_ERROR,
                          g_variant_new ("(ss)", inf_error_code_name (code_of (error)), message));
}

/**
 * inf_link_error_decode:
 * @bytes: untrusted data
 *
 * Returns: (transfer full): the decoded error, or a decoding error if @bytes is malformed; unknown
 *   codes become #INF_ERROR_FAILED
 */
GError *
inf_link_error_decode (GBytes *bytes)
{
  GError *error = NULL;
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_LINK_ERROR, ERROR_TYPE, ERROR_ENVELOPE_MAX_BYTES, &error);
  InfError code = INF_ERROR_FAILED;
  const char *name, *message;

  if (!body)
    return error;
  g_variant_get (body, "(&s&s)", &name, &message);
  inf_error_code_parse (name, &code);
  return g_error_new_literal (INF_ERROR, code, message);
}
