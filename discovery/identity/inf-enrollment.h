#pragma once

#include "discovery/identity/inf-invite-store.h"
#include "discovery/identity/inf-invite.h"
#include "discovery/identity/inf-membership.h"

/**
 * InfEnrollmentRequest:
 * @application: the result of inf_enrollment_apply()
 */
typedef struct
{
  GBytes *application;
} InfEnrollmentRequest;

/**
 * InfEnrollmentReply:
 * @certificate: the new member's certificate
 * @statements: the first batch of the grid's statements
 */
typedef struct
{
  InfGrid grid;
  GBytes *certificate;
  GBytes *statements;
} InfEnrollmentReply;

extern const InfRecordType inf_enrollment_request_type, inf_enrollment_reply_type;

GBytes *inf_enrollment_apply (const InfKeypair *keypair, const InfInvite *invite,
                              const char *node_name, GError **error);
InfEnrollmentReply *inf_enrollment_admit (InfMembership *membership, InfInviteStore *store,
                                          GBytes *application, gint64 now_unix_us, GError **error);
InfMembership *inf_enrollment_accept (InfKeypair *keypair, const InfInvite *invite,
                                      const InfEnrollmentReply *reply, gint64 now_unix_us,
                                      GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfEnrollmentReply, inf_record_unref)
