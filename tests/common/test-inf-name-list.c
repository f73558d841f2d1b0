#include "common/inf-error.h"
#include "common/inf-name-list.h"

static void
test_normalizes_user_input (void)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *list
      = inf_name_list_parse (" Example.org, *.example.net\tb-1.test,,*.Bücher.test", &error);
  g_autofree char *none = inf_name_list_parse (" ", &error);
  g_autofree char *all = inf_name_list_parse ("*", &error);

  g_assert_no_error (error);
  g_assert_cmpstr (list, ==, "example.org,*.example.net,b-1.test,*.xn--bcher-kva.test");
  g_assert_cmpstr (none, ==, "");
  g_assert_cmpstr (all, ==, "*");
  g_assert_true (inf_name_list_is_valid (list) && inf_name_list_is_valid (none));
  g_assert_false (inf_name_list_is_valid ("example.org, a.org"));
}

static void
test_rejects_invalid_names (void)
{
  static const char *const bad[]
      = { "http://a.org", "a..b", ".a",    "a.",   "*a.org", "a.*",  "**",
          "a/b",          "a@b",  "*.*.a", "\xe4", "*.",     "a\x01" };

  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      g_autoptr (GError) error = NULL;

      if (inf_name_list_parse (bad[i], &error))
        g_error ("“%s” was taken", bad[i]);
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
    }
}

static void
test_refuses_too_many (void)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autoptr (GError) error = NULL;

  while (text->len <= INF_NAME_LIST_MAX_BYTES)
    g_string_append (text, "example.org,");
  g_assert_null (inf_name_list_parse (text->str, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

static void
test_matches_names (void)
{
  const char *list = "example.org,*.example.net";

  g_assert_true (inf_name_list_has (list, "example.org"));
  g_assert_true (inf_name_list_has (list, "a.example.net"));
  g_assert_true (inf_name_list_has (list, "a.b.example.net"));
  g_assert_false (inf_name_list_has (list, "a.example.org"));
  g_assert_false (inf_name_list_has (list, "example.net"));
  g_assert_false (inf_name_list_has (list, "badexample.net"));
  g_assert_false (inf_name_list_has (list, ".example.net"));
  g_assert_false (inf_name_list_has (list, ""));
  g_assert_false (inf_name_list_has ("", "example.org"));
  g_assert_true (inf_name_list_has ("*", "anybody.test"));
  g_assert_false (inf_name_list_has_all (list));
}

static void
test_finds_missing_entries (void)
{
  g_autofree char *covered
      = inf_name_list_find_missing ("example.org,*.example.net", "*.a.example.net,example.org");
  g_autofree char *other = inf_name_list_find_missing ("*.example.net", "b.example.net,a.org");
  g_autofree char *all = inf_name_list_find_missing ("*.example.net", "*");
  g_autofree char *none = inf_name_list_find_missing ("", "a.org");

  g_assert_null (covered);
  g_assert_cmpstr (other, ==, "a.org");
  g_assert_cmpstr (all, ==, "*");
  g_assert_cmpstr (none, ==, "a.org");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/name-list/normalizes-user-input", test_normalizes_user_input);
  g_test_add_func ("/name-list/rejects-invalid-names", test_rejects_invalid_names);
  g_test_add_func ("/name-list/refuses-too-many", test_refuses_too_many);
  g_test_add_func ("/name-list/matches-names", test_matches_names);
  g_test_add_func ("/name-list/finds-missing-entries", test_finds_missing_entries);
  return g_test_run ();
}
