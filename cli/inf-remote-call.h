#pragma once

#include "libinfinity/views/host/inf-remote.h"

/* The value of `--on`, or %NULL. */
extern char *inf_remote_target;
extern const GOptionEntry inf_remote_options[];

/* Prints the #InfRemoteReply of each node that succeeded. There is at least one. */
typedef void (*InfRemotePrintFunc) (GPtrArray *replies);

int inf_remote_call (const InfRemoteRequest *request, InfRemotePrintFunc print, GError **error);
int inf_remote_call_list (InfRemoteAction action, GError **error);
