#pragma once

#include "grid/host/lease/inf-host-policy.h"
#include "grid/host/inf-lease-table.h"

/* Grants and extends leases, according to the submitter's balance, the owner's policy, the waitlist
 * and the owner's approval. */
typedef struct _InfHostAdmission InfHostAdmission;

/**
 * InfLeaseApprovalFunc:
 * @call: if the callback returns %FALSE, it takes ownership and must later refuse the call or pass
 *   it to inf_host_admission_serve_request()
 * @request: already accepted by the policy
 * @can_wait: whether the submitter waits for the owner's decision
 *
 * Returns: whether the lease may be signed now
 */
typedef gboolean (*InfLeaseApprovalFunc) (InfRpcCall *call, const InfLeaseRequest *request,
                                          const char *submitter_name, gboolean can_wait,
                                          gpointer user_data);

InfHostAdmission *inf_host_admission_new (InfJobContext *context, InfLeaseTable *leases);
void inf_host_admission_free (InfHostAdmission *admission);
void inf_host_admission_set_policy (InfHostAdmission *admission, const InfHostPolicy *policy);
void inf_host_admission_set_machine (InfHostAdmission *admission, const char *arch,
                                     const char *open_mpi_version, const char *const *offers,
                                     gboolean can_overlay, const char *blocked_reason);
void inf_host_admission_set_approval_func (InfHostAdmission *admission, InfLeaseApprovalFunc func,
                                           gpointer user_data);
void inf_host_admission_serve_request (InfHostAdmission *admission, InfRpcCall *call);
void inf_host_admission_refuse_job (InfHostAdmission *admission, const guint8 *job_id);
void inf_host_admission_decline_array (InfHostAdmission *admission, const InfPeerId *submitter,
                                       const char *array_id);
void inf_host_admission_set_draining (InfHostAdmission *admission, gboolean is_draining);
guint inf_host_admission_get_slots_used (InfHostAdmission *admission);
const InfHostPolicy *inf_host_admission_get_policy (InfHostAdmission *admission);
gboolean inf_host_admission_can_overlay (InfHostAdmission *admission);
gboolean inf_host_admission_check_pays (InfHostAdmission *admission, const InfPeerId *submitter,
                                        GError **error);
