#pragma once

#include "grid/host/inf-lease-table.h"
#include "grid/host/lease/inf-host-policy.h"

/* Grants and extends leases, according to the submitter's balance, the owner's policy and the
 * waitlist. */
typedef struct _InfHostAdmission InfHostAdmission;

InfHostAdmission *inf_host_admission_new (InfJobContext *context, InfLeaseTable *leases);
void inf_host_admission_free (InfHostAdmission *admission);
void inf_host_admission_set_policy (InfHostAdmission *admission, const InfHostPolicy *policy);
void inf_host_admission_set_machine (InfHostAdmission *admission, const char *arch,
                                     const char *open_mpi_version, const char *const *offers,
                                     gboolean can_overlay, gboolean can_mount_inputs,
                                     const char *blocked_reason);
void inf_host_admission_refuse_job (InfHostAdmission *admission, InfHostLease *lease);
void inf_host_admission_refuse_array (InfHostAdmission *admission, const InfPeerId *submitter,
                                      const char *array_id);
void inf_host_admission_set_draining (InfHostAdmission *admission, gboolean is_draining);
guint inf_host_admission_get_slots_used (InfHostAdmission *admission);
InfGpuOffer inf_host_admission_get_gpus (InfHostAdmission *self);
const InfHostPolicy *inf_host_admission_get_policy (InfHostAdmission *admission);
gboolean inf_host_admission_can_mount_inputs (InfHostAdmission *admission);
gboolean inf_host_admission_can_overlay (InfHostAdmission *admission);
gboolean inf_host_admission_check_pays (InfHostAdmission *admission, const InfTenant *tenant,
                                        GError **error);
