#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-handover.h"
#include "cli/inf-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-passphrase.h"
#include "common/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-error.h"
#include "common/views/inf-peer-view.h"
#include "common/views/inf-identity-view.h"

static char *opt_node_name;
static char *opt_grant;
static char *opt_lifetime;
static int opt_uses = 1;
static gboolean opt_gives_grant;
static gboolean opt_force;
static InfGridOptions grid_options;

typedef gboolean (*GridChange) (InfDBusNode1 *node, char **arguments, GError **error);

/* Calls @change. If that would lose DHT keys, asks for confirmation and retries with --force. */
static gboolean
change_grid (GridChange change, char **arguments, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_connection_open (error), error);
  g_autoptr (GError) reason = NULL;

  if (!node)
    return FALSE;
  if (change (node, arguments, &reason))
    return TRUE;
  if (!g_error_matches (reason, INF_ERROR, INF_ERROR_NEEDS_APPROVAL))
    {
      g_propagate_error (error, g_steal_pointer (&reason));
      return FALSE;
    }
  g_dbus_error_strip_remote_error (reason);
  inf_terminal_message ("Warning: %s.", reason->message);
  if (!inf_terminal_confirm ("Leave the grid anyway?"))
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "this node is still in its grid; add --force to leave anyway");
  opt_force = TRUE;
  return change (node, arguments, error);
}

static gboolean
create_grid (InfDBusNode1 *node, char **arguments, GError **error)
{
  grid_options.is_forced = opt_force;
  return inf_dbus_node1_call_create_grid_sync (
      node, arguments[0], opt_node_name ? opt_node_name : "",
      inf_record_to_variant (&inf_grid_options_type, &grid_options), NULL, error);
}

static int
run_create (char **arguments, GError **error)
{
  grid_options.has_grant = opt_grant != NULL;
  if (opt_grant && !inf_quantity_parse_credits (opt_grant, &grid_options.grant_ucredits, error))
    return INF_EXIT_USAGE;
  if (!change_grid (create_grid, arguments, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Created grid '%s'. Run 'infinity grid invite' to add nodes.",
                        arguments[0]);
  return INF_EXIT_SUCCESS;
}

static int
run_invite (char **arguments, GError **error)
{
  g_autofree char *token = NULL, *safe = NULL, *line = NULL, *expires = NULL;
  InfDBusNode1 *node;
  guint64 lifetime_s = 0;
  gint64 expires_unix_us;

  if (opt_lifetime && !inf_quantity_parse_duration (opt_lifetime, &lifetime_s, error))
    return INF_EXIT_USAGE;
  if (opt_lifetime && (lifetime_s == 0 || lifetime_s > G_MAXUINT32))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "the invite lifetime '%s' is out of range; use a duration such as 1h or 7d",
                   opt_lifetime);
      return INF_EXIT_USAGE;
    }
  if (opt_uses < 1)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "--uses must be at least 1");
      return INF_EXIT_USAGE;
    }
  node = inf_client_get_node (inf_connection_open (error), error);
  if (!node
      || !inf_dbus_node1_call_invite_sync (node, (guint32)lifetime_s, (guint32)opt_uses,
                                           opt_uses == 1 || opt_gives_grant, &token,
                                           &expires_unix_us, NULL, error))
    return INF_EXIT_FAILURE;
  safe = inf_text_make_safe (token);
  line = g_strconcat (safe, "\n", NULL);
  inf_terminal_print (line);
  expires = inf_quantity_format_time (expires_unix_us);
  if (opt_uses == 1)
    inf_terminal_message (
        "Paste this token into 'infinity grid join' on one node. It expires at %s.", expires);
  else
    inf_terminal_message (
        "Paste this token into 'infinity grid join' on up to %d nodes. It expires "
        "at %s. Each node gets %s.",
        opt_uses, expires,
        opt_gives_grant ? "the starting credits"
                        : "no starting credits; add --grant to include them");
  return INF_EXIT_SUCCESS;
}

