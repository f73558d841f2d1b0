#include "discovery/dht/inf-dht-greeter.h"

#include "common/inf-backoff.h"
#include "common/inf-db.h"

/* A hello is first repeated after 0.1 s, because a repair waits for the slowest of many. It fails
 * after 3.2 s. A peer drops the first ones if gossip has not introduced this node yet. */
#define N_TRIES 7
static const InfBackoff backoff = { .first_us = 100 * G_TIME_SPAN_MILLISECOND,
                                    .factor = 1.5,
                                    .max_us = 2 * G_TIME_SPAN_SECOND };

/* Replies that wait for the disk hold a reference. */
struct _InfDhtGreeter
{
  InfGossip *gossip; /* NULL once stopped */
  InfDhtServeHelloFunc serve;
  gpointer user_data;
  GHashTable *greetings; /* id → Greeting */
  guint64 last_id;
};

typedef struct
{
  InfDhtGreeter *greeter;
  guint64 id;
  InfPeerId peer;
  GBytes *datagram;
  guint n_tries;
  guint timer;
  InfDhtReplyFunc func;
  gpointer data;
} Greeting;

typedef struct
{
  InfDhtGreeter *greeter;
  InfPeerId caller;
  GBytes *datagram;
} Reply;

static void
greeting_free (gpointer data)
{
  Greeting *greeting = data;

  g_clear_handle_id (&greeting->timer, g_source_remove);
  g_bytes_unref (greeting->datagram);
  g_free (greeting);
}

/* @reply: (nullable) */
static void
complete (Greeting *greeting, InfDhtHashes *reply)
{
  InfDhtReplyFunc func = greeting->func;
  gpointer data = greeting->data;

  g_hash_table_remove (greeting->greeter->greetings, &greeting->id);
  func (reply, data);
}

static gboolean
on_timer (gpointer user_data)
{
  Greeting *greeting = user_data;

  greeting->timer = 0;
  if (greeting->n_tries == N_TRIES)
    {
      complete (greeting, NULL);
      return G_SOURCE_REMOVE;
    }
  gint64 delay_us = inf_backoff_get_delay_us (&backoff, greeting->n_tries);
  greeting->n_tries++;
  greeting->timer = g_timeout_add (delay_us / G_TIME_SPAN_MILLISECOND, on_timer, greeting);
  inf_gossip_send (greeting->greeter->gossip, &greeting->peer, greeting->datagram);
  return G_SOURCE_REMOVE;
}

/**
 * inf_dht_greeter_send:
 * @func: gets the peer's #InfDhtHashes, or %NULL if there is no reply. It is called later, unless
 *   the greeter stops first.
 */
void
inf_dht_greeter_send (InfDhtGreeter *self, const InfPeerId *peer, const InfDhtHello *hello,
                      InfDhtReplyFunc func, gpointer data)
{
  Greeting *greeting = g_new (Greeting, 1);

  self->last_id++;
  *greeting = (Greeting){ self, self->last_id, *peer, .func = func, .data = data };
  greeting->datagram = inf_dht_datagram_encode_hello (greeting->id, hello);
  /* Gossip emits its pending signals when it sends, and their handlers must not run in the core. */
  greeting->timer = g_timeout_add (0, on_timer, greeting);
  g_hash_table_insert (self->greetings, &greeting->id, greeting);
}

static void
send_reply (gboolean is_saved, gpointer user_data)
{
  g_autofree Reply *reply = user_data;

  if (is_saved && reply->greeter->gossip)
    inf_gossip_send (reply->greeter->gossip, &reply->caller, reply->datagram);
  g_bytes_unref (reply->datagram);
  g_rc_box_release (reply->greeter);
}

static void
serve_hello (InfDhtGreeter *self, const InfPeerId *caller, const InfDhtDatagram *request)
{
  InfDhtHashes *hashes = self->serve (caller, &request->content.hello, self->user_data);

  if (!hashes)
    return;
  const Reply reply
      = { g_rc_box_acquire (self), *caller, inf_dht_datagram_encode_reply (request->id, hashes) };
  inf_record_unref (hashes);
  inf_db_when_saved (send_reply, g_memdup2 (&reply, sizeof reply));
}

static void
on_message (InfDhtGreeter *self, const InfPeerId *sender, GBytes *message)
{
  g_autoptr (InfDhtDatagram) datagram = inf_dht_datagram_decode (message);

  if (!datagram)
    return;
  Greeting *greeting = g_hash_table_lookup (self->greetings, &datagram->id);
  if (!datagram->is_reply)
    serve_hello (self, sender, datagram);
  else if (greeting && inf_peer_id_equal (&greeting->peer, sender))
    complete (greeting, &datagram->content);
}

/* Returns: (transfer full): a greeter that borrows @gossip until it is stopped */
InfDhtGreeter *
inf_dht_greeter_new (InfGossip *gossip, InfDhtServeHelloFunc serve, gpointer user_data)
{
  InfDhtGreeter *self = g_rc_box_new (InfDhtGreeter);

  /* A late reply to an earlier greeter must not match. */
  *self = (InfDhtGreeter){ gossip, serve, user_data, .last_id = (guint64)g_random_int () << 32 };
  self->greetings = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, greeting_free);
  g_signal_connect_swapped (gossip, "message", G_CALLBACK (on_message), self);
  return self;
}

/* Drops the pending hellos without calling their functions, and releases the greeter. */
void
inf_dht_greeter_stop (InfDhtGreeter *self)
{
  g_signal_handlers_disconnect_by_data (self->gossip, self);
  self->gossip = NULL;
  g_hash_table_unref (self->greetings);
  g_rc_box_release (self);
}
