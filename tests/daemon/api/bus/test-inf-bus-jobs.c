#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "daemon/api/ops/inf-ops.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"
#include "tests/daemon/node-fixture.h"

#include <fcntl.h>
#include <gio/gunixfdlist.h>
#include <string.h>

/* Tests Jobs1 on a node that is alone in its grid. Jobs that need more hosts stay queued. */

static char *
submit (NodeFixture *fixture, const char *name)
{
  g_autofree char *text
      = g_strdup_printf ("{'program': <'taskadd'>, 'args': <['--input', 'hosts']>, 'nodes': <@u 3>,"
                         " 'inputs': <[('hosts', '/etc/hosts')]>, 'memory-bytes': <@t 16777216>,"
                         " 'retries': <@u 2>, 'wait-for-hosts': <true>, 'name': <'%s'>}",
                         name);
  GVariant *spec = g_variant_new_parsed (text);
  g_autoptr (GVariant) reply
      = node_fixture_call (fixture, "Jobs1.Submit", g_variant_new ("(@a{sv}s)", spec, ""));
  char *id;

  g_variant_get_child (reply, 0, "s", &id);
  return id;
}

/* Returns the job names and the total from ListRange. */
static char *
list (NodeFixture *fixture, const char *filter, guint offset, guint limit)
{
  g_autoptr (GVariant) reply = node_fixture_call (fixture, "Jobs1.ListRange",
                                                  g_variant_new ("(suu)", filter, offset, limit));
  g_autoptr (GVariantIter) iter = NULL;
  GString *text = g_string_new (NULL);
  GVariant *job;
  guint total;

  g_variant_get (reply, "(uaa{sv})", &total, &iter);
  while ((job = g_variant_iter_next_value (iter)))
    {
      const char *name = "";
      g_assert_true (g_variant_lookup (job, "name", "&s", &name));
      g_string_append_printf (text, "%s ", name);
      g_variant_unref (job);
    }
  g_string_append_printf (text, "of %u", total);
  return g_string_free (text, FALSE);
}

static void
assert_listed (NodeFixture *fixture, const char *filter, guint offset, guint limit,
               const char *expected)
{
  g_autofree char *found = list (fixture, filter, offset, limit);

  g_assert_cmpstr (found, ==, expected);
}

static void
test_lists_ranges (NodeFixture *fixture, gconstpointer data)
{
  static const char *const names[] = { "a", "b", "c" };

  assert_listed (fixture, "", 0, 10, "of 0");
  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      g_autofree char *id = submit (fixture, names[i]);
      g_assert_nonnull (id);
    }
  assert_listed (fixture, "", 0, 10, "c-1 b-1 a-1 of 3");
  assert_listed (fixture, "", 1, 1, "b-1 of 3");
  assert_listed (fixture, "", 0, 0, "of 3");
  assert_listed (fixture, "", 3, 10, "of 3");
  assert_listed (fixture, "active", 0, G_MAXUINT, "c-1 b-1 a-1 of 3");
  node_fixture_must (fixture, "Jobs1.Cancel", g_variant_new ("(s)", "b-1"));
  assert_listed (fixture, "cancelled", 0, 10, "b-1 of 1");
  assert_listed (fixture, "active", 1, 10, "a-1 of 2");
  node_fixture_must_fail (fixture, "Jobs1.ListRange", g_variant_new ("(suu)", "asleep", 0, 1),
                          INF_ERROR_INVALID);
}

static InfJobView *
get_view (NodeFixture *fixture, const char *id)
{
  g_autoptr (GVariant) reply = node_fixture_call (fixture, "Jobs1.Get", g_variant_new ("(s)", id));
  g_autoptr (GVariant) dictionary = g_variant_get_child_value (reply, 0);

  return inf_record_from_variant (&inf_job_view_type, dictionary, NULL);
}

/* A new job has no reason until the scheduler has found that it must wait. */
static void
await_reason (NodeFixture *fixture, const char *id)
{
  for (;;)
    {
      g_autoptr (InfJobView) job = get_view (fixture, id);
      if (*job->reason)
        return;
    }
}

