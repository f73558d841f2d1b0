#include "grid/host/inf-host-lease-private.h"

#include <sys/stat.h>

/* Gives a lease internet access through a proxy, which programs find through environment
 * variables. */

/* How often the proxy's list of grid node addresses, which jobs must not connect to, is
 * refreshed. A job can reach a node that has just joined until the next refresh. */
#define MEMBERS_INTERVAL_S 10
#define PROXY_URL "http://" INF_SANDBOX_PROXY_ADDRESS ":" G_STRINGIFY (INF_SANDBOX_PROXY_PORT)
#define CERTIFICATES "/etc/ssl/certs"
#define CERTIFICATE_BUNDLE CERTIFICATES "/ca-certificates.crt"
#define CONNECTIONS_PER_SLOT 128
#define MAX_CONNECTIONS 2048
/* The maximum number of proxy requests that are recorded in the node's log. The limit keeps a
 * job from filling the disk by requesting many different domain names. */
#define MAX_AUDIT_LINES 10000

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

/* Records a job's internet request in the lease's log, and in the node's log as an audit trail
 * for the owner. The lease's log is not enough, because it is discarded with the lease and the
 * job can write anything to it. */
static void
on_proxy_request (const char *line, gboolean is_failure, gpointer user_data)
{
  InfHostLease *self = user_data;
  g_autofree char *text = g_strconcat (line, "\n", NULL);
  /* Refused requests are cheap to produce, so count them separately from successful ones. */
  guint *n_lines = is_failure ? &self->n_refused : &self->n_allowed;

  if (self->log)
    inf_lease_log_append (self->log, text, strlen (text));
  if (*n_lines < MAX_AUDIT_LINES)
    g_message ("job from %s: %s%s", self->submitter_name, line,
               ++*n_lines == MAX_AUDIT_LINES
                   ? "; further requests appear only in 'infinity host log'"
                   : "");
}

static void
on_proxy_socket (InfSandbox *sandbox, int fd, gpointer user_data)
{
  InfHostLease *self = user_data;
  guint slots = inf_lease_get_terms (self->lease)->slots;

  inf_proxy_serve (self->proxy, fd, MIN (slots * CONNECTIONS_PER_SLOT, MAX_CONNECTIONS));
}

/**
 * inf_host_lease_set_internet:
 * @names: (nullable): the requested internet hosts, already allowed by @policy; %NULL for no access
 *
 * Enables internet access. Call this before the sandbox starts.
 */
void
inf_host_lease_set_internet (InfHostLease *lease, const char *names,
                             const InfInternetPolicy *policy)
{
  if (names)
    lease->proxy = inf_proxy_new (policy, names, on_proxy_request, lease);
}

/**
 * inf_host_lease_make_sandbox:
 * @config: (transfer full): complete except for the proxy settings
 *
 * Returns: (transfer full): the sandbox, configured to use the lease's proxy if there is one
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
  /* 10.77.0.1 is the submitter, which gives the job access to the DHT. List it
   * separately, because some programs ignore CIDR ranges. */
  inf_sandbox_config_set_env (config, "no_proxy", "localhost,127.0.0.1,10.77.0.1,10.77.0.0/16");
  /* A bare host has no certificates, so a software environment usually brings its own. */
  if (!(lease->manifest && inf_manifest_resolve (lease->manifest, CERTIFICATE_BUNDLE))
      && g_file_test (CERTIFICATES, G_FILE_TEST_IS_DIR))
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
