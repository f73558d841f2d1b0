#pragma once

#include "discovery/link/inf-links-private.h"

/* Test nodes that run in one process over loopback. They admit any peer whose certificate is the
 * string "member". */
typedef struct
{
  InfKeypair *keypair;
  InfLinks *links;
  const InfPeerId *id;
  InfEndpoint *endpoint;
  InfEndpoint *override; /* if set, where this node looks for that peer; not owned */
  GBytes *certificate;
  guint n_up;
  guint n_down;
  guint n_authorizations;
} Node;

typedef struct
{
  GAsyncResult *result;
} Waiter;

Node *node_new (void);
void node_free (Node *node);
InfEndpoint *endpoint_of (Node *node, guint16 port);

void on_result (GObject *source, GAsyncResult *result, gpointer user_data);
#define wait_until(condition)                                                                      \
  while (!(condition))                                                                             \
  g_main_context_iteration (NULL, TRUE)
void settle_main_context (void);
void unref_and_wait (gpointer object);

GBytes *call (Node *from, Node *to, const char *method, const char *request, guint timeout_ms,
              GError **error);
GBytes *call_endpoint (Node *from, InfEndpoint *to, const char *method, const char *request,
                       guint timeout_ms, GError **error);
InfLinkChannel *open_channel (Node *from, Node *to, const char *service, const char *header, int fd,
                              GError **error);

void stream_pair (int ret_fds[2]);
void assert_bytes (GBytes *bytes, const char *expected);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Node, node_free)
