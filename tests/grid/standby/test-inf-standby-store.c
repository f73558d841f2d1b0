#include "common/record/inf-message.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/standby/inf-standby-store.h"

#include <string.h>

static const InfPeerId guest = { { 1 } }, other_guest = { { 2 } };

typedef struct
{
  char *dir;
  InfStore *objects;
  InfStandbyStore *store;
} Fixture;

static void
open_store (Fixture *f)
{
  g_autofree char *objects = g_build_filename (f->dir, "objects", NULL);
  g_autofree char *path = g_build_filename (f->dir, "standby.db", NULL);
  g_autoptr (GError) error = NULL;

  f->objects = inf_store_new (objects, &error);
  g_assert_no_error (error);
  /* Otherwise a thread would still be deleting objects when the test ends. */
  inf_store_defer_removal (f->objects);
  f->store = inf_standby_store_open (path, f->objects, &error);
  g_assert_no_error (error);
}

static void
close_store (Fixture *f)
{
  g_clear_pointer (&f->store, inf_standby_store_unref);
  g_clear_pointer (&f->objects, inf_store_unref);
}

static void
reopen (Fixture *f)
{
  close_store (f);
  open_store (f);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("infinity-standby-XXXXXX", NULL);
  open_store (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  close_store (f);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->dir);
}

/* Returns: (transfer full): a set with one new object, which only @pins keeps in the store */
static InfObjectSet *
make_set (Fixture *f, InfStorePins *pins, const char *text, InfObject *ret_object)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));
  InfObjectSet *set = inf_object_set_new ();

  g_assert_true (inf_stored_bytes_put (f->objects, pins, bytes, ret_object, NULL));
  inf_object_set_add (set, ret_object);
  return set;
}

static InfObject
hold (Fixture *f, const InfPeerId *node, const char *name, const char *text)
{
  g_autoptr (InfStorePins) pins = inf_store_pins_new (f->objects);
  InfObject object;
  g_autoptr (InfObjectSet) set = make_set (f, pins, text, &object);

  g_assert_true (inf_standby_store_hold (f->store, node, name, set, NULL));
  return object;
}

static void
append (Fixture *f, const InfPeerId *node, const char *text)
{
  g_autoptr (GBytes) data = g_bytes_new (text, strlen (text));
  guint64 offset = inf_standby_store_get_spool_size (f->store, node, "log");

  g_assert_true (inf_standby_store_append_spool (f->store, node, "log", offset, data, NULL));
}

static void
assert_spool (Fixture *f, const InfPeerId *node, guint64 offset, gsize max_bytes, const char *text)
{
  g_autoptr (GBytes) data
      = inf_standby_store_read_spool (f->store, node, "log", offset, max_bytes, NULL);

  g_assert_nonnull (data);
  g_assert_cmpmem (g_bytes_get_data (data, NULL), g_bytes_get_size (data), text, strlen (text));
}

static guint
count_records (Fixture *f, const InfPeerId *node, const char *prefix)
{
  g_autoptr (GPtrArray) records = inf_standby_store_list (f->store, node, prefix, &inf_object_type);

  return records->len;
}

static void
test_holds_survive_a_restart (Fixture *f, gconstpointer data)
{
  const InfObject object = hold (f, &guest, "outputs", "result");

  reopen (f);
  g_assert_true (inf_store_has (f->objects, &object.id));
  g_assert_true (inf_store_is_pinned (f->objects, &object.id));
  g_assert_true (inf_store_is_granted (f->objects, &object.id, &guest));
  g_assert_false (inf_store_is_granted (f->objects, &object.id, &other_guest));
  g_assert_cmpuint (inf_standby_store_count_bytes (f->store, &guest, NULL), ==,
                    inf_object_count_space (&object));
}

static void
test_hold_replaces_its_namesake (Fixture *f, gconstpointer data)
{
  const InfObject old = hold (f, &guest, "outputs", "a long first result");
  const InfObject new = hold (f, &guest, "outputs", "second");

  g_assert_false (inf_store_is_granted (f->objects, &old.id, &guest));
  g_assert_cmpuint (inf_standby_store_count_bytes (f->store, &guest, NULL), ==,
                    inf_object_count_space (&new));
}

static void
test_spool_is_read_in_whole_pieces (Fixture *f, gconstpointer data)
{
  append (f, &guest, "abc");
  append (f, &guest, "defg");
  append (f, &guest, "h");
  assert_spool (f, &guest, 0, 100, "abcdefgh");
  assert_spool (f, &guest, 0, 6, "abc");
  assert_spool (f, &guest, 3, 4, "defg");
  assert_spool (f, &guest, 5, 100, "fgh");
  assert_spool (f, &other_guest, 0, 100, "");
}

