#pragma once

#include "discovery/gossip/message/inf-address.h"
#include "libinfinity/views/host/inf-internet-policy.h"

#include <glib.h>

/**
 * InfProxyLogFunc:
 * @line: a line for the owner's log, without a newline
 * @is_failure: whether the request was refused or failed
 *
 * Called in the main context.
 */
typedef void (*InfProxyLogFunc) (const char *line, gboolean is_failure, gpointer user_data);

/**
 * InfProxy:
 *
 * An HTTP proxy for one job that checks the destination of each request. It runs in its own
 * threads. Call its functions only from the main thread.
 */
typedef struct _InfProxy InfProxy;

InfProxy *inf_proxy_new (const InfInternetPolicy *policy, const char *job_names,
                         InfProxyLogFunc log, gpointer user_data);
void inf_proxy_set_members (InfProxy *proxy, GArray *members);
void inf_proxy_serve (InfProxy *proxy, int listening_fd, guint max_connections);
void inf_proxy_stop (InfProxy *proxy);
