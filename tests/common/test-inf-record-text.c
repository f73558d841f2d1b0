#include "common/inf-error.h"
#include "tests/common/sample-settings.h"

static void
test_key_file_round_trip (void)
{
  static const char text[] = "[a]\nfast=true\nslots=4\ngrace=5\nrate=0\n\n"
                             "[b]\nport=65535\ncolor=green\nshout=HEY\nwords=a\\;b;;\n\n"
                             "[c]\nName=\\sx\\s\n";
  g_autoptr (Settings) settings = read_key_file (text, NULL);
  g_autofree char *written = write_key_file (settings);

  g_assert_true (settings->is_fast && settings->port == 65535 && settings->color == 1);
  g_assert_cmpstr (settings->name, ==, " x ");
  g_assert_cmpstr (settings->shout, ==, "hey");
  g_assert_cmpstrv (settings->words, ((const char *[]){ "a;b", "", NULL }));
  g_assert_cmpstr (written, ==, text);

  g_autoptr (Settings) yes = read_key_file ("[a]\nfast=yes \n", NULL);
  g_autoptr (Settings) no = read_key_file ("[a]\nfast=no\n", NULL);
  g_assert_true (yes->is_fast && !no->is_fast);
}

static void
test_key_file_defaults (void)
{
  g_autoptr (Settings) settings = read_key_file ("[a]\nslots = 2 \nother=1\n", NULL);
  g_autofree char *written = write_key_file (settings);

  g_assert_true (settings->slots == 2 && settings->grace_s == 30);
  g_assert_null (strstr (written, "Name"));
  g_assert_nonnull (inf_record_find_key (&settings_type, "a", "slots"));
  g_assert_nonnull (inf_record_find_key (&settings_type, "any", "Name"));
  g_assert_null (inf_record_find_key (&settings_type, "b", "slots"));
}

static void
test_key_file_errors (void)
{
  static const char *const cases[][2] = {
    { "[a]\nfast=maybe", "[a] fast must be true or false" },
    { "[a]\nslots=5", "[a] slots must be a number from 0 to 4" },
    { "[a]\nslots=-1", "[a] slots must be a number from 0 to 4" },
    { "[a]\ngrace=30s", "[a] grace must be a number from 5 to 120" },
    { "[b]\nport=65536", "[b] port must be a number from 0 to 65535" },
    { "[b]\ncolor=blue", "[b] color must be one of: red, green" },
    { "[b]\nwords=a;b;c", "[b] words must have at most 2 items" },
    { "[b]\nwords=\\x", "[b] words must be UTF-8, with each backslash doubled" },
    { "[b]\nshout=\xff", "[b] shout must be UTF-8, with each backslash doubled" },
    { "[c]\nName=\\x", "[c] Name must be UTF-8, with each backslash doubled" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = NULL;

      g_assert_null (read_key_file (cases[i][0], &error));
      g_assert_true (error->domain == INF_ERROR);
      g_assert_cmpstr (error->message, ==, cases[i][1]);
    }
}

static void
test_options (void)
{
  g_autoptr (GVariant) given
      = parse_options ("-q --fast no --slots 1 --slots 2 --grace 1m --rate 0 --limit 2s "
                       "--price 0.5 --word ä,b --word c --host a,b --host c",
                       NULL);
  g_autoptr (GVariant) expected = g_variant_new_parsed (
      "{'fast': <false>, 'quiet': <true>, 'slots': <@u 2>, 'grace': <@u 60>, 'rate': <@t 0>, "
      "'limit-us': <@t 2000000>, 'price': <@t 500000>, 'words': <['ä,b', 'c']>, "
      "'hosts': <['a', 'b', 'c']>}");

  g_assert_cmpvariant (given, expected);
}

static void
test_option_errors (void)
{
  static const char *const cases[][2] = {
    { "--fast true", "--fast: expected 'yes' or 'no', not 'true'" },
    { "--slots x", "--slots: 'x' is not a whole number" },
    { "--slots 5", "--slots must be at most 4" },
    { "--grace 3m", "--grace must be between 5s and 2m" },
    { "--grace 30", "--grace: '30' is not a valid duration" },
    { "--rate 5B", "--rate must be at least 1K" },
    { "--limit 18446744073710s", "--limit is too large" },
    { "--color blue", "--color must be one of: red, green" },
    { "--name \xff", "--name must be valid UTF-8" },
    { "--word a --word b --word c", "--word must have at most 2 items" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = NULL;

      g_assert_null (parse_options (cases[i][0], &error));
      g_assert_true (error->domain
                     == (strstr (cases[i][1], ": ") == strchr (cases[i][1], ' ') - 1
                             ? G_OPTION_ERROR
                             : INF_ERROR));
      if (!g_str_has_prefix (error->message, cases[i][1]))
        g_test_fail_printf ("%s: %s", cases[i][0], error->message);
    }
}

static void
test_option_help (void)
{
  g_auto (InfRecordOptions) options = { &settings_type };
  g_autoptr (GString) help = g_string_new (NULL);

  for (const GOptionEntry *entry = inf_record_options_get_entries (&options); entry->long_name;
       entry++)
    g_string_append_printf (help, "%s %s: %s\n", entry->long_name, entry->arg_description ?: "-",
                            entry->description);
  g_assert_cmpstr (help->str, ==,
                   "fast yes|no: Hurry (default: no)\n"
                   "quiet -: Be quiet\n"
                   "slots N: Use N slots (default: all)\n"
                   "grace DURATION: Wait (default: 30s)\n"
                   "color red|green: Paint (default: red)\n"
                   "rate SIZE: Limit (default: 10M)\n"
                   "limit DURATION: Stop (default: 0)\n"
                   "price CREDITS: Charge (default: 1)\n"
                   "name TEXT: Name it (default: none)\n"
                   "word TEXT: Add a word; may be repeated (default: none)\n"
                   "host TEXT: Use hosts (default: none)\n");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/record/key-file/round-trip", test_key_file_round_trip);
  g_test_add_func ("/record/key-file/defaults", test_key_file_defaults);
  g_test_add_func ("/record/key-file/errors", test_key_file_errors);
  g_test_add_func ("/record/options/values", test_options);
  g_test_add_func ("/record/options/errors", test_option_errors);
  g_test_add_func ("/record/options/help", test_option_help);
  return g_test_run ();
}
