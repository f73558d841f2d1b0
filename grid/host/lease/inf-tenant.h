#pragma once

#include "discovery/identity/inf-membership.h"

/**
 * InfTenant:
 * @payer: the node that requests the lease, sends its files, pays it and closes it
 * @principal: the node whose job it is, for the owner's rules and for display
 * @id: the key of caches, quotas, disk shares and the waitlist
 *
 * On whose behalf a host is used. For a node's own jobs, all three are the same. For a standby, @id
 * belongs to the pair, and is the id of no node.
 */
typedef struct
{
  InfPeerId payer;
  InfPeerId principal;
  InfPeerId id;
} InfTenant;

InfTenant inf_tenant_make (const InfPeerId *payer, const InfPeerId *principal);
gboolean inf_tenant_identify (InfMembership *membership, const InfPeerId *caller, GBytes *note,
                              InfTenant *ret_tenant, GError **error);
gboolean inf_tenant_has_standby (const InfTenant *tenant);
InfPeerId inf_tenant_find_principal (InfMembership *membership, const InfPeerId *id);
