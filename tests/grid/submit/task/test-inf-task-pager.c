#include "common/inf-error.h"
#include "grid/submit/task/inf-task-pager.h"
#include "tests/isolated-dirs.h"

/* The pager must answer as the whole table does. */

#define PART INF_TASK_PAGER_PART_SIZE
#define N_TASKS ((2 * PART) + 100)

typedef struct
{
  InfJobStore *store;
  InfJob *array;
  InfTaskTable *table;
} Fixture;

/* Commits every @step-th task, from the last one to the first. */
static void
commit (Fixture *f, int step, InfArrayTaskState state)
{
  g_autoptr (GArray) rows = g_array_new (FALSE, FALSE, sizeof (InfTaskRow));
  g_autoptr (GStringChunk) lines = g_string_chunk_new (4096);

  for (int position = N_TASKS - 1; position >= 0; position -= step)
    {
      g_autofree char *line = g_strdup_printf ("line %d", position);
      InfTaskRow row = { .position = position, .state = state, .run_us = position };

      row.exit_status = state == INF_ARRAY_TASK_FAILED ? 1 : 0;
      inf_task_row_set_line (&row, lines, line);
      g_array_append_val (rows, row);
    }
  g_assert_true (inf_task_table_commit (f->table, rows, NULL, NULL));
}

static GBytes *
make_values (guint n_values)
{
  GString *values = g_string_new (NULL);

  for (guint i = 1; i <= n_values; i++)
    g_string_append_printf (values, "n=%u%c", i, '\0');
  return g_string_free_to_bytes (values);
}

/* The array has the odd ones of its values. */
static void
set_up (Fixture *f, gconstpointer data)
{
  g_autofree char *path = g_build_filename (g_get_home_dir (), "jobs.db", NULL);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/true");
  g_autoptr (GBytes) values = make_values (2 * N_TASKS);

  isolated_dirs_set_up (NULL, NULL);
  g_assert_no_errno (g_mkdir_with_parents (g_get_home_dir (), 0700));
  spec->array = g_strdup_printf ("1-%d:2", 2 * N_TASKS);
  spec->each_line = g_strdup ("/values");
  f->store = inf_job_store_open (path, NULL);
  f->array = inf_job_new ((guint8[INF_JOB_ID_SIZE_BYTES]){ 1 }, "sim-1", spec, 1);
  g_assert_true (inf_task_table_create (f->store, f->array, values, NULL));
  f->table = inf_task_table_load (f->store, f->array, NULL);
  commit (f, 1000, INF_ARRAY_TASK_FAILED);
  commit (f, 3, INF_ARRAY_TASK_DONE);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_task_table_free (f->table);
  inf_record_unref (f->array);
  inf_job_store_unref (f->store);
}

static void
describe (const InfArrayTaskView *task, gpointer text)
{
  g_string_append_printf (text, "%u %s %d %s %s\n", task->index, task->value, task->state,
                          task->answer ?: "", task->reason ?: "");
}

/* Returns how many tasks have @state. */
static guint
assert_same_page (Fixture *f, InfTaskPager *pager, const char *state, guint offset, guint limit)
{
  g_autofree const InfTaskRow **rows = inf_task_table_list_rows (f->table);
  g_autoptr (GString) expected = g_string_new (NULL);
  g_autoptr (GString) found = g_string_new (NULL);
  InfTaskQuery whole = { state, offset, limit, describe, expected };
  InfTaskQuery paged = { state, offset, limit, describe, found };

  inf_task_table_query (f->table, rows, &whole);
  g_assert_true (inf_task_pager_query (pager, &paged, NULL));
  g_assert_cmpstr (found->str, ==, expected->str);
  g_assert_cmpuint (paged.n_matching, ==, whole.n_matching);

  guint n_lines = 0;
  for (const char *c = found->str; *c; c++)
    n_lines += *c == '\n';
  g_assert_cmpuint (n_lines, ==, MIN (limit, paged.n_matching - MIN (offset, paged.n_matching)));
  return paged.n_matching;
}

