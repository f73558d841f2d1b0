#pragma once

#include "discovery/identity/inf-membership.h"

/* Maps between nodes and the names or ids that users see and type. */

const char *inf_node_name_get (const InfMembership *membership, const InfCertificate *certificate);
gboolean inf_node_name_resolve (const InfMembership *membership, const char *text,
                                InfPeerId *ret_id, GError **error);