static int
run_revoke_invites (char **arguments, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_connection_open (error), error);
  guint n_uses;

  if (!node || !inf_dbus_node1_call_withdraw_invites_sync (node, &n_uses, NULL, error))
    return INF_EXIT_FAILURE;
  if (n_uses == 0)
    inf_terminal_message ("There are no open invites to revoke.");
  else
    inf_terminal_message ("Revoked invites for %u node%s. Existing members are not affected.",
                          n_uses, n_uses == 1 ? "" : "s");
  return INF_EXIT_SUCCESS;
}

static gboolean
join_grid (InfDBusNode1 *node, char **arguments, GError **error)
{
  return inf_dbus_node1_call_join_grid_sync (node, arguments[0], opt_node_name ? opt_node_name : "",
                                             opt_force, NULL, error);
}

static int
run_join (char **arguments, GError **error)
{
  g_autoptr (InfPassphrase) typed = NULL;
  char *token[] = { arguments[0], NULL };

  if (!token[0] || g_str_equal (token[0], "-"))
    token[0] = typed = inf_passphrase_read_stdin ("Invite token", error);
  if (!token[0] || !change_grid (join_grid, token, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Joined the grid. Run 'infinity peers' to list its nodes.");
  return INF_EXIT_SUCCESS;
}

static gboolean
leave_grid (InfDBusNode1 *node, char **arguments, GError **error)
{
  return inf_handover_call (node, "LeaveGrid", g_variant_new ("(b)", opt_force), error);
}

static int
run_leave (char **arguments, GError **error)
{
  if (!change_grid (leave_grid, arguments, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Left the grid.");
  return INF_EXIT_SUCCESS;
}

static int
run_remove (char **arguments, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_connection_open (error), error);

  if (!node || !inf_dbus_node1_call_remove_member_sync (node, arguments[0], NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Removed %s from the grid.", arguments[0]);
  return INF_EXIT_SUCCESS;
}

static int
set_inviter (const char *member, gboolean is_inviter, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_connection_open (error), error);

  if (!node || !inf_dbus_node1_call_set_inviter_sync (node, member, is_inviter, NULL, error))
    return INF_EXIT_FAILURE;
  if (is_inviter)
    inf_terminal_message ("%s can now invite and remove members while this node is connected.",
                          member);
  else
    inf_terminal_message ("%s is no longer an inviter, and its open invites have expired.", member);
  return INF_EXIT_SUCCESS;
}

static int
run_appoint (char **arguments, GError **error)
{
  return set_inviter (arguments[0], TRUE, error);
}

static int
run_dismiss (char **arguments, GError **error)
{
  return set_inviter (arguments[0], FALSE, error);
}

static int
run_inviters (char **arguments, GError **error)
{
  static const InfColumn columns[]
      = { { "name", "NAME", INF_CELL_TEXT }, { "id", "ID", INF_CELL_TEXT }, { NULL } };
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  g_autoptr (GVariant) inviters = NULL, rows = NULL;
  InfDBusNode1 *node;
  const char *id, *name;
  GVariantIter iter;
  int status;

  if (!inf_list_begin (columns, &status, error))
    return status;
  node = inf_client_get_node (inf_connection_open (error), error);
  if (!node || !inf_dbus_node1_call_list_inviters_sync (node, &inviters, NULL, error))
    return INF_EXIT_FAILURE;
  g_variant_iter_init (&iter, inviters);
  while (g_variant_iter_next (&iter, "(&s&s)", &id, &name))
    g_variant_builder_add_parsed (&builder, "{'id': <%s>, 'name': <%s>}", id, name);
  rows = g_variant_ref_sink (g_variant_builder_end (&builder));
  return inf_list_print (
      columns, "id", rows,
      "No inviters besides the founder. Run 'infinity grid appoint MEMBER' to add one.", error);
}

static const InfColumn member_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },   { "id", "ID", INF_CELL_ID },
  { "state", "STATE", INF_CELL_TEXT }, { "address", "ADDRESS", INF_CELL_TEXT },
  { .row_type = &inf_peer_view_type },
};

static int
run_members (char **arguments, GError **error)
{
  g_autoptr (GVariant) peers = NULL;
  InfDBusNode1 *node = inf_client_get_node (inf_connection_open (error), error);

  if (!node || !inf_dbus_node1_call_list_peers_sync (node, &peers, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (
      member_columns, "id", peers,
      "This node is not in a grid. Run 'infinity grid create' or 'infinity grid join'.", error);
}

#define NODE_NAME_ENTRY                                                                            \
  {                                                                                                \
    "node-name", 0, 0, G_OPTION_ARG_STRING, &opt_node_name,                                        \
        "Name of this node in the grid (default: the hostname)", "NAME"                            \
  }

#define FORCE_ENTRY                                                                                \
  {                                                                                                \
    "force", 0, 0, G_OPTION_ARG_NONE, &opt_force,                                                  \
        "Leave the current grid even if DHT keys may be lost", NULL                                \
  }

static const GOptionEntry create_options[] = {
  NODE_NAME_ENTRY,
  FORCE_ENTRY,
  { "grant", 0, 0, G_OPTION_ARG_STRING, &opt_grant,
    "Starting credits for each member (default: 1000000)", "CREDITS" },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry invite_options[] = {
  { "lifetime", 0, 0, G_OPTION_ARG_STRING, &opt_lifetime,
    "Expire the invite after DURATION, such as 1h or 7d (default: 1d)", "DURATION" },
  { "uses", 0, 0, G_OPTION_ARG_INT, &opt_uses,
    "Let up to N nodes join with the invite (default: 1)", "N" },
  { "grant", 0, 0, G_OPTION_ARG_NONE, &opt_gives_grant,
    "Give starting credits even if --uses is more than 1", NULL },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry join_options[] = { NODE_NAME_ENTRY, FORCE_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry leave_options[] = { FORCE_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry members_options[] = { INF_LIST_ENTRIES, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_grid[] = {
  { .name = "grid create",
    .arguments = "NAME",
    .summary = "Create a grid with this node as its founder",
    .examples = "infinity grid create physics\n"
                "infinity grid create physics --node-name oak --grant 500",
    .options = create_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_create },
  { .name = "grid invite",
    .summary = "Create an invite and print its token",
    .examples = "infinity grid invite\n"
                "infinity grid invite --uses 30 --lifetime 7d --grant",
    .options = invite_options,
    .run = run_invite },
  { .name = "grid revoke-invites",
    .summary = "Revoke your open invites (all open invites, if you are the founder)",
    .examples = "infinity grid revoke-invites",
    .run = run_revoke_invites },
  { .name = "grid join",
    .arguments = "[TOKEN]",
    .summary = "Join a grid with an invite token",
    .details = "Without TOKEN, the command prompts for it or reads it from standard input. Prefer "
               "that, because other users of this machine can see command lines. A node that is a "
               "copy of another node joins with a new identity, which has no passphrase.",
    .examples = "infinity grid join\n"
                "infinity grid join < token.txt",
    .options = join_options,
    .max_arguments = 1,
    .run = run_join },
  { .name = "grid leave",
    .summary = "Leave the grid (fails while jobs or leases are active)",
    .details = "The node first hands over its DHT keys to other nodes. If that fails, the command "
               "asks for confirmation.",
    .examples = "infinity grid leave",
    .options = leave_options,
    .run = run_leave },
  { .name = "grid members",
    .summary = "List the members of the grid",
    .examples = "infinity grid members",
    .options = members_options,
    .columns = member_columns,
    .run = run_members },
  { .name = "grid remove",
    .arguments = "MEMBER",
    .summary = "Remove a member from the grid (founder and inviters only)",
    .examples = "infinity grid remove elm",
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_remove },
  { .name = "grid appoint",
    .arguments = "MEMBER",
    .summary = "Allow a member to invite and remove members (founder only)",
    .examples = "infinity grid appoint elm",
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_appoint },
  { .name = "grid dismiss",
    .arguments = "MEMBER",
    .summary = "Make an inviter an ordinary member (founder only)",
    .examples = "infinity grid dismiss elm",
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_dismiss },
  { .name = "grid inviters",
    .summary = "List the members that the founder has appointed as inviters",
    .examples = "infinity grid inviters",
    .options = members_options,
    .run = run_inviters },
  { NULL },
};
