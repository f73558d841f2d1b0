#pragma once

#include "grid/runtime/sandbox/helper/inf-netlink.h"

/**
 * InfSocketMemory:
 *
 * Measures the buffers of all sockets in the calling thread's network namespace.
 */
typedef struct
{
  /*< private >*/
  guint64 max_bytes;     /* the most that one socket can hold, except for TCP */
  guint64 max_tcp_bytes; /* the same for TCP, once it is disconnected */
  guint64 n_kernel_netlink;
  InfNetlink *diag; /* nullable; stays open, because closed sockets are counted for a while */
} InfSocketMemory;

void inf_socket_memory_limit_tcp (void);
void inf_socket_memory_init (InfSocketMemory *self);
guint64 inf_socket_memory_get_bound (const InfSocketMemory *self);
guint64 inf_socket_memory_measure (const InfSocketMemory *self);
