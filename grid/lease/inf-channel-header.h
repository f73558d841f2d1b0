#pragma once

#include "grid/job/inf-job-host.h"
#include "grid/job/inf-job.h"

#include <glib.h>

#define INF_EXEC_MAX_COMMAND_BYTES 65536

/**
 * InfExecHeader:
 * @lease_id: the lease whose sandbox runs the command
 * @command_line: the command that `mpiexec` passed to its launch agent; the host parses it without
 *   a shell
 *
 * The header that opens an `infinity-exec` channel.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  char *command_line;
} InfExecHeader;

/**
 * InfNetHeader:
 * @job_id: together with @destination_index, identifies one lease of the receiver
 * @source_index: the connecting node's number in the job's virtual network, counted from 1
 * @destination_index: the listening node's number in that network
 *
 * The header that opens an `infinity-net` channel, which carries one TCP connection between two
 * sandboxes of a job.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint source_index;
  guint source_port;
  guint destination_index;
  guint destination_port;
} InfNetHeader;

void inf_exec_header_init (InfExecHeader *header);
void inf_exec_header_clear (InfExecHeader *header);
GBytes *inf_exec_header_encode (const InfExecHeader *header);
gboolean inf_exec_header_decode (InfExecHeader *header, GBytes *bytes, GError **error);

GBytes *inf_net_header_encode (const InfNetHeader *header);
gboolean inf_net_header_decode (InfNetHeader *header, GBytes *bytes, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfExecHeader, inf_exec_header_clear)
