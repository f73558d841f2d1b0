#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-dht-transfer.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-dht-view.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

static char *opt_file;
static char *opt_if_version;
static char *opt_ttl;

static const InfColumn key_columns[] = {
  { "key", "KEY", INF_CELL_TEXT },
  { "version", "VERSION", INF_CELL_NUMBER },
  { .row_type = &inf_dht_key_view_type },
};

static const InfColumn replica_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "id", "ID", INF_CELL_ID },
  { "alive", "ALIVE", INF_CELL_YES_NO },
  { .row_type = &inf_dht_replica_view_type },
};

static const InfColumn stats_columns[] = {
  { "nodes", "Nodes online", INF_CELL_NUMBER },
  { "copies", "Copies per key", INF_CELL_NUMBER },
  { "shards", "Shards here", INF_CELL_NUMBER },
  { "current-shards", "Shards up to date", INF_CELL_NUMBER },
  { "keys", "Keys here", INF_CELL_NUMBER },
  { "under-replicated-keys", "Under-replicated keys", INF_CELL_NUMBER },
  { "used", "Quota used", INF_CELL_SIZE },
  { "job-used", "Job quota used", INF_CELL_SIZE },
  { "quota", "Quota", INF_CELL_SIZE },
  { .row_type = &inf_dht_stats_view_type },
};

static InfDBusDht1 *
open_dht (GError **error)
{
  return inf_client_get_dht (inf_daemon_connection_open (error), error);
}

static gboolean
parse_options (InfDhtWriteOptions *options, GError **error)
{
  guint64 ttl_s = 0;

  options->is_conditional = opt_if_version != NULL;
  if (opt_if_version
      && !g_ascii_string_to_unsigned (opt_if_version, 10, 0, G_MAXUINT64, &options->if_version,
                                      NULL))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "invalid version '%s': expected a number", opt_if_version);
      return FALSE;
    }
  if (opt_ttl && !inf_quantity_parse_duration (opt_ttl, &ttl_s, error))
    return FALSE;
  if (opt_ttl && (ttl_s == 0 || ttl_s > G_MAXUINT32))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "--ttl must be between 1 second and 136 years");
      return FALSE;
    }
  options->ttl_s = ttl_s;
  return TRUE;
}

static void
close_input (FILE *file)
{
  if (file != stdin)
    fclose (file);
}

typedef FILE Input;
G_DEFINE_AUTOPTR_CLEANUP_FUNC (Input, close_input)

static void
set_read_error (const char *path, GError **error)
{
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (errno), "cannot read '%s': %s", path,
               g_strerror (errno));
}

/* @path: "-" for standard input */
static Input *
open_input (const char *path, GError **error)
{
  Input *input = g_str_equal (path, "-") ? stdin : fopen (path, "re");

  if (!input)
    set_read_error (path, error);
  return input;
}

/* Returns: (transfer floating) (nullable): the value from @text, --file or standard input */
static GVariant *
read_value (const char *text, GError **error)
{
  const char *path = opt_file ?: "-";

  if (text ? opt_file != NULL : !opt_file && isatty (STDIN_FILENO))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "give the value either after the key, with --file, or through a pipe");
      return NULL;
    }
  if (text && !g_str_equal (text, "-"))
    return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, text, strlen (text), 1);
  g_autoptr (Input) input = open_input (path, error);
  if (!input)
    return NULL;
  g_autofree char *data = g_malloc (INF_DHT_VIEW_MAX_VALUE_BYTES + 1);
  gsize size_bytes = fread (data, 1, INF_DHT_VIEW_MAX_VALUE_BYTES + 1, input);
  if (ferror (input))
    set_read_error (path, error);
  else if (size_bytes > INF_DHT_VIEW_MAX_VALUE_BYTES)
    inf_error_set (error, INF_ERROR_TOO_LARGE,
                   "the value is too large (the limit is %d bytes); share it with 'infinity files "
                   "add' and store its hash instead",
                   INF_DHT_VIEW_MAX_VALUE_BYTES);
  else
    return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, data, size_bytes, 1);
  return NULL;
}

static int
print_version (guint64 version)
{
  const InfRecordType *type = &inf_dht_version_view_type;

  if (inf_list_options.is_json)
    {
      g_autofree char *json = inf_record_json_write (
          type, inf_record_to_variant (type, &(InfDhtVersionView){ version }));
      inf_terminal_print (json);
    }
  return INF_EXIT_SUCCESS;
}

static int
run_put (char **arguments, GError **error)
{
  InfDhtWriteOptions options = { 0 };
  g_autoptr (GVariant) value
      = parse_options (&options, error) ? read_value (arguments[1], error) : NULL;
  guint64 version;

  if (!value)
    return INF_EXIT_USAGE;
  g_variant_ref_sink (value);
  InfDBusDht1 *dht = open_dht (error);
  if (!dht
      || !inf_dbus_dht1_call_put_sync (dht, arguments[0], value,
                                       inf_record_to_variant (&inf_dht_put_options_type, &options),
                                       &version, NULL, error))
    return INF_EXIT_FAILURE;
  return print_version (version);
}

