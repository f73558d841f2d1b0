#include "cli/inf-adoption.h"
#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-handover.h"
#include "cli/inf-passphrase.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-identity-view.h"
#include "libinfinity/views/inf-member-view.h"

#include <unistd.h>

static char *opt_node_name;
static char *opt_grant;
static char *opt_allowance;
static char *opt_lifetime;
static int opt_uses = 1;
static gboolean opt_gives_grant;
static gboolean opt_omits_grant;
static gboolean opt_revoke;
static gboolean opt_force;
static InfGridOptions grid_options;
static char *recovery_key;

typedef gboolean (*GridChange) (InfDBusNode1 *node, char **arguments, GError **error);

/* Calls @change. If that would lose DHT keys, asks for confirmation and retries with --force. */
static gboolean
change_grid (GridChange change, char **arguments, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);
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
  inf_terminal_message ("Warning: %s", reason->message);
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
      inf_record_to_variant (&inf_grid_options_type, &grid_options), &recovery_key, NULL, error);
}

/* A founder whose state is only hidden would otherwise create a second grid. */
static gboolean
check_adoption (GError **error)
{
  InfClient *client = inf_daemon_connection_open (error);

  if (!client)
    return FALSE;
  g_autofree char *advice = inf_adoption_format_advice (client);
  if (!advice || opt_force)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_REFUSED,
               "%s" INF_HINT "to create a new grid anyway, add --force", advice);
  return FALSE;
}