/* The guest chooses the offset. */
static void
test_spool_is_empty_past_its_end (Fixture *f, gconstpointer data)
{
  const guint64 offsets[] = { 3, 4, G_MAXINT64, (guint64)G_MAXINT64 + 1, G_MAXUINT64 };

  append (f, &guest, "abc");
  for (guint i = 0; i < G_N_ELEMENTS (offsets); i++)
    assert_spool (f, &guest, offsets[i], 100, "");
}

static void
test_spool_counts_after_a_restart (Fixture *f, gconstpointer data)
{
  append (f, &guest, "abc");
  guint64 size_bytes = inf_standby_store_count_bytes (f->store, &guest, NULL);
  g_assert_cmpuint (size_bytes, >=, 3);
  reopen (f);
  g_assert_cmpuint (inf_standby_store_count_bytes (f->store, &guest, NULL), ==, size_bytes);
  g_assert_cmpuint (inf_standby_store_get_spool_size (f->store, &guest, "log"), ==, 3);
}

static InfObject
add_work (Fixture *f, const InfPeerId *node)
{
  const InfObject object = hold (f, node, "outputs", "result");

  append (f, node, "abc");
  g_assert_true (inf_standby_store_put (f->store, node, "run/1", &inf_object_type, &object, NULL));
  return object;
}

static void
test_new_copy_deletes_the_work (Fixture *f, gconstpointer data)
{
  const InfObject input = hold (f, &guest, INF_STANDBY_ITEM_FILES, "input");
  const InfObject output = add_work (f, &guest);
  InfStorePins *pins = inf_store_pins_new (f->objects);
  InfObject job;
  g_autoptr (InfObjectSet) jobs = make_set (f, pins, "job", &job);
  g_autoptr (GBytes) record = inf_message_encode (&inf_object_type, &job);

  add_work (f, &other_guest);
  g_assert_true (inf_standby_store_replace_copy (f->store, &guest, record, jobs, NULL, NULL));
  inf_store_pins_free (pins);
  for (guint n_restarts = 0; n_restarts < 2; n_restarts++)
    {
      g_assert_false (inf_store_is_granted (f->objects, &output.id, &guest));
      assert_spool (f, &guest, 0, 100, "");
      g_assert_cmpuint (count_records (f, &guest, "run/"), ==, 0);
      g_assert_cmpuint (count_records (f, &guest, INF_STANDBY_ITEM_GUEST), ==, 1);
      g_assert_true (inf_store_is_pinned (f->objects, &input.id));
      g_assert_true (inf_store_is_pinned (f->objects, &job.id));
      g_assert_cmpuint (inf_standby_store_count_bytes (f->store, &guest, NULL), ==,
                        inf_object_count_space (&input) + inf_object_count_space (&job));

      g_assert_true (inf_store_is_granted (f->objects, &output.id, &other_guest));
      assert_spool (f, &other_guest, 0, 100, "abc");
      g_assert_cmpuint (count_records (f, &other_guest, "run/"), ==, 1);
      reopen (f);
    }
}

static void
test_removal_leaves_nothing (Fixture *f, gconstpointer data)
{
  const InfObject input = hold (f, &guest, INF_STANDBY_ITEM_FILES, "input");

  add_work (f, &guest);
  g_assert_true (inf_standby_store_remove (f->store, &guest, NULL));
  for (guint n_restarts = 0; n_restarts < 2; n_restarts++)
    {
      g_assert_false (inf_store_is_pinned (f->objects, &input.id));
      g_assert_cmpuint (inf_standby_store_count_bytes (f->store, &guest, NULL), ==, 0);
      g_assert_cmpuint (count_records (f, NULL, ""), ==, 0);
      reopen (f);
    }
}

#define ADD(name, func) g_test_add ("/standby-store/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("holds-survive-a-restart", test_holds_survive_a_restart);
  ADD ("hold-replaces-its-namesake", test_hold_replaces_its_namesake);
  ADD ("spool-is-read-in-whole-pieces", test_spool_is_read_in_whole_pieces);
  ADD ("spool-is-empty-past-its-end", test_spool_is_empty_past_its_end);
  ADD ("spool-counts-after-a-restart", test_spool_counts_after_a_restart);
  ADD ("new-copy-deletes-the-work", test_new_copy_deletes_the_work);
  ADD ("removal-leaves-nothing", test_removal_leaves_nothing);
  return g_test_run ();
}
