#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/submit/stage/inf-tree-upload.h"

#include <glib/gstdio.h>
#include <string.h>

static const InfPeerId elm = { { 1 } }, ash = { { 2 } }, stranger = { { 3 } };
static const char *const contents[] = { "first file", "second file", "third file" };

typedef struct
{
  char *dir;
  InfStore *store;
  InfSoftware *software;
  InfCopy *copy;
  InfTreeUpload *upload;
  guint32 first; /* the index of the first file; the entry before it is a directory */
  char *failure;
} Fixture;

static const InfTreeEntry *
get_file (Fixture *fixture, guint number)
{
  return fixture->software->manifest->entries->pdata[fixture->first + number];
}

static void
on_failed (InfTreeUpload *upload, const GError *error, gpointer user_data)
{
  Fixture *fixture = user_data;

  g_assert_null (fixture->failure);
  fixture->failure = g_strdup (error->message);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");
  g_autofree char *dir = g_dir_make_tmp ("infinity-upload-XXXXXX", NULL);

  fixture->dir = g_canonicalize_filename (dir, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (contents); i++)
    {
      g_autofree char *path = g_strdup_printf ("%s/file%u", fixture->dir, i);
      InfTreeEntry entry = { .path = path, .object.size_bytes = strlen (contents[i]) };

      g_assert_true (g_file_set_contents (path, contents[i], -1, NULL));
      inf_sha256_of_data (contents[i], entry.object.size_bytes, entry.object.id.bytes);
      inf_manifest_add (manifest, &entry);
    }
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_autofree char *objects = g_build_filename (fixture->dir, "objects", NULL);
  fixture->first = manifest->entries->len - G_N_ELEMENTS (contents);
  fixture->store = inf_store_new (objects, NULL);
  fixture->software = inf_software_new (manifest);
  fixture->copy = inf_copy_new ();
  fixture->upload = inf_tree_upload_new (
      &(InfPackFiles){ manifest->entries, fixture->store, fixture->software }, fixture->copy);
  g_signal_connect (fixture->upload, "failed", G_CALLBACK (on_failed), fixture);
  inf_tree_upload_add_host (fixture->upload, &elm);
  inf_tree_upload_add_host (fixture->upload, &ash);
}

static guint
count_objects (Fixture *fixture)
{
  g_autoptr (GArray) objects = inf_store_list (fixture->store);

  return objects->len;
}

/* Every test also checks that the packs are removed. */
static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_autofree char *tmp_path = g_build_filename (fixture->dir, "objects", "tmp", NULL);
  g_autoptr (GDir) tmp = g_dir_open (tmp_path, 0, NULL);

  g_object_unref (fixture->upload);
  for (; count_objects (fixture) > 0 || g_dir_read_name (tmp); g_dir_rewind (tmp))
    g_main_context_iteration (NULL, FALSE);
  inf_copy_unref (fixture->copy);
  inf_record_unref (fixture->software);
  inf_store_unref (fixture->store);
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->failure);
  g_free (fixture->dir);
}

