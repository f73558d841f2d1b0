#include "cli/inf-command.h"
#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-progress.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/inf-transfer-watch.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define SHARING_POLL_US (200 * 1000)
/* No honest node shares more. */
#define MAX_SHARED_FILES 100000

static char *opt_name;
static char *opt_to;

static const InfColumn file_columns[] = {
  { "sha256", "SHA-256", INF_CELL_ID },
  { "name", "NAME", INF_CELL_TEXT },
  { "size", "SIZE", INF_CELL_SIZE },
  { "added-unix", "ADDED", INF_CELL_TIME, .rank = 2 },
  { "shared", "SHARED", INF_CELL_YES_NO, .rank = 1 },
  { "in-use", "IN USE", INF_CELL_YES_NO, .rank = 3 },
  { .row_type = &inf_file_view_type },
};

static const InfColumn transfer_columns[] = {
  { "id", "ID", INF_CELL_TEXT },
  { "name", "NAME", INF_CELL_TEXT },
  { "sha256", "SHA-256", INF_CELL_ID, .rank = 4 },
  { "state", "STATE", INF_CELL_TEXT },
  { "received", "RECEIVED", INF_CELL_SIZE, .rank = 3 },
  { "size", "SIZE", INF_CELL_SIZE, .rank = 2 },
  { "from", "FROM", INF_CELL_TEXT, .rank = 1 },
  { "message", "REASON", INF_CELL_NOTE },
  { "rate", "RATE/S", INF_CELL_SIZE, .is_extra = TRUE },
  { "to", "TO", INF_CELL_TEXT, .is_extra = TRUE },
  { "started-unix", "STARTED", INF_CELL_TIME, .is_extra = TRUE },
  { "ended-unix", "ENDED", INF_CELL_TIME, .is_extra = TRUE },
  { .row_type = &inf_transfer_view_type },
};

/* Formats the node that has the file: a grid member, or an external node that registered over
 * HTTP. */
static char *
format_node (gconstpointer record)
{
  const InfFindingView *found = record;

  return *found->guest_address ? g_strdup_printf ("%s (%s)", found->guest, found->guest_address)
                               : g_strdup (found->peer_name);
}

/* A guest need not register the size of a file. */
static char *
format_size (gconstpointer record)
{
  const InfFindingView *found = record;

  return *found->guest_address && found->size_bytes == 0
             ? NULL
             : inf_quantity_format_size (found->size_bytes);
}

static char *
format_rtt (gconstpointer record)
{
  const InfFindingView *found = record;

  if (found->rtt_us < 0)
    return NULL;
  g_autofree char *text
      = found->rtt_us == 0 ? g_strdup ("local") : inf_quantity_format_duration (found->rtt_us);
  return g_strconcat (found->is_estimate ? "~" : "", text, NULL);
}

static const InfColumn found_columns[] = {
  { "sha256", "SHA-256", INF_CELL_ID, .rank = 1 },
  { "name", "NAME", INF_CELL_TEXT },
  { "folder", "FOLDER", INF_CELL_TEXT, .rank = 2 },
  { "size", "SIZE", INF_CELL_SIZE, .format_record = format_size },
  { "peer-name", "NODE", INF_CELL_TEXT, .format_record = format_node },
  { "rtt-us", "RTT", INF_CELL_RTT, .format_record = format_rtt, .rank = 3 },
  { "peer", "PEER", INF_CELL_ID, .is_extra = TRUE },
  { .row_type = &inf_finding_view_type },
};

static const InfColumn shared_columns[] = {
  { "sha256", "SHA-256", INF_CELL_ID, .rank = 1 },
  { "name", "NAME", INF_CELL_TEXT },
  { "folder", "FOLDER", INF_CELL_TEXT, .rank = 2 },
  { "size", "SIZE", INF_CELL_SIZE, .format_record = format_size },
  { .row_type = &inf_finding_view_type },
};

