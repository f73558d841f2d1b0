#pragma once

#include <glib.h>

#define INF_TCP_RESET_BYTES 40

/**
 * InfTcpSyn:
 * @peer_index: the number of the destination sandbox in the job's network, which may not exist
 * @peer_port: the destination port
 * @own_port: the source port
 * @sequence: the initial sequence number, which a reset must acknowledge
 *
 * The first packet of a TCP connection (RFC 9293), sent by a process that is waiting in connect().
 */
typedef struct
{
  guint peer_index;
  guint peer_port;
  guint own_port;
  guint32 sequence;
} InfTcpSyn;

gboolean inf_tcp_syn_decode (InfTcpSyn *ret_syn, guint own_index, const guint8 *packet,
                             gsize size_bytes);
void inf_tcp_syn_refuse (const InfTcpSyn *syn, guint own_index,
                         guint8 ret_packet[INF_TCP_RESET_BYTES]);
