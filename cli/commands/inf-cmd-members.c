#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-passphrase.h"
#include "cli/inf-terminal.h"
#include "common/inf-credits.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-member-view.h"

static gboolean opt_recovery;
static gboolean opt_force;
static gboolean opt_all;
static char *opt_since;

static char *
format_last_seen (gconstpointer record)
{
  const InfMemberView *member = record;

  if (member->is_online)
    return g_strdup ("now");
  return member->last_seen_unix_us ? inf_quantity_format_time (member->last_seen_unix_us) : NULL;
}

static const InfColumn member_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "id", "ID", INF_CELL_ID, .rank = 2 },
  { "role", "ROLE", INF_CELL_TEXT },
  { "online", "ONLINE", INF_CELL_YES_NO },
  { "last-seen-unix", "LAST SEEN", INF_CELL_TEXT, .format_record = format_last_seen, .rank = 1 },
  { .row_type = &inf_member_view_type },
};

static int
run_members (char **arguments, GError **error)
{
  g_autoptr (GVariant) members = NULL;
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);

  if (!node || !inf_dbus_node1_call_list_members_sync (node, &members, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (
      member_columns, "id", members,
      "This node is not in a grid. Run 'infinity grid create' or 'infinity grid join'.", error);
}

/* Connects to the daemon, and reads the recovery key if @needs_key. */
static InfDBusNode1 *
open_node (gboolean needs_key, InfPassphrase **ret_key, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);

  if (!node || !needs_key)
    return node;
  *ret_key = inf_passphrase_read_stdin ("Recovery key", error);
  if (*ret_key && !**ret_key)
    inf_error_set (error, INF_ERROR_INVALID, "the recovery key is empty");
  return *ret_key && **ret_key ? node : NULL;
}

static int
finish_change (InfDBusNode1 *node)
{
  if (inf_dbus_node1_get_peers_alive (node) == 0)
    inf_terminal_message ("Keep this node connected until another node has received the change.");
  return INF_EXIT_SUCCESS;
}

/* Parses a duration before now, or a local date with an optional time. */
static gboolean
parse_since (const char *text, gint64 *ret_unix_us, GError **error)
{
  static const char *const omitted[] = { "", ":00", " 00:00:00" };
  g_autoptr (GTimeZone) zone = g_time_zone_new_local ();
  g_autoptr (GDateTime) time = NULL;
  gint64 now_unix_us = g_get_real_time ();
  guint64 ago_s;

  for (guint i = 0; !time && i < G_N_ELEMENTS (omitted); i++)
    {
      g_autofree char *complete = g_strconcat (text, omitted[i], NULL);
      time = g_date_time_new_from_iso8601 (complete, zone);
    }
  /* A duration needs its unit, because "14:30" could be meant as a time of day. */
  if (time && g_date_time_to_unix (time) <= now_unix_us / G_USEC_PER_SEC)
    *ret_unix_us = g_date_time_to_unix (time) * G_USEC_PER_SEC + g_date_time_get_microsecond (time);
  else if (*text && g_ascii_isalpha (text[strlen (text) - 1])
           && inf_quantity_parse_duration (text, &ago_s, NULL) && ago_s <= G_MAXUINT32)
    *ret_unix_us = now_unix_us - (gint64)ago_s * G_USEC_PER_SEC;
  else
    {
      g_set_error (
          error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
          "invalid time '%s'; use a past time such as '2025-03-01 14:30', or a duration such as 2d",
          text);
      return FALSE;
    }
  return TRUE;
}

static void
warn_without_administrator (InfDBusNode1 *node)
{
  g_autoptr (GVariant) reply = NULL;

  if (!inf_dbus_node1_call_list_members_sync (node, &reply, NULL, NULL))
    return;
  g_autoptr (GPtrArray) members = inf_record_list_from_variant (&inf_member_view_type, reply, NULL);
  if (!members)
    return;
  for (guint i = 0; i < members->len; i++)
    if (((const InfMemberView *)members->pdata[i])->role != INF_ROLE_MEMBER)
      return;
  inf_terminal_message ("The grid has no administrator now, so no node can invite or remove "
                        "members. Run 'infinity grid appoint NAME --recovery'.");
}

