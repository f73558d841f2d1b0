#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/identity/inf-membership.h"
#include "discovery/rpc/inf-rpc.h"

#include <glib.h>

/* Runs an #InfGridCommand on the founder. */
extern const InfRpcMethod inf_grid_command_method;

typedef struct _InfEnrollmentService InfEnrollmentService;

InfEnrollmentService *inf_enrollment_service_new (InfLinks *links, InfGossip *gossip,
                                                  InfMembership *membership, const char *state_dir,
                                                  GError **error);
void inf_enrollment_service_free (InfEnrollmentService *service);

void inf_enrollment_join_async (InfKeypair *keypair, const char *token, const char *node_name,
                                GAsyncReadyCallback callback, gpointer user_data);
InfMembership *inf_enrollment_join_finish (GAsyncResult *result, char ***ret_addresses,
                                           GError **error);
