#include "libinfinity/client/inf-item.h"

#define TEST_TYPE_JOB (test_job_get_type ())
G_DECLARE_FINAL_TYPE (TestJob, test_job, TEST, JOB, InfItem)

typedef struct
{
  char *state;
  double progress;
  guint64 spent;
  char **hosts;
  GVariant *cause;
} JobView;

struct _TestJob
{
  InfItem parent_instance;

  JobView view;
  gboolean is_running;
  char *label;
};

G_DEFINE_FINAL_TYPE (TestJob, test_job, INF_TYPE_ITEM)

static const InfField view_fields[] = {
  { "state", INF_STRING (JobView, state) },
  { "progress", INF_DOUBLE (JobView, progress), .initial = -1 },
  { "spent", INF_UINT64 (JobView, spent) },
  { "hosts", INF_STRV (JobView, hosts) },
  { "cause", INF_DICTIONARY (JobView, cause) },
};
static const InfRecordType view_type
    = { "job", INF_FIELDS (JobView, view_fields), INF_RECORD_DICTIONARY };

static void
derive (gpointer item)
{
  TestJob *self = item;

  self->is_running = g_str_equal (self->view.state, "running");
  self->label = g_ascii_strup (self->view.state, -1);
}

static void
test_job_class_init (TestJobClass *klass)
{
  static const InfField derived[] = {
    { "running", INF_BOOLEAN (TestJob, is_running) },
    { "label", INF_STRING (TestJob, label) },
  };

  inf_item_class_set_record (klass, &view_type, offsetof (TestJob, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
test_job_init (TestJob *self)
{
}

static void
append_name (GObject *object, GParamSpec *pspec, GString *names)
{
  g_string_append_printf (names, "%s ", pspec->name);
}

static void
test_fields_are_properties (void)
{
  g_autoptr (TestJob) job = g_object_new (TEST_TYPE_JOB, NULL);
  g_autoptr (GVariant) cause = NULL;
  g_auto (GStrv) hosts = NULL;
  gboolean is_running;
  double progress;

  inf_item_update (job, g_variant_new_parsed ("{'state': <'running'>, 'hosts': <['elm']>}"));
  g_object_get (job, "progress", &progress, "hosts", &hosts, "cause", &cause, "running",
                &is_running, NULL);
  g_assert_cmpfloat (progress, ==, -1);
  g_assert_cmpstr (hosts[0], ==, "elm");
  g_assert_cmpuint (g_variant_n_children (cause), ==, 0);
  g_assert_true (is_running);
}

static void
test_notifies_only_changes (void)
{
  g_autoptr (TestJob) job = g_object_new (TEST_TYPE_JOB, NULL);
  g_autoptr (GString) names = g_string_new ("");

  inf_item_update (job, g_variant_new_parsed ("{'state': <'running'>}"));
  g_signal_connect (job, "notify", G_CALLBACK (append_name), names);
  inf_item_update (job, g_variant_new_parsed ("{'state': <'running'>, 'spent': <@t 7>}"));
  g_assert_cmpstr (names->str, ==, "spent ");
  g_assert_cmpint (job->view.spent, ==, 7);
  inf_item_update (job, g_variant_new_parsed ("{'state': <'RUNNING'>}"));
  g_assert_nonnull (strstr (names->str, "running "));
  g_assert_null (strstr (names->str, "label "));
}

static void
test_reports_invalid_entries (void)
{
  g_autoptr (TestJob) job = g_object_new (TEST_TYPE_JOB, NULL);

  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*invalid job: 'state' must have type s*");
  inf_item_update (job, g_variant_new_parsed ("{'state': <3>, 'x': <1>, 'running': <true>}"));
  g_test_assert_expected_messages ();
  g_assert_cmpstr (job->view.state, ==, "");
  g_assert_false (job->is_running);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/item/fields-are-properties", test_fields_are_properties);
  g_test_add_func ("/item/notifies-only-changes", test_notifies_only_changes);
  g_test_add_func ("/item/reports-invalid-entries", test_reports_invalid_entries);
  return g_test_run ();
}
