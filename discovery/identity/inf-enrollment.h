#pragma once

#include "discovery/identity/inf-invite-store.h"
#include "discovery/identity/inf-invite.h"
#include "discovery/identity/inf-membership.h"

#include <glib.h>

GBytes *inf_enrollment_request_new (const InfKeypair *keypair, const InfInvite *invite,
                                    const char *node_name, GError **error);
GBytes *inf_enrollment_handle_request (InfMembership *membership, InfInviteStore *store,
                                       GBytes *request, gint64 now_unix_us, GError **error);
InfMembership *inf_enrollment_accept (InfKeypair *keypair, const InfInvite *invite, GBytes *reply,
                                      gint64 now_unix_us, GError **error);