/* A finished job's summary is stored, and that of an active one is not. */
static void
test_summaries_match_the_views (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *cancelled = submit (fixture, "cancelled");
  g_autofree char *queued = submit (fixture, "queued");

  node_fixture_must (fixture, "Jobs1.Cancel", g_variant_new ("(s)", cancelled));
  await_reason (fixture, queued);
  g_autoptr (GVariant) reply
      = node_fixture_call (fixture, "Jobs1.ListSummaries", g_variant_new ("(suu)", "", 0, 9));
  g_autoptr (GVariant) summaries = g_variant_get_child_value (reply, 1);
  g_assert_cmpuint (g_variant_n_children (summaries), ==, 2);
  for (guint i = 0; i < 2; i++)
    {
      g_autoptr (GVariant) summary = g_variant_get_child_value (summaries, i);
      g_autoptr (GBytes) found = g_variant_get_data_as_bytes (summary);
      g_autoptr (InfJobView) job = get_view (fixture, i ? cancelled : queued);
      g_autoptr (GBytes) expected = inf_message_encode (&inf_job_summary_type, job);

      g_assert_cmpstr (job->reason, !=, "");
      g_assert_true (g_bytes_equal (found, expected));
    }
}

static void
test_removes_many_or_none (NodeFixture *fixture, gconstpointer data)
{
  const char *const with_active[] = { "a-1", "c-1", NULL };
  const char *const finished[] = { "a-1", "missing", "a", "b-1", NULL };
  guint n_removed;

  g_free (submit (fixture, "a"));
  g_free (submit (fixture, "b"));
  g_free (submit (fixture, "c"));
  node_fixture_must (fixture, "Jobs1.Cancel", g_variant_new ("(s)", "a-1"));
  node_fixture_must (fixture, "Jobs1.Cancel", g_variant_new ("(s)", "b-1"));
  node_fixture_must_fail (fixture, "Jobs1.RemoveMany", g_variant_new ("(^as)", with_active),
                          INF_ERROR_INVALID);
  assert_listed (fixture, "", 0, 9, "c-1 b-1 a-1 of 3");
  g_autoptr (GVariant) reply
      = node_fixture_call (fixture, "Jobs1.RemoveMany", g_variant_new ("(^as)", finished));
  g_variant_get (reply, "(u)", &n_removed);
  g_assert_cmpuint (n_removed, ==, 2);
  assert_listed (fixture, "", 0, 9, "c-1 of 1");
}

static void
on_unexpected_list (InfOp *op, GVariant *list)
{
  g_error ("the listing succeeded with %zu jobs", g_variant_n_children (list));
}

static void
on_list_error (InfOp *op, GError *error)
{
  *(GError **)op->call = error;
}

static void
test_listing_fails_after_disconnect (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *id = submit (fixture, "sum");
  g_autoptr (GError) error = NULL;
  InfOp *op = inf_op_new (fixture->node, &error, on_unexpected_list, on_list_error);

  inf_ops_list_jobs (op, "", &error);
  g_assert_no_error (error);
  /* Delay the next batch of jobs until the node has disconnected. */
  GSource *batch = g_main_context_find_source_by_user_data (NULL, op);
  g_source_set_ready_time (batch, -1);
  node_fixture_must (fixture, "Node1.Disconnect", g_variant_new ("(s)", "stop"));
  while (inf_node_get_jobs (fixture->node))
    g_main_context_iteration (NULL, TRUE);
  g_source_set_ready_time (batch, 0);
  while (!error)
    g_main_context_iteration (NULL, TRUE);
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  inf_op_free (op);
}

static GVariant *
get_spec (NodeFixture *fixture, const char *job)
{
  g_autoptr (GVariant) reply
      = node_fixture_call (fixture, "Jobs1.GetSpec", g_variant_new ("(s)", job));

  return g_variant_get_child_value (reply, 0);
}

static void
test_a_spec_can_be_submitted_again (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *id = submit (fixture, "sum");
  g_autoptr (GVariant) spec = get_spec (fixture, "sum-1");
  GVariantDict unencrypted = G_VARIANT_DICT_INIT (spec);

  /* A job that repeats this one must not inherit the option. */
  g_variant_dict_insert (&unencrypted, "unencrypted", "b", TRUE);
  g_autoptr (GVariant) reply = node_fixture_call (
      fixture, "Jobs1.Submit", g_variant_new ("(@a{sv}s)", g_variant_dict_end (&unencrypted), ""));
  g_autoptr (GVariant) again = get_spec (fixture, "sum-2");
  g_autoptr (GVariant) args = g_variant_lookup_value (spec, "args", NULL);
  g_autofree char *text = g_variant_print (args, FALSE);
  const char *kind;

  g_assert_cmpstr (text, ==, "['--input', 'hosts']");
  g_assert_true (g_variant_lookup (spec, "kind", "&s", &kind));
  g_assert_cmpstr (kind, ==, "builtin");
  g_assert_true (g_variant_equal (spec, again));
  node_fixture_must_fail (fixture, "Jobs1.GetSpec", g_variant_new ("(s)", "none"),
                          INF_ERROR_NOT_FOUND);
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer reply)
{
  g_autoptr (GError) error = NULL;

  *(GVariant **)reply = g_dbus_connection_call_with_unix_fd_list_finish (G_DBUS_CONNECTION (source),
                                                                         NULL, result, &error);
  g_assert_no_error (error);
}

