#include "common/record/inf-record-json.h"
#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-connection.h"
#include "cli/inf-list.h"
#include "common/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/inf-wire.h"
#include "common/views/inf-dht-view.h"

#include <stdio.h>

static char *opt_file;
static char *opt_if_version;
static char *opt_ttl;

static const InfColumn key_columns[] = {
  { "key", "KEY", INF_CELL_TEXT },
  { "version", "VERSION", INF_CELL_NUMBER },
  { NULL },
};

static const InfColumn owner_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "id", "ID", INF_CELL_ID },
  { "alive", "ALIVE", INF_CELL_YES_NO },
  { NULL },
};

static const InfColumn stats_columns[] = {
  { "nodes", "NODES", INF_CELL_NUMBER },
  { "copies", "COPIES", INF_CELL_NUMBER },
  { "shards", "SHARDS", INF_CELL_NUMBER },
  { "current-shards", "CURRENT SHARDS", INF_CELL_NUMBER },
  { "keys", "KEYS", INF_CELL_NUMBER },
  { "under-replicated-keys", "UNDER-REPLICATED", INF_CELL_NUMBER },
  { "used", "USED", INF_CELL_SIZE },
  { "job-used", "USED BY JOBS", INF_CELL_SIZE },
  { "quota", "QUOTA", INF_CELL_SIZE },
  { .row_type = &inf_dht_stats_view_type },
};

/* Returns the options dictionary for Put or Delete as a floating reference, or NULL on error. */
static GVariant *
parse_options (GError **error)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  guint64 number;

  if (opt_if_version)
    {
      if (!g_ascii_string_to_unsigned (opt_if_version, 10, 0, G_MAXUINT64, &number, error))
        return NULL;
      g_variant_dict_insert (&dict, "if-version", "t", number);
    }
  if (opt_ttl)
    {
      if (!inf_quantity_parse_duration (opt_ttl, &number, error))
        return NULL;
      g_variant_dict_insert (&dict, "ttl-s", "u", (guint32)CLAMP (number, 1, G_MAXUINT32));
    }
  return g_variant_dict_end (&dict);
}

static GBytes *
read_value (char **arguments, GError **error)
{
  char *content;
  gsize size;

  if ((arguments[1] != NULL) == (opt_file != NULL))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "give either a VALUE after the key, or --file");
      return NULL;
    }
  if (arguments[1])
    return g_bytes_new (arguments[1], strlen (arguments[1]));
  if (!g_file_get_contents (opt_file, &content, &size, error))
    return NULL;
  return g_bytes_new_take (content, size);
}

static int
run_put (char **arguments, GError **error)
{
  g_autoptr (GBytes) value = read_value (arguments, error);
  GVariant *options = value ? parse_options (error) : NULL;
  guint64 version;

  if (!options)
    return INF_EXIT_USAGE;
  g_variant_ref_sink (options);
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);
  gboolean ok
      = dht
        && inf_dbus_dht1_call_put_sync (dht, arguments[0], inf_wire_variant_from_bytes (value),
                                        options, &version, NULL, error);
  g_variant_unref (options);
  if (ok && inf_list_options.is_json)
    {
      g_autofree char *json = g_strdup_printf ("{\"version\": %" G_GUINT64_FORMAT "}\n", version);
      inf_terminal_print (json);
    }
  return ok ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static gboolean
has_value (GVariant *info, guint64 *ret_version)
{
  *ret_version = 0;
  g_variant_lookup (info, "version", "t", ret_version);
  return *ret_version != 0;
}

/* Prints the raw value. With @ends_line, adds a final newline if it is missing. */
static void
print_value (GVariant *value, GVariant *info, gboolean ends_line)
{
  gsize size;
  const char *data = g_variant_get_fixed_array (value, &size, 1);

  if (inf_list_options.is_json)
    {
      g_autoptr (GVariant) all = g_variant_ref_sink (inf_json_add_value (info, data, size));
      g_autofree char *json = inf_record_json_write (NULL, all);
      inf_terminal_print (json);
      return;
    }
  if (size > 0)
    fwrite (data, 1, size, stdout);
  if (ends_line && (size == 0 || data[size - 1] != '\n'))
    fputc ('\n', stdout);
  fflush (stdout);
}

static int
save_value (GVariant *value, GError **error)
{
  gsize size;
  const char *data = g_variant_get_fixed_array (value, &size, 1);

  return g_file_set_contents (opt_file, data ? data : "", (gssize)size, error) ? INF_EXIT_SUCCESS
                                                                               : INF_EXIT_FAILURE;
}

static int
run_get (char **arguments, GError **error)
{
  g_autoptr (GVariant) value = NULL, info = NULL;
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);
  guint64 version;

  if (!dht || !inf_dbus_dht1_call_get_sync (dht, arguments[0], &value, &info, NULL, error))
    return INF_EXIT_FAILURE;
  if (!has_value (info, &version))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "key '%s' not found", arguments[0]);
      return INF_EXIT_FAILURE;
    }
  gboolean is_stale = FALSE;
  if (g_variant_lookup (info, "stale", "b", &is_stale) && is_stale && !inf_list_options.is_json)
    inf_terminal_message ("This value is from the local replica and may be out of date.");
  if (opt_file)
    return save_value (value, error);
  print_value (value, info, inf_terminal_is_stdout ());
  return INF_EXIT_SUCCESS;
}

