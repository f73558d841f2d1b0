#pragma once

#include "discovery/dht/inf-dht-messages.h"

/* @reply: (nullable) (transfer none): a validated record, or %NULL if the call failed */
typedef void (*InfDhtReplyFunc) (gpointer reply, gpointer data);

/**
 * InfDhtPort:
 * @call: calls a peer or this node. It encodes the request before it returns, and invokes the
 *   function later, at most once.
 * @greet: like @call for #inf_dht_hello_method, but in datagrams. A reply says nothing about links.
 * @add_timeout: returns a nonzero id
 *
 * The network and the clocks, which infinityd or a simulation provides. After the #InfDhtCore is
 * freed, the port must not invoke any function that it received from it.
 */
typedef struct
{
  void (*call) (const InfPeerId *peer, const InfRpcMethod *method, gconstpointer request,
                InfDhtReplyFunc func, gpointer data, gpointer user_data);
  void (*greet) (const InfPeerId *peer, const InfDhtHello *hello, InfDhtReplyFunc func,
                 gpointer data, gpointer user_data);
  guint (*add_timeout) (gint64 delay_us, GSourceOnceFunc func, gpointer data, gpointer user_data);
  void (*remove_timeout) (guint id, gpointer user_data);
  gint64 (*get_monotonic_time) (gpointer user_data);
  gint64 (*get_real_time) (gpointer user_data);
  gpointer user_data;
} InfDhtPort;

/* A one-shot timer. Initialize the first three members. */
typedef struct
{
  const InfDhtPort *port;
  GSourceOnceFunc func;
  gpointer data;
  guint id;
  gint64 due_us;
} InfDhtTimer;

void inf_dht_timer_start (InfDhtTimer *timer, gint64 delay_us);
void inf_dht_timer_stop (InfDhtTimer *timer);

gint64 inf_dht_port_get_monotonic_time (const InfDhtPort *port);
gint64 inf_dht_port_get_real_time (const InfDhtPort *port);
