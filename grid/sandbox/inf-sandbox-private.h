#pragma once

#include "grid/sandbox/inf-sandbox-message.h"
#include "grid/sandbox/inf-sandbox.h"

#include <gio/gio.h>

/* The state of a sandbox. See inf-sandbox.c for the transitions. */
typedef enum
{
  INF_SANDBOX_STATE_NEW,
  INF_SANDBOX_STATE_STARTING,
  INF_SANDBOX_STATE_RUNNING,
  INF_SANDBOX_STATE_STOPPING,
  INF_SANDBOX_STATE_ENDED,
} InfSandboxState;

struct _InfSandbox
{
  GObject parent_instance;

  InfSandboxConfig *config;
  InfSandboxState state;
  GMainContext *context;
  GSubprocess *supervisor;
  int control_fd;
  GSource *reading;
  GSource *writing;
  GSource *timer;      /* start timeout, later the stop timeout */
  GSource *cancelling; /* stops the sandbox if its startup is cancelled */
  guint stop_signals_sent;
  GQueue outgoing;      /* of InfSandboxMessage: not sent yet */
  GHashTable *requests; /* pending requests, see inf-sandbox-request.c */
  guint last_request_id;
  GTask *start;
  GPtrArray *terminating; /* GTasks waiting for the job to exit after SIGTERM */
  GTask *stop;
  char *reason;    /* why the sandbox ended by itself */
  GStrv discarded; /* files that the job left in /tmp and /dev/shm, or NULL */

  InfSandboxConnectFunc connect_func;
  gpointer connect_data;
  GDestroyNotify connect_destroy;

  InfSandboxProxyFunc proxy_func;
  gpointer proxy_data;
};

void inf_sandbox_send (InfSandbox *sandbox, InfSandboxMessage *message);
GError *inf_sandbox_new_ended_error (InfSandbox *sandbox);

GHashTable *inf_sandbox_requests_new (void);
gboolean inf_sandbox_requests_handle_connected (InfSandbox *sandbox, InfSandboxMessage *message);
void inf_sandbox_requests_handle_exited (InfSandbox *sandbox, InfSandboxMessage *message);
void inf_sandbox_requests_fail_all (InfSandbox *sandbox);
