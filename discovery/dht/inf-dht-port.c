#include "discovery/dht/inf-dht-port.h"

gint64
inf_dht_port_get_monotonic_time (const InfDhtPort *port)
{
  return port->get_monotonic_time (port->user_data);
}

gint64
inf_dht_port_get_real_time (const InfDhtPort *port)
{
  return port->get_real_time (port->user_data);
}

static void
on_timeout (gpointer data)
{
  InfDhtTimer *timer = data;

  timer->id = 0;
  timer->func (timer->data);
}

/* Starts @timer, unless it is already due sooner. */
void
inf_dht_timer_start (InfDhtTimer *timer, gint64 delay_us)
{
  gint64 due_us = inf_dht_port_get_monotonic_time (timer->port) + MAX (delay_us, 0);

  if (timer->id && timer->due_us <= due_us)
    return;
  inf_dht_timer_stop (timer);
  timer->due_us = due_us;
  timer->id
      = timer->port->add_timeout (MAX (delay_us, 0), on_timeout, timer, timer->port->user_data);
}

void
inf_dht_timer_stop (InfDhtTimer *timer)
{
  if (timer->id)
    timer->port->remove_timeout (timer->id, timer->port->user_data);
  timer->id = 0;
}
