#include "discovery/link/session/inf-link-port.h"

/**
 * inf_link_port_new:
 *
 * Returns: (transfer full): a new channel end without descriptors
 */
InfLinkPort *
inf_link_port_new (const char *service, gboolean is_serving)
{
  InfLinkPort *port = g_new0 (InfLinkPort, 1);

  g_atomic_ref_count_init (&port->ref_count);
  port->end.kind = INF_LINK_STREAM_CHANNEL;
  port->service = g_strdup (service);
  port->is_serving = is_serving;
  inf_link_pump_init (&port->pump);
  return port;
}

/**
 * inf_link_port_set_funcs:
 * @port: a channel end that has not been passed to the session thread, or is waiting to be accepted
 * @funcs: (transfer none): the callbacks, which are copied
 */
void
inf_link_port_set_funcs (InfLinkPort *port, const InfLinkPortFuncs *funcs, gpointer user_data)
{
  port->funcs = *funcs;
  port->user_data = user_data;
}

InfLinkPort *
inf_link_port_ref (InfLinkPort *port)
{
  g_atomic_ref_count_inc (&port->ref_count);
  return port;
}

void
inf_link_port_unref (InfLinkPort *port)
{
  if (!port || !g_atomic_ref_count_dec (&port->ref_count))
    return;
  inf_link_pump_close (&port->pump, TRUE);
  inf_link_charge_clear (&port->end.charge);
  g_free (port->service);
  g_clear_pointer (&port->header, g_bytes_unref);
  g_free (port);
}