static void
test_a_spec_with_stdin_is_not_submitted_again (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *id = submit (fixture, "sum");
  g_autoptr (GVariant) plain = get_spec (fixture, "sum-1");
  int fd = open ("/etc/hosts", O_RDONLY | O_CLOEXEC);
  g_autoptr (GUnixFDList) fds = g_unix_fd_list_new_from_array (&fd, 1);
  g_autoptr (GVariant) reply = NULL;

  g_dbus_connection_call_with_unix_fd_list (
      fixture->connection, NULL, INF_BUS_OBJECT_PATH, "org.infinitygrid.Jobs1", "SubmitWithInput",
      g_variant_new ("(@a{sv}hbs)", plain, 0, TRUE, ""), NULL, G_DBUS_CALL_FLAGS_NONE, -1, fds,
      NULL, on_reply, &reply);
  while (!reply)
    g_main_context_iteration (NULL, TRUE);
  g_autoptr (GVariant) spec = get_spec (fixture, "sum-2");
  g_assert_true (g_variant_lookup (spec, "needs-stdin", "b", NULL));
  node_fixture_must_fail (fixture, "Jobs1.Submit", g_variant_new ("(@a{sv}s)", spec, ""),
                          INF_ERROR_INVALID);
}

static void
test_job_reports_its_price (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *id = submit (fixture, "sum");
  g_autoptr (GVariant) reply = node_fixture_call (fixture, "Jobs1.Get", g_variant_new ("(s)", id));
  g_autoptr (GVariant) job = g_variant_get_child_value (reply, 0);
  guint64 ucredits = 1;

  g_assert_true (g_variant_lookup (job, "price", "t", &ucredits));
  g_assert_cmpuint (ucredits, ==, 0);
  g_assert_true (g_variant_lookup (job, "worst-case", "t", &ucredits));
  g_assert_cmpuint (ucredits, >, 0); /* for nodes that may join */
}

static char *
get_title (NodeFixture *fixture, const char *language)
{
  g_autoptr (GVariant) reply
      = node_fixture_call (fixture, "Jobs1.ListTasks", g_variant_new ("(s)", language));
  g_autoptr (GVariant) tasks = g_variant_get_child_value (reply, 0);
  g_autoptr (GVariant) task = g_variant_get_child_value (tasks, 0);
  char *title;

  g_assert_true (g_variant_lookup (task, "title", "s", &title));
  return title;
}

static void
test_tasks_are_translated (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *english = get_title (fixture, "");
  g_autofree char *german = get_title (fixture, "de_DE");
  g_autofree char *filler = g_strnfill (1000, 'x');

  g_assert_cmpstr (english, ==, "Add Integers");
  g_assert_cmpstr (german, ==, "Ganze Zahlen addieren");
  node_fixture_must_fail (fixture, "Jobs1.ListTasks", g_variant_new ("(s)", filler),
                          INF_ERROR_INVALID);
}

static void
test_shutdown_does_not_cancel_jobs (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *id = submit (fixture, "sum");

  assert_listed (fixture, "active", 0, 10, "sum-1 of 1");
  node_fixture_restart (fixture);
  assert_listed (fixture, "active", 0, 10, "sum-1 of 1");
}

static void
test_preview_lists_what_is_sent (NodeFixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) reply = node_fixture_call (
      fixture, "Jobs1.Preview",
      g_variant_new_parsed (
          "({'program': <'/bin/true'>, 'inputs': <[('hosts', '/etc/hosts')]>,"
          " 'env': <['A=b']>, 'software-env': <['PATH=/usr/bin', 'TOOL=/opt/none']>}, '')"));
  g_autofree char *text = g_variant_print (reply, FALSE);

  g_assert_nonnull (strstr (text, "'kind': <'package'>, 'name': <'coreutils'>"));
  g_assert_nonnull (strstr (text, "'variables': <['PATH=/usr/bin', 'TOOL=/opt/none', 'A=b']>"));
  g_assert_nonnull (strstr (text, "'inputs': <[{'path': <'/etc/hosts'>, 'files': <uint32 1>"));
  assert_listed (fixture, "", 0, 10, "of 0");
  node_fixture_must_fail (
      fixture, "Jobs1.Preview",
      g_variant_new_parsed ("({'program': <'/bin/true'>, 'with': <['no-such-package']>}, '')"),
      INF_ERROR_NOT_FOUND);
}