static int
dismiss (const char *member, gboolean removes, GError **error)
{
  InfDismissOptions options = { removes, .has_since = opt_since != NULL, .is_forced = opt_force };
  g_autoptr (InfPassphrase) key = NULL;
  g_autoptr (GVariant) reply = NULL;

  if (opt_since && !parse_since (opt_since, &options.since_unix_us, error))
    return INF_EXIT_USAGE;
  InfDBusNode1 *node = open_node (TRUE, &key, error);
  if (!node
      || !inf_dbus_node1_call_dismiss_administrator_sync (
          node, member, key, inf_record_to_variant (&inf_dismiss_options_type, &options), &reply,
          NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (GPtrArray) discarded
      = inf_record_list_from_variant (&inf_member_change_view_type, reply, error);
  if (!discarded)
    return INF_EXIT_FAILURE;
  inf_terminal_message (removes
                            ? "Removed %s from the grid permanently."
                            : "%s is no longer an administrator, and cannot be appointed again.",
                        member);
  for (guint i = 0; i < discarded->len; i++)
    {
      const InfMemberChangeView *change = discarded->pdata[i];
      g_autofree char *time = inf_quantity_format_time (change->received_unix_us);
      inf_terminal_message ("Discarded the %s of %s, received at %s.", change->kind, change->name,
                            time);
    }
  inf_terminal_message ("Check 'infinity grid members'. If a node that %s invited is missing, it "
                        "needs a new invite.",
                        member);
  if (!opt_since)
    inf_terminal_message ("If %s was stolen, run this command again with --since TIME to undo what "
                          "%s has done since the theft.",
                          member, member);
  warn_without_administrator (node);
  return finish_change (node);
}

static int
run_dismiss (char **arguments, GError **error)
{
  return dismiss (arguments[0], FALSE, error);
}

static int
run_remove (char **arguments, GError **error)
{
  if (opt_recovery)
    return dismiss (arguments[0], TRUE, error);
  if (opt_since || opt_force)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "--since and --force require --recovery");
      return INF_EXIT_USAGE;
    }
  InfDBusNode1 *node = open_node (FALSE, NULL, error);
  if (!node || !inf_dbus_node1_call_remove_member_sync (node, arguments[0], NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Removed %s from the grid.", arguments[0]);
  return finish_change (node);
}

static int
run_appoint (char **arguments, GError **error)
{
  g_autoptr (InfPassphrase) key = NULL;
  InfDBusNode1 *node = open_node (opt_recovery, &key, error);

  if (!node
      || !inf_dbus_node1_call_appoint_administrator_sync (node, arguments[0], key ? key : "", NULL,
                                                          error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("%s can now invite and remove members, %sand control managed nodes.",
                        arguments[0], key ? "grant credits, " : "");
  return finish_change (node);
}

static int
run_grant (char **arguments, GError **error)
{
  g_autoptr (InfPassphrase) key = NULL;
  guint n_members = g_strv_length (arguments) - 1;
  g_auto (GStrv) members = g_strdupv (arguments);
  g_autofree char *credits = g_steal_pointer (&members[n_members]);
  guint64 amount_ucredits;

  if (opt_all == (n_members > 0))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "give either members or --all, followed by the amount");
      return INF_EXIT_USAGE;
    }
  if (!inf_quantity_parse_credits (credits, &amount_ucredits, error))
    return INF_EXIT_USAGE;
  InfDBusNode1 *node = open_node (opt_recovery, &key, error);
  if (!node
      || !inf_dbus_node1_call_grant_credits_sync (node, (const char *const *)members,
                                                  amount_ucredits, key ? key : "", NULL, error))
    return INF_EXIT_FAILURE;
  g_autofree char *amount = inf_credits_format_exact ((gint64)amount_ucredits);
  g_autofree char *names = g_strjoinv (", ", members);
  inf_terminal_message ("Granted %s %s to %s%s.", amount, inf_credits_get_unit (amount),
                        n_members > 1 ? "each of " : "", opt_all ? "every member" : names);
  return finish_change (node);
}

#define RECOVERY_ENTRY                                                                             \
  {                                                                                                \
    "recovery", 0, 0, G_OPTION_ARG_NONE, &opt_recovery,                                            \
        "Use the recovery key, from a prompt or standard input", NULL                              \
  }

#define SINCE_ENTRY                                                                                \
  {                                                                                                \
    "since", 0, 0, G_OPTION_ARG_STRING, &opt_since,                                                \
        "Undo what MEMBER did since TIME, such as 2d or 2025-03-01 (default: none)", "TIME"        \
  }

#define FORCE_ENTRY                                                                                \
  {                                                                                                \
    "force", 0, 0, G_OPTION_ARG_NONE, &opt_force,                                                  \
        "Continue even if earlier members may have to join again", NULL                            \
  }

static const GOptionEntry remove_options[]
    = { RECOVERY_ENTRY, SINCE_ENTRY, FORCE_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry dismiss_options[] = { SINCE_ENTRY, FORCE_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry recovery_options[] = { RECOVERY_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry grant_options[] = {
  { "all", 0, 0, G_OPTION_ARG_NONE, &opt_all, "Give CREDITS to every member", NULL },
  RECOVERY_ENTRY,
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_members[] = {
  { .name = "grid members",
    .summary = "List the members of the grid and their roles",
    .examples = "infinity grid members",
    .options = inf_list_entries,
    .columns = member_columns,
    .run = run_members },
  { .name = "grid remove",
    .arguments = "MEMBER",
    .summary = "Remove a member from the grid (administrators only)",
    .details = "Removing an administrator requires --recovery, which works on any node and is "
               "permanent. See also 'infinity grid dismiss --help'.",
    .examples = "infinity grid remove elm\n"
                "infinity grid remove oak --recovery --since 2d",
    .options = remove_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_remove },
  { .name = "grid appoint",
    .arguments = "MEMBER",
    .summary = "Make a member an administrator (founder or recovery key)",
    .details = "Administrators invite and remove members, and control managed nodes. Those "
               "appointed with --recovery can also grant credits. Only the recovery key can undo "
               "an appointment.",
    .examples = "infinity grid appoint elm\n"
                "infinity grid appoint elm --recovery",
    .options = recovery_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_appoint },
  { .name = "grid dismiss",
    .arguments = "MEMBER",
    .summary = "Demote an administrator permanently (recovery key)",
    .details = "The command prompts for the recovery key, or reads it from standard input. The "
               "member cannot be appointed again. Its admissions, removals, appointments and "
               "grants stay valid only if this node has received them, so use a node that is "
               "usually online. --since compares the time of receipt; repeat the command to "
               "correct it.",
    .examples = "infinity grid dismiss elm",
    .options = dismiss_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_dismiss },
  { .name = "credits grant",
    .arguments = "[MEMBER…] CREDITS",
    .summary = "Give new credits to members",
    .details = "Run this on the founder or on an administrator that was appointed with --recovery. "
               "On any other node, add --recovery.",
    .examples = "infinity credits grant elm ash 5000\n"
                "infinity credits grant --all 5000",
    .options = grant_options,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_PEERS,
    .run = run_grant },
  { NULL },
};
