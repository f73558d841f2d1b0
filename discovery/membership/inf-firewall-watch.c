#include "discovery/membership/inf-firewall-watch.h"

#include "common/inf-backoff.h"
#include "discovery/membership/inf-port-check.h"

#define INTERVAL_S (10 * 60)

static const InfBackoff retry_backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 2, .max_us = INTERVAL_S * G_TIME_SPAN_SECOND };

/* A pending check holds a reference. */
struct _InfFirewallWatch
{
  InfGossip *gossip; /* NULL once freed */
  InfLinks *links;
  InfFirewallFunc func;
  gpointer user_data;
  guint timer; /* 0 during a check */
  guint n_retries;
};

static gboolean check (gpointer user_data);

static void
report (InfFirewallWatch *self, gboolean is_firewalled)
{
  self->n_retries = 0;
  self->timer = g_timeout_add_seconds (INTERVAL_S, check, self);
  self->func (is_firewalled, self->user_data);
}

static gboolean
has_relay (InfGossip *gossip)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (gossip);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];

      if (peer->is_relay && peer->state == INF_PEER_ALIVE)
        return TRUE;
    }
  return FALSE;
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfFirewallWatch *self = user_data;
  gboolean is_reached = FALSE;
  g_autofree char *witness = inf_port_check_finish (result, &is_reached);

  if (self->gossip && witness)
    report (self, !is_reached && !has_relay (self->gossip));
  else if (self->gossip)
    self->timer = inf_backoff_add_timeout (&retry_backoff, &self->n_retries, check, self);
  g_rc_box_release (self);
}

static gboolean
check (gpointer user_data)
{
  InfFirewallWatch *self = user_data;

  self->timer = 0;
  inf_port_check_async (self->links, self->gossip, on_checked, g_rc_box_acquire (self));
  return G_SOURCE_REMOVE;
}

/**
 * inf_firewall_watch_new:
 * @links: already passed to inf_port_check_serve(); it and @gossip must outlive the watch
 * @func: called after each check; the first one starts from the main loop
 */
InfFirewallWatch *
inf_firewall_watch_new (InfGossip *gossip, InfLinks *links, InfFirewallFunc func,
                        gpointer user_data)
{
  InfFirewallWatch *self = g_rc_box_new (InfFirewallWatch);

  *self = (InfFirewallWatch){ gossip, links, func, user_data };
  self->timer = g_timeout_add (0, check, self);
  return self;
}

void
inf_firewall_watch_free (InfFirewallWatch *self)
{
  self->gossip = NULL;
  g_clear_handle_id (&self->timer, g_source_remove);
  g_rc_box_release (self);
}
