#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-store-batch.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <unistd.h>

/* The content of each object is its number, as text. */
#define N_OBJECTS 100

typedef struct
{
  char *dir;
  char *store_dir;
  InfStore *store;
} Fixture;

static void
restart (Fixture *f)
{
  g_autoptr (GError) error = NULL;

  inf_store_unref (f->store);
  f->store = inf_store_new (f->store_dir, &error);
  g_assert_no_error (error);
}

static char *
make_content (guint number)
{
  return g_strdup_printf ("object %04u", number);
}

static InfObject
identify (guint number)
{
  g_autofree char *content = make_content (number);
  InfObject object = { .size_bytes = strlen (content) };

  inf_sha256_of_data (content, object.size_bytes, object.id.bytes);
  return object;
}

/* Adds and pins the first @n_objects. */
static void
add_objects (Fixture *f, guint n_objects)
{
  g_autoptr (InfStoreBatch) batch = inf_store_batch_new (f->store);

  for (guint i = 0; i < n_objects; i++)
    {
      g_autofree char *content = make_content (i);
      const InfObject object = identify (i);

      inf_store_pin (f->store, &object.id);
      g_assert_true (inf_store_batch_add (batch, &object, (const guint8 *)content, NULL));
    }
  g_assert_true (inf_store_batch_flush (batch, NULL));
}

static void
unpin (Fixture *f, guint first, guint end)
{
  for (guint i = first; i < end; i++)
    {
      const InfObject object = identify (i);

      inf_store_unpin (f->store, &object.id);
    }
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("infinity-batch-XXXXXX", NULL);
  f->store_dir = g_build_filename (f->dir, "objects", NULL);
  restart (f);
  inf_store_sweep (f->store);
  add_objects (f, N_OBJECTS);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_store_unref (f->store);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->store_dir);
  g_free (f->dir);
}

static GPtrArray *
list_bundles (Fixture *f)
{
  g_autofree char *path = g_build_filename (f->store_dir, "bundles", NULL);
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);
  const char *name;

  while ((name = g_dir_read_name (dir)))
    g_ptr_array_add (paths, g_build_filename (path, name, NULL));
  return paths;
}

static guint
count_bundles (Fixture *f)
{
  g_autoptr (GPtrArray) paths = list_bundles (f);

  return paths->len;
}

static char *
find_only_bundle (Fixture *f)
{
  g_autoptr (GPtrArray) paths = list_bundles (f);

  g_assert_cmpuint (paths->len, ==, 1);
  return g_ptr_array_steal_index (paths, 0);
}

static off_t
measure_only_bundle (Fixture *f)
{
  g_autofree char *path = find_only_bundle (f);
  struct stat info;

  g_assert_no_errno (stat (path, &info));
  return info.st_size;
}

static void
cut (const char *path, off_t size_bytes)
{
  g_assert_no_errno (chmod (path, 0600));
  g_assert_no_errno (truncate (path, size_bytes));
}

/* Returns whether the object can be opened, and asserts that its content is right then. */
static gboolean
can_read (Fixture *f, guint number)
{
  g_autofree char *expected = make_content (number);
  const InfObject object = identify (number);
  guint64 size_bytes;
  inf_autofd int fd = inf_store_open_object (f->store, &object.id, &size_bytes, NULL);
  char content[32];

  if (fd < 0)
    return FALSE;
  gssize n = read (fd, content, sizeof content);
  g_assert_cmpmem (content, n, expected, strlen (expected));
  g_assert_cmpuint (size_bytes, ==, object.size_bytes);
  return TRUE;
}