static void
on_served (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

/* Requests @n_files consecutive entries, counted from the first file. */
static InfObject
serve (Fixture *fixture, const InfPeerId *host, int start, guint n_files, GError **error)
{
  g_autoptr (GArray) indexes = g_array_new (FALSE, FALSE, sizeof (guint32));
  InfPackRequest request = { .indexes = indexes, .kind = INF_PACK_SOFTWARE };
  g_autoptr (GAsyncResult) result = NULL;
  InfObject reply = { 0 };

  for (guint32 index = fixture->first + start; request.indexes->len < n_files; index++)
    g_array_append_val (request.indexes, index);
  inf_tree_upload_serve_async (fixture->upload, host, &request, on_served, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  inf_tree_upload_serve_finish (result, &reply, error);
  return reply;
}

static void
assert_denied (Fixture *fixture, const InfPeerId *host, int start, guint n_files)
{
  g_autoptr (GError) error = NULL;

  serve (fixture, host, start, n_files, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
  g_assert_null (fixture->failure);
}

static void
test_hosts_share_a_pack (Fixture *fixture, gconstpointer data)
{
  static const char expected[] = "second filethird file";
  InfObject pack = serve (fixture, &elm, 1, 2, NULL);
  const InfObjectId *id = &pack.id;
  guint64 size_bytes, read_bytes, read_again_bytes;
  char content[sizeof expected] = "";

  g_assert_true (inf_store_is_granted (fixture->store, id, &elm));
  g_assert_false (inf_store_is_granted (fixture->store, id, &ash));
  inf_copy_get_progress (fixture->copy, &read_bytes, &size_bytes);
  InfObject same = serve (fixture, &ash, 1, 2, NULL);
  inf_copy_get_progress (fixture->copy, &read_again_bytes, &size_bytes);
  g_assert_cmpmem (&same, sizeof same, &pack, sizeof pack);
  g_assert_cmpuint (read_again_bytes, ==, read_bytes);
  g_assert_true (inf_store_is_granted (fixture->store, id, &ash));

  g_autoptr (InfPackReader) reader
      = inf_pack_reader_new (inf_store_open_object (fixture->store, id, &size_bytes, NULL), NULL);
  g_assert_true (inf_pack_reader_read (reader, content, strlen (expected), NULL));
  g_assert_cmpstr (content, ==, expected);
  g_assert_false (inf_pack_reader_read (reader, content, 1, NULL));
}

static void
test_invalid_requests_are_denied (Fixture *fixture, gconstpointer data)
{
  assert_denied (fixture, &stranger, 0, 1);
  assert_denied (fixture, &elm, -1, 1);
  assert_denied (fixture, &elm, G_N_ELEMENTS (contents), 1);
  g_assert_cmpuint (count_objects (fixture), ==, 0);
}

static void
test_host_has_a_quota (Fixture *fixture, gconstpointer data)
{
  g_assert_cmpuint (serve (fixture, &elm, 0, 2, NULL).size_bytes, >, 0);
  assert_denied (fixture, &elm, 1, 2);
  g_assert_cmpuint (serve (fixture, &ash, 0, 1, NULL).size_bytes, >, 0);
  g_assert_cmpuint (serve (fixture, &ash, 1, 1, NULL).size_bytes, >, 0);
  assert_denied (fixture, &ash, 2, 1);
}

/* @data: the new content of the second file, or NULL to remove it */
static void
test_changed_file_is_not_sent (Fixture *fixture, gconstpointer data)
{
  const char *path = get_file (fixture, 1)->path;
  g_autoptr (GError) error = NULL;

  g_assert_true (data ? g_file_set_contents (path, data, -1, NULL) : g_unlink (path) == 0);
  serve (fixture, &elm, 0, 3, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
  g_assert_nonnull (strstr (fixture->failure, path));
  g_assert_nonnull (strstr (fixture->failure, data ? "was modified" : "was removed"));
  g_assert_cmpuint (count_objects (fixture), ==, 0);
  g_assert_cmpuint (serve (fixture, &ash, 0, 1, NULL).size_bytes, ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(name, data, func)                                                                      \
  g_test_add ("/tree-upload/" name, Fixture, data, set_up, func, tear_down)
  ADD ("hosts-share-a-pack", NULL, test_hosts_share_a_pack);
  ADD ("invalid-requests-are-denied", NULL, test_invalid_requests_are_denied);
  ADD ("host-has-a-quota", NULL, test_host_has_a_quota);
  ADD ("changed-file/same-size", "secret file", test_changed_file_is_not_sent);
  ADD ("changed-file/longer", "second file, edited", test_changed_file_is_not_sent);
  ADD ("changed-file/removed", NULL, test_changed_file_is_not_sent);
  return g_test_run ();
}
