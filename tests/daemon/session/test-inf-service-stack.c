#include "daemon/session/inf-service-stack.h"

#include "common/inf-error.h"

/* Three fake services that log what happens to them. */

typedef struct
{
  GString *said;
  gboolean c_fails;
  gboolean b_is_missing;
} Fixture;

typedef struct
{
  Fixture *fixture;
  const char *name;
} One;

static gpointer
start_one (gpointer owner, const char *name)
{
  One *one = g_new (One, 1);

  *one = (One){ owner, name };
  g_string_append_printf (one->fixture->said, "+%s ", name);
  return one;
}

static gpointer
start_a (gpointer owner, GError **error)
{
  return start_one (owner, "a");
}

static gpointer
start_b (gpointer owner, GError **error)
{
  Fixture *fixture = owner;

  return fixture->b_is_missing ? NULL : start_one (owner, "b");
}

static gpointer
start_c (gpointer owner, GError **error)
{
  Fixture *fixture = owner;

  if (!fixture->c_fails)
    return start_one (owner, "c");
  g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, "c fails");
  return NULL;
}

static void
stop_one (gpointer service, const char *cause, guint timeout_ms, GAsyncReadyCallback callback,
          gpointer user_data)
{
  One *one = service;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);

  g_string_append_printf (one->fixture->said, "%s %s in %u, ", one->name, cause, timeout_ms);
  g_task_return_boolean (task, TRUE);
}

static void
drop_one (gpointer service)
{
  One *one = service;

  g_string_append_printf (one->fixture->said, "-%s ", one->name);
  g_free (one);
}

static const InfSessionService list[] = {
  { "a", start_a, stop_one, drop_one },
  { "b", start_b, NULL, drop_one },
  { "c", start_c, stop_one, drop_one },
};

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->said = g_string_new (NULL);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_string_free (fixture->said, TRUE);
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  gboolean *is_stopped = user_data;

  *is_stopped = inf_service_stack_stop_finish (result, NULL);
}

static void
test_stop_in_the_reverse_order (Fixture *fixture, gconstpointer data)
{
  InfServiceStack *services = inf_service_stack_new (list, G_N_ELEMENTS (list), fixture);
  gboolean is_stopped = FALSE;

  g_assert_true (inf_service_stack_start (services, NULL));
  g_assert_nonnull (inf_service_stack_find (services, "b"));
  inf_service_stack_stop_async (services, "leaves", 7, on_stopped, &is_stopped);
  while (!is_stopped)
    g_main_context_iteration (NULL, TRUE);
  inf_service_stack_unref (services);
  g_assert_cmpstr (fixture->said->str, ==, "+a +b +c c leaves in 7, a leaves in 7, -c -b -a ");
}

static void
test_failed_start_releases_earlier_services (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfServiceStack) services = inf_service_stack_new (list, G_N_ELEMENTS (list), fixture);
  g_autoptr (GError) error = NULL;

  fixture->c_fails = TRUE;
  g_assert_false (inf_service_stack_start (services, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
  g_assert_null (inf_service_stack_find (services, "a"));
  g_assert_cmpstr (fixture->said->str, ==, "+a +b -b -a ");
}

static void
test_unneeded_service_is_skipped (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfServiceStack) services = inf_service_stack_new (list, G_N_ELEMENTS (list), fixture);

  fixture->b_is_missing = TRUE;
  g_assert_true (inf_service_stack_start (services, NULL));
  g_assert_null (inf_service_stack_find (services, "b"));
  inf_service_stack_drop (services);
  g_assert_cmpstr (fixture->said->str, ==, "+a +c -c -a ");
}

static void
test_may_be_dropped_while_they_stop (Fixture *fixture, gconstpointer data)
{
  InfServiceStack *services = inf_service_stack_new (list, G_N_ELEMENTS (list), fixture);
  gboolean is_stopped = FALSE;

  g_assert_true (inf_service_stack_start (services, NULL));
  inf_service_stack_stop_async (services, "leaves", 7, on_stopped, &is_stopped);
  inf_service_stack_drop (services);
  inf_service_stack_unref (services);
  while (!is_stopped)
    g_main_context_iteration (NULL, TRUE);
  g_assert_cmpstr (fixture->said->str, ==, "+a +b +c c leaves in 7, -c -b -a ");
}

#define ADD(name, function)                                                                        \
  g_test_add ("/services/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("stop-in-the-reverse-order", test_stop_in_the_reverse_order);
  ADD ("failed-start-releases-earlier-services", test_failed_start_releases_earlier_services);
  ADD ("unneeded-service-is-skipped", test_unneeded_service_is_skipped);
  ADD ("may-be-dropped-while-they-stop", test_may_be_dropped_while_they_stop);
  return g_test_run ();
}
