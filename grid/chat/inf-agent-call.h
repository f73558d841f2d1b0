#pragma once

#include <gio/gio.h>

#define INF_TYPE_AGENT_CALL (inf_agent_call_get_type ())
G_DECLARE_FINAL_TYPE (InfAgentCall, inf_agent_call, INF, AGENT_CALL, GObject)

/**
 * InfAgentCall:
 *
 * One run of `infinity-agent HOST COMMAND…`. Reply once with inf_agent_call_return().
 *
 * Signals:
 * `cancelled`: the agent exited before the reply, so its command should be stopped
 */
guint inf_agent_call_get_host_index (InfAgentCall *call);
const char *inf_agent_call_get_command_line (InfAgentCall *call);
int inf_agent_call_steal_fd (InfAgentCall *call, guint stream);
void inf_agent_call_return (InfAgentCall *call, int exit_status, const char *message);

/* The rest is for #InfAgentServer. */
typedef void (*InfAgentCallFunc) (InfAgentCall *call, gpointer user_data);

InfAgentCall *inf_agent_call_new (int fd, GMainContext *context, InfAgentCallFunc received,
                                  InfAgentCallFunc finished, gpointer user_data);
gboolean inf_agent_call_parse (InfAgentCall *call, const char *request, gsize size_bytes,
                               GError **error);
void inf_agent_call_abandon (InfAgentCall *call);
