#include "grid/lease/inf-stored-list.h"
#include "grid/standby/inf-job-copy.h"
#include "grid/submit/inputs/inf-file-choice.h"

/* These tests give a standby the snapshots that an honest submitter keeps to itself, with their
 * local paths. tests/system/lying covers hashes. */

#define MAX_COPY_BYTES 10

typedef struct
{
  char *dir;
  InfStore *store;
  InfStorePins *pins;
  InfJobSnapshot *snapshot;
} Fixture;

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("infinity-copy-XXXXXX", NULL);
  g_autofree char *state_dir = g_build_filename (f->dir, "state", NULL);
  g_autofree char *project = g_build_filename (f->dir, "project", NULL);
  g_autofree char *program = g_build_filename (project, "solve", NULL);
  g_autofree char *input = g_build_filename (project, "large", NULL);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, program);
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;

  f->store = inf_store_new (state_dir, NULL);
  /* Otherwise a thread would still be deleting objects when the test ends. */
  inf_store_defer_removal (f->store);
  f->pins = inf_store_pins_new (f->store);
  g_assert_no_errno (g_mkdir_with_parents (project, 0755));
  g_assert_true (g_file_set_contents (program, "true\n", -1, NULL));
  g_assert_true (g_file_set_contents (input, "a file of the standby\n", -1, NULL));
  spec->no_software = TRUE;
  inf_job_spec_add_input (spec, "large", input);

  const InfJobContext context = { .store = f->store, .state_dir = state_dir };
  g_autoptr (InfFileChoice) choice
      = inf_file_choice_make (spec, findings, NULL, &context, NULL, copy, &error);
  g_assert_no_error (error);
  f->snapshot = inf_job_snapshot_take (spec, findings, choice->scan, &context, f->pins,
                                       MAX_COPY_BYTES, copy, &error);
  g_assert_no_error (error);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_record_unref (f->snapshot);
  inf_store_pins_free (f->pins);
  inf_store_unref (f->store);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->dir);
}

/* Returns: (transfer full): the fixture's snapshot, as a standby loads it */
static InfJobSnapshot *
receive (Fixture *f)
{
  g_autoptr (GBytes) encoded = inf_job_snapshot_encode (f->snapshot);
  g_autoptr (GError) error = NULL;
  InfObject object;

  g_assert_true (inf_stored_bytes_put (f->store, f->pins, encoded, &object, NULL));
  InfJobSnapshot *snapshot = inf_job_copy_load_snapshot (f->store, &object, &error);
  g_assert_no_error (error);
  return snapshot;
}

static void
test_large_file_is_not_read (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJobSnapshot) received = receive (f);
  const InfTree *files = received->files->files;
  const InfObject *large = &inf_tree_get (files, files->len - 1)->object;
  const InfJobContext context = { .store = f->store };

  g_assert_cmpuint (large->size_bytes, >, MAX_COPY_BYTES);
  inf_job_snapshot_copy_large_files (received, &context, f->pins, NULL, NULL);
  g_assert_false (inf_store_has (f->store, &large->id));

  /* The submitter's own snapshot does read it. */
  g_assert_true (inf_job_snapshot_copy_large_files (f->snapshot, &context, f->pins, NULL, NULL));
  g_assert_true (inf_store_has (f->store, &large->id));
}

/* @content_dir: (nullable): %NULL would make the standby read each file at its own path */
static void
test_software_comes_from_the_store (Fixture *f, gconstpointer content_dir)
{
  g_autoptr (InfSoftware) software = inf_record_new (&inf_software_type);
  const InfTreeEntry entry = { "/home/owner/notes", .object = { { { 1 } }, 5 } };

  software->content_dir = g_strdup (content_dir);
  f->snapshot->software_fields = inf_message_encode (&inf_software_type, software);
  g_autoptr (InfJobSnapshot) received = receive (f);
  g_autoptr (InfSoftware) loaded
      = inf_message_decode (&inf_software_type, received->software_fields, NULL);
  g_autofree char *source = inf_software_dup_source (loaded, &entry);
  g_autofree char *stored = inf_store_get_path (f->store, &entry.object.id);
  g_assert_cmpstr (source, ==, stored);
}

#define ADD(name, data, func) g_test_add ("/job-copy/" name, Fixture, data, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("large-file-is-not-read", NULL, test_large_file_is_not_read);
  ADD ("software-path-is-not-read", NULL, test_software_comes_from_the_store);
  ADD ("content-dir-is-replaced", "/home/owner", test_software_comes_from_the_store);
  return g_test_run ();
}