/* Returns: (transfer full) (nullable): the entry. If it is stale, a warning was printed. */
static InfDhtEntryView *
decode_entry (GVariant *info)
{
  InfDhtEntryView *entry = inf_reply_decode (&inf_dht_entry_view_type, info);

  if (entry && entry->is_stale)
    inf_terminal_message ("Warning: this result may be out of date. No node that responded has "
                          "caught up with the grid since it started.");
  return entry;
}

/* Prints the value. With @ends_line, adds a final newline if it is missing. */
static void
print_value (GVariant *value, InfDhtEntryView *entry, gboolean ends_line)
{
  const InfRecordType *type = &inf_dht_entry_view_type;
  gsize size;
  const char *data = g_variant_get_fixed_array (value, &size, 1);

  if (inf_list_options.is_json)
    {
      if (entry->version != 0)
        inf_dht_json_value_set (&entry->value, value);
      g_autofree char *json = inf_record_json_write (type, inf_record_to_variant (type, entry));
      inf_terminal_print (json);
      return;
    }
  inf_terminal_write (data, size);
  if (ends_line && (size == 0 || data[size - 1] != '\n'))
    inf_terminal_print ("\n");
  inf_terminal_flush ();
}

/* Writes in place, because the file can be a device, a pipe or a link. */
static int
save_value (GVariant *value, GError **error)
{
  gsize size;
  const char *data = g_variant_get_fixed_array (value, &size, 1);
  FILE *file = fopen (opt_file, "we");
  gboolean is_written = file && (size == 0 || fwrite (data, 1, size, file) == size);

  if (file && fclose (file) == 0 && is_written)
    return INF_EXIT_SUCCESS;
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (errno), "cannot write '%s': %s",
               opt_file, g_strerror (errno));
  return INF_EXIT_FAILURE;
}

static int
run_get (char **arguments, GError **error)
{
  g_autoptr (GVariant) value = NULL, info = NULL;
  InfDBusDht1 *dht = open_dht (error);

  if (!dht || !inf_dbus_dht1_call_get_sync (dht, arguments[0], &value, &info, NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (InfDhtEntryView) entry = decode_entry (info);
  if (!entry)
    return INF_EXIT_FAILURE;
  if (entry->version == 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "key '%s' not found", arguments[0]);
      return INF_EXIT_FAILURE;
    }
  if (opt_file && !g_str_equal (opt_file, "-"))
    return save_value (value, error);
  print_value (value, entry, inf_terminal_is_stdout ());
  return INF_EXIT_SUCCESS;
}

static int
run_del (char **arguments, GError **error)
{
  InfDhtWriteOptions options = { 0 };
  InfDBusDht1 *dht = parse_options (&options, error) ? open_dht (error) : NULL;

  if (!dht
      || !inf_dbus_dht1_call_delete_sync (
          dht, arguments[0], inf_record_to_variant (&inf_dht_delete_options_type, &options), NULL,
          error))
    return INF_EXIT_FAILURE;
  return print_version (0);
}

/* Prints the current value and then every change, including deletion. */
static int
run_watch (char **arguments, GError **error)
{
  InfDBusDht1 *dht = open_dht (error);
  guint64 version = 0;

  if (!dht)
    return INF_EXIT_FAILURE;
  g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (dht), G_MAXINT);
  while (!ferror (stdout))
    {
      g_autoptr (GVariant) value = NULL, info = NULL;

      if (!inf_dbus_dht1_call_watch_sync (dht, arguments[0], version, &value, &info, NULL, error))
        break;
      g_autoptr (InfDhtEntryView) entry = decode_entry (info);
      if (!entry)
        break;
      version = entry->version;
      if (version != 0 || inf_list_options.is_json)
        print_value (value, entry, TRUE);
      else
        inf_terminal_message ("Key '%s' was deleted or has expired.", arguments[0]);
    }
  return INF_EXIT_FAILURE;
}

static int
run_list (char **arguments, GError **error)
{
  InfDBusDht1 *dht = open_dht (error);
  gboolean is_incomplete;
  g_autoptr (GPtrArray) keys
      = dht ? inf_dht_transfer_list_keys (dht, arguments[0] ?: "", &is_incomplete, error) : NULL;

  if (!keys)
    return INF_EXIT_FAILURE;
  if (is_incomplete)
    inf_terminal_message (
        "Warning: keys may be missing from this list, because replicas are offline or disagree.");
  g_autoptr (GVariant) rows
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_dht_key_view_type, keys));
  return inf_list_print (key_columns, "key", rows, "No matching keys.", error);
}

