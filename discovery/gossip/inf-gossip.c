#include "discovery/gossip/inf-gossip-private.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "common/inf-host-port.h"
#include "discovery/gossip/message/inf-digest-message.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/socket/inf-interfaces.h"
#include "discovery/identity/inf-invite-code.h"

#include <gio/gio.h>
#include <string.h>

/* Connects the gossip protocol (InfGossipCore) to sockets, the clock, the disk and the main
 * context. This file contains no protocol logic. */
#define REFRESH_US (30 * G_USEC_PER_SEC)
#define SAVE_AFTER_US (20 * G_USEC_PER_SEC)
#define MAX_OWN_ADDRESSES 8

/* The delay before rescanning the network interfaces after a change. Changes come in bursts, and
 * a new address is not usable immediately. */
#define SETTLE_US (G_USEC_PER_SEC / 5)

/* If the timer is late by STOPPED_US or more, the process was stopped. If the boot clock has
 * advanced by at least SLEPT_US more than the monotonic clock, the machine was suspended. Either is
 * announced to the whole grid. Peers wait for a process that is only slow, and announcing its
 * stalls would add to the load that causes them. */
#define STOPPED_US (15 * G_USEC_PER_SEC)
#define SLEPT_US G_USEC_PER_SEC

G_DEFINE_FINAL_TYPE (InfGossip, inf_gossip, G_TYPE_OBJECT)

static void
inf_gossip_finalize (GObject *object)
{
  InfGossip *self = INF_GOSSIP (object);

  inf_gossip_stop (self);
  inf_membership_unref (self->membership);
  inf_gossip_storage_free (self->storage);
  inf_peer_cache_free (self->peers);
  g_clear_pointer (&self->capacity, inf_peer_info_unref);
  G_OBJECT_CLASS (inf_gossip_parent_class)->finalize (object);
}