/* Returns the absolute path, or NULL if it is not UTF-8 and so cannot be sent over D-Bus. */
static char *
make_path (const char *argument, GError **error)
{
  g_autofree char *path = g_canonicalize_filename (argument, NULL);
  g_autofree char *shown = g_filename_display_name (path);

  if (g_utf8_validate (path, -1, NULL))
    return g_steal_pointer (&path);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "the path '%s' is not valid UTF-8; rename the file or folder", shown);
  return NULL;
}

/* Returns the absolute destination. A trailing slash is preserved, because it marks a folder. */
static char *
make_target (GError **error)
{
  g_autofree char *path = make_path (opt_to ? opt_to : ".", error);

  if (!path)
    return NULL;
  return g_build_filename (path, opt_to && g_str_has_suffix (opt_to, "/") ? "/" : NULL, NULL);
}

/* Describes the remaining hashing work, or returns NULL if there is none. */
static char *
describe_hashing (const InfFoldersView *sharing)
{
  g_autofree char *left = inf_quantity_format_size (sharing->left_bytes);

  return sharing->is_busy ? g_strconcat (left, " left to hash", NULL) : NULL;
}

static InfFoldersView *
get_sharing (InfDBusFiles1 *files, GError **error)
{
  g_autoptr (GVariant) value = NULL;

  if (!inf_dbus_files1_call_get_sharing_sync (files, &value, NULL, error))
    return NULL;
  return inf_record_from_variant (&inf_folders_view_type, value, error);
}

static gboolean
await_hashing (InfDBusFiles1 *files, GError **error)
{
  g_autoptr (InfProgress) progress = inf_progress_new ();

  for (;; g_usleep (SHARING_POLL_US))
    {
      g_autoptr (InfFoldersView) sharing = get_sharing (files, error);
      if (!sharing)
        return FALSE;
      g_autofree char *text = describe_hashing (sharing);
      if (!text)
        return TRUE;
      inf_progress_update (progress, "hashing", INF_PROGRESS_UNKNOWN, text);
    }
}

static gboolean
report_folders (InfDBusFiles1 *files, GError **error)
{
  g_autoptr (InfFoldersView) sharing = get_sharing (files, error);

  if (!sharing || !sharing->paths[0])
    return sharing != NULL;
  for (char **path = sharing->paths; *path; path++)
    inf_set_string (path, inf_display_path (*path));
  g_autofree char *paths = g_strjoinv (", ", sharing->paths);
  g_autofree char *shown = inf_text_make_safe (paths);
  g_autofree char *hashing = describe_hashing (sharing);
  inf_terminal_message ("Sharing %u %s in %s%s%s.", sharing->n_files,
                        sharing->n_files == 1 ? "file" : "files", shown, hashing ? "; " : "",
                        hashing ? hashing : "");
  if (sharing->n_skipped > 0)
    inf_terminal_message (
        "Skipped files: %u (unreadable, unprintable name, or over the limit of 100,000 files).",
        sharing->n_skipped);
  return TRUE;
}

/* Returns: (transfer full): @files without those that only jobs use */
static GVariant *
keep_shared (GVariant *files)
{
  GVariantBuilder shared = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (gsize i = 0; i < g_variant_n_children (files); i++)
    {
      g_autoptr (GVariant) file = g_variant_get_child_value (files, i);
      gboolean is_shared;

      if (g_variant_lookup (file, "shared", "b", &is_shared) && is_shared)
        g_variant_builder_add_value (&shared, file);
    }
  return g_variant_ref_sink (g_variant_builder_end (&shared));
}

