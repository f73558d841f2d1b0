#pragma once

/* Between `infinity-agent` and an InfAgentServer, over a SOCK_SEQPACKET socket, one datagram each
 * way. The agent does not use GLib, so that it starts quickly.
 *
 *   agent → server   HOST NUL COMMAND-LINE, with its standard streams
 *   server → agent   exit status (1 byte), then a message for standard error, possibly empty
 */
#define INF_AGENT_SOCKET_VARIABLE "INFINITY_AGENT_SOCKET"
#define INF_AGENT_MAX_REQUEST_BYTES (20 * 1024)
#define INF_AGENT_MAX_REPLY_BYTES 2048
#define INF_AGENT_N_STREAMS 3
