#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-peer-columns.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"

#include <string.h>

/* Returns the version without the commit, because commits have no order. */
static char *
dup_release (const InfPeerView *peer)
{
  return g_strndup (peer->version, strcspn (peer->version, "+"));
}

/* Few hosts have cards, so a column would be mostly empty. */
static void
print_gpus (const GPtrArray *peers)
{
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerView *peer = peers->pdata[i];
      g_autofree char *gpus = inf_peer_columns_format_gpus (peer);

      if (gpus)
        inf_terminal_message ("GPUs of %s: %s.", peer->name, gpus);
    }
}

static void
print_outdated (const GPtrArray *peers)
{
  g_autoptr (GString) list = g_string_new (NULL);
  g_autofree char *newest = g_strdup ("");

  for (guint i = 0; i < peers->len; i++)
    {
      g_autofree char *release = dup_release (peers->pdata[i]);
      if (strverscmp (release, newest) > 0)
        inf_set_string (&newest, g_steal_pointer (&release));
    }
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerView *peer = peers->pdata[i];
      g_autofree char *release = dup_release (peer);
      if (!g_str_equal (release, newest))
        g_string_append_printf (list, "%s%s (%s)", list->len ? ", " : "", peer->name,
                                *peer->version ? peer->version : "unknown");
    }
  g_autofree char *version = inf_text_make_safe (newest), *names = inf_text_make_safe (list->str);
  if (list->len)
    inf_terminal_message ("Not yet updated to %s: %s.", version, names);
}

static int
show_peer (const char *name, GError **error)
{
  g_autoptr (GVariant) peer = NULL, rows = NULL;
  g_autoptr (GPtrArray) peers = NULL;
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);
  int status;

  if (!node || !inf_dbus_node1_call_get_peer_sync (node, name, &peer, NULL, error))
    return INF_EXIT_FAILURE;
  /* The peer list provides the neighbors' names and the data to estimate the round-trip time. If
   * the call fails, print the peer without them. */
  if (!inf_list_options.is_json && inf_dbus_node1_call_list_peers_sync (node, &rows, NULL, NULL))
    peers = inf_reply_decode_list (&inf_peer_view_type, rows);
  if (peers)
    inf_peer_columns_set_peers (peers);
  status = inf_list_print_record (inf_peer_record_columns, peer);
  inf_peer_columns_clear ();
  return status;
}

static int
run_peers (char **arguments, GError **error)
{
  g_autoptr (GVariant) rows = NULL;
  g_autoptr (GPtrArray) peers = NULL;
  InfDBusNode1 *node;
  int status;

  if (arguments[0])
    return show_peer (arguments[0], error);
  if (!inf_list_begin (inf_peer_list_columns, &status, error))
    return status;
  node = inf_client_get_node (inf_daemon_connection_open (error), error);
  if (!node || !inf_dbus_node1_call_list_peers_sync (node, &rows, NULL, error))
    return INF_EXIT_FAILURE;
  peers = inf_record_list_from_variant (&inf_peer_view_type, rows, error);
  if (!peers)
    return INF_EXIT_FAILURE;
  inf_peer_columns_set_peers (peers);
  status = inf_list_print (
      inf_peer_list_columns, "id", rows,
      "No peers: this node is not in a grid. Run 'infinity grid create' or 'infinity grid join'.",
      error);
  inf_peer_columns_clear ();
  if (status == INF_EXIT_SUCCESS && !inf_list_options.is_json && !inf_list_options.is_quiet)
    {
      g_autoptr (InfConnectionView) detail = inf_client_read_connection (node);

      print_gpus (peers);
      print_outdated (peers);
      if (*detail->newer_peer)
        inf_terminal_message ("This node cannot work with %s until you update this node.",
                              detail->newer_peer);
      if (*detail->older_peer)
        inf_terminal_message ("This node cannot work with %s until that node is updated.",
                              detail->older_peer);
    }
  return status;
}

static int
run_add (char **arguments, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);

  if (!node || !inf_dbus_node1_call_add_peer_address_sync (node, arguments[0], NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Saved the address %s and started connecting to it.", arguments[0]);
  return INF_EXIT_SUCCESS;
}

const InfCommand inf_commands_peers[] = {
  { .name = "peers",
    .arguments = "[NODE]",
    .summary = "List the nodes of the grid and their resources, or show one",
    .details = "Columns (select the last four with --columns):\n"
               "  ADDRESS    IP address and port, or 'via' and the node that relays the link\n"
               "  FREE       free slots out of all shared, and the cores that the owner uses\n"
               "  PRICE      credits per second for the whole node\n"
               "  RTT        round-trip time; '~' marks an estimate\n"
               "  LOSS       percentage of this node's probes that got no reply\n"
               "  LAST SEEN  time since the last contact\n"
               "  VERSION    release and commit of Infinity\n"
               "  SPEED      benchmark score of one core; higher is faster\n"
               "\n"
               "States:\n"
               "  self       this node\n"
               "  alive      online\n"
               "  paused     online, but accepts no jobs for now\n"
               "  suspect    did not reply to a recent probe\n"
               "  away       announced that it is asleep or switched off\n"
               "  dead       stopped replying\n"
               "  left       disconnected normally",
    .examples = "infinity peers\n"
                "infinity peers elm\n"
                "infinity peers --columns 'name,free,last seen'",
    .options = inf_list_entries,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_peers },
  { .name = "peers add",
    .arguments = "ADDRESS",
    .summary = "Connect to a peer at IP:PORT and save the address",
    .examples = "infinity peers add 192.168.1.20:7848",
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_add },
  { NULL },
};