static void
test_pages (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTaskPager) pager = inf_task_pager_new (f->store, f->array, NULL);

  g_assert_cmpuint (assert_same_page (f, pager, "", PART - 5, 10), ==, N_TASKS);
  assert_same_page (f, pager, "", N_TASKS - 5, G_MAXUINT);
  assert_same_page (f, pager, "", 0, 5);
  assert_same_page (f, pager, "", G_MAXUINT, G_MAXUINT);
  assert_same_page (f, pager, "done", (PART / 3) - 5, 10);
  /* A third of the 132 failures were replaced by a later commit. */
  g_assert_cmpuint (assert_same_page (f, pager, "failed", 0, G_MAXUINT), ==, 88);
  g_assert_cmpuint (assert_same_page (f, pager, "cancelled", 0, 10), ==, 0);
}

/* A retry queues the failed tasks again, and an array that has stopped runs no queued task. */
static void
test_cancelled_retry (Fixture *f, gconstpointer data)
{
  f->array->attempt++;
  f->array->outcome = INF_JOB_OUTCOME_CANCELLED;
  inf_task_table_free (f->table);
  f->table = inf_task_table_load (f->store, f->array, NULL);
  g_autoptr (InfTaskPager) pager = inf_task_pager_new (f->store, f->array, NULL);

  g_assert_cmpuint (assert_same_page (f, pager, "failed", 0, 10), ==, 0);
  g_assert_cmpuint (assert_same_page (f, pager, "cancelled", PART, 2000), ==, N_TASKS / 3 * 2);
}

static void
test_finds_a_task (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTaskPager) pager = inf_task_pager_new (f->store, f->array, NULL);
  g_autoptr (GError) error = NULL;

  g_assert_cmpint (inf_task_pager_find (pager, (2 * N_TASKS) - 1, NULL)->run_us, ==, N_TASKS - 1);
  g_assert_nonnull (inf_task_pager_find (pager, (2 * PART) + 1, NULL));
  g_assert_nonnull (inf_task_pager_find (pager, (2 * PART) - 1, NULL));
  g_assert_null (inf_task_pager_find (pager, 0, NULL));
  g_assert_null (inf_task_pager_find (pager, 2 * PART, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

/* A part that was loaded again would show the later commit. */
static void
test_two_readers_keep_their_parts (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTaskPager) pager = inf_task_pager_new (f->store, f->array, NULL);
  const guint indices[] = { 1, (4 * PART) + 1 };

  for (guint i = 0; i < G_N_ELEMENTS (indices); i++)
    g_assert_cmpint (inf_task_pager_find (pager, indices[i], NULL)->state, !=,
                     INF_ARRAY_TASK_CANCELLED);
  commit (f, 1, INF_ARRAY_TASK_CANCELLED);
  for (guint i = 0; i < G_N_ELEMENTS (indices); i++)
    g_assert_cmpint (inf_task_pager_find (pager, indices[i], NULL)->state, !=,
                     INF_ARRAY_TASK_CANCELLED);
  g_assert_cmpint (inf_task_pager_find (pager, (2 * PART) + 1, NULL)->state, ==,
                   INF_ARRAY_TASK_CANCELLED);
}

static void
test_missing_values (Fixture *f, gconstpointer data)
{
  g_autoptr (GBytes) values = make_values (3 * PART);
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_job_store_replace_task_values (f->store, f->array, values, NULL));
  g_autoptr (InfTaskPager) pager = inf_task_pager_new (f->store, f->array, NULL);
  g_assert_null (inf_task_pager_find (pager, (2 * PART) + 1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  assert_same_page (f, pager, "", 0, 5);
}

#define ADD(name, func) g_test_add ("/task-pager/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  ADD ("pages", test_pages);
  ADD ("cancelled-retry", test_cancelled_retry);
  ADD ("find", test_finds_a_task);
  ADD ("missing-values", test_missing_values);
  ADD ("two-readers", test_two_readers_keep_their_parts);
  return g_test_run ();
}
