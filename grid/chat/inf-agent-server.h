#pragma once

#include "grid/chat/inf-agent-call.h"

#define INF_TYPE_AGENT_SERVER (inf_agent_server_get_type ())
G_DECLARE_FINAL_TYPE (InfAgentServer, inf_agent_server, INF, AGENT_SERVER, GObject)

/**
 * InfAgentFunc:
 * @call: (transfer none): keep a reference until you reply
 */
typedef void (*InfAgentFunc) (InfAgentCall *call, gpointer user_data);

InfAgentServer *inf_agent_server_new (const char *dir, InfAgentFunc func, gpointer user_data,
                                      GDestroyNotify destroy, GError **error);
void inf_agent_server_stop (InfAgentServer *server);
