#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-handover.h"
#include "cli/inf-passphrase.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-limited-file.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-identity-view.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <unistd.h>

static int opt_passphrase_fd = -1;
static char *opt_name;
static gboolean opt_no_passphrase;
static gboolean opt_reclaim;
static gboolean opt_move;
static gboolean opt_finish;
static gboolean opt_stop;

/* Returns the D-Bus value for --finish or --stop, or "" for neither. Fails if both are given. */
static const char *
read_stop_mode (GError **error)
{
  if (!opt_finish || !opt_stop)
    return opt_finish ? "finish" : opt_stop ? "stop" : "";
  g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "use either --finish or --stop");
  return NULL;
}

static int
run_create (char **arguments, GError **error)
{
  InfDBusIdentity1 *identity = inf_client_get_identity (inf_daemon_connection_open (error), error);
  g_autoptr (InfPassphrase) passphrase = NULL;

  if (!identity)
    return INF_EXIT_FAILURE;
  if (!opt_no_passphrase)
    {
      passphrase = inf_passphrase_read_new (opt_passphrase_fd, error);
      if (!passphrase)
        return INF_EXIT_USAGE;
    }
  if (!inf_dbus_identity1_call_register_sync (identity, opt_name ? opt_name : g_get_host_name (),
                                              passphrase ? passphrase : "", NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message (
      "Created an identity. Next, run 'infinity grid create' or 'infinity grid join'.");
  return INF_EXIT_SUCCESS;
}

static int
run_unlock (char **arguments, GError **error)
{
  InfDBusIdentity1 *identity = inf_client_get_identity (inf_daemon_connection_open (error), error);
  const InfUnlockOptions options = { opt_reclaim };
  g_autoptr (InfPassphrase) passphrase = NULL;

  if (!identity)
    return INF_EXIT_FAILURE;
  if (inf_dbus_identity1_get_sealed (identity))
    {
      passphrase = inf_passphrase_read (opt_passphrase_fd, "Passphrase", error);
      if (!passphrase)
        return INF_EXIT_USAGE;
    }
  if (!inf_dbus_identity1_call_unlock_sync (
          identity, passphrase ? passphrase : "",
          inf_record_to_variant (&inf_unlock_options_type, &options), NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("The identity is unlocked.");
  return INF_EXIT_SUCCESS;
}

static int
run_lock (char **arguments, GError **error)
{
  const char *stop_mode = read_stop_mode (error);
  InfDBusIdentity1 *identity
      = stop_mode ? inf_client_get_identity (inf_daemon_connection_open (error), error) : NULL;

  if (!identity || !inf_handover_call (identity, "Lock", g_variant_new ("(s)", stop_mode), error))
    return INF_EXIT_FAILURE;
  inf_terminal_message (opt_finish ? "The identity will be locked when the running jobs finish."
                                   : "The identity is locked.");
  return INF_EXIT_SUCCESS;
}

static int
run_passphrase (char **arguments, GError **error)
{
  InfDBusIdentity1 *identity = inf_client_get_identity (inf_daemon_connection_open (error), error);
  gboolean is_sealed = identity && inf_dbus_identity1_get_sealed (identity);
  g_autoptr (InfPassphrase) old_passphrase = NULL, new_passphrase = NULL;

  if (!identity)
    return INF_EXIT_FAILURE;
  if (is_sealed)
    {
      old_passphrase = inf_passphrase_read (opt_passphrase_fd, "Current passphrase", error);
      if (!old_passphrase)
        return INF_EXIT_FAILURE;
    }
  if (!opt_no_passphrase)
    {
      new_passphrase = inf_passphrase_read_new (opt_passphrase_fd, error);
      if (!new_passphrase)
        return INF_EXIT_FAILURE;
    }
  if (!inf_dbus_identity1_call_change_passphrase_sync (identity, old_passphrase ?: "",
                                                       new_passphrase ?: "", NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message (opt_no_passphrase ? "Removed the passphrase." : "Changed the passphrase.");
  return INF_EXIT_SUCCESS;
}

/* Creates the empty export file first. Otherwise --move could mark the identity as moved and
 * then fail to create the file. */
static gboolean
make_file (const char *path, GError **error)
{
  int fd = open (path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

  if (fd >= 0)
    {
      close (fd);
      return TRUE;
    }
  return inf_error_set_errno (error, errno == EEXIST ? INF_ERROR_EXISTS : INF_ERROR_FAILED,
                              "cannot create '%s'", path);
}

static gboolean
write_export (const char *path, GVariant *data, GError **error)
{
  gsize size;
  const char *bytes = g_variant_get_fixed_array (data, &size, 1);

  return g_file_set_contents_full (path, bytes, (gssize)size,
                                   G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE,
                                   0600, error);
}

static int
run_export (char **arguments, GError **error)
{
  InfDBusIdentity1 *identity = inf_client_get_identity (inf_daemon_connection_open (error), error);
  const InfExportOptions options = { opt_move };
  g_autoptr (GVariant) data = NULL;
  g_autoptr (InfPassphrase) passphrase = NULL;

  if (!identity)
    return INF_EXIT_FAILURE;
  passphrase = inf_dbus_identity1_get_sealed (identity)
                   ? inf_passphrase_read (opt_passphrase_fd, "Passphrase", error)
                   : inf_passphrase_read_new (opt_passphrase_fd, error);
  if (!passphrase)
    return INF_EXIT_USAGE;
  if (!make_file (arguments[0], error))
    return INF_EXIT_FAILURE;
  inf_dbus_identity1_call_export_sync (identity, passphrase,
                                       inf_record_to_variant (&inf_export_options_type, &options),
                                       &data, NULL, error);
  if (!data || !write_export (arguments[0], data, error))
    {
      g_unlink (arguments[0]);
      return INF_EXIT_FAILURE;
    }
  if (opt_move)
    inf_terminal_message ("Moved the identity to %s; this node can no longer use it. On the new "
                          "machine, run 'infinity identity import %s'.",
                          arguments[0], arguments[0]);
  else
    inf_terminal_message (
        "Saved a copy of the identity to %s. Do not import it elsewhere while this node is in use.",
        arguments[0]);
  return INF_EXIT_SUCCESS;
}

/* The most that a D-Bus array holds. */
#define MAX_IDENTITY_MIB 64

static int
run_import (char **arguments, GError **error)
{
  g_autofree char *content = NULL;
  InfDBusIdentity1 *identity;
  g_autoptr (InfPassphrase) passphrase = NULL;
  gsize size;

  content = inf_limited_file_read (arguments[0], MAX_IDENTITY_MIB, &size, error);
  if (!content)
    return INF_EXIT_FAILURE;
  identity = inf_client_get_identity (inf_daemon_connection_open (error), error);
  if (!identity)
    return INF_EXIT_FAILURE;
  passphrase = inf_passphrase_read (opt_passphrase_fd, "Passphrase", error);
  if (!passphrase)
    return INF_EXIT_USAGE;
  if (!inf_dbus_identity1_call_import_sync (
          identity, g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, content, size, 1), passphrase,
          NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Imported the identity. Keep %s in a safe place or delete it.",
                        arguments[0]);
  return INF_EXIT_SUCCESS;
}

static int
run_connect (char **arguments, GError **error)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (error), error);

  if (!node || !inf_dbus_node1_call_connect_sync (node, NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Connected this node to its grid.");
  return INF_EXIT_SUCCESS;
}

static int
run_disconnect (char **arguments, GError **error)
{
  const char *stop_mode = read_stop_mode (error);
  InfClient *client = stop_mode ? inf_daemon_connection_open (error) : NULL;
  InfDBusNode1 *node = inf_client_get_node (client, error);

  if (!node || !inf_handover_call (node, "Disconnect", g_variant_new ("(s)", stop_mode), error))
    return INF_EXIT_FAILURE;
  inf_terminal_message (
      opt_finish ? "This node will disconnect when the running jobs finish. Queued jobs and "
                   "remaining array tasks resume after 'infinity connect'."
                 : "Disconnected from the grid. Run 'infinity connect' to reconnect.");
  return INF_EXIT_SUCCESS;
}

#define PASSPHRASE_FD_ENTRY                                                                        \
  {                                                                                                \
    "passphrase-fd", 0, 0, G_OPTION_ARG_INT, &opt_passphrase_fd,                                   \
        "Read passphrases from descriptor FD, one per line (default: prompt)", "FD"                \
  }
#define STOP_MODE_ENTRIES                                                                          \
  { "finish", 0, 0, G_OPTION_ARG_NONE, &opt_finish, "Let running jobs finish first", NULL },       \
  {                                                                                                \
    "stop", 0, 0, G_OPTION_ARG_NONE, &opt_stop, "Stop running jobs", NULL                          \
  }

static const GOptionEntry create_options[] = {
  { "name", 0, 0, G_OPTION_ARG_STRING, &opt_name, "Name of this node (default: the hostname)",
    "NAME" },
  { "no-passphrase", 0, 0, G_OPTION_ARG_NONE, &opt_no_passphrase,
    "Store the identity without a passphrase", NULL },
  PASSPHRASE_FD_ENTRY,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry unlock_options[] = {
  { "reclaim", 0, 0, G_OPTION_ARG_NONE, &opt_reclaim,
    "Use the identity here again after it was moved to another machine", NULL },
  PASSPHRASE_FD_ENTRY,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry passphrase_options[] = {
  { "no-passphrase", 0, 0, G_OPTION_ARG_NONE, &opt_no_passphrase,
    "Store the identity without a passphrase", NULL },
  PASSPHRASE_FD_ENTRY,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry export_options[] = {
  { "move", 0, 0, G_OPTION_ARG_NONE, &opt_move,
    "Disconnect and stop using the identity on this node", NULL },
  PASSPHRASE_FD_ENTRY,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry import_options[] = { PASSPHRASE_FD_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry stop_mode_options[] = { STOP_MODE_ENTRIES, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_identity[] = {
  { .name = "identity create",
    .summary = "Create this node's identity and encrypt it with a passphrase",
    .details = "If you skip this step, 'grid create' and 'grid join' create an identity without a "
               "passphrase.",
    .examples = "infinity identity create --name oak",
    .options = create_options,
    .run = run_create },
  { .name = "identity unlock",
    .summary = "Sign in: unlock the identity with its passphrase",
    .examples = "infinity identity unlock\n"
                "infinity identity unlock --passphrase-fd 3 3< passphrase.txt",
    .options = unlock_options,
    .run = run_unlock },
  { .name = "identity lock",
    .summary = "Sign out: disconnect and lock the identity",
    .examples = "infinity identity lock --finish",
    .options = stop_mode_options,
    .run = run_lock },
  { .name = "identity passphrase",
    .summary = "Set, change or remove the passphrase",
    .examples = "infinity identity passphrase\n"
                "infinity identity passphrase --no-passphrase",
    .options = passphrase_options,
    .run = run_passphrase },
  { .name = "identity export",
    .arguments = "FILE",
    .summary = "Export the identity, grid membership and credits to an encrypted file",
    .examples = "infinity identity export --move oak.identity",
    .options = export_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_export },
  { .name = "identity import",
    .arguments = "FILE",
    .summary = "Import an identity that was exported on another machine",
    .examples = "infinity identity import oak.identity",
    .options = import_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_import },
  { .name = "connect",
    .summary = "Reconnect to the grid",
    .examples = "infinity connect",
    .run = run_connect },
  { .name = "disconnect",
    .summary = "Disconnect from the grid until you run 'infinity connect'",
    .examples = "infinity disconnect --finish",
    .options = stop_mode_options,
    .run = run_disconnect },
  { NULL },
};
