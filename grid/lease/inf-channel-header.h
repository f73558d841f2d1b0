#pragma once

#include "grid/job/inf-job-host.h"
#include "grid/job/inf-job.h"

#include <glib.h>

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

GBytes *inf_net_header_encode (const InfNetHeader *header);
gboolean inf_net_header_decode (InfNetHeader *header, GBytes *bytes, GError **error);
