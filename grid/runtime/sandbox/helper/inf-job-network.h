#pragma once

#include "grid/runtime/sandbox/inf-tcp-syn.h"

#include <gio/gio.h>

#define INF_JOB_NETWORK_INTERFACE "job0"

/**
 * InfJobNetwork:
 * @packet_fd: readable when a process of the job connects to another of the job's sandboxes
 * @socket_maker_fd: the channel to the thread that creates sockets
 *
 * The handle through which infinity-sandbox intercepts and creates connections in a job's virtual
 * network.
 */
typedef struct
{
  guint own_index;
  int packet_fd;
  int socket_maker_fd;
} InfJobNetwork;

gboolean inf_job_network_set_up (InfJobNetwork *network, guint own_index, GError **error);
gboolean inf_job_network_receive (InfJobNetwork *network, InfTcpSyn *ret_syn);
void inf_job_network_refuse (InfJobNetwork *network, const InfTcpSyn *syn);
int inf_job_network_connect (InfJobNetwork *network, guint src_index, guint src_port,
                             guint dst_port, GError **error);
gboolean inf_job_network_connected (int fd, GError **error);