static void
new_peer_signal (const char *name)
{
  g_signal_new (name, INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_gossip_class_init (InfGossipClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_gossip_finalize;
  /* This node is a copy of the node at the given address, and has stopped talking to peers. */
  g_signal_new ("cloned", INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_STRING);
  /* An outsider sent the tag of an invite code. The handler returns borrowed GBytes, or NULL. */
  g_signal_new ("code-requested", INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_POINTER, 1, G_TYPE_POINTER);
  new_peer_signal ("peer-joined");
  new_peer_signal ("peer-changed");
  new_peer_signal ("peer-dead");
  new_peer_signal ("peer-left");
  g_signal_new ("membership-digest", INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 2, G_TYPE_POINTER, G_TYPE_UINT64);
  g_signal_new ("message", INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 2,
                G_TYPE_POINTER, G_TYPE_POINTER);
  g_signal_new ("membership-changed", INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("network-changed", INF_TYPE_GOSSIP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_gossip_init (InfGossip *self)
{
  self->peers = inf_peer_cache_new ();
  self->uses_multicast = TRUE;
  self->save_us = G_MAXINT64;
}

/**
 * inf_gossip_new:
 * @membership: (transfer none): this node's membership; used only in the main context
 * @port: the UDP port, or 0 to pick a free one; links use the TCP port with the same number
 *
 * Returns: (transfer full): a new instance; call inf_gossip_start() next
 */
InfGossip *
inf_gossip_new (InfMembership *membership, guint16 port, const char *state_dir)
{
  InfGossip *self = g_object_new (INF_TYPE_GOSSIP, NULL);

  self->membership = inf_membership_ref (membership);
  self->port = port;
  self->storage = inf_gossip_storage_new (state_dir);
  return self;
}

/**
 * inf_gossip_set_multicast:
 *
 * Sets whether to discover nodes on the LAN by multicast (default: %TRUE). Call this before
 * inf_gossip_start().
 */
void
inf_gossip_set_multicast (InfGossip *self, gboolean uses_multicast)
{
  self->uses_multicast = uses_multicast;
}

static void
save_or_warn (InfGossip *self)
{
  g_autoptr (GError) error = NULL;

  self->save_us = G_MAXINT64;
  if (!inf_gossip_storage_save (self->storage, self->core, &error))
    g_warning ("cannot save the gossip state: %s", error->message);
}

static void
save_soon (InfGossip *self, gint64 now_us)
{
  if (self->save_us == G_MAXINT64)
    self->save_us = now_us + SAVE_AFTER_US;
}

static void
emit_peer (InfGossip *self, const char *signal, const InfSwimAction *action)
{
  save_soon (self, g_get_monotonic_time ());
  g_signal_emit_by_name (self, signal, &action->peer);
}

/* Any replies that a handler of the message queues are sent by run_actions(), which is already
 * running. */
static void
emit_message (InfGossip *self, const InfSwimAction *action)
{
  guint64 digest;

  if (inf_membership_digest_decode (action->payload, &digest))
    {
      g_signal_emit_by_name (self, "membership-digest", &action->peer, digest);
      return;
    }
  self->is_listening = TRUE;
  g_signal_emit_by_name (self, "message", &action->peer, action->payload);
  self->is_listening = FALSE;
}

static void
act (InfGossip *self, const InfSwimAction *action)
{
  switch (action->type)
    {
    case INF_SWIM_SEND:
    case INF_SWIM_SEND_FIRST:
      inf_gossip_deliver (self, action);
      break;
    case INF_SWIM_MULTICAST:
      inf_gossip_deliver (self, action);
      inf_clone_watch_query (self->clone_watch);
      break;
    case INF_SWIM_OTHER_RUN:
      inf_clone_watch_add_candidate (self->clone_watch, &action->address);
      break;
    case INF_SWIM_JOINED:
      emit_peer (self, "peer-joined", action);
      break;
    case INF_SWIM_CHANGED:
      g_signal_emit_by_name (self, "peer-changed", &action->peer);
      break;
    case INF_SWIM_DEAD:
      emit_peer (self, "peer-dead", action);
      break;
    case INF_SWIM_LEFT:
      emit_peer (self, "peer-left", action);
      break;
    case INF_SWIM_INCARNATION:
      if (inf_gossip_storage_needs_save (self->storage, self->core))
        save_or_warn (self);
      break;
    case INF_SWIM_TCP_PROBE:
      inf_gossip_tcp_probe (self, action);
      break;
    case INF_SWIM_MESSAGE:
      emit_message (self, action);
      break;
    }
}

static void
schedule (InfGossip *self)
{
  gint64 deadline_us = inf_swim_get_deadline_us (inf_gossip_core_get_swim (self->core));

  deadline_us = MIN (deadline_us, MIN (self->refresh_us, self->save_us));
  deadline_us = MIN (deadline_us, inf_clone_watch_get_deadline_us (self->clone_watch));
  /* A deadline stays in the past until the timer has run. Each datagram that arrives before that
   * must not count as another stall, which would publish another record. */
  self->deadline_us = MAX (deadline_us, g_get_monotonic_time ());
  g_source_set_ready_time (self->timer, deadline_us);
}

static void
report_clone (InfGossip *self)
{
  const InfAddress *original = inf_clone_watch_get_original (self->clone_watch);

  if (!original || self->has_reported_clone)
    return;
  g_autofree char *address = inf_address_to_text (original);
  self->has_reported_clone = TRUE;
  g_signal_emit_by_name (self, "cloned", address);
}

/* Carries out the actions that the protocol has queued, such as sending datagrams and emitting
 * signals. A signal handler may stop @self during the loop. */
static void
run_actions (InfGossip *self)
{
  g_autoptr (InfGossip) alive = g_object_ref (self);

  if (alive->core)
    report_clone (alive);
  while (alive->core)
    {
      g_autoptr (InfSwimAction) action = inf_gossip_core_next_action (alive->core);
      if (!action)
        break;
      act (alive, action);
    }
  if (alive->core)
    schedule (alive);
}

static void
on_tcp_probed (const InfPeerId *peer, const InfAddress *address, InfSwimTcpProbe result,
               gpointer data)
{
  inf_gossip_tcp_probed (data, peer, address, result);
  run_actions (data);
}

static void
on_datagram (const guint8 *data, gsize size_bytes, const InfAddress *from, gpointer user_data)
{
  InfGossip *self = user_data;
  const guint8 *tag = inf_invite_code_read_request (data, size_bytes);
  GBytes *reply = NULL;

  inf_clone_watch_receive (self->clone_watch, data, size_bytes, from);
  if (inf_clone_watch_is_muted (self->clone_watch))
    return;
  if (tag)
    g_signal_emit_by_name (self, "code-requested", tag, &reply);
  else
    inf_gossip_core_receive (self->core, data, size_bytes, from, g_get_monotonic_time ());
  if (reply)
    inf_gossip_socket_send (self->socket, from, reply);
}

/* Detects a system suspend or a stopped process. This runs before reading the sockets, because
 * the datagrams queued in the meantime are stale. */
static void
detect_resume (InfGossip *self)
{
  gint64 now_us = g_get_monotonic_time ();
  gint64 suspended_us = inf_clock_get_suspended_us ();
  gint64 slept_us = suspended_us - self->suspended_us, late_us = now_us - self->deadline_us;

  self->suspended_us = suspended_us;
  if (slept_us < SLEPT_US && late_us < STOPPED_US)
    return;
  g_message ("resumed after being suspended or stopped for %.1f s",
             (double)(MAX (slept_us, 0) + MAX (late_us, 0)) / G_USEC_PER_SEC);
  inf_swim_set_wall_clock (inf_gossip_core_get_swim (self->core), g_get_real_time (), now_us);
  inf_swim_resumed (inf_gossip_core_get_swim (self->core), MAX (slept_us, 0) + MAX (late_us, 0),
                    now_us);
  self->deadline_us = now_us;
  self->refresh_us = now_us;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer data)
{
  InfGossip *self = data;

  detect_resume (self);
  inf_gossip_socket_receive_from (fd, on_datagram, self);
  run_actions (self);
  return G_SOURCE_CONTINUE;
}

/* Stores @addresses and returns whether they are unchanged since the last call. */
static gboolean
update_own_addresses (InfGossip *self, const InfAddress *addresses, guint n_addresses)
{
  g_autoptr (GBytes) now = g_bytes_new (addresses, n_addresses * sizeof *addresses);
  gboolean is_same
      = self->own_addresses && g_bytes_get_size (self->own_addresses) == g_bytes_get_size (now);

  /* The bytes would also differ in the padding. */
  for (guint i = 0; is_same && i < n_addresses; i++)
    is_same = inf_address_equal (
        (const InfAddress *)g_bytes_get_data (self->own_addresses, NULL) + i, &addresses[i]);
  g_clear_pointer (&self->own_addresses, g_bytes_unref);
  self->own_addresses = g_steal_pointer (&now);
  return is_same;
}

/* Contact with other networks: this node's public address, DNS names, and hellos to peers that
 * cannot reach this node by themselves. */

/* A lookup can occupy a thread for a long time, and peers choose the names. */
#define MAX_LOOKUPS 2

typedef struct _Lookup Lookup;
typedef void (*LookupFunc) (InfGossip *self, const Lookup *lookup, const InfAddress *ip);

struct _Lookup
{
  InfGossip *gossip; /* weak */
  char *text;
  guint16 port;
  guint64 hint;
  LookupFunc func;
};

/* Prefers IPv4, which is what a router forwards. Returns whether there is a usable address. */
static gboolean
choose_ip (GList *found, guint16 port, InfAddress *ret_ip)
{
  gboolean has_ip = FALSE;

  for (; found && !(has_ip && inf_address_is_ipv4 (ret_ip)); found = found->next)
    {
      g_autofree char *text = g_inet_address_to_string (found->data);
      if (!g_inet_address_get_is_loopback (found->data) && !g_inet_address_get_is_any (found->data)
          && !g_inet_address_get_is_multicast (found->data))
        has_ip |= inf_address_from_text (text, port, ret_ip);
    }
  return has_ip;
}

static void
on_resolved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Lookup *lookup = user_data;
  g_autoptr (GError) error = NULL;
  GList *found = g_resolver_lookup_by_name_finish (G_RESOLVER (source), result, &error);
  InfGossip *self = lookup->gossip;
  InfAddress ip;

  g_clear_weak_pointer (&lookup->gossip);
  if (error)
    g_info ("%s", error->message);
  if (self)
    self->n_lookups--;
  if (self && self->core && choose_ip (found, lookup->port, &ip))
    {
      lookup->func (self, lookup, &ip);
      run_actions (self);
    }
  g_resolver_free_addresses (found);
  g_free (lookup->text);
}

/* @text is a valid "HOST[:PORT]". @func is called only on success, and while gossip runs. */
static void
resolve (InfGossip *self, const char *text, guint16 default_port, guint64 hint, LookupFunc func)
{
  g_autoptr (GSocketConnectable) parsed = g_network_address_parse (text, default_port, NULL);
  g_autoptr (GResolver) resolver = g_resolver_get_default ();
  GNetworkAddress *address = G_NETWORK_ADDRESS (parsed);
  Lookup *lookup = g_new (Lookup, 1);

  *lookup = (Lookup){ NULL, g_strdup (text), g_network_address_get_port (address), hint, func };
  g_set_weak_pointer (&lookup->gossip, self);
  self->n_lookups++;
  g_resolver_lookup_by_name_async (resolver, g_network_address_get_hostname (address), NULL,
                                   on_resolved, lookup);
}

static void
publish_address (InfGossip *self, const Lookup *lookup, const InfAddress *ip)
{
  if (!lookup || g_str_equal (lookup->text, self->public_address))
    inf_swim_set_public_address (inf_gossip_core_get_swim (self->core), self->public_address, ip,
                                 g_get_monotonic_time ());
}

/* Publishes the configured address. This repeats, because a DNS name may move. */
static void
refresh_public_address (InfGossip *self)
{
  g_autoptr (InfPeerInfo) own = inf_gossip_lookup (self, inf_gossip_get_self_id (self));
  guint16 port = inf_gossip_get_port (self);
  InfAddress ip = { 0 };
  gboolean is_name
      = *self->public_address && !inf_address_from_text (self->public_address, port, &ip);

  if (!g_str_equal (own->public_address, self->public_address))
    publish_address (self, NULL, &ip);
  if (is_name && self->n_lookups <= MAX_LOOKUPS)
    resolve (self, self->public_address, port, 0, publish_address);
}

/**
 * inf_gossip_set_public_address:
 * @text: a valid "HOST[:PORT]" at which other networks reach this node, or "" for none
 */
void
inf_gossip_set_public_address (InfGossip *self, const char *text)
{
  if (g_str_equal (text, self->public_address))
    return;
  g_strlcpy (self->public_address, text, sizeof self->public_address);
  if (!self->core)
    return;
  refresh_public_address (self);
  run_actions (self);
}

static void
add_invited (InfGossip *self, const Lookup *lookup, const InfAddress *ip)
{
  g_autofree char *text = inf_address_to_text (ip);
  g_autoptr (GError) error = NULL;

  if (!inf_gossip_add_invited_address (self, text, &error))
    g_warning ("cannot add the address '%s': %s", lookup->text, error->message);
}

static void
greet (InfGossip *self, const Lookup *lookup, const InfAddress *ip)
{
  inf_swim_greet (inf_gossip_core_get_swim (self->core), lookup->hint, ip, g_get_monotonic_time ());
}

/**
 * inf_gossip_seek_relay:
 *
 * Sends a hello to one absent relay, also at the present address of its DNS name. A relay that
 * returns cannot announce itself to nodes behind routers.
 *
 * Returns: whether such a relay is known
 */
gboolean
inf_gossip_seek_relay (InfGossip *self)
{
  InfSwim *swim = self->core ? inf_gossip_core_get_swim (self->core) : NULL;
  InfPeerRecord *record = swim ? inf_swim_choose_absent_relay (swim) : NULL;
  InfAddress targets[INF_PEER_RECORD_MAX_TARGETS];

  if (!record)
    return FALSE;
  const InfPeerInfo *info = inf_peer_record_get_info (record);
  guint64 hint = inf_peer_hint (&info->id);
  guint n_targets = inf_peer_record_get_targets (record, targets);
  /* The first hello starts the dial, so each address gets its turn at being first. */
  guint first = g_random_int_range (0, MAX (n_targets, 1));
  for (guint i = 0; i < n_targets; i++)
    inf_swim_greet (swim, hint, &targets[(first + i) % n_targets], g_get_monotonic_time ());
  if (*info->public_address && self->n_lookups < MAX_LOOKUPS)
    resolve (self, info->public_address, info->port, hint, greet);
  run_actions (self);
  return TRUE;
}

/* Sends a hello over a link, and so possibly through a relay, to up to @n_peers dead peers. */
void
inf_gossip_greet_dead (InfGossip *self, guint n_peers)
{
  if (!self->core)
    return;
  inf_swim_greet_dead (inf_gossip_core_get_swim (self->core), n_peers, g_get_monotonic_time ());
  run_actions (self);
}

static void
refresh (InfGossip *self, gint64 now_us)
{
  InfAddress addresses[MAX_OWN_ADDRESSES] = { 0 };
  guint n_addresses = inf_interfaces_list_addresses (inf_gossip_socket_get_port (self->socket),
                                                     addresses, G_N_ELEMENTS (addresses));

  self->refresh_us = now_us + REFRESH_US;
  inf_gossip_socket_refresh (self->socket);
  if (n_addresses > 0)
    inf_clone_watch_set_address (self->clone_watch, &addresses[0], now_us);
  if (!update_own_addresses (self, addresses, n_addresses))
    {
      inf_swim_network_changed (inf_gossip_core_get_swim (self->core), now_us);
      g_signal_emit_by_name (self, "network-changed");
    }
  inf_swim_set_wall_clock (inf_gossip_core_get_swim (self->core), g_get_real_time (), now_us);
  inf_swim_set_addresses (inf_gossip_core_get_swim (self->core), addresses, n_addresses, now_us);
  refresh_public_address (self);
}

static gboolean
on_interfaces_changed (gpointer data)
{
  InfGossip *self = data;

  self->refresh_us = MIN (self->refresh_us, g_get_monotonic_time () + SETTLE_US);
  schedule (self);
  return G_SOURCE_CONTINUE;
}

static gboolean
on_timer (gpointer data)
{
  InfGossip *self = data;

  detect_resume (self);
  /* Process received datagrams first, because they may cancel timeouts. */
  inf_gossip_socket_receive (self->socket, on_datagram, self);
  gint64 now_us = g_get_monotonic_time ();
  if (now_us >= self->refresh_us)
    refresh (self, now_us);
  inf_clone_watch_tick (self->clone_watch, now_us);
  inf_swim_tick (inf_gossip_core_get_swim (self->core), now_us);
  if (now_us >= self->save_us)
    {
      self->save_us = G_MAXINT64;
      inf_gossip_storage_save_in_background (self->storage, self->core);
    }
  run_actions (self);
  return G_SOURCE_CONTINUE;
}

static gboolean
dispatch_timer (GSource *source, GSourceFunc callback, gpointer data)
{
  return callback (data);
}

static GSourceFuncs timer_funcs = { .dispatch = dispatch_timer };

static guint64
random_seed (void)
{
  return (guint64)g_random_int () << 32 | g_random_int ();
}

/**
 * inf_gossip_start:
 * @error: #INF_ERROR_EXISTS if the port is in use; #INF_ERROR_FAILED or #INF_ERROR_INVALID if the
 *   state file cannot be read or written
 *
 * Opens the sockets in the thread-default main context and starts discovering peers.
 */
gboolean
inf_gossip_start (InfGossip *self, GError **error)
{
  gint64 now_us = g_get_monotonic_time (), now_unix_us = g_get_real_time ();

  g_return_val_if_fail (self->core == NULL, FALSE);
  if (!inf_gossip_storage_load (self->storage, now_unix_us, error))
    return FALSE;
  g_autoptr (InfGossipSocket) sockets
      = inf_gossip_socket_new (self->port, self->uses_multicast, error);
  if (!sockets)
    return FALSE;

  self->core = inf_gossip_core_new (self->membership, &inf_swim_default_timing, random_seed (),
                                    inf_gossip_storage_get_incarnation (self->storage),
                                    inf_gossip_storage_get_session (self->storage),
                                    inf_gossip_socket_get_port (sockets), now_us, now_unix_us);
  self->socket = g_steal_pointer (&sockets);
  if (self->carry)
    inf_swim_use_links (inf_gossip_core_get_swim (self->core));
  /* Set the addresses first. Setting the capacity announces this node to its peers, and a node
   * must not offer slots without an address. */
  InfAddress addresses[MAX_OWN_ADDRESSES] = { 0 };
  guint n_addresses = inf_interfaces_list_addresses (inf_gossip_socket_get_port (self->socket),
                                                     addresses, G_N_ELEMENTS (addresses));
  inf_swim_set_addresses (inf_gossip_core_get_swim (self->core), addresses, n_addresses, now_us);
  if (self->capacity)
    inf_swim_set_capacity (inf_gossip_core_get_swim (self->core), self->capacity, now_us);
  inf_swim_set_supernode (inf_gossip_core_get_swim (self->core), self->supernode, self->is_relay,
                          now_us);
  inf_gossip_storage_restore (self->storage, self->core, now_us);
  self->clone_watch
      = inf_clone_watch_new (self->membership, self->core, self->socket, self->storage);
  if (n_addresses > 0)
    inf_clone_watch_set_address (self->clone_watch, &addresses[0], now_us);
  /* The session number, which identifies this run, is part of every encryption nonce and must
   * never repeat. Normally it is the current time, so a failed save (on a full disk, for
   * example) only causes a warning. If the clock was set back, it is the previous number plus
   * one, and must be saved. */
  if (inf_gossip_storage_get_session (self->storage) == (guint64)now_unix_us)
    save_or_warn (self);
  else if (!inf_gossip_storage_save (self->storage, self->core, error))
    {
      g_clear_pointer (&self->clone_watch, inf_clone_watch_free);
      g_clear_pointer (&self->core, inf_gossip_core_free);
      g_clear_pointer (&self->socket, inf_gossip_socket_free);
      return FALSE;
    }

  GMainContext *context = g_main_context_get_thread_default ();
  self->timer = g_source_new (&timer_funcs, sizeof (GSource));
  g_source_set_callback (self->timer, on_timer, self, NULL);
  g_source_set_ready_time (self->timer, 0);
  g_source_attach (self->timer, context);
  inf_gossip_socket_watch (self->socket, context, (GUnixFDSourceFunc)on_readable, self);
  self->prober = inf_tcp_prober_new (context, on_tcp_probed, self);
  self->deadline_us = now_us;
  self->suspended_us = inf_clock_get_suspended_us ();
  self->interface_watch = inf_interface_watch_new (context, on_interfaces_changed, self);
  refresh (self, now_us);
  return TRUE;
}

/**
 * inf_gossip_set_carrier:
 * @carry_func: (nullable): sends a datagram over a TCP link
 *
 * Sets the fallback for datagrams that are too long for UDP or go to peers where UDP is blocked.
 * Call this before inf_gossip_start().
 */
void
inf_gossip_set_carrier (InfGossip *self, InfGossipCarryFunc carry_func, gpointer data)
{
  self->carry = carry_func;
  self->carry_data = data;
}

/**
 * inf_gossip_receive_carried:
 *
 * Handles a datagram that arrived from @peer over a TCP link instead of UDP.
 */
void
inf_gossip_receive_carried (InfGossip *self, const InfPeerId *peer, GBytes *datagram)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (datagram, &size);

  if (!self->core || inf_clone_watch_is_muted (self->clone_watch))
    return;
  detect_resume (self);
  inf_gossip_core_receive_carried (self->core, data, size, peer, g_get_monotonic_time ());
  run_actions (self);
}

/**
 * inf_gossip_send:
 * @message: a message of another module, such as a search request. It is sent over a TCP link if it
 *   exceeds %INF_PAYLOAD_MAX_SIZE_BYTES, and is dropped if it exceeds %INF_CARRIED_MAX_SIZE_BYTES.
 *
 * Sends an encrypted datagram to the peer @to. Delivery is not guaranteed.
 */
void
inf_gossip_send (InfGossip *self, const InfPeerId *to, GBytes *message)
{
  if (!self->core)
    return;
  inf_swim_send_message (inf_gossip_core_get_swim (self->core), to, message);
  if (!self->is_listening)
    run_actions (self);
}

/**
 * inf_gossip_multicast:
 * @to: (element-type InfPeerId): the recipients
 * @message: a search request
 *
 * Sends @message in one multicast datagram, which reaches only the recipients on the LAN. Every
 * grid member on the LAN can read it. If there are too many recipients for one datagram, a separate
 * datagram is sent to each recipient instead.
 */
void
inf_gossip_multicast (InfGossip *self, const GArray *to, GBytes *message)
{
  if (!self->core || inf_clone_watch_is_muted (self->clone_watch))
    return;
  g_autoptr (GBytes) datagram = inf_gossip_core_seal_multicast (self->core, to, message);
  if (datagram)
    inf_gossip_socket_multicast_once (self->socket, datagram);
  else
    for (guint i = 0; i < to->len; i++)
      inf_gossip_send (self, &g_array_index (to, InfPeerId, i), message);
}

void
inf_gossip_set_supernode (InfGossip *self, InfSupernode supernode, gboolean is_relay)
{
  self->is_relay = is_relay;
  self->supernode = supernode;
  if (!self->core)
    return;
  inf_swim_set_supernode (inf_gossip_core_get_swim (self->core), supernode, is_relay,
                          g_get_monotonic_time ());
  run_actions (self);
}

/**
 * inf_gossip_set_away:
 * @until_unix_us: when this node expects to return, or 0 if it is back
 *
 * Announces an absence, so that peers don't declare this node dead.
 */
void
inf_gossip_set_away (InfGossip *self, gint64 until_unix_us)
{
  if (!self->core)
    return;
  inf_swim_set_away (inf_gossip_core_get_swim (self->core), until_unix_us, g_get_monotonic_time ());
  run_actions (self);
}

/**
 * inf_gossip_leave:
 *
 * Announces that this node is leaving. Call inf_gossip_stop() afterward.
 */
void
inf_gossip_leave (InfGossip *self)
{
  if (!self->core)
    return;
  inf_swim_leave (inf_gossip_core_get_swim (self->core), g_get_monotonic_time ());
  run_actions (self);
}

/**
 * inf_gossip_stop:
 *
 * Saves the state, closes the sockets and discards the list of peers. Unless inf_gossip_leave() was
 * called first, peers will declare this node dead.
 */
void
inf_gossip_stop (InfGossip *self)
{
  if (!self->core)
    return;
  save_or_warn (self);
  g_source_destroy (self->timer);
  g_clear_pointer (&self->timer, g_source_unref);
  g_clear_pointer (&self->interface_watch, inf_interface_watch_free);
  g_clear_pointer (&self->clone_watch, inf_clone_watch_free);
  g_clear_pointer (&self->prober, inf_tcp_prober_free);
  g_clear_pointer (&self->own_addresses, g_bytes_unref);
  g_clear_pointer (&self->socket, inf_gossip_socket_free);
  g_clear_pointer (&self->core, inf_gossip_core_free);
}

/**
 * inf_gossip_set_self:
 * @capacity: the new values, which are copied; only the fields from @cores to @offers are used
 *
 * Updates the cores, slots, price and other capacity that this node advertises. Frequent calls are
 * cheap, because only significant changes are published.
 */
void
inf_gossip_set_self (InfGossip *self, const InfPeerInfo *capacity)
{
  g_clear_pointer (&self->capacity, inf_peer_info_unref);
  self->capacity = inf_peer_info_copy (capacity);
  if (!self->core)
    return;
  inf_swim_set_capacity (inf_gossip_core_get_swim (self->core), capacity, g_get_monotonic_time ());
  run_actions (self);
}

static gboolean
add_seed (InfGossip *self, const char *address, gboolean is_manual, GError **error)
{
  InfGossipStateSeed seed = { .is_manual = is_manual };

  if (!inf_address_from_text (address, INF_GOSSIP_DEFAULT_PORT, &seed.address))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "invalid address '%s'; use a form like '192.0.2.1:%d' or '[2001:db8::1]:%d'", address,
        INF_GOSSIP_DEFAULT_PORT, INF_GOSSIP_DEFAULT_PORT);
  inf_gossip_storage_add_seed (self->storage, &seed);
  if (!self->core)
    return TRUE;
  if (!inf_gossip_storage_save (self->storage, self->core, error))
    return FALSE;
  inf_swim_add_seed (inf_gossip_core_get_swim (self->core), &seed.address, g_get_monotonic_time ());
  run_actions (self);
  return TRUE;
}

/**
 * inf_gossip_add_address:
 * @address: "ip:port" or "[ip]:port" as entered by the user; the port is optional
 * @error: #INF_ERROR_INVALID, #INF_ERROR_FAILED
 *
 * Adds an address at which to look for the grid (a seed) and saves it across restarts. The address
 * is retried until a member replies.
 */
gboolean
inf_gossip_add_address (InfGossip *self, const char *address, GError **error)
{
  return add_seed (self, address, TRUE, error);
}

/**
 * inf_gossip_add_invited_address:
 *
 * Works like inf_gossip_add_address(), for an address from this node's invite. A DNS name is
 * resolved in the background.
 */
gboolean
inf_gossip_add_invited_address (InfGossip *self, const char *address, GError **error)
{
  InfAddress ip;

  if (inf_address_from_text (address, 0, &ip) || !inf_host_port_is_valid (address))
    return add_seed (self, address, FALSE, error);
  resolve (self, address, INF_GOSSIP_DEFAULT_PORT, 0, add_invited);
  return TRUE;
}

/* Makes up to @n_peers random live peers emit `membership-digest`. */
void
inf_gossip_send_membership_digest (InfGossip *self, guint64 digest, guint n_peers)
{
  g_autoptr (GBytes) message = inf_membership_digest_encode (digest);

  if (!self->core)
    return;
  inf_swim_send_to_random (inf_gossip_core_get_swim (self->core), n_peers, message);
  run_actions (self);
}

/* Drops revoked peers, and gossips @statement unless it is %NULL. */
void
inf_gossip_membership_changed (InfGossip *self, GBytes *statement)
{
  if (!self->core)
    return;
  inf_swim_membership_changed (inf_gossip_core_get_swim (self->core), statement,
                               g_get_monotonic_time ());
  run_actions (self);
  g_signal_emit_by_name (self, "membership-changed");
}
