#include "libinfinity/views/inf-standby-text.h"

typedef struct
{
  const char *view; /* in GVariant text */
  const char *text;
} Case;

static void
check_cases (char *(*format) (const InfStandbyView *view), const Case *cases, gsize n_cases)
{
  for (gsize i = 0; i < n_cases; i++)
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (GVariant) value = g_variant_ref_sink (g_variant_new_parsed (cases[i].view));
      g_autoptr (InfStandbyView) view
          = inf_record_from_variant (&inf_standby_view_type, value, &error);

      g_assert_no_error (error);
      g_autofree char *text = format (view);
      g_assert_cmpstr (text, ==, cases[i].text);
    }
}

static void
test_states (void)
{
  static const Case cases[] = {
    { "{'state': <'idle'>, 'name': <'elm'>}", NULL },
    { "{'state': <'ready'>, 'name': <'elm'>}", "You can switch off: elm takes over." },
    { "{'state': <'ready'>}", "You can switch off." },
    { "{'state': <'copying'>, 'name': <'elm'>, 'running': <@u 6>, 'waiting': <@u 5>}",
      "elm is getting a copy of your 11 jobs." },
    { "{'state': <'copying'>, 'name': <'elm'>, 'waiting': <@u 1>, 'left-bytes': <@t 12582912>}",
      "elm is getting a copy of your job (12 MiB left)." },
    { "{'state': <'copying'>, 'waiting': <@u 2>}",
      "Keep this node on until a standby has a copy of your 2 jobs." },
    { "{'state': <'returning'>, 'name': <'elm'>}",
      "This node is waiting for results from its standby, elm." },
    { "{'state': <'returning'>}", "This node is waiting for results from its standby." },
  };

  check_cases (inf_standby_text_format, cases, G_N_ELEMENTS (cases));
}

#define NEEDED(count, needs)                                                                       \
  "{'state': <'needed'>, 'need-count': <@u " #count ">, 'needs': <" needs ">}"

static void
test_needs_name_three_jobs (void)
{
  static const Case cases[] = {
    { NEEDED (1, "[('a', 'stdin')]"), "a needs this node: it reads standard input." },
    { NEEDED (2, "[('a', 'stdin'), ('b', 'stdin')]"),
      "2 jobs need this node (a and b): they read standard input." },
    { NEEDED (500, "[('a', 'standby-off'), ('b', 'standby-off'), ('c', 'standby-off'),"
                   " ('d', 'standby-off')]"),
      "500 jobs need this node (a, b, c and 497 more): you have turned off the standby." },
    { NEEDED (3, "[('a', 'dependency'), ('b', 'dependency'), ('c', 'answer')]"),
      "c needs this node: it waits for your answer. "
      "2 jobs need this node (a and 1 more): they wait for a job that needs this node." },
    { NEEDED (4, "[('a', 'stdin'), ('b', 'space'), ('c', 'answer'), ('d', 'dht')]"),
      "a needs this node: it reads standard input. "
      "b needs this node: the standby has no space for it. "
      "c needs this node: it waits for your answer. 1 more job needs this node." },
    { NEEDED (3, "[('a', 'stdin')]"),
      "a needs this node: it reads standard input. 2 more jobs need this node." },
    { NEEDED (0, "@a(ss) []"), "Some jobs need this node." },
  };

  check_cases (inf_standby_text_format, cases, G_N_ELEMENTS (cases));
}

static void
test_each_need_has_its_own_words (void)
{
  const InfField *reason = inf_record_find_field (&inf_standby_need_view_type, "reason");
  g_autoptr (GHashTable) seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; reason->names[i]; i++)
    {
      g_autoptr (GPtrArray) needs = inf_record_list_new ();
      char name[] = "a";
      const InfStandbyNeedView need = { .job = name, .reason = (InfStandbyNeed)i };
      const InfStandbyView view = { .state = INF_STANDBY_NEEDED, .needs = needs, .n_needs = 1 };

      inf_record_list_add (needs, &inf_standby_need_view_type, &need);
      gboolean is_new = g_hash_table_add (seen, inf_standby_text_format (&view));
      g_assert_true (is_new);
    }
}

static void
test_absence (void)
{
  static const Case cases[] = {
    { "{'state': <'ready'>}", NULL },
    { "{'away-done': <@u 1>}", "While you were away, 1 job finished." },
    { "{'away-done': <@u 10>, 'away-failed-count': <@u 1>, 'away-failed': <['night-7']>}",
      "While you were away, 10 jobs finished and 1 failed (night-7)." },
    { "{'away-failed-count': <@u 200>, 'away-failed': <['a', 'b', 'c', 'd']>}",
      "While you were away, 200 jobs failed (a, b, c and 197 more)." },
  };

  check_cases (inf_standby_text_format_absence, cases, G_N_ELEMENTS (cases));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/standby-text/states", test_states);
  g_test_add_func ("/standby-text/needs-name-three-jobs", test_needs_name_three_jobs);
  g_test_add_func ("/standby-text/each-need-has-its-own-words", test_each_need_has_its_own_words);
  g_test_add_func ("/standby-text/absence", test_absence);
  return g_test_run ();
}
