#pragma once

#include "discovery/identity/inf-invite-store.h"
#include "discovery/membership/inf-membership-sync.h"
#include "discovery/rpc/inf-rpc.h"

#include <glib.h>

typedef struct _InfEnrollmentService InfEnrollmentService;

InfEnrollmentService *inf_enrollment_service_new (InfLinks *links, InfGossip *gossip,
                                                  InfMembership *membership,
                                                  InfMembershipSync *sync, const char *state_dir,
                                                  GError **error);
void inf_enrollment_service_free (InfEnrollmentService *service);

InfInvite *inf_enrollment_service_invite (InfEnrollmentService *service,
                                          const InfInviteTerms *terms, GError **error);
gboolean inf_enrollment_service_add_code (InfEnrollmentService *service, const InfInvite *invite,
                                          const InfInviteCode *code, GError **error);
gboolean inf_enrollment_service_withdraw (InfEnrollmentService *service, guint *ret_n_uses,
                                          GError **error);

void inf_enrollment_join_async (InfKeypair *keypair, const char *token, const char *node_name,
                                GAsyncReadyCallback callback, gpointer user_data);
InfMembership *inf_enrollment_join_finish (GAsyncResult *result, char ***ret_addresses,
                                           GError **error);
