/* Runs one end of a file transfer, without the rest of a node.
 *
 *   files-probe serve FOLDER STORE LIST       adds FOLDER to STORE, writes LIST, prints its peer ID
 *                                             and port, and serves until stdin closes
 *   files-probe fetch PEER-ID ADDRESS:PORT LIST STORE
 *
 * On exit, both print their memory growth during the transfer in MiB. All peers are authorized.
 */
#include "discovery/files/inf-files.h"

#include <gio/gio.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static gboolean
authorize (const InfPublicKey *key, GBytes *certificate, gpointer user_data, GError **error)
{
  return TRUE;
}

static void
check (gboolean is_good, GError **error)
{
  if (!is_good)
    g_error ("%s", error && *error ? (*error)->message : "invalid arguments");
}

/* Returns a field of /proc/self/status, in MiB. */
static double
read_memory_mib (const char *field)
{
  g_autofree char *status = NULL;
  const char *line = NULL;

  if (g_file_get_contents ("/proc/self/status", &status, NULL, NULL))
    line = strstr (status, field);
  return line ? (double)g_ascii_strtoull (line + strlen (field), NULL, 10) / 1024 : 0;
}

/* Resets the peak memory counter and returns the current memory use. */
static double
begin_memory (void)
{
  check (
      g_file_set_contents_full ("/proc/self/clear_refs", "5", 1, G_FILE_SET_CONTENTS_NONE, 0, NULL),
      NULL);
  return read_memory_mib ("VmRSS:");
}

static void
print_memory_growth (double before_mib)
{
  printf ("%.1f\n", read_memory_mib ("VmHWM:") - before_mib);
}

static void
add_folder (InfStore *store, const char *folder, const char *list)
{
  g_autoptr (GDir) dir = g_dir_open (folder, 0, NULL);
  g_autoptr (GString) lines = g_string_new (NULL);
  g_autoptr (GError) error = NULL;
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (folder, name, NULL);
      InfObject object;
      check (inf_store_add_file (store, path, NULL, &object.id, &object.size_bytes, &error),
             &error);
      g_autofree char *hex = inf_sha256_to_hex (object.id.bytes);
      g_string_append_printf (lines, "%s %" G_GUINT64_FORMAT "\n", hex, object.size_bytes);
    }
  check (g_file_set_contents (list, lines->str, -1, &error), &error);
}

static GArray *
read_list (const char *list)
{
  GArray *objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  g_autofree char *text = NULL;
  g_autoptr (GError) error = NULL;

  check (g_file_get_contents (list, &text, NULL, &error), &error);
  g_auto (GStrv) lines = g_strsplit (g_strchomp (text), "\n", -1);
  for (guint i = 0; lines[i]; i++)
    {
      g_autofree char *hex = g_strndup (lines[i], 64);
      InfObject object = { .size_bytes = g_ascii_strtoull (lines[i] + 64, NULL, 10) };
      check (inf_sha256_from_hex (hex, object.id.bytes), NULL);
      g_array_append_val (objects, object);
    }
  return objects;
}

static void
serve (InfLinks *links, const InfPeerId *own_id, GMainLoop *loop)
{
  g_autofree char *id = inf_peer_id_to_text (own_id);
  g_autoptr (GError) error = NULL;

  check (inf_links_listen (links, 0, &error), &error);
  printf ("%s %u\n", id, inf_links_get_port (links));
  fflush (stdout);
  g_main_loop_run (loop);
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer loop)
{
  g_autoptr (GError) error = NULL;

  check (inf_files_fetch_finish (INF_FILES (source), result, &error), &error);
  g_main_loop_quit (loop);
}

static void
fetch (InfLinks *links, InfFiles *files, const char *id_text, const char *address, GArray *objects,
       GMainLoop *loop)
{
  const char *addresses[] = { address, NULL };
  InfPeerId id;

  check (inf_peer_id_from_text (id_text, &id), NULL);
  g_autoptr (InfEndpoint) endpoint = inf_endpoint_new (&id, addresses);
  inf_links_connect_async (links, endpoint, NULL, NULL, NULL);
  inf_files_fetch_async (files, &id, (const InfObject *)objects->data, objects->len, NULL, NULL,
                         NULL, on_fetched, loop);
  g_main_loop_run (loop);
}

static gboolean
on_input_end (GIOChannel *channel, GIOCondition condition, gpointer loop)
{
  g_main_loop_quit (loop);
  return G_SOURCE_REMOVE;
}

int
main (int argc, char **argv)
{
  g_autoptr (InfKeypair) keypair = inf_keypair_generate ();
  g_autoptr (InfLinks) links = inf_links_new (keypair);
  g_autoptr (GMainLoop) loop = g_main_loop_new (NULL, FALSE);
  g_autoptr (GIOChannel) input = g_io_channel_unix_new (STDIN_FILENO);
  g_autoptr (GError) error = NULL;
  gboolean is_server = argc == 5 && strcmp (argv[1], "serve") == 0;

  check (is_server || (argc == 6 && strcmp (argv[1], "fetch") == 0), NULL);
  g_autoptr (InfStore) store = inf_store_new (argv[is_server ? 3 : 5], &error);
  check (store != NULL, &error);
  g_autoptr (InfFiles) files = inf_files_new (links, store, NULL);
  inf_links_set_authorize (links, authorize, NULL);
  if (is_server)
    {
      add_folder (store, argv[2], argv[4]);
      double before_mib = begin_memory ();
      g_io_add_watch (input, G_IO_IN | G_IO_HUP, on_input_end, loop);
      serve (links, inf_keypair_get_peer_id (keypair), loop);
      print_memory_growth (before_mib);
    }
  else
    {
      g_autoptr (GArray) objects = read_list (argv[4]);
      double before_mib = begin_memory ();
      fetch (links, files, argv[2], argv[3], objects, loop);
      print_memory_growth (before_mib);
    }
  inf_links_stop (links);
  return 0;
}
