#include "libinfinity/inf-item.h"

#define TEST_TYPE_JOB (test_job_get_type ())
G_DECLARE_FINAL_TYPE (TestJob, test_job, TEST, JOB, InfItem)

struct _TestJob
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (TestJob, test_job, INF_TYPE_ITEM)

static GVariant *
derive_running (InfItem *job)
{
  return g_variant_new_boolean (g_str_equal (inf_item_get_string (job, "state"), "running"));
}

static void
test_job_class_init (TestJobClass *klass)
{
  static const InfItemField fields[] = {
    { "state", "s" },  { "progress", "d", "-1" }, { "spent", "t" },
    { "hosts", "as" }, { "cause", "a{sv}" },      { "running", "b", NULL, derive_running },
  };

  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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

  inf_item_set (job, "state", g_variant_new_string ("running"));
  g_signal_connect (job, "notify", G_CALLBACK (append_name), names);
  inf_item_update (job, g_variant_new_parsed ("{'state': <'running'>, 'spent': <@t 7>}"));
  g_assert_cmpstr (names->str, ==, "spent ");
  g_assert_cmpint (inf_item_get_integer (job, "spent"), ==, 7);
}

static void
test_ignores_invalid_entries (void)
{
  g_autoptr (TestJob) job = g_object_new (TEST_TYPE_JOB, NULL);

  inf_item_update (job, g_variant_new_parsed ("{'state': <3>, 'x': <1>, 'running': <true>}"));
  g_assert_cmpstr (inf_item_get_string (job, "state"), ==, "");
  g_assert_false (inf_item_get_boolean (job, "running"));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/item/fields-are-properties", test_fields_are_properties);
  g_test_add_func ("/item/notifies-only-changes", test_notifies_only_changes);
  g_test_add_func ("/item/ignores-invalid-entries", test_ignores_invalid_entries);
  return g_test_run ();
}
