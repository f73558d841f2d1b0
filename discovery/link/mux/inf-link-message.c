#include "discovery/link/mux/inf-link-message.h"

#include "common/inf-error.h"

#include <gio/gio.h>
#include <string.h>

static const char *const stream_kind_names[] = { "call", "channel", NULL };

static const InfField open_fields[] = {
  { "kind", INF_ENUM (InfLinkOpen, kind, stream_kind_names) },
  { "name", INF_STRING (InfLinkOpen, name), .min = 1, .max = INF_LINK_NAME_MAX_BYTES },
  { "header", INF_BYTES (InfLinkOpen, header), .max = INF_LINK_CHANNEL_HEADER_MAX_BYTES },
};
const InfRecordType inf_link_open_type
    = { "stream", INF_FIELDS (InfLinkOpen, open_fields),
        .max_size_bytes = INF_LINK_CHANNEL_HEADER_MAX_BYTES + 256 };

/* The code is not an enum, so that a newer peer can send one that this release doesn't know. */
typedef struct
{
  const char *code;
  const char *message;
} LinkError;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (LinkError, inf_record_unref)

static const InfField error_fields[] = {
  { "code", INF_STRING (LinkError, code) },
  { "message", INF_STRING (LinkError, message), .max = INF_LINK_ERROR_MAX_BYTES,
    .flags = INF_FIELD_SANITIZED },
};
static const InfRecordType error_type = { "error", INF_FIELDS (LinkError, error_fields),
                                          .max_size_bytes = INF_LINK_ERROR_MAX_BYTES + 64 };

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
 * Returns: (transfer full): the error in wire format, with its message reduced to one line
 */
GBytes *
inf_link_error_encode (const GError *error)
{
  return inf_message_encode (&error_type,
                             &(LinkError){ inf_error_code_name (code_of (error)), error->message });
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
  g_autoptr (LinkError) decoded = inf_message_decode (&error_type, bytes, &error);
  InfError code = INF_ERROR_FAILED;

  if (!decoded)
    return error;
  inf_error_code_parse (decoded->code, &code);
  return g_error_new_literal (INF_ERROR, code, decoded->message);
}
