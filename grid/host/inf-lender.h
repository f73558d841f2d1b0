#pragma once

#include "grid/host/inf-host-lease.h"
#include "grid/host/inf-host-policy.h"

#include <gio/gio.h>

#define INF_TYPE_LENDER (inf_lender_get_type ())
G_DECLARE_FINAL_TYPE (InfLender, inf_lender, INF, LENDER, GObject)

/**
 * InfLender:
 *
 * This machine as one that takes jobs: signs leases by its owner's policy and serves them.
 *
 * Signals:
 * `lease-changed` (InfHostLease *lease)
 * `capacity-changed`: slots were taken or given back
 */

InfLender *inf_lender_new (InfJobContext *context);

void inf_lender_set_policy (InfLender *lender, const InfHostPolicy *policy);
void inf_lender_set_machine (InfLender *lender, const char *arch, const char *open_mpi_version,
                             const char *const *offers, const char *obstacle);
/**
 * InfLeaseAskFunc:
 * @call: the client's call; taken when the answer is %FALSE, and given to
 *   inf_lender_serve_request() later, or refused
 * @request: what it asks for; the policy lets it pass
 * @client_name: its name
 *
 * Returns: whether the lease may be signed now
 */
typedef gboolean (*InfLeaseAskFunc) (InfLinkCall *call, const InfLeaseRequest *request,
                                     const char *client_name, gpointer user_data);

void inf_lender_set_asker (InfLender *lender, InfLeaseAskFunc func, gpointer user_data);
void inf_lender_serve_request (InfLender *lender, InfLinkCall *call);
void inf_lender_set_draining (InfLender *lender, gboolean is_draining);

guint inf_lender_get_slots_used (InfLender *lender);
GPtrArray *inf_lender_list (InfLender *lender);
InfHostLease *inf_lender_lookup (InfLender *lender, const guint8 *lease_id);

gboolean inf_lender_is_idle (InfLender *lender);
void inf_lender_end_all_async (InfLender *lender, const char *reason, GAsyncReadyCallback callback,
                               gpointer user_data);
void inf_lender_wind_up_async (InfLender *lender, const char *reason, guint patience_ms,
                               GAsyncReadyCallback callback, gpointer user_data);