static int
run_del (char **arguments, GError **error)
{
  GVariant *options = parse_options (error);
  InfDBusDht1 *dht;

  if (!options)
    return INF_EXIT_USAGE;
  g_variant_ref_sink (options);
  dht = inf_client_get_dht (inf_connection_open (error), error);
  gboolean ok = dht && inf_dbus_dht1_call_delete_sync (dht, arguments[0], options, NULL, error);
  g_variant_unref (options);
  if (ok && inf_list_options.is_json)
    inf_terminal_print ("{\"version\": 0}\n");
  return ok ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

/* Prints the current value and then every change, including deletion. */
static int
run_watch (char **arguments, GError **error)
{
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);
  guint64 version = 0;

  if (!dht)
    return INF_EXIT_FAILURE;
  g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (dht), G_MAXINT);
  while (TRUE)
    {
      g_autoptr (GVariant) value = NULL, info = NULL;
      if (!inf_dbus_dht1_call_watch_sync (dht, arguments[0], version, &value, &info, NULL, error))
        return INF_EXIT_FAILURE;
      if (has_value (info, &version) || inf_list_options.is_json)
        print_value (value, info, TRUE);
      else
        inf_terminal_message ("Key '%s' was deleted or has expired.", arguments[0]);
    }
}

static int
run_list (char **arguments, GError **error)
{
  g_auto (GVariantBuilder) all = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  g_autofree char *next = g_strdup ("");
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);

  if (!dht)
    return INF_EXIT_FAILURE;
  do
    {
      g_autofree char *after = g_steal_pointer (&next);
      g_autoptr (GVariant) page = NULL;

      if (!inf_dbus_dht1_call_list_sync (dht, arguments[0] ? arguments[0] : "", after, &page, &next,
                                         NULL, error))
        return INF_EXIT_FAILURE;
      for (gsize i = 0; i < g_variant_n_children (page); i++)
        {
          g_autoptr (GVariant) key = g_variant_get_child_value (page, i);
          g_variant_builder_add_value (&all, key);
        }
    }
  while (*next);
  g_autoptr (GVariant) keys = g_variant_ref_sink (g_variant_builder_end (&all));
  return inf_list_print (key_columns, "key", keys, "No matching keys.", error);
}

static int
run_where (char **arguments, GError **error)
{
  g_autoptr (GVariant) owners = NULL;
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);

  if (!dht || !inf_dbus_dht1_call_list_replicas_sync (dht, arguments[0], &owners, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (owner_columns, "id", owners, "The DHT has no replicas yet.", error);
}

static int
run_stats (char **arguments, GError **error)
{
  g_autoptr (GVariant) stats = NULL;
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);

  if (!dht || !inf_dbus_dht1_call_stats_sync (dht, &stats, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print_record (stats_columns, stats);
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
    "Read the value from FILE (default: use VALUE)", "FILE" },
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
static const GOptionEntry json_options[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };
static const GOptionEntry list_options[] = { INF_LIST_ENTRIES, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_dht[] = {
  { .name = "put",
    .arguments = "KEY [VALUE]",
    .summary = "Store a value in the grid's distributed hash table (DHT)",
    .details = "A key starts with a namespace. Every member can write keys of the form user/NAME. "
               "Values are limited to 64 KiB; use 'infinity files add' for larger data.",
    .examples = "infinity put user/color blue\n"
                "infinity put user/config --file config.json --ttl 1d",
    .options = put_options,
    .min_arguments = 1,
    .max_arguments = 2,
    .run = run_put },
  { .name = "get",
    .arguments = "KEY",
    .summary = "Print the value of a key in the DHT",
    .examples = "infinity get user/color",
    .options = get_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_get },
  { .name = "del",
    .arguments = "KEY",
    .summary = "Delete a key from the DHT",
    .examples = "infinity del user/color",
    .options = del_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_del },
  { .name = "watch",
    .arguments = "KEY",
    .summary = "Print the value of a key in the DHT whenever it changes",
    .examples = "infinity watch user/color",
    .options = json_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_watch },
  { .name = "dht list",
    .arguments = "[PREFIX]",
    .summary = "List the keys in the DHT, optionally only those with PREFIX",
    .examples = "infinity dht list user/",
    .options = list_options,
    .max_arguments = 1,
    .columns = key_columns,
    .run = run_list },
  { .name = "dht where",
    .arguments = "KEY",
    .summary = "List the nodes that store a key",
    .examples = "infinity dht where user/color",
    .options = list_options,
    .min_arguments = 1,
    .max_arguments = 1,
    .columns = owner_columns,
    .run = run_where },
  { .name = "dht stats",
    .summary = "Show statistics for the DHT and this node's part of it",
    .examples = "infinity dht stats",
    .options = json_options,
    .run = run_stats },
  { NULL },
};
