#include "grid/runtime/sandbox/inf-tcp-syn.h"

#include "grid/runtime/sandbox/inf-sandbox-config.h"

#include <arpa/inet.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <string.h>

/**
 * inf_tcp_syn_decode:
 * @ret_syn: (out): unchanged on failure
 * @own_index: the number of the sending sandbox in the job's network
 * @packet: (array length=size_bytes): an IPv4 packet with its header, possibly truncated
 *
 * Returns: whether @packet is a SYN from that sandbox to another address in the job's network
 */
gboolean
inf_tcp_syn_decode (InfTcpSyn *ret_syn, guint own_index, const guint8 *packet, gsize size_bytes)
{
  struct iphdr ip;
  struct tcphdr tcp;
  guint peer_index;

  if (size_bytes < sizeof ip)
    return FALSE;
  memcpy (&ip, packet, sizeof ip);
  if (ip.version != 4 || ip.ihl < 5 || ip.protocol != IPPROTO_TCP
      || size_bytes < ip.ihl * 4 + sizeof tcp)
    return FALSE;
  memcpy (&tcp, packet + ip.ihl * 4, sizeof tcp);
  if (!tcp.syn || tcp.ack || ntohl (ip.saddr) != inf_sandbox_address (own_index)
      || !inf_sandbox_index_from_address (ntohl (ip.daddr), &peer_index) || peer_index == own_index)
    return FALSE;
  *ret_syn = (InfTcpSyn){ peer_index, ntohs (tcp.dest), ntohs (tcp.source), ntohl (tcp.seq) };
  return TRUE;
}

/* Computes the Internet checksum (RFC 1071) of @args, starting from the partial sum @sum. */
static guint16
checksum (const void *args, gsize size_bytes, guint32 sum)
{
  for (gsize i = 0; i < size_bytes; i += 2)
    {
      guint16 word;

      memcpy (&word, (const guint8 *)args + i, sizeof word);
      sum += word;
    }
  sum = (sum & 0xffff) + (sum >> 16);
  return (guint16) ~(sum + (sum >> 16));
}

/**
 * inf_tcp_syn_refuse:
 * @own_index: the number of the sandbox that sent @syn
 * @ret_packet: (out): an IPv4 packet with a TCP reset, which makes connect() fail with ECONNREFUSED
 */
void
inf_tcp_syn_refuse (const InfTcpSyn *syn, guint own_index, guint8 ret_packet[INF_TCP_RESET_BYTES])
{
  struct iphdr ip = { .version = 4,
                      .ihl = sizeof ip / 4,
                      .tot_len = htons (INF_TCP_RESET_BYTES),
                      .ttl = 64,
                      .protocol = IPPROTO_TCP,
                      .saddr = htonl (inf_sandbox_address (syn->peer_index)),
                      .daddr = htonl (inf_sandbox_address (own_index)) };
  struct tcphdr tcp = { .source = htons ((guint16)syn->peer_port),
                        .dest = htons ((guint16)syn->own_port),
                        .ack_seq = htonl (syn->sequence + 1),
                        .doff = sizeof tcp / 4,
                        .rst = 1,
                        .ack = 1 };
  /* The TCP checksum also covers a pseudo-header of addresses, protocol and length. */
  guint32 sum = htons (IPPROTO_TCP) + htons (sizeof tcp) + (ip.saddr >> 16) + (ip.saddr & 0xffff)
                + (ip.daddr >> 16) + (ip.daddr & 0xffff);

  ip.check = checksum (&ip, sizeof ip, 0);
  tcp.check = checksum (&tcp, sizeof tcp, sum);
  memcpy (ret_packet, &ip, sizeof ip);
  memcpy (ret_packet + sizeof ip, &tcp, sizeof tcp);
}
