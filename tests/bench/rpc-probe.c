#include "discovery/rpc/inf-rpc.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* Measures typed calls with a 600-byte reply, to a child process over loopback or to the node
 * itself. CPU time and context switches are the sum of both processes, and include their start.
 *
 *   rpc-probe peer|self N_CALLS N_IN_FLIGHT */

#define VALUE_BYTES 500

typedef struct
{
  const char *key;
  guint64 version;
  guint8 signature[64];
  GBytes *value;
} Entry;

static const InfField entry_fields[] = {
  { "key", INF_STRING (Entry, key), .max = 256 },
  { "version", INF_UINT64 (Entry, version) },
  { "signature", INF_FIXED_BYTES (Entry, signature) },
  { "value", INF_BYTES (Entry, value) },
};
static const InfRecordType entry_type = { "probe entry", INF_FIELDS (Entry, entry_fields) };
static const InfRpcMethod get_method = { "probe.get", &entry_type, &entry_type, 60000 };

static InfEndpoint *server;
static GCancellable *cancellable;
static guint n_calls, n_started, n_finished;

static gboolean
allow_peer (const InfPublicKey *key, GBytes *certificate, gpointer user_data, GError **error)
{
  return TRUE;
}

static void
on_get (InfRpcCall *call, gpointer request, gpointer value)
{
  inf_rpc_return (call, &(Entry){ ((Entry *)request)->key, 1, .value = value });
}

static InfLinks *
create_links (InfKeypair *keypair)
{
  InfLinks *links = inf_links_new (keypair);

  inf_links_set_certificate (links, g_bytes_new_static ("member", 6));
  inf_links_set_authorize (links, allow_peer, NULL);
  inf_rpc_add_handler (links, &get_method, on_get,
                       g_bytes_new_take (g_malloc0 (VALUE_BYTES), VALUE_BYTES), NULL);
  return links;
}

static void
on_link_down (InfLinks *links, gpointer peer_id, gpointer user_data)
{
  exit (0);
}

/* Returns: the port of a child process that serves one link */
static guint16
start_server (InfKeypair *keypair)
{
  guint16 port = 0;
  int fds[2];

  if (pipe (fds) != 0)
    g_error ("cannot create a pipe");
  if (fork () == 0)
    {
      InfLinks *links = create_links (keypair);

      g_signal_connect (links, "link-down", G_CALLBACK (on_link_down), NULL);
      if (inf_links_listen (links, 0, NULL))
        port = inf_links_get_port (links);
      if (write (fds[1], &port, sizeof port) < 0 || !port)
        exit (1);
      g_main_loop_run (g_main_loop_new (NULL, FALSE));
    }
  close (fds[1]);
  if (read (fds[0], &port, sizeof port) <= 0 || !port)
    g_error ("cannot start the server");
  return port;
}

static void start_call (InfLinks *links);

static void
on_reply (GObject *links, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (!inf_rpc_call_finish (result, NULL, &error))
    g_error ("%s", error->message);
  n_finished++;
  start_call (INF_LINKS (links));
}

static void
start_call (InfLinks *links)
{
  if (n_started++ < n_calls)
    inf_rpc_call_async (links, inf_endpoint_get_peer_id (server), &get_method,
                        &(Entry){ .key = "shared/key-12345" }, cancellable, on_reply, NULL);
}

static void
print_usage_per_call (gint64 elapsed_us)
{
  double cpu_us = 0, n_switches = 0;

  for (int i = 0; i < 2; i++)
    {
      struct rusage usage;

      getrusage (i ? RUSAGE_CHILDREN : RUSAGE_SELF, &usage);
      cpu_us += (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1e6 + usage.ru_utime.tv_usec
                + usage.ru_stime.tv_usec;
      n_switches += usage.ru_nvcsw + usage.ru_nivcsw;
    }
  printf ("per call: %.1f us elapsed, %.1f us CPU, %.2f context switches\n",
          (double)elapsed_us / n_calls, cpu_us / n_calls, n_switches / n_calls);
}

int
main (int argc, char **argv)
{
  if (argc != 4 || atoi (argv[2]) < 1 || atoi (argv[3]) < 1)
    {
      fprintf (stderr, "usage: rpc-probe peer|self N_CALLS N_IN_FLIGHT\n");
      return 2;
    }
  signal (SIGPIPE, SIG_IGN);
  gboolean is_self = g_str_equal (argv[1], "self");
  InfKeypair *keypair = inf_keypair_generate ();
  g_autofree char *address = g_strdup_printf ("127.0.0.1:%u", is_self ? 1 : start_server (keypair));
  InfLinks *links = create_links (is_self ? keypair : inf_keypair_generate ());
  gint64 start_us = g_get_monotonic_time ();

  server = inf_endpoint_new (inf_keypair_get_peer_id (keypair), (const char *[]){ address, NULL });
  inf_links_connect_async (links, server, NULL, NULL, NULL);
  cancellable = g_cancellable_new ();
  n_calls = atoi (argv[2]);
  g_main_context_acquire (NULL);
  for (int i = 0; i < atoi (argv[3]); i++)
    start_call (links);
  while (n_finished < n_calls)
    g_main_context_iteration (NULL, TRUE);
  gint64 elapsed_us = g_get_monotonic_time () - start_us;
  inf_links_stop (links);
  wait (NULL);
  print_usage_per_call (elapsed_us);
  return 0;
}