static int
run_create (char **arguments, GError **error)
{
  grid_options.has_grant = opt_grant != NULL;
  if (opt_grant && !inf_quantity_parse_credits (opt_grant, &grid_options.grant_ucredits, error))
    return INF_EXIT_USAGE;
  grid_options.has_allowance = opt_allowance != NULL;
  if (opt_allowance
      && !inf_quantity_parse_credits (opt_allowance, &grid_options.allowance_ucredits, error))
    return INF_EXIT_USAGE;
  if (!check_adoption (error) || !change_grid (create_grid, arguments, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Created grid '%s'. Run 'infinity grid invite' to add nodes.",
                        arguments[0]);
  inf_terminal_message (
      "Save this recovery key away from this machine. It will not be shown again.");
  inf_terminal_message ("You need it if an administrator's node is lost or stolen.");
  inf_terminal_print (recovery_key);
  inf_terminal_print ("\n");
  g_clear_pointer (&recovery_key, g_free);
  return INF_EXIT_SUCCESS;
}

static int
revoke_invites (GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);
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

static int
run_invite (char **arguments, GError **error)
{
  g_autofree char *token = NULL, *safe = NULL, *line = NULL, *expires = NULL, *code = NULL;
  InfDBusNode1 *node;
  guint64 lifetime_s = 0;
  gint64 expires_unix_us;
  gboolean is_local;

  if (opt_revoke)
    return revoke_invites (error);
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
  gboolean gives_grant = (opt_uses == 1 || opt_gives_grant) && !opt_omits_grant;
  node = inf_client_get_node (inf_daemon_connection_open (error), error);
  if (!node
      || !inf_dbus_node1_call_invite_sync (node, (guint32)lifetime_s, (guint32)opt_uses,
                                           gives_grant, &token, &expires_unix_us, &is_local, &code,
                                           NULL, error))
    return INF_EXIT_FAILURE;
  safe = inf_text_make_safe (token);
  line = g_strconcat (safe, "\n", NULL);
  inf_terminal_print (line);
  if (!inf_dbus_node1_get_has_recovery_key (node))
    inf_terminal_message ("Warning: this grid has no recovery key. To get one, run 'infinity grid "
                          "create' before other nodes join.");
  expires = inf_quantity_format_time (expires_unix_us);
  if (opt_uses == 1)
    inf_terminal_message ("Run 'infinity grid join %s' on one node, or use the token.", code);
  else
    inf_terminal_message ("Run 'infinity grid join %s' on up to %d nodes, or use the token.\n"
                          "Each node gets %s.",
                          code, opt_uses,
                          gives_grant ? "the starting credits"
                                      : "no starting credits; add --grant to include them");
  inf_terminal_message ("The invite expires at %s.", expires);
  if (is_local)
    inf_terminal_message (
        "This invite works only on this network or its VPN. For a friend elsewhere, invite from "
        "an administrator's node that is reachable from the internet. Or forward TCP and UDP port "
        "%u to this node, run 'infinity host set --address HOST' with the router's public address, "
        "and invite again.",
        inf_dbus_node1_get_port (node));
  else
    inf_terminal_message ("On another network, add this node's address: %s@ADDRESS", code);
  return INF_EXIT_SUCCESS;
}

/* Returns: (nullable): "ash" for the name "ash-2", if there is such a member */
static char *
find_namesake (InfDBusNode1 *node, const char *name)
{
  const char *dash = strrchr (name, '-');
  g_autoptr (GVariant) reply = NULL;

  if (!dash || !g_ascii_isdigit (dash[1])
      || !inf_dbus_node1_call_list_members_sync (node, &reply, NULL, NULL))
    return NULL;
  g_autofree char *base = g_strndup (name, (gsize)(dash - name));
  g_autoptr (GPtrArray) members = inf_record_list_from_variant (&inf_member_view_type, reply, NULL);
  for (guint i = 0; members && i < members->len; i++)
    if (g_str_equal (((const InfMemberView *)members->pdata[i])->name, base))
      return g_steal_pointer (&base);
  return NULL;
}

static gboolean
join_grid (InfDBusNode1 *node, char **arguments, GError **error)
{
  g_autoptr (GVariant) value = NULL;

  if (!inf_dbus_node1_call_join_grid_sync (node, arguments[0], opt_node_name ? opt_node_name : "",
                                           opt_force, NULL, error))
    return FALSE;
  /* The proxy still has the name from before the call. */
  g_autoptr (GVariant) reply
      = g_dbus_proxy_call_sync (G_DBUS_PROXY (node), "org.freedesktop.DBus.Properties.Get",
                                g_variant_new ("(ss)", "org.infinitygrid.Node1", "Name"),
                                G_DBUS_CALL_FLAGS_NONE, -1, NULL, error);
  if (!reply)
    return FALSE;
  g_variant_get (reply, "(v)", &value);
  const char *name = g_variant_get_string (value, NULL);
  bool has_chosen_name = opt_node_name && *opt_node_name;
  g_autofree char *namesake = has_chosen_name ? NULL : find_namesake (node, name);
  /* All users of a machine have the same default name, so that node is probably in use. */
  if (namesake)
    inf_terminal_message ("The name '%s' belongs to another node, such as another user's on this "
                          "machine.",
                          namesake);
  else if (has_chosen_name && !g_str_equal (name, opt_node_name))
    inf_terminal_message ("The name '%s' belongs to another node. If this node replaces it, ask an "
                          "administrator to run 'infinity grid remove %s'. Then run 'infinity grid "
                          "leave' here, and join with a new invite.",
                          opt_node_name, opt_node_name);
  inf_terminal_message ("Joined the grid as '%s'. Run 'infinity peers' to list its nodes.", name);
  return TRUE;
}

/* Says what joining means, unless the owner has turned hosting off. */
static gboolean
announce_hosting (GError **error)
{
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);
  InfSettings policy;

  if (!host)
    return FALSE;
  inf_reply_decode_policy (&policy, inf_dbus_host1_get_policy (host));
  if (policy.hosting)
    inf_terminal_message ("As a member, this node will run the other members' jobs in a sandbox.\n"
                          "To turn that off, run 'infinity host stop'.");
  return TRUE;
}

/* Unlike inf_terminal_confirm(), this defaults to yes. */
static gboolean
confirm_join (const char *grid_name, const char *inviter, GError **error)
{
  char answer[64] = "";

  if (!announce_hosting (error))
    return FALSE;
  g_printerr ("Join the grid '%s'%s%s? [Y/n] ", grid_name, *inviter ? ", invited by " : "",
              inviter);
  if (read (STDIN_FILENO, answer, sizeof answer) > 0 && strchr ("yY\n", answer[0]))
    return TRUE;
  return inf_error_set (error, INF_ERROR_REFUSED, "this node has not joined; the invite is unused");
}