static int
print_own_files (GError **error)
{
  g_autoptr (GVariant) list = NULL;
  InfDBusFiles1 *files = inf_client_get_files (inf_daemon_connection_open (error), error);

  if (!files || !inf_dbus_files1_call_list_sync (files, &list, NULL, error))
    return INF_EXIT_FAILURE;
  if (!inf_list_options.is_json && !inf_list_options.is_quiet && !report_folders (files, error))
    return INF_EXIT_FAILURE;
  g_autoptr (GVariant) shown = inf_list_options.is_json ? g_variant_ref (list) : keep_shared (list);
  return inf_list_print (file_columns, "sha256", shown,
                         "No files. Run 'infinity files add FILE' to share one.", error);
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  const InfFindingView *one = *(InfFindingView *const *)a, *other = *(InfFindingView *const *)b;
  int order = strcmp (one->folder, other->folder);

  return order != 0 ? order : strcmp (one->name, other->name);
}

/* Returns an #InfFindingView for each file that @node shares, sorted by folder and name. */
static GPtrArray *
list_shared (InfDBusFiles1 *files, const char *node, GError **error)
{
  g_autoptr (GPtrArray) all = g_ptr_array_new_with_free_func (inf_record_unref);
  g_autofree char *next = NULL;

  do
    {
      g_autofree char *after = g_steal_pointer (&next);
      g_autoptr (GVariant) rows = NULL;
      GPtrArray *page;

      if (!inf_dbus_files1_call_list_shared_sync (files, node, after ? after : "", &rows, &next,
                                                  NULL, error))
        return NULL;
      page = inf_record_list_from_variant (&inf_finding_view_type, rows, error);
      if (!page)
        return NULL;
      g_ptr_array_extend_and_steal (all, page);
      if (all->len > MAX_SHARED_FILES)
        {
          inf_error_set (error, INF_ERROR_TOO_LARGE, "%s lists more than the limit of %u files",
                         node, MAX_SHARED_FILES);
          return NULL;
        }
    }
  while (*next);
  g_ptr_array_sort (all, compare_paths);
  return g_steal_pointer (&all);
}

static int
run_list (char **arguments, GError **error)
{
  int status;

  if (!inf_list_begin (arguments[0] ? shared_columns : file_columns, &status, error))
    return status;
  if (!arguments[0])
    return print_own_files (error);
  InfDBusFiles1 *files = inf_client_get_files (inf_daemon_connection_open (error), error);
  g_autoptr (GPtrArray) shared = files ? list_shared (files, arguments[0], error) : NULL;
  if (!shared)
    return INF_EXIT_FAILURE;
  g_autoptr (GVariant) rows
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_finding_view_type, shared));
  g_autofree char *if_empty = g_strdup_printf ("%s shares no files.", arguments[0]);
  return inf_list_print (shared_columns, "sha256", rows, if_empty, error);
}

