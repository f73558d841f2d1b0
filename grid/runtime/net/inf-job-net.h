#pragma once

#include "discovery/link/inf-links.h"
#include "grid/runtime/net/inf-direct-sockets.h"
#include "grid/runtime/net/inf-net-protocol.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <glib.h>

typedef struct _InfJobNet InfJobNet;
typedef struct _InfJobNetMember InfJobNetMember;

/* TCP ports on the submitter's end of a job's virtual network. Ranks reach the
 * grid's distributed hash table (DHT) on the first port, and rank 0 reads standard input from
 * the second. */
#define INF_JOB_DHT_PORT 7849
#define INF_JOB_STDIN_PORT 7850

/**
 * InfJobDhtFunc:
 * @job_id: a job that was submitted from this node
 * @attempt: cancelled when the processes of the job's current attempt have ended; all connections
 *   of that attempt share this object
 *
 * Called when a process of the job connects to the DHT port.
 *
 * Returns: (transfer full): a connected socket, or -1 with @error set
 */
typedef int (*InfJobDhtFunc) (const guint8 *job_id, GCancellable *attempt, gpointer user_data,
                              GError **error);

InfJobNet *inf_job_net_new (InfLinks *links);
InfJobNet *inf_job_net_ref (InfJobNet *net);
void inf_job_net_unref (InfJobNet *net);
void inf_job_net_set_max_streams (InfJobNet *net, guint max_streams);
void inf_job_net_set_dht_func (InfJobNet *net, InfJobDhtFunc func, gpointer user_data);

InfJobNetMember *inf_job_net_join (InfJobNet *net, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                   guint own_index, GPtrArray *participants, InfSandbox *sandbox,
                                   GError **error);
void inf_job_net_member_offer_stdin (InfJobNetMember *member, int fd);
void inf_job_net_member_access_async (InfJobNetMember *member, GAsyncReadyCallback callback,
                                      gpointer user_data);
void inf_job_net_access_async (InfJobNet *net, const guint8 *job_id, const InfPeerId *first_host,
                               GCancellable *cancellable, GAsyncReadyCallback callback,
                               gpointer user_data);
InfLinkChannel *inf_job_net_member_access_finish (GAsyncResult *result, GError **error);
void inf_job_net_member_refuse_dht (InfJobNetMember *member, GSourceOnceFunc func,
                                    gpointer user_data);
void inf_job_net_member_allow_access (InfJobNetMember *member, const InfPeerId *peer_id);
void inf_job_net_member_set_direct (InfJobNetMember *member, InfDirectSockets *direct);
guint64 inf_job_net_member_count_forwarded_bytes (InfJobNetMember *member);
void inf_job_net_member_leave (InfJobNetMember *member);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobNet, inf_job_net_unref)