static void
test_objects_share_a_file (Fixture *f, gconstpointer data)
{
  const InfObject first = identify (0);
  g_autofree char *own_path = inf_store_build_path (f->store_dir, &first.id);
  g_autoptr (GArray) listed = inf_store_list (f->store);

  g_assert_cmpuint (count_bundles (f), ==, 1);
  g_assert_false (g_file_test (own_path, G_FILE_TEST_EXISTS));
  g_assert_cmpuint (listed->len, ==, N_OBJECTS);
  g_assert_true (inf_store_owns (f->store, &first.id));
  g_assert_true (inf_store_owns_verified (f->store, &first));
  g_assert_true (inf_store_sync (f->store, &first.id, NULL));
  for (guint i = 0; i < N_OBJECTS; i++)
    g_assert_true (can_read (f, i));
}

static void
test_writes_each_object_once (Fixture *f, gconstpointer data)
{
  add_objects (f, N_OBJECTS);
  g_assert_cmpuint (count_bundles (f), ==, 1);
  add_objects (f, N_OBJECTS + INF_BUNDLE_MAX_OBJECTS + 1);
  g_assert_cmpuint (count_bundles (f), ==, 3);
  g_assert_true (can_read (f, N_OBJECTS + INF_BUNDLE_MAX_OBJECTS));
}

static void
test_last_object_deletes_the_bundle (Fixture *f, gconstpointer data)
{
  unpin (f, 1, N_OBJECTS);
  g_assert_true (can_read (f, 0));
  g_assert_false (can_read (f, 1));
  unpin (f, 0, 1);
  g_assert_cmpuint (count_bundles (f), ==, 0);
}

static void
test_restart_keeps_only_pinned_objects (Fixture *f, gconstpointer data)
{
  const InfObject kept = identify (7);

  restart (f);
  inf_store_pin (f->store, &kept.id);
  inf_store_sweep (f->store);
  g_assert_false (inf_store_owns_verified (f->store, &kept));
  g_assert_true (can_read (f, 7));
  g_assert_false (can_read (f, 8));
}

static void
test_compaction_frees_space (Fixture *f, gconstpointer data)
{
  off_t full_bytes = measure_only_bundle (f);

  unpin (f, 10, N_OBJECTS);
  inf_store_compact (f->store);
  g_assert_cmpint (measure_only_bundle (f), <, full_bytes / 5);
  restart (f);
  for (guint i = 0; i < N_OBJECTS; i++)
    g_assert_cmpint (can_read (f, i), ==, i < 10);
}

/* A power failure can cut a bundle anywhere. */
static void
test_survives_truncation (Fixture *f, gconstpointer data)
{
  g_autofree char *path = find_only_bundle (f);
  const InfObject last = identify (N_OBJECTS - 1);

  cut (path, measure_only_bundle (f) - 1);
  restart (f);
  g_assert_false (can_read (f, N_OBJECTS - 1));
  g_assert_false (inf_store_has (f->store, &last.id));
  g_assert_true (can_read (f, N_OBJECTS - 2));

  cut (path, 50);
  restart (f);
  g_assert_false (can_read (f, 0));
  g_assert_cmpuint (count_bundles (f), ==, 0);
}

static void
test_intact_copy_wins (Fixture *f, gconstpointer data)
{
  g_autofree char *path = find_only_bundle (f);

  cut (path, measure_only_bundle (f) - 1);
  add_objects (f, N_OBJECTS);
  g_assert_cmpuint (count_bundles (f), ==, 2);
  restart (f);
  g_assert_true (can_read (f, N_OBJECTS - 1));
}

static void
test_path_leads_to_the_content (Fixture *f, gconstpointer data)
{
  const InfObject object = identify (3);
  g_autofree char *path = inf_store_get_path (f->store, &object.id);
  g_autofree char *content = NULL;

  g_assert_true (g_file_get_contents (path, &content, NULL, NULL));
  g_assert_cmpstr (content, ==, "object 0003");
  unpin (f, 3, 4);
  g_assert_false (can_read (f, 3));
  g_assert_false (g_file_test (path, G_FILE_TEST_EXISTS));
}

