#include "grid/host/run/inf-lease-internet.h"

#include <string.h>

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

struct _InfLeaseInternet
{
  InfGossip *gossip;
  InfLeaseLog *log;
  char *submitter_name;
  guint max_connections;
  InfProxy *proxy;
  InfSandbox *sandbox;        /* NULL until attached */
  guint n_allowed, n_refused; /* requests written to the node's log */
  guint members_timer;
};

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
  InfLeaseInternet *self = user_data;
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->gossip);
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
  InfLeaseInternet *self = user_data;
  g_autofree char *text = g_strconcat (line, "\n", NULL);
  /* Refused requests are cheap to produce, so count them separately from successful ones. */
  guint *n_lines = is_failure ? &self->n_refused : &self->n_allowed;

  inf_lease_log_append (self->log, text, strlen (text));
  if (*n_lines < MAX_AUDIT_LINES)
    g_message ("job from %s: %s%s", self->submitter_name, line,
               ++*n_lines == MAX_AUDIT_LINES ? "; further requests appear only in the job's log"
                                             : "");
}

static void
on_proxy_socket (InfSandbox *sandbox, int fd, gpointer user_data)
{
  InfLeaseInternet *self = user_data;

  inf_proxy_serve (self->proxy, fd, self->max_connections);
}

/**
 * inf_lease_internet_new:
 * @gossip: must outlive the result, like @log
 * @names: the requested internet hosts, already allowed by @policy
 */
InfLeaseInternet *
inf_lease_internet_new (InfGossip *gossip, const InfInternetPolicy *policy, const char *names,
                        guint slots, const char *submitter_name, InfLeaseLog *log)
{
  InfLeaseInternet *self = g_new0 (InfLeaseInternet, 1);

  self->gossip = gossip;
  self->log = log;
  self->submitter_name = g_strdup (submitter_name);
  self->max_connections = MIN (slots * CONNECTIONS_PER_SLOT, MAX_CONNECTIONS);
  self->proxy = inf_proxy_new (policy, names, on_proxy_request, self);
  return self;
}

/**
 * inf_lease_internet_attach:
 * @sandbox: not started yet
 * @config: the configuration of @sandbox, which gets the proxy settings
 * @manifest: (nullable): the job's software environment
 */
void
inf_lease_internet_attach (InfLeaseInternet *self, InfSandbox *sandbox, InfSandboxConfig *config,
                           InfManifest *manifest)
{
  static const char *const variables[]
      = { "http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY" };

  for (guint i = 0; i < G_N_ELEMENTS (variables); i++)
    inf_sandbox_config_set_env (config, variables[i], PROXY_URL);
  /* 10.77.0.1 is the submitter, which gives the job access to the DHT. List it
   * separately, because some programs ignore CIDR ranges. */
  inf_sandbox_config_set_env (config, "no_proxy", "localhost,127.0.0.1,10.77.0.1,10.77.0.0/16");
  /* A bare host has no certificates, so a software environment usually brings its own. */
  if (!(manifest && inf_manifest_resolve (manifest, CERTIFICATE_BUNDLE))
      && g_file_test (CERTIFICATES, G_FILE_TEST_IS_DIR))
    inf_sandbox_config_add_bind (config, CERTIFICATES, CERTIFICATES);
  g_set_object (&self->sandbox, sandbox);
  inf_sandbox_set_proxy_func (sandbox, on_proxy_socket, self);
  update_members (self);
  if (self->members_timer == 0)
    self->members_timer = g_timeout_add_seconds (MEMBERS_INTERVAL_S, update_members, self);
}

/* Also closes the job's connections. */
void
inf_lease_internet_free (InfLeaseInternet *self)
{
  if (self->sandbox)
    inf_sandbox_set_proxy_func (self->sandbox, NULL, NULL);
  g_clear_handle_id (&self->members_timer, g_source_remove);
  inf_proxy_stop (self->proxy);
  g_clear_object (&self->sandbox);
  g_free (self->submitter_name);
  g_free (self);
}
