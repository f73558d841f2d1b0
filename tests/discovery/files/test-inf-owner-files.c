#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-owner-files.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/files/inf-store-watch.h"

#include <glib/gstdio.h>
#include <string.h>
#include <utime.h>

typedef struct
{
  char *dir;
  char *list;
  InfStore *store;
  InfOwnerFiles *owner_files;
} Fixture;

static void
open_owner_files (Fixture *f)
{
  g_autofree char *objects = g_build_filename (f->dir, "objects", NULL);
  g_autoptr (GError) error = NULL;

  f->store = inf_store_new (objects, &error);
  g_assert_no_error (error);
  f->owner_files = inf_owner_files_new (f->list, f->store);
}

static void
close_owner_files (Fixture *f)
{
  inf_owner_files_free (f->owner_files);
  inf_store_unref (f->store);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("infinity-owner-files-XXXXXX", NULL);
  f->list = g_build_filename (f->dir, "files", NULL);
  open_owner_files (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  close_owner_files (f);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->list);
  g_free (f->dir);
}

/* The object is pinned for the caller. */
static InfObjectId
store_text (Fixture *f, const char *text)
{
  g_autofree char *path = g_build_filename (f->dir, "input", NULL);
  g_autoptr (GError) error = NULL;
  InfObjectId id;

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  inf_store_add_file (f->store, path, NULL, &id, NULL, &error);
  g_assert_no_error (error);
  return id;
}

/* Adds a file as infinityd does, so that only the list's pin remains. */
static InfObjectId
add (Fixture *f, const char *text, const char *name)
{
  InfObjectId id = store_text (f, text);
  g_autoptr (GError) error = NULL;

  inf_owner_files_put (f->owner_files, &id, name, 5, &error);
  g_assert_no_error (error);
  inf_store_unpin (f->store, &id);
  return id;
}

static void
test_keeps_files_over_a_restart (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");

  close_owner_files (f);
  open_owner_files (f);
  const InfOwnerFile *file = inf_owner_files_lookup (f->owner_files, &id);
  g_assert_nonnull (file);
  g_assert_cmpstr (file->name, ==, "letters.txt");
  g_assert_cmpint (file->added_unix_us, ==, 5);
  g_assert_true (inf_store_has (f->store, &id));
}

static void
note_change (const InfOwnerFile *file, gboolean is_present, gpointer user_data)
{
  g_string_append_printf (user_data, "%c%s", is_present ? '+' : '-', file->name);
}

static void
test_reports_changes (Fixture *f, gconstpointer data)
{
  g_autoptr (GString) changes = g_string_new (NULL);
  g_autoptr (GError) error = NULL;
  InfObjectId id = add (f, "abc", "letters.txt");

  g_autoptr (GPtrArray) list = inf_owner_files_list (f->owner_files);
  g_assert_cmpuint (list->len, ==, 1);
  g_assert_cmpuint (((const InfOwnerFile *)list->pdata[0])->size_bytes, ==, 3);
  inf_owner_files_set_changed (f->owner_files, note_change, changes);
  add (f, "abc", "alphabet.txt");
  add (f, "123", "numbers.txt");
  inf_owner_files_remove (f->owner_files, &id, &error);
  g_assert_no_error (error);
  g_assert_cmpstr (changes->str, ==, "+alphabet.txt+numbers.txt-alphabet.txt");
}

static void
test_file_outlives_lease (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");
  InfStorePins *lease = inf_store_pins_new (f->store);

  inf_store_pins_add (lease, &id);
  inf_store_pins_free (lease);
  g_assert_true (inf_store_has (f->store, &id));
}

