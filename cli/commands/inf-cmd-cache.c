#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"

/* The daemon may have to read or remove a million files. */
#define TIMEOUT_MS (10 * 60 * 1000)

static const InfColumn columns[] = {
  { "id", "ID", INF_CELL_ID },
  { "description", "NAME", INF_CELL_NOTE },
  { "kind", "KIND", INF_CELL_TEXT, .rank = 3 },
  { "origin", "FROM", INF_CELL_TEXT, .rank = 1 },
  { "files", "FILES", INF_CELL_NUMBER, .rank = 5 },
  { "size-bytes", "SIZE", INF_CELL_SIZE },
  { "used-unix", "USED", INF_CELL_TIME, .rank = 4 },
  { "in-use", "ACTIVE", INF_CELL_YES_NO, .rank = 2 },
  { NULL },
};

static InfDBusHost1 *
get_host (GError **error)
{
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);

  if (host)
    g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (host), TIMEOUT_MS);
  return host;
}

static int
run_cache (char **arguments, GError **error)
{
  g_autoptr (GVariant) entries = NULL;
  InfDBusHost1 *host = get_host (error);

  if (!host || !inf_dbus_host1_call_list_cache_sync (host, &entries, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (columns, "id", entries, "The cache is empty.", error);
}

static int
run_clear (char **arguments, GError **error)
{
  InfDBusHost1 *host = get_host (error);
  guint64 freed_bytes;
  guint n_kept;

  if (!host || !inf_dbus_host1_call_clear_cache_sync (host, &freed_bytes, &n_kept, NULL, error))
    return INF_EXIT_FAILURE;
  g_autofree char *freed = inf_quantity_format_size (freed_bytes);
  if (n_kept == 0)
    inf_terminal_message ("Freed %s.", freed);
  else
    inf_terminal_message ("Freed %s. Kept %u %s that jobs are using.", freed, n_kept,
                          n_kept == 1 ? "entry" : "entries");
  return INF_EXIT_SUCCESS;
}

const InfCommand inf_commands_cache[] = {
  { .name = "cache",
    .summary = "List the software and inputs that this node has cached",
    .details = "A node keeps the files of jobs within its disk limit, and evicts the least "
               "recently used. The size of an entry includes files that it shares with others. "
               "KIND is one of:\n"
               "\n"
               "  layer    the files that a job needs in addition to this machine's /usr\n"
               "  root     a job's whole root file system\n"
               "  inputs   a job's input files, kept for a day after their last use\n"
               "  kept     what a job left in its XDG_CACHE_HOME, such as compiled code\n"
               "  partial  an unfinished download\n"
               "  image    an image that you used with --image, unpacked",
    .examples = "infinity cache\n"
                "infinity cache --json",
    .options = inf_list_entries,
    .columns = columns,
    .run = run_cache },
  { .name = "cache clear",
    .summary = "Remove the cached files that no job is using",
    .details = "Also forgets the software that retries have added to your programs.",
    .examples = "infinity cache clear",
    .run = run_clear },
  { NULL },
};
