#include "grid/lease/inf-standby-note.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"

typedef struct
{
  InfPublicKey submitter;
  InfPeerId standby;
  gint64 expires_unix_us;
} Note;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Note, inf_record_unref)

static const InfField note_fields[] = {
  { "submitter", INF_FIXED_BYTES (Note, submitter) },
  { "standby", INF_FIXED_BYTES (Note, standby) },
  { "expires-unix-us", INF_INT64 (Note, expires_unix_us), .min = 0, .max = G_MAXINT64 },
};
static const InfRecordType note_type
    = { "standby note", INF_FIELDS (Note, note_fields),
        .max_size_bytes = INF_STANDBY_NOTE_MAX_SIZE_BYTES - INF_SIGNATURE_SIZE_BYTES };

/* Returns: (transfer full): the signed note */
GBytes *
inf_standby_note_sign (const InfKeypair *submitter, const InfPeerId *standby,
                       gint64 expires_unix_us)
{
  const Note note = { *inf_keypair_get_public_key (submitter), *standby, expires_unix_us };

  return inf_signed_encode (&note_type, &note, submitter);
}

/**
 * inf_standby_note_verify:
 * @note: untrusted
 * @standby: the node that presents the note
 * @ret_submitter: (out): the signer. The caller must check that it is a member of the grid
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT for a bad signature, or
 *   #INF_ERROR_DENIED if the note has expired or is not for @standby
 */
gboolean
inf_standby_note_verify (GBytes *note, const InfPeerId *standby, gint64 now_unix_us,
                         InfPeerId *ret_submitter, GError **error)
{
  g_autoptr (Note) read = inf_signed_decode (&note_type, note, error);
  InfPeerId submitter;

  if (!read)
    return FALSE;
  if (!inf_signed_is_from (&note_type, note, &read->submitter))
    return inf_error_set (error, INF_ERROR_CORRUPT,
                          "the standby note is not signed by its submitter");
  if (!inf_peer_id_equal (&read->standby, standby))
    return inf_error_set (error, INF_ERROR_DENIED, "the standby note names another node");
  inf_peer_id_of_key (&read->submitter, &submitter);
  if (inf_peer_id_equal (&submitter, standby))
    return inf_error_set (error, INF_ERROR_DENIED, "a node cannot be its own standby");
  if (now_unix_us >= read->expires_unix_us)
    return inf_error_set (error, INF_ERROR_DENIED, "the standby note has expired");
  *ret_submitter = submitter;
  return TRUE;
}