static void
test_cannot_remove_job_object (Fixture *f, gconstpointer data)
{
  InfObjectId brought = store_text (f, "of a job");
  g_autoptr (GError) error = NULL;

  g_assert_false (inf_owner_files_remove (f->owner_files, &brought, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_clear_error (&error);
  g_assert_false (inf_store_remove_unneeded (f->store, &brought, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  g_assert_true (inf_store_has (f->store, &brought));
}

static void
test_cannot_remove_file_in_use (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");
  InfStorePins *job = inf_store_pins_new (f->store);
  g_autoptr (GError) error = NULL;

  inf_store_pins_add (job, &id);
  g_assert_false (inf_owner_files_remove (f->owner_files, &id, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  g_clear_error (&error);
  inf_store_pins_free (job);
  inf_owner_files_remove (f->owner_files, &id, &error);
  g_assert_no_error (error);
  g_assert_false (inf_store_has (f->store, &id));
  g_assert_null (inf_owner_files_lookup (f->owner_files, &id));
  g_assert_false (inf_store_remove_unneeded (f->store, &id, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

static void
assert_found (Fixture *f, const char *text, const InfObjectId *id)
{
  g_autoptr (GError) error = NULL;
  InfObjectId found;

  inf_owner_files_find (f->owner_files, text, &found, &error);
  g_assert_no_error (error);
  g_assert_true (inf_object_id_equal (&found, id));
}

static void
test_finds_by_name_and_by_hash (Fixture *f, gconstpointer data)
{
  InfObjectId first = add (f, "abc", "letters.txt"), second = add (f, "123", "numbers.txt");
  InfObjectId third = add (f, "4", "numbers.txt"), brought = store_text (f, "of a job");
  g_autofree char *hex = inf_sha256_to_hex (second.bytes);
  g_autofree char *other_hex = inf_sha256_to_hex (brought.bytes);
  g_autofree char *prefix = g_strndup (hex, 12);
  g_autoptr (GError) error = NULL;
  InfObjectId found;

  assert_found (f, "letters.txt", &first);
  assert_found (f, prefix, &second);
  assert_found (f, other_hex, &brought);
  g_assert_false (inf_owner_files_find (f->owner_files, "numbers.txt", &found, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_false (inf_owner_files_find (f->owner_files, "other.txt", &found, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_clear_error (&error);
  g_assert_false (inf_owner_files_find (f->owner_files, "", &found, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_assert_false (inf_object_id_equal (&third, &second));
}

static void
assert_not_found (Fixture *f, const char *text)
{
  g_autoptr (GError) error = NULL;
  InfObjectId found;

  inf_owner_files_find (f->owner_files, text, &found, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

static void
test_finds_current_names_only (Fixture *f, gconstpointer data)
{
  InfObjectId added = add (f, "abc", "old.txt"), shown = store_text (f, "123");

  add (f, "abc", "new.txt");
  assert_not_found (f, "old.txt");
  inf_owner_files_show (f->owner_files, &added, (const char *[]){ "a/x", "b/x", NULL }, 1);
  assert_found (f, "x", &added);
  inf_owner_files_show (f->owner_files, &shown, (const char *[]){ "c/x", NULL }, 1);
  assert_found (f, "b/x", &added);
  assert_found (f, "c/x", &shown);
  inf_owner_files_show (f->owner_files, &shown, (const char *[]){ "c/y", NULL }, 1);
  assert_not_found (f, "c/x");
  assert_found (f, "y", &shown);
  inf_owner_files_hide (f->owner_files, &added);
  inf_owner_files_hide (f->owner_files, &shown);
  assert_not_found (f, "x");
  assert_not_found (f, "y");
  assert_found (f, "new.txt", &added);
}

static void
test_keeps_changes_over_a_restart (Fixture *f, gconstpointer data)
{
  InfObjectId renamed = add (f, "abc", "old.txt"), removed = add (f, "123", "numbers.txt");

  add (f, "abc", "new.txt");
  g_assert_true (inf_owner_files_remove (f->owner_files, &removed, NULL));
  close_owner_files (f);
  open_owner_files (f);
  assert_found (f, "new.txt", &renamed);
  assert_not_found (f, "numbers.txt");
}

static void
test_lists_pages_newest_first (Fixture *f, gconstpointer data)
{
  InfObjectId oldest = add (f, "a", "oldest"), middle = store_text (f, "bb");
  InfObjectId newest = store_text (f, "cccc");

  inf_owner_files_show (f->owner_files, &middle, (const char *[]){ "a/first", NULL }, 9);
  inf_owner_files_show (f->owner_files, &middle, (const char *[]){ "a/second", NULL }, 6);
  inf_owner_files_show (f->owner_files, &newest, (const char *[]){ "a/newest", NULL }, 7);
  g_autoptr (GPtrArray) page = inf_owner_files_list_range (f->owner_files, 1, 1);
  g_assert_cmpuint (page->len, ==, 1);
  g_assert_cmpstr (((const InfOwnerFile *)page->pdata[0])->name, ==, "second");
  g_assert_true (inf_owner_files_remove (f->owner_files, &oldest, NULL));
  g_assert_cmpuint (inf_owner_files_count (f->owner_files), ==, 2);
  g_assert_cmpuint (inf_owner_files_get_size_bytes (f->owner_files), ==, 6);
}

static void
test_one_content_has_one_name (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");

  add (f, "abc", "abc.txt");
  g_assert_cmpstr (inf_owner_files_lookup (f->owner_files, &id)->name, ==, "abc.txt");
  add (f, "abc", "");
  g_assert_cmpstr (inf_owner_files_lookup (f->owner_files, &id)->name, ==, "abc.txt");
  g_assert_true (inf_owner_files_remove (f->owner_files, &id, NULL));
  g_assert_false (inf_store_has (f->store, &id));
}

static void
test_rejects_unsafe_names (Fixture *f, gconstpointer data)
{
  InfObjectId id = store_text (f, "abc");
  g_autofree char *filler = g_strnfill (256, 'x');
  const char *const wrong[] = { "a/b", "..", ".hidden", "a\nb", "a\xff", filler };
  g_autoptr (GError) error = NULL;

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    {
      g_clear_error (&error);
      g_assert_false (inf_owner_files_put (f->owner_files, &id, wrong[i], 1, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
    }
  g_assert_null (inf_owner_files_lookup (f->owner_files, &id));
  g_assert_true (inf_file_name_is_safe ("größe 1.txt"));
}

static void
test_survives_damaged_list (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");

  close_owner_files (f);
  g_assert_true (g_file_set_contents (f->list, "nonsense", -1, NULL));
  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*damaged file was moved*");
  open_owner_files (f);
  g_test_assert_expected_messages ();
  g_assert_null (inf_owner_files_lookup (f->owner_files, &id));
  close_owner_files (f);
  open_owner_files (f);
  /* The object was not swept, and can still be removed. */
  g_assert_true (inf_store_remove_unneeded (f->store, &id, NULL));
}

static void
test_warns_about_missing_file (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");
  g_autofree char *path = inf_store_get_path (f->store, &id);

  close_owner_files (f);
  g_assert_cmpint (g_unlink (path), ==, 0);
  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "1 of the added files*");
  open_owner_files (f);
  g_test_assert_expected_messages ();
  g_assert_null (inf_owner_files_lookup (f->owner_files, &id));

  /* The user restores the store from a backup. */
  close_owner_files (f);
  g_assert_true (g_file_set_contents (path, "abc", -1, NULL));
  open_owner_files (f);
  g_assert_nonnull (inf_owner_files_lookup (f->owner_files, &id));
}

static void
test_save_never_overwrites (Fixture *f, gconstpointer data)
{
  InfObjectId id = add (f, "abc", "letters.txt");
  g_autofree char *path = g_build_filename (f->dir, "saved", NULL);
  g_autofree char *object = inf_store_get_path (f->store, &id);
  g_autofree char *text = NULL;
  g_autoptr (GError) error = NULL;

  inf_store_save (f->store, &id, path, NULL, &error);
  g_assert_no_error (error);
  g_assert_true (g_file_get_contents (path, &text, NULL, NULL));
  g_assert_cmpstr (text, ==, "abc");
  g_assert_false (inf_store_save (f->store, &id, path, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_EXISTS);
  g_clear_error (&error);
  g_assert_false (inf_store_save (f->store, &id, "/nonexistent/a", NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
  g_clear_error (&error);
  /* Corruption on disk is detected while copying. */
  g_assert_cmpint (g_chmod (object, 0600), ==, 0);
  g_assert_true (g_file_set_contents (object, "abd", -1, NULL));
  g_assert_cmpint (g_unlink (path), ==, 0);
  g_assert_false (inf_store_save (f->store, &id, path, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  g_assert_false (g_file_test (path, G_FILE_TEST_EXISTS));

  /* A large object is hashed again once it has been written. */
  g_autofree char *large = g_strnfill (4 << 20, 'a');
  id = add (f, large, "large.txt");
  g_autofree char *large_object = inf_store_get_path (f->store, &id);
  large[0] = 'b';
  g_assert_true (g_file_set_contents (large_object, large, -1, NULL));
  g_assert_cmpint (g_utime (large_object, &(struct utimbuf){ 1, 1 }), ==, 0);
  g_clear_error (&error);
  g_assert_false (inf_store_save (f->store, &id, path, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
note (const InfObjectId *id, gboolean is_present, gpointer user_data)
{
  g_string_append (user_data, is_present ? "+" : "-");
}

static void
test_store_reports_changes (Fixture *f, gconstpointer data)
{
  g_autoptr (GString) events = g_string_new (NULL);

  inf_store_set_changed (f->store, note, events);
  InfObjectId unwatched = store_text (f, "of a job");
  inf_store_unpin (f->store, &unwatched);
  InfObjectId id = store_text (f, "abc");
  inf_store_watch (f->store, &id);
  store_text (f, "abc");
  g_autoptr (GArray) objects = inf_store_list (f->store);
  g_assert_cmpuint (objects->len, ==, 1);
  g_assert_cmpuint (g_array_index (objects, InfStoreObject, 0).n_pins, ==, 2);
  g_assert_cmpuint (g_array_index (objects, InfStoreObject, 0).size_bytes, ==, 3);
  inf_store_unpin (f->store, &id);
  inf_store_unpin (f->store, &id);
  g_assert_cmpstr (events->str, ==, "");
  while (g_main_context_iteration (NULL, FALSE))
    ;
  g_assert_cmpstr (events->str, ==, "-");
}

#define ADD(name, func) g_test_add ("/owner-files/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("keeps-files-over-a-restart", test_keeps_files_over_a_restart);
  ADD ("reports-changes", test_reports_changes);
  ADD ("file-outlives-lease", test_file_outlives_lease);
  ADD ("cannot-remove-job-object", test_cannot_remove_job_object);
  ADD ("cannot-remove-file-in-use", test_cannot_remove_file_in_use);
  ADD ("finds-by-name-and-by-hash", test_finds_by_name_and_by_hash);
  ADD ("finds-current-names-only", test_finds_current_names_only);
  ADD ("keeps-changes-over-a-restart", test_keeps_changes_over_a_restart);
  ADD ("lists-pages-newest-first", test_lists_pages_newest_first);
  ADD ("one-content-has-one-name", test_one_content_has_one_name);
  ADD ("rejects-unsafe-names", test_rejects_unsafe_names);
  ADD ("survives-damaged-list", test_survives_damaged_list);
  ADD ("warns-about-missing-file", test_warns_about_missing_file);
  ADD ("save-never-overwrites", test_save_never_overwrites);
  ADD ("store-reports-changes", test_store_reports_changes);
  return g_test_run ();
}