static int
print_replicas (const char *key, GError **error)
{
  g_autoptr (GVariant) replicas = NULL;
  InfDBusDht1 *dht = open_dht (error);

  if (!dht || !inf_dbus_dht1_call_list_replicas_sync (dht, key, &replicas, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (replica_columns, "id", replicas, "The DHT has no replicas yet.", error);
}

static int
run_stats (char **arguments, GError **error)
{
  if (arguments[0])
    return print_replicas (arguments[0], error);

  g_autoptr (GVariant) stats = NULL;
  InfDBusDht1 *dht = open_dht (error);

  if (!dht || !inf_dbus_dht1_call_stats_sync (dht, &stats, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print_record (stats_columns, stats);
}

static int
run_export (char **arguments, GError **error)
{
  InfDBusDht1 *dht = open_dht (error);

  return dht && inf_dht_transfer_export (dht, arguments[0] ?: "", error) ? INF_EXIT_SUCCESS
                                                                         : INF_EXIT_FAILURE;
}

static int
run_import (char **arguments, GError **error)
{
  if (!arguments[0] && isatty (STDIN_FILENO))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "give a FILE, or send the keys through a pipe");
      return INF_EXIT_USAGE;
    }
  g_autoptr (Input) input = open_input (arguments[0] ?: "-", error);
  InfDBusDht1 *dht = input ? open_dht (error) : NULL;
  return dht && inf_dht_transfer_import (dht, input, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

#define IF_VERSION_ENTRY                                                                           \
  {                                                                                                \
    "if-version", 0, 0, G_OPTION_ARG_STRING, &opt_if_version,                                      \
        "Fail unless the key has this version; 0 means that it must not exist (default: any "      \
        "version)",                                                                                \
        "VERSION"                                                                                  \
  }

static const GOptionEntry put_options[] = {
  { "file", 'f', 0, G_OPTION_ARG_FILENAME, &opt_file,
    "Read the value from FILE (default: use VALUE or standard input)", "FILE" },
  { "ttl", 0, 0, G_OPTION_ARG_STRING, &opt_ttl, "Delete the key after DURATION (default: never)",
    "DURATION" },
  IF_VERSION_ENTRY,
  INF_JSON_ENTRY,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry get_options[] = {
  { "file", 'f', 0, G_OPTION_ARG_FILENAME, &opt_file,
    "Write the value to FILE (default: standard output)", "FILE" },
  INF_JSON_ENTRY,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry del_options[] = { IF_VERSION_ENTRY, INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_dht[] = {
  { .name = "put",
    .arguments = "KEY [VALUE]",
    .summary = "Store a value in the grid's distributed hash table (DHT)",
    .details
    = "Every member can write a key, unless it starts with peer/, job/, account/ or "
      "service/. If VALUE is missing or '-', it is read from standard input. Put -- before "
      "a VALUE that looks like an option. Values are limited to 64 KiB; use 'infinity "
      "files add' for larger data.\n"
      "--if-version is exact for job/ keys and in a healthy grid. It is no lock across a "
      "network partition.",
    .examples = "infinity put color blue\n"
                "infinity put offset -5\n"
                "infinity put config --ttl 1d < config.json",
    .takes_value = TRUE,
    .options = put_options,
    .min_arguments = 1,
    .max_arguments = 2,
    .run = run_put },
  { .name = "get",
    .arguments = "KEY",
    .summary = "Print the value of a key in the DHT",
    .examples = "infinity get color",
    .options = get_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_get },
  { .name = "del",
    .arguments = "KEY",
    .summary = "Delete a key from the DHT",
    .examples = "infinity del color",
    .options = del_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_del },
  { .name = "dht watch",
    .arguments = "KEY",
    .summary = "Print the value of a key in the DHT whenever it changes",
    .examples = "infinity dht watch color",
    .options = inf_json_entries,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_watch },
  { .name = "dht list",
    .arguments = "[PREFIX]",
    .summary = "List the keys in the DHT, optionally only those with PREFIX",
    .examples = "infinity dht list results/",
    .options = inf_list_entries,
    .max_arguments = 1,
    .columns = key_columns,
    .run = run_list },
  { .name = "dht stats",
    .arguments = "[KEY]",
    .summary = "Show how the DHT is replicated, or which nodes store KEY",
    .examples = "infinity dht stats\n"
                "infinity dht stats color",
    .options = inf_json_entries,
    .max_arguments = 1,
    .run = run_stats },
  { .name = "dht export",
    .arguments = "[PREFIX]",
    .summary = "Print keys and values as JSON lines, optionally only those with PREFIX",
    .details
    = "Infinity's own keys under account/ and service/ are left out, unless PREFIX selects "
      "them. The command fails if keys may be missing because replicas are offline.",
    .examples = "infinity dht export > backup.jsonl",
    .max_arguments = 1,
    .run = run_export },
  { .name = "dht import",
    .arguments = "[FILE]",
    .summary = "Store the keys from 'dht export', read from FILE or standard input",
    .details
    = "Existing keys are overwritten, and expired keys are skipped. The command reports "
      "malformed lines and keys that this node may not write, stores the others, and fails.",
    .examples = "infinity dht import backup.jsonl",
    .max_arguments = 1,
    .run = run_import },
  { NULL },
};