static int
run_transfers (char **arguments, GError **error)
{
  g_autoptr (GVariant) list = NULL;
  InfDBusFiles1 *files = inf_client_get_files (inf_daemon_connection_open (error), error);

  if (!files || !inf_dbus_files1_call_list_transfers_sync (files, &list, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (transfer_columns, "id", list, "No transfers since infinityd started.",
                         error);
}

static int
run_search (char **arguments, GError **error)
{
  g_autoptr (GVariant) found = NULL;
  InfDBusFiles1 *files;
  gboolean has_more;
  int status;

  if (!inf_list_begin (found_columns, &status, error))
    return status;
  files = inf_client_get_files (inf_daemon_connection_open (error), error);
  if (!files
      || !inf_dbus_files1_call_search_sync (files, (const char *const *)arguments, &found,
                                            &has_more, NULL, error))
    return INF_EXIT_FAILURE;
  status = inf_list_print (found_columns, "sha256", found,
                           "No online node shares a matching file. The search matches any part of "
                           "a name, without wildcards.",
                           error);
  if (has_more && !inf_list_options.is_quiet)
    inf_terminal_message (
        "More files match than are shown. Use a longer name or hash to narrow the search.");
  return status;
}

static gboolean
add_folder (InfDBusFiles1 *files, const char *path, GError **error)
{
  return inf_dbus_files1_call_set_shared_sync (files, path, TRUE, NULL, error)
         && await_hashing (files, error) && report_folders (files, error);
}

static gboolean
add_file (InfDBusFiles1 *files, const char *path, const char *argument, GError **error)
{
  g_autoptr (GVariant) reply
      = inf_copy_call (files, "Add", g_variant_new ("(ss)", path, INF_COPY_ID), TRUE, error);
  g_autofree char *shown = inf_text_make_safe (argument);
  const char *sha256;

  if (!reply)
    return FALSE;
  g_variant_get (reply, "(&s)", &sha256);
  if (strrchr (path, '/')[1] == '.' || !g_str_equal (shown, argument))
    inf_terminal_message (
        "The file name is hidden or unprintable, so the file can be found only by its hash.");
  /* Use the same format as sha256sum. */
  g_autofree char *line = g_strdup_printf ("%s  %s\n", sha256, shown);
  inf_terminal_print (line);
  return TRUE;
}

static int
run_add (char **arguments, GError **error)
{
  InfDBusFiles1 *files = inf_client_get_files (inf_daemon_connection_open (error), error);

  for (guint i = 0; files && arguments[i]; i++)
    {
      g_autofree char *path = make_path (arguments[i], error);

      if (!path
          || !(g_file_test (path, G_FILE_TEST_IS_DIR)
                   ? add_folder (files, path, error)
                   : add_file (files, path, arguments[i], error)))
        return INF_EXIT_FAILURE;
    }
  return files ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static int
report_transfer (const InfTransferView *transfer, int number, GError **error)
{
  g_autoptr (GVariant) row
      = g_variant_ref_sink (inf_record_to_variant (&inf_transfer_view_type, transfer));

  if (inf_list_options.is_json)
    inf_list_print_record (transfer_columns, row);
  if (transfer->state == INF_TRANSFER_DONE)
    {
      g_autofree char *path = inf_display_path (transfer->to);

      if (!inf_list_options.is_quiet)
        inf_terminal_message ("Saved as %s.", path);
      return INF_EXIT_SUCCESS;
    }
  if (number)
    return 128 + number;
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s",
               *transfer->message ? transfer->message : "the transfer was cancelled");
  return INF_EXIT_FAILURE;
}

/* Copies @file out of this node's store, which needs no grid. If it is not there, the command fails
 * with @fetch_error. */
static int
save_own_copy (InfDBusFiles1 *files, const char *file, const char *to, const GError *fetch_error,
               GError **error)
{
  g_autofree char *name = g_path_get_basename (opt_name ?: file);
  g_autofree char *path
      = g_build_filename (to, g_file_test (to, G_FILE_TEST_IS_DIR) ? name : NULL, NULL);
  g_autoptr (GError) local = NULL;
  g_autoptr (GVariant) reply
      = inf_copy_call (files, "Save", g_variant_new ("(sss)", file, path, INF_COPY_ID),
                       !inf_list_options.is_quiet, &local);

  if (!reply)
    {
      g_propagate_error (error,
                         g_error_copy (inf_error_is_not_found (local) ? fetch_error : local));
      return INF_EXIT_FAILURE;
    }
  InfTransferView transfer = { .name = name, .to = path, .state = INF_TRANSFER_DONE };
  if (!inf_list_options.is_json)
    return report_transfer (&transfer, 0, error);

  g_autoptr (GMappedFile) saved = g_mapped_file_new (path, FALSE, error);
  if (!saved)
    return INF_EXIT_FAILURE;
  g_autoptr (GBytes) contents = g_mapped_file_get_bytes (saved);
  g_autofree char *sha256 = g_compute_checksum_for_bytes (G_CHECKSUM_SHA256, contents);
  transfer.sha256 = sha256;
  transfer.received_bytes = g_bytes_get_size (contents);
  transfer.size_bytes = transfer.received_bytes;
  return report_transfer (&transfer, 0, error);
}

static int
run_get (char **arguments, GError **error)
{
  g_autofree char *to = make_target (error);
  g_autoptr (InfTransferView) transfer = NULL;
  g_autofree char *id = NULL;
  InfDBusFiles1 *files
      = to ? inf_client_get_files (inf_daemon_connection_open (error), error) : NULL;
  int number;

  if (!files)
    return INF_EXIT_FAILURE;
  if (!inf_dbus_files1_call_fetch_sync (files, arguments[0], opt_name ?: "", to, &id, NULL, error))
    {
      /* An ambiguous name must not select this node's file. */
      if (g_error_matches (*error, INF_ERROR, INF_ERROR_INVALID))
        return INF_EXIT_FAILURE;
      g_autoptr (GError) fetch_error = g_steal_pointer (error);
      return save_own_copy (files, arguments[0], to, fetch_error, error);
    }
  transfer = inf_transfer_watch (files, id, !inf_list_options.is_quiet, &number, error);
  return transfer ? report_transfer (transfer, number, error) : INF_EXIT_FAILURE;
}

static int
run_accept (char **arguments, GError **error)
{
  g_autofree char *to = make_target (error);
  InfDBusFiles1 *files
      = to ? inf_client_get_files (inf_daemon_connection_open (error), error) : NULL;
  int number;

  if (!files || !inf_dbus_files1_call_accept_sync (files, arguments[0], to, NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (InfTransferView) transfer
      = inf_transfer_watch (files, arguments[0], TRUE, &number, error);
  return transfer ? report_transfer (transfer, number, error) : INF_EXIT_FAILURE;
}

static int
run_send (char **arguments, GError **error)
{
  g_autofree char *path = make_path (arguments[0], error);
  InfDBusFiles1 *files
      = path ? inf_client_get_files (inf_daemon_connection_open (error), error) : NULL;

  if (!files)
    return INF_EXIT_FAILURE;
  if (g_file_test (path, G_FILE_TEST_IS_DIR))
    {
      inf_error_set (error, INF_ERROR_FAILED, "'%s' is a folder; create an archive and send that",
                     path);
      return INF_EXIT_FAILURE;
    }
  if (access (path, R_OK) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read '%s'", path);
      return INF_EXIT_FAILURE;
    }
  inf_terminal_message (
      "Waiting for %s to accept the file (the offer appears in its 'infinity status')…",
      arguments[1]);
  g_autoptr (GVariant) reply = inf_copy_call (
      files, "Send", g_variant_new ("(sss)", path, arguments[1], INF_COPY_ID), FALSE, error);
  if (!reply)
    return INF_EXIT_FAILURE;
  inf_terminal_message ("%s received '%s'.", arguments[1], arguments[0]);
  return INF_EXIT_SUCCESS;
}

static int
run_cancel (char **arguments, GError **error)
{
  InfDBusFiles1 *files = inf_client_get_files (inf_daemon_connection_open (error), error);

  if (!files || !inf_dbus_files1_call_cancel_transfer_sync (files, arguments[0], NULL, error))
    return INF_EXIT_FAILURE;
  return INF_EXIT_SUCCESS;
}

/* @name: a path that is shared in place, or else the original, name or hash of a stored copy */
static gboolean
stop_sharing (InfDBusFiles1 *files, const char *name, GError **error)
{
  g_autofree char *path = *name ? make_path (name, NULL) : NULL;
  g_autofree char *added_name
      = g_file_test (name, G_FILE_TEST_IS_REGULAR) ? g_path_get_basename (name) : NULL;
  g_autoptr (GError) local = NULL;

  if (path && inf_dbus_files1_call_set_shared_sync (files, path, FALSE, NULL, &local))
    return TRUE;
  if (!path || inf_error_is_not_found (local))
    return inf_dbus_files1_call_remove_sync (files, added_name ?: name, NULL, error);
  g_propagate_error (error, g_steal_pointer (&local));
  return FALSE;
}

static int
run_remove (char **arguments, GError **error)
{
  InfDBusFiles1 *files = inf_client_get_files (inf_daemon_connection_open (error), error);

  for (guint i = 0; files && arguments[i]; i++)
    {
      if (!stop_sharing (files, arguments[i], error))
        return INF_EXIT_FAILURE;
      inf_terminal_message ("Stopped sharing '%s'.", arguments[i]);
    }
  return files ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static const GOptionEntry get_options[] = {
  { "to", 0, 0, G_OPTION_ARG_FILENAME, &opt_to,
    "Save to PATH, without overwriting (default: current directory)", "PATH" },
  { "name", 0, 0, G_OPTION_ARG_STRING, &opt_name,
    "Name the file NAME (default: its name on the other node)", "NAME" },
  { "quiet", 'q', 0, G_OPTION_ARG_NONE, &inf_list_options.is_quiet, "Print only errors", NULL },
  INF_JSON_ENTRY,
  G_OPTION_ENTRY_NULL,
};

static const GOptionEntry accept_options[] = {
  { "to", 0, 0, G_OPTION_ARG_FILENAME, &opt_to,
    "Save to PATH, without overwriting (default: current directory)", "PATH" },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_files[] = {
  { .name = "files add",
    .arguments = "FILE|FOLDER…",
    .summary = "Share files or folders with the grid",
    .details
    = "A file is copied into this node's store, and its hash is printed. Ctrl+C cancels the copy.\n"
      "A folder is shared in place, including new and changed files. Hidden files and links are "
      "skipped. After Ctrl+C, hashing continues in the background.",
    .examples = "infinity files add mesh.dat\n"
                "infinity files add ~/datasets",
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .run = run_add },
  { .name = "files search",
    .arguments = "HASH|NAME…",
    .summary = "Search the grid for shared files",
    .details = "Give any part of a file or folder name, or at least the first four digits of a "
               "hash.",
    .examples = "infinity files search mesh",
    .options = inf_list_entries,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .run = run_search },
  { .name = "files list",
    .arguments = "[NODE]",
    .summary = "List this node's files, or those that NODE shares",
    .examples = "infinity files list\n"
                "infinity files list elm",
    .options = inf_list_entries,
    .max_arguments = 1,
    .words = INF_WORDS_PEERS,
    .run = run_list },
  { .name = "files get",
    .arguments = "HASH|NAME",
    .summary = "Download a shared file",
    .details = "NAME may include folders. This node then shares the file too. Ctrl+C stops the "
               "download; run the same command to resume it. A file in this node's store is "
               "available without the grid.",
    .examples = "infinity files get mesh.dat --to data/",
    .options = get_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_get },
  { .name = "files transfers",
    .summary = "List current and past file offers and transfers",
    .examples = "infinity files transfers",
    .options = inf_list_entries,
    .columns = transfer_columns,
    .run = run_transfers },
  { .name = "files cancel",
    .arguments = "TRANSFER",
    .summary = "Cancel a transfer or decline a file offer",
    .examples = "infinity files cancel 7",
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_cancel },
  { .name = "files remove",
    .arguments = "FILE|FOLDER…",
    .summary = "Stop sharing files or folders",
    .details = "FILE is a name or the start of a hash. Only its copy in this node's store is "
               "deleted, never an original.",
    .examples = "infinity files remove mesh.dat",
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_FILES,
    .run = run_remove },
  { .name = "files accept",
    .arguments = "TRANSFER",
    .summary = "Accept and download a file that another node offers",
    .details = "'infinity files transfers' lists the offers and their ids. Ctrl+C cancels the "
               "transfer; it resumes if the file is sent again.",
    .examples = "infinity files accept 7 --to ~/Downloads/",
    .options = accept_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_accept },
  { .name = "files send",
    .arguments = "FILE NODE",
    .summary = "Send a file to one node",
    .details = "Waits until the recipient has downloaded or declined the file. No other node can "
               "download it. Ctrl+C cancels the offer.",
    .examples = "infinity files send mesh.dat elm",
    .min_arguments = 2,
    .max_arguments = 2,
    .run = run_send },
  { NULL },
};