static int
run_join (char **arguments, GError **error)
{
  g_autoptr (InfPassphrase) typed = NULL;
  g_autofree char *token = NULL, *grid_name = NULL, *inviter = NULL;
  const char *text = arguments[0];

  if (!text || g_str_equal (text, "-"))
    {
      typed = inf_passphrase_read_stdin ("Invite code or token", error);
      text = typed;
    }
  InfDBusNode1 *node
      = text ? inf_client_get_node (inf_daemon_connection_open (error), error) : NULL;
  if (!node
      || !inf_dbus_node1_call_resolve_invite_sync (node, text, &token, &grid_name, &inviter, NULL,
                                                   error))
    return INF_EXIT_FAILURE;
  gboolean has_terminal = isatty (STDIN_FILENO) && isatty (STDERR_FILENO);
  if (has_terminal && !confirm_join (grid_name, inviter, error))
    return INF_EXIT_FAILURE;
  if (!change_grid (join_grid, &token, error))
    return INF_EXIT_FAILURE;
  if (!has_terminal && !announce_hosting (error))
    return INF_EXIT_FAILURE;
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
  { "force", 0, 0, G_OPTION_ARG_NONE, &opt_force,
    "Create it even if DHT keys may be lost, or an earlier state could be adopted", NULL },
  { "grant", 0, 0, G_OPTION_ARG_STRING, &opt_grant,
    "Starting credits for each member (default: 1000000)", "CREDITS" },
  { "allowance", 0, 0, G_OPTION_ARG_STRING, &opt_allowance,
    "Daily credits for each member, or 0 (default: the starting credits)", "CREDITS" },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry invite_options[] = {
  { "lifetime", 0, 0, G_OPTION_ARG_STRING, &opt_lifetime,
    "Expire the invite after DURATION, such as 1h or 7d (default: 1d)", "DURATION" },
  { "uses", 0, 0, G_OPTION_ARG_INT, &opt_uses,
    "Let up to N nodes join with the invite (default: 1)", "N" },
  { "grant", 0, 0, G_OPTION_ARG_NONE, &opt_gives_grant,
    "Give starting credits even if --uses is more than 1", NULL },
  { "no-grant", 0, 0, G_OPTION_ARG_NONE, &opt_omits_grant,
    "Give no starting credits, even to a single node", NULL },
  { "revoke", 0, 0, G_OPTION_ARG_NONE, &opt_revoke, "Revoke all open invites of this node instead",
    NULL },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry join_options[] = { NODE_NAME_ENTRY, FORCE_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry leave_options[] = { FORCE_ENTRY, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_grid[] = {
  { .name = "grid create",
    .arguments = "NAME",
    .summary = "Create a grid with this node as its founder",
    .details = "By default, members compute freely, because they get new credits every day. With "
               "--allowance 0, members earn what they spend. "
               "The command prints the recovery key to standard output, and does not store it. "
               "Only that key can remove administrators, including the founder.",
    .examples = "infinity grid create physics\n"
                "infinity grid create physics --node-name oak --grant 500 --allowance 0",
    .options = create_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_create },
  { .name = "grid invite",
    .summary = "Create an invite code and token, or revoke invites",
    .examples = "infinity grid invite\n"
                "infinity grid invite --uses 30 --lifetime 7d --grant",
    .options = invite_options,
    .run = run_invite },
  { .name = "grid join",
    .arguments = "[INVITE]",
    .summary = "Join a grid with an invite code or token",
    .details = "INVITE is a code, CODE@HOST[:PORT] from another network, or a token. Without it, "
               "the command prompts for it or reads it from standard input. Prefer that on a "
               "shared machine, where other users can see INVITE while the command starts. A node "
               "that is a copy of another node joins with a new identity, which has no passphrase.",
    .examples = "infinity grid join k4xm-2f7q-9hte\n"
                "infinity grid join k4xm-2f7q-9hte@oak.example.org\n"
                "infinity grid join < token.txt",
    .options = join_options,
    .max_arguments = 1,
    .takes_secret = TRUE,
    .run = run_join },
  { .name = "grid leave",
    .summary = "Leave the grid (fails while jobs or leases are active)",
    .details = "The node first hands over its DHT keys to other nodes. If that fails, the command "
               "asks for confirmation.",
    .examples = "infinity grid leave",
    .options = leave_options,
    .run = run_leave },
  { NULL },
};
