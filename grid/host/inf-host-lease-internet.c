#include "grid/host/inf-host-lease-private.h"

#include <sys/stat.h>

/* Internet access for a lease that asked for it: a proxy, which programs find in their
 * environment. */

/* A member who comes may be reached for so long. */
#define MEMBERS_INTERVAL_S 10
#define PROXY_URL "http://" INF_SANDBOX_PROXY_ADDRESS ":" G_STRINGIFY (INF_SANDBOX_PROXY_PORT)
#define CERTIFICATES "/etc/ssl/certs"
#define CONNECTIONS_A_SLOT 128
#define MAX_CONNECTIONS 2048
/* A job must not fill the disk by asking for ever new names. */
#define MAX_LASTING_LINES 10000

static void
add_address (GArray *addresses, const char *text)
{
  InfAddress address;

  if (inf_address_from_text (text, 1, &address))
    g_array_append_val (addresses, address);
}

static gboolean
update_members (gpointer user_data)
{
  InfHostLease *self = user_data;
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->context->gossip);
  GArray *addresses = g_array_new (FALSE, FALSE, sizeof (InfAddress));

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];

      for (char **each = info->addresses; *each; each++)
        add_address (addresses, *each);
      add_address (addresses, info->observed_address);
    }
  inf_proxy_set_members (self->proxy, addresses);
  return G_SOURCE_CONTINUE;
}

/* A lease's log ends with it, and its job can print anything there. The node's own is for the owner
 * who is asked later what this machine did. */
static void
on_asked (const char *line, gboolean is_failure, gpointer user_data)
{
  InfHostLease *self = user_data;
  g_autofree char *text = g_strconcat (line, "\n", NULL);
  /* Refusals cost a job nothing: they must not crowd out the others. */
  guint *n_lines = is_failure ? &self->n_refused : &self->n_asked;

  if (self->log)
    inf_lease_log_append (self->log, text, strlen (text));
  if (*n_lines < MAX_LASTING_LINES)
    g_message ("job of %s: %s%s", self->client_name, line,
               ++*n_lines == MAX_LASTING_LINES ? "; further hosts are in “infinity host log” only"
                                               : "");
}

static void
on_proxy_socket (InfSandbox *sandbox, int fd, gpointer user_data)
{
  InfHostLease *self = user_data;
  guint slots = inf_lease_get_terms (self->lease)->slots;

  inf_proxy_serve (self->proxy, fd, MIN (slots * CONNECTIONS_A_SLOT, MAX_CONNECTIONS));
}

/**
 * inf_host_lease_set_internet:
 * @lease: a lease of which nothing runs yet
 * @names: (nullable): whom its client wants to reach, which the owner allows; %NULL: nobody
 * @policy: what the owner allows
 */
void
inf_host_lease_set_internet (InfHostLease *lease, const char *names,
                             const InfInternetPolicy *policy)
{
  if (names)
    lease->proxy = inf_proxy_new (policy, names, on_asked, lease);
}

/**
 * inf_host_lease_make_sandbox:
 * @config: (transfer full): all but its way to the internet
 *
 * Returns: (transfer full): the sandbox, in which programs find their way out if they have one
 */
InfSandbox *
inf_host_lease_make_sandbox (InfHostLease *lease, InfSandboxConfig *config)
{
  static const char *const variables[]
      = { "http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY" };
  InfSandbox *sandbox = inf_sandbox_new (config);

  if (!lease->proxy)
    return sandbox;
  for (guint i = 0; i < G_N_ELEMENTS (variables); i++)
    inf_sandbox_config_set_env (config, variables[i], PROXY_URL);
  /* the launcher, which has the table, once more for programs that know no networks */
  inf_sandbox_config_set_env (config, "no_proxy", "localhost,127.0.0.1,10.77.0.1,10.77.0.0/16");
  if (g_file_test (CERTIFICATES, G_FILE_TEST_IS_DIR))
    inf_sandbox_config_add_bind (config, CERTIFICATES, CERTIFICATES);
  inf_sandbox_set_proxy_func (sandbox, on_proxy_socket, lease);
  update_members (lease);
  if (lease->members_timer == 0)
    lease->members_timer = g_timeout_add_seconds (MEMBERS_INTERVAL_S, update_members, lease);
  return sandbox;
}

void
inf_host_lease_close_internet (InfHostLease *lease)
{
  if (lease->sandbox)
    inf_sandbox_set_proxy_func (lease->sandbox, NULL, NULL);
  g_clear_handle_id (&lease->members_timer, g_source_remove);
  g_clear_pointer (&lease->proxy, inf_proxy_stop);
}
