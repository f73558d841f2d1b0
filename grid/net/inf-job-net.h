#pragma once

#include "discovery/link/inf-links.h"
#include "grid/lease/inf-lease-prepare.h"
#include "grid/sandbox/inf-sandbox.h"

#include <glib.h>

typedef struct _InfJobNet InfJobNet;
typedef struct _InfJobSeat InfJobSeat;

/* Of a job's launcher: where its ranks find the table, and rank 0 its standard input. */
#define INF_JOB_TABLE_PORT 7849
#define INF_JOB_STDIN_PORT 7850

/**
 * InfJobTableFunc:
 * @job_id: a job that this node launches, one of whose processes asks for the table
 * @attempt: the same for all of them, and cancelled when they have ended
 *
 * Returns: (transfer full): a connected socket; -1 with @error
 */
typedef int (*InfJobTableFunc) (const guint8 *job_id, GCancellable *attempt, gpointer user_data,
                                GError **error);

InfJobNet *inf_job_net_new (InfLinks *links);
InfJobNet *inf_job_net_ref (InfJobNet *net);
void inf_job_net_unref (InfJobNet *net);
void inf_job_net_set_max_streams (InfJobNet *net, guint max_streams);
void inf_job_net_set_table_func (InfJobNet *net, InfJobTableFunc func, gpointer user_data);

InfJobSeat *inf_job_net_join (InfJobNet *net, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                              guint own_index, GPtrArray *participants, InfSandbox *sandbox,
                              GError **error);
void inf_job_seat_offer_stdin (InfJobSeat *seat, int fd);
void inf_job_seat_leave (InfJobSeat *seat);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobNet, inf_job_net_unref)
