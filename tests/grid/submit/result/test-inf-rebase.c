#include "common/inf-error.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/job/inf-run.h"
#include "grid/submit/result/inf-rebase.h"

#include <string.h>

/* A run got the input @from and made @output of it, while the submitter has @to.
 * @expected: (nullable): %NULL if the output must be refused */
typedef struct
{
  const char *name;
  const char *from;
  const char *to;
  const char *output;
  InfWriteMode write_mode;
  const char *expected;
} Case;

static const Case cases[] = {
  { "lines-move", "a\nb\n", "b\nx\na\n", "a\nb\nc\n", INF_WRITE_APPENDED, "b\nx\na\nc\n" },
  { "empty-input", "", "x\n", "c\n", INF_WRITE_APPENDED, "x\nc\n" },
  { "nothing-added", "a\n", "a\nx\n", "a\n", INF_WRITE_UPDATED, "a\nx\n" },
  { "unwatched-job", "a\n", "a\nx\n", "a\nc\n", INF_WRITE_UNKNOWN, "a\nx\nc\n" },
  { "rewrite-of-the-same-lines", "a\nb\n", "b\na\n", "c\n", INF_WRITE_REPLACED, "c\n" },
  { "rewrite-would-lose-lines", "a\n", "a\nx\n", "a\nc\n", INF_WRITE_REPLACED, NULL },
  { "restart-would-lose-lines", "a\n", "a\nx\n", "a\nc\n", INF_WRITE_RESTARTED, NULL },
  { "false-append", "a\n", "a\nx\n", "b\nc\n", INF_WRITE_APPENDED, NULL },
  { "shorter-than-the-input", "a\nb\n", "a\nb\nx\n", "a\n", INF_WRITE_APPENDED, NULL },
};

static InfObject
put (InfStore *store, InfStorePins *pins, const char *text)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));
  InfObject object;

  g_assert_true (inf_stored_bytes_put (store, pins, bytes, &object, NULL));
  return object;
}

static void
check_case (const Case *test, InfStore *store)
{
  g_autoptr (InfStorePins) pins = inf_store_pins_new (store);
  g_autoptr (GPtrArray) rebases = inf_record_list_new ();
  g_autoptr (InfTree) outputs = inf_tree_new ();
  g_autoptr (GError) error = NULL;
  const InfObject output = put (store, pins, test->output);
  char path[] = "rows";
  const InfRebase rebase = { path, put (store, pins, test->from), put (store, pins, test->to),
                             strlen (test->to) > strlen (test->from) };

  inf_record_list_add (rebases, &inf_rebase_type, &rebase);
  const InfTreeEntry *other = inf_tree_add (outputs, &(InfTreeEntry){ "other", .object = output });
  const InfTreeEntry *rows = inf_tree_add (
      outputs, &(InfTreeEntry){ "rows", .object = output, .write_mode = test->write_mode });
  inf_rebase_outputs (rebases, outputs, store, pins, &error);
  g_assert_true (inf_object_equal (&other->object, &output));
  if (!test->expected)
    {
      g_assert_error (error, INF_ERROR, INF_ERROR_EXPIRED);
      return;
    }
  g_assert_no_error (error);
  g_autoptr (GBytes) content = inf_stored_bytes_get (store, &rows->object, NULL);
  g_assert_cmpmem (g_bytes_get_data (content, NULL), g_bytes_get_size (content), test->expected,
                   strlen (test->expected));
  g_assert_cmpuint (rows->object.size_bytes, ==, strlen (test->expected));
  g_assert_true (inf_store_is_pinned (store, &rows->object.id));
}

static void
test_case (gconstpointer test)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-rebase-XXXXXX", NULL);
  InfStore *store = inf_store_new (dir, NULL);

  /* Otherwise a thread would still be deleting objects when the test ends. */
  inf_store_defer_removal (store);
  check_case (test, store);
  inf_store_unref (store);
  g_assert_true (inf_tree_remove (dir, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = g_strconcat ("/rebase/", cases[i].name, NULL);

      g_test_add_data_func (path, &cases[i], test_case);
    }
  return g_test_run ();
}
