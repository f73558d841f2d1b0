#include "grid/host/lease/inf-tenant.h"

#include "common/inf-error.h"
#include "grid/lease/inf-standby-note.h"

#include <sodium.h>
#include <string.h>

/* The id of a pair is a hash of both nodes, followed by the start of the principal's id. The cache
 * stores only that id, and its listing needs a name. */
#define HASH_BYTES 20
#define HINT_BYTES (sizeof (InfPeerId) - HASH_BYTES)
G_STATIC_ASSERT (sizeof (InfPeerId) >= HASH_BYTES + 8);

InfTenant
inf_tenant_make (const InfPeerId *payer, const InfPeerId *principal)
{
  InfTenant tenant = { *payer, *principal, *payer };

  if (!inf_tenant_has_standby (&tenant))
    return tenant;
  crypto_generichash (tenant.id.bytes, HASH_BYTES, principal->bytes, sizeof principal->bytes,
                      payer->bytes, sizeof payer->bytes);
  memcpy (tenant.id.bytes + HASH_BYTES, principal->bytes, HINT_BYTES);
  return tenant;
}

/**
 * inf_tenant_identify:
 * @caller: as authenticated by the link
 * @note: (nullable): the untrusted standby note of the request
 * @error: #INF_ERROR_REFUSED
 */
gboolean
inf_tenant_identify (InfMembership *membership, const InfPeerId *caller, GBytes *note,
                     InfTenant *ret_tenant, GError **error)
{
  g_autoptr (GError) note_error = NULL;
  InfPeerId principal = *caller;

  if (note)
    {
      if (!inf_standby_note_verify (note, caller, g_get_real_time (), &principal, &note_error))
        return inf_error_set (error, INF_ERROR_REFUSED, "lease refused: %s", note_error->message);
      const InfMember *member = inf_membership_lookup (membership, &principal);
      if (!member || member->is_removed)
        return inf_error_set (error, INF_ERROR_REFUSED,
                              "lease refused: the job's submitter is not a member of the grid");
    }
  *ret_tenant = inf_tenant_make (caller, &principal);
  return TRUE;
}

/* Returns whether the payer acts for another node. */
gboolean
inf_tenant_has_standby (const InfTenant *tenant)
{
  return !inf_peer_id_equal (&tenant->payer, &tenant->principal);
}

/* Returns: the member to show for a tenant's @id, or else @id itself. Use it only for display */
InfPeerId
inf_tenant_find_principal (InfMembership *membership, const InfPeerId *id)
{
  if (inf_membership_lookup (membership, id))
    return *id;
  g_autoptr (GPtrArray) members = inf_membership_list (membership);
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];

      if (memcmp (member->id.bytes, id->bytes + HASH_BYTES, HINT_BYTES) == 0)
        return member->id;
    }
  return *id;
}