static void
test_bundle_replaces_a_damaged_file (Fixture *f, gconstpointer data)
{
  const InfObject object = identify (3);
  g_autofree char *path = inf_store_get_path (f->store, &object.id);

  cut (path, 0);
  restart (f);
  g_assert_true (can_read (f, 3));
}

static void
test_cached_object_is_hidden_until_added (Fixture *f, gconstpointer data)
{
  const InfObject object = identify (0);

  inf_store_set_cached (f->store, &object.id, TRUE);
  unpin (f, 0, 1);
  g_assert_false (inf_store_has (f->store, &object.id));
  g_assert_true (inf_store_has_bundled (f->store, &object));
  add_objects (f, 1);
  g_assert_true (inf_store_has (f->store, &object.id));
}

static void
test_drops_only_unshared_objects (Fixture *f, gconstpointer data)
{
  const InfObject shared = identify (0);
  const InfObject alone = identify (1);

  inf_store_pin (f->store, &shared.id);
  inf_store_drop_bundled (f->store, &shared.id);
  inf_store_drop_bundled (f->store, &alone.id);
  g_assert_true (can_read (f, 0));
  g_assert_false (can_read (f, 1));
}

static void
test_adds_files_of_any_size (Fixture *f, gconstpointer data)
{
  const gsize sizes[] = { 0, INF_BUNDLE_MAX_OBJECT_BYTES, INF_BUNDLE_MAX_OBJECT_BYTES + 1 };
  g_autofree char *path = g_build_filename (f->dir, "input", NULL);
  g_autoptr (InfStoreBatch) batch = inf_store_batch_new (f->store);

  for (guint i = 0; i < G_N_ELEMENTS (sizes); i++)
    {
      g_autofree char *content = g_strnfill (sizes[i], 'x');
      InfObject object;

      g_assert_true (g_file_set_contents (path, content, -1, NULL));
      inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);
      g_assert_true (inf_store_batch_add_fd (batch, fd, NULL, &object, NULL));
      g_assert_true (inf_store_batch_flush (batch, NULL));
      g_assert_cmpuint (object.size_bytes, ==, sizes[i]);
      g_assert_true (inf_store_check (f->store, &object.id, NULL, NULL));
      g_assert_cmpint (inf_store_has_bundled (f->store, &object), ==,
                       sizes[i] <= INF_BUNDLE_MAX_OBJECT_BYTES);
    }
}

static void
test_backup_gets_synced_objects (Fixture *f, gconstpointer data)
{
  g_autofree char *path = g_build_filename (f->dir, "backup", NULL);
  g_autoptr (InfStore) backup = inf_store_new (path, NULL);
  const InfObject object = identify (5);

  g_assert_true (inf_store_set_backup (f->store, backup, NULL));
  g_assert_true (inf_store_sync (f->store, &object.id, NULL));
  g_assert_true (inf_store_check (backup, &object.id, NULL, NULL));
}

#define ADD(name, func) g_test_add ("/store-batch/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("objects-share-a-file", test_objects_share_a_file);
  ADD ("writes-each-object-once", test_writes_each_object_once);
  ADD ("last-object-deletes-the-bundle", test_last_object_deletes_the_bundle);
  ADD ("restart-keeps-only-pinned-objects", test_restart_keeps_only_pinned_objects);
  ADD ("compaction-frees-space", test_compaction_frees_space);
  ADD ("survives-truncation", test_survives_truncation);
  ADD ("intact-copy-wins", test_intact_copy_wins);
  ADD ("path-leads-to-the-content", test_path_leads_to_the_content);
  ADD ("bundle-replaces-a-damaged-file", test_bundle_replaces_a_damaged_file);
  ADD ("cached-object-is-hidden-until-added", test_cached_object_is_hidden_until_added);
  ADD ("drops-only-unshared-objects", test_drops_only_unshared_objects);
  ADD ("adds-files-of-any-size", test_adds_files_of_any_size);
  ADD ("backup-gets-synced-objects", test_backup_gets_synced_objects);
  return g_test_run ();
}
