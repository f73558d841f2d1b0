#pragma once

#include "discovery/gossip/message/inf-address.h"
#include "grid/internet/inf-internet-policy.h"

#include <glib.h>

/**
 * InfProxyLogFunc:
 * @line: what is worth a line in the owner's log, without its end
 * @is_failure: whether the request was refused or failed
 *
 * Called in the main context.
 */
typedef void (*InfProxyLogFunc) (const char *line, gboolean is_failure, gpointer user_data);

/**
 * InfProxy:
 *
 * One job's way from this machine to the internet: an HTTP proxy that looks at where each request
 * goes. It works in threads of its own. To be used from the main one.
 */
typedef struct _InfProxy InfProxy;

InfProxy *inf_proxy_new (const InfInternetPolicy *policy, const char *job_names,
                         InfProxyLogFunc log, gpointer user_data);
void inf_proxy_set_members (InfProxy *proxy, GArray *members);
void inf_proxy_serve (InfProxy *proxy, int listening_fd, guint max_connections);
void inf_proxy_stop (InfProxy *proxy);
