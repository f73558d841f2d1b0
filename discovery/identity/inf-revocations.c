#include "discovery/identity/inf-revocations.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-signed.h"

#define CONTEXT "infinity revocations"

typedef struct
{
  guint64 serial;
} Revoked;

struct _InfRevocations
{
  InfGridId grid;
  guint64 version;
  GPtrArray *revoked;
  GBytes *bytes;
};

static void
revocations_clear (gpointer record)
{
  g_bytes_unref (((InfRevocations *)record)->bytes);
}

static const InfField revoked_fields[] = { { "serial", INF_UINT64 (Revoked, serial) } };
static const InfRecordType revoked_type = { "revocation", INF_FIELDS (Revoked, revoked_fields) };

static const InfField revocations_fields[] = {
  { "grid", INF_FIXED_BYTES (InfRevocations, grid) },
  { "version", INF_UINT64 (InfRevocations, version) },
  { "revoked", INF_LIST (InfRevocations, revoked, revoked_type), .max = INF_REVOCATIONS_MAX },
};
static const InfRecordType revocations_type
    = { "revocation list", INF_FIELDS (InfRevocations, revocations_fields),
        .max_size_bytes = INF_REVOCATIONS_MAX * sizeof (guint64) + 256,
        .clear = revocations_clear };

/**
 * inf_revocations_add:
 * @revocations: (nullable): the current list
 * @serial: the serial number of the certificate to revoke
 * @error: #INF_ERROR_TOO_LARGE if the list already has %INF_REVOCATIONS_MAX entries
 *
 * Returns: (transfer full) (nullable): the next version of the list
 */
InfRevocations *
inf_revocations_add (const InfRevocations *revocations, const InfKeypair *founder,
                     const InfGrid *grid, guint64 serial, GError **error)
{
  g_autoptr (InfRevocations) next = revocations ? inf_record_copy (&revocations_type, revocations)
                                                : inf_record_new (&revocations_type);

  if (!inf_revocations_contains (next, serial))
    g_ptr_array_add (next->revoked, inf_record_copy (&revoked_type, &(Revoked){ serial }));
  if (next->revoked->len > INF_REVOCATIONS_MAX)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "cannot remove more nodes: the grid's revocation list is full (%d entries)",
                   INF_REVOCATIONS_MAX);
      return NULL;
    }
  next->grid = grid->id;
  next->version++;
  next->bytes = inf_signed_new (INF_KIND_REVOCATIONS, CONTEXT, founder,
                                inf_record_to_variant (&revocations_type, next));
  return g_steal_pointer (&next);
}

/**
 * inf_revocations_from_bytes:
 * @bytes: an untrusted revocation list
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_DENIED if it is for another grid, or
 *   #INF_ERROR_CORRUPT if the founder did not sign it
 *
 * Returns: (transfer full) (nullable): the verified list
 */
InfRevocations *
inf_revocations_from_bytes (GBytes *bytes, const InfGrid *grid, GError **error)
{
  g_autoptr (InfRevocations) revocations
      = inf_signed_parse_record (bytes, INF_KIND_REVOCATIONS, &revocations_type, error);

  if (!revocations)
    return NULL;
  if (!inf_grid_id_equal (&revocations->grid, &grid->id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                           "the revocation list is for another grid");
      return NULL;
    }
  if (!inf_signed_verify (bytes, INF_KIND_REVOCATIONS, CONTEXT, &grid->founder))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                   "the revocation list is not signed by the founder of grid '%s'", grid->name);
      return NULL;
    }
  revocations->bytes = g_bytes_ref (bytes);
  return g_steal_pointer (&revocations);
}

/**
 * inf_revocations_get_bytes:
 *
 * Returns: (transfer none): the signed list in wire format
 */
GBytes *
inf_revocations_get_bytes (const InfRevocations *revocations)
{
  return revocations->bytes;
}

guint64
inf_revocations_get_version (const InfRevocations *revocations)
{
  return revocations->version;
}

gboolean
inf_revocations_contains (const InfRevocations *revocations, guint64 serial)
{
  for (guint i = 0; i < revocations->revoked->len; i++)
    if (((Revoked *)revocations->revoked->pdata[i])->serial == serial)
      return TRUE;
  return FALSE;
}