static void
test_a_spec_keeps_its_software_options (NodeFixture *fixture, gconstpointer data)
{
  static const char *const entries[] = { "'with': <['sed']>", "'cpus-per-rank': <uint32 2>",
                                         "'software-env': <['PATH=/usr/bin']>" };

  node_fixture_must (
      fixture, "Jobs1.Submit",
      g_variant_new_parsed ("({'program': <'/bin/true'>, 'ranks': <@u 3>, 'nodes': <@u 3>,"
                            " 'wait-for-hosts': <true>, 'with': <['sed']>, 'cpus-per-rank': <@u 2>,"
                            " 'software-env': <['PATH=/usr/bin']>}, '')"));
  g_autoptr (GVariant) spec = get_spec (fixture, "true-1");
  node_fixture_must (fixture, "Jobs1.Submit", g_variant_new ("(@a{sv}s)", spec, ""));
  g_autoptr (GVariant) again = get_spec (fixture, "true-2");
  g_autofree char *text = g_variant_print (again, FALSE);
  for (guint i = 0; i < G_N_ELEMENTS (entries); i++)
    g_assert_nonnull (strstr (text, entries[i]));
}

static void
test_variables_have_two_answers (NodeFixture *fixture, gconstpointer data)
{
  GVariant *floating = g_variant_new_parsed (
      "{'program': <'/bin/echo'>, 'args': <['$SENT $LEFT $TOKEN']>, 'nodes': <@u 3>,"
      " 'wait-for-hosts': <true>,"
      " 'withheld-env': <['SENT=public', 'LEFT=hidden', 'UNUSED=hidden', 'TOKEN']>}");
  g_autoptr (GVariant) spec = g_variant_ref_sink (floating);

  node_fixture_must_fail (fixture, "Jobs1.Submit", g_variant_new ("(@a{sv}s)", spec, ""),
                          INF_ERROR_NEEDS_APPROVAL);
  g_autoptr (GPtrArray) answers = inf_record_list_new ();
  inf_record_list_add (answers, &inf_offer_view_type,
                       &(InfOfferView){ "SENT", INF_OFFER_VARIABLE, "" });
  inf_record_list_add (answers, &inf_offer_view_type,
                       &(InfOfferView){ "LEFT", INF_OFFER_VARIABLE, "", .is_left_out = TRUE });
  node_fixture_must (fixture, "Jobs1.Approve",
                     g_variant_new ("(@a{sv}@aa{sv})", spec,
                                    inf_record_list_to_variant (&inf_offer_view_type, answers)));
  g_autoptr (GVariant) preview
      = node_fixture_call (fixture, "Jobs1.Preview", g_variant_new ("(@a{sv}s)", spec, ""));
  g_autofree char *shown = g_variant_print (preview, FALSE);
  g_assert_true (g_pattern_match_simple (
      "*'unsent-variables': <['TOKEN']>*'LEFT'*'left-out': <true>*", shown));
  g_assert_null (strstr (shown, "hidden"));

  node_fixture_must (fixture, "Jobs1.Submit", g_variant_new ("(@a{sv}s)", spec, ""));
  g_autoptr (GVariant) saved = get_spec (fixture, "echo-1");
  g_autofree char *text = g_variant_print (saved, FALSE);
  g_assert_nonnull (strstr (text, "SENT=public"));
  g_assert_null (strstr (text, "hidden"));
  g_assert_null (strstr (text, "UNUSED"));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/bus/jobs/" name, NodeFixture, NULL, node_fixture_set_up, function,                 \
              node_fixture_tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("lists-ranges", test_lists_ranges);
  ADD ("summaries-match-the-views", test_summaries_match_the_views);
  ADD ("removes-many-or-none", test_removes_many_or_none);
  ADD ("listing-fails-after-disconnect", test_listing_fails_after_disconnect);
  ADD ("a-spec-can-be-submitted-again", test_a_spec_can_be_submitted_again);
  ADD ("a-spec-with-stdin-is-not-submitted-again", test_a_spec_with_stdin_is_not_submitted_again);
  ADD ("shutdown-does-not-cancel-jobs", test_shutdown_does_not_cancel_jobs);
  ADD ("job-reports-its-price", test_job_reports_its_price);
  ADD ("preview-lists-what-is-sent", test_preview_lists_what_is_sent);
  ADD ("a-spec-keeps-its-software-options", test_a_spec_keeps_its_software_options);
  ADD ("variables-have-two-answers", test_variables_have_two_answers);
  ADD ("tasks-are-translated", test_tasks_are_translated);
  return g_test_run ();
}
