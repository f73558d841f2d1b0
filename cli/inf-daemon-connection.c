/* The running command's connection to infinityd. */
#include "cli/inf-daemon-connection.h"

static InfClient *client;

/* Connects with inf_client_connect() on first use. Returns (transfer none) the connection, or
 * %NULL on error. */
InfClient *
inf_daemon_connection_open (GError **error)
{
  if (!client)
    client = inf_client_connect (error);
  return client;
}

/* Returns: (transfer none) (nullable): the connection, if the command has opened it */
InfClient *
inf_daemon_connection_get (void)
{
  return client;
}

void
inf_daemon_connection_close (void)
{
  g_clear_pointer (&client, inf_client_free);
}
