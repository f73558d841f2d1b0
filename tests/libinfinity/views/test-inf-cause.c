#include "libinfinity/views/inf-cause-code.h"

#include <string.h>

static InfCause *
parse (const char *text)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (g_variant_new_parsed (text));

  return inf_cause_from_variant (value);
}

static void
check_style (const char *text, InfCauseStyle style, const char *expected)
{
  g_autoptr (InfCause) cause = parse (text);
  g_autofree char *explanation = inf_cause_explain (cause, style);

  g_assert_cmpstr (explanation, ==, expected);
}

static void
check (const char *text, const char *expected)
{
  check_style (text, INF_CAUSE_STYLE_SENTENCE, expected);
}

static void
test_hosts (void)
{
  check_style (
      "{'code': <'too-few-hosts'>, 'found': <@u 1>, 'requested': <@u 4>, 'unusable': <["
      "('elm', {'code': <'not-hosting'>}), ('fir', {'code': <'too-few-slots'>, 'free': <@u 1>,"
      " 'total': <@u 8>, 'requested': <@u 2>})]>, 'unusable-more': <@u 2>}",
      INF_CAUSE_STYLE_DETAILED,
      "not enough hosts: 1 of 4 available (elm: not accepting jobs; fir: 1 of 8 cores free,"
      " 2 needed; and 2 more)");
  check_style (
      "{'code': <'too-few-hosts'>, 'found': <@u 0>, 'requested': <@u 1>,"
      " 'unusable': <[('elm', {'code': <'too-expensive'>, 'price': <@t 2000>,"
      " 'max-price': <@t 1000>}), ('fir', {'code': <'too-little-memory'>,"
      " 'bytes': <@t 1073741824>, 'requested': <@t 2147483648>}), ('yew',"
      " {'code': <'wrong-architecture'>, 'arch': <''>, 'needed': <'x86_64'>})]>}",
      INF_CAUSE_STYLE_DETAILED,
      "not enough hosts: 0 of 1 available (elm: costs 0.002 per second, your limit is 0.001;"
      " fir: 1 GiB of memory, 2 GiB needed; yew: architecture is unknown, x86_64 needed)");
  check_style (
      "{'code': <'too-few-hosts'>, 'found': <@u 0>, 'requested': <@u 1>, 'unusable': <["
      "('a', {'code': <'offline'>}), ('b', {'code': <'offline'>}), ('c', {'code': <'offline'>}),"
      " ('d', {'code': <'offline'>})]>, 'unusable-more': <@u 96>}",
      INF_CAUSE_STYLE_DETAILED,
      "not enough hosts: 0 of 1 available (a: offline; b: offline; c: offline; and 97 more)");
  check ("{'code': <'no-gpus'>, 'found': <@u 0>, 'requested': <@u 1>}",
         "No host shares a suitable GPU.");
  check ("{'code': <'no-gpus'>, 'found': <@u 1>, 'requested': <@u 2>}",
         "No host shares enough suitable GPUs: at most 1, 2 needed.");
  check ("{'code': <'too-few-credits'>, 'free': <@t 1000000>, 'needed': <@t 2500000>,"
         " 'price': <@t 250000>}",
         "Not enough credits: 1 available, 2.5 needed to start (0.25 per second).");
  check ("{'code': <'cannot-launch'>, 'detail': <'open-mpi: missing'>}",
         "This node cannot launch jobs: open-mpi: missing.");
}

static void
test_losses (void)
{
  check ("{'code': <'host-died'>, 'host': <'elm'>, 'phase': <'running'>, 'detail': <''>}",
         "Host elm died while the program was running.");
  check ("{'code': <'link-lost'>, 'host': <'elm'>, 'phase': <'settling'>}",
         "Lost the connection to host elm before its output files were downloaded.");
  check ("{'code': <'host-stopped'>, 'host': <'elm'>, 'phase': <'staging'>, 'detail': <'paused'>}",
         "Host elm stopped the job while transferring the input files (paused).");
  check ("{'code': <'host-stopped'>, 'host': <'elm'>, 'phase': <'collecting'>}",
         "Host elm stopped the job.");
  check ("{'code': <'host-refused'>, 'host': <'{detail}'>, 'detail': <'too\\nbusy'>}",
         "Cannot get cores from {detail}: too busy.");
  check ("{'code': <'launching-timeout'>}", "Timed out starting the program.");
  check ("{'code': <'staging-failed'>, 'host': <''>}", "Cannot send the job's files.");
  check_style (
      "{'code': <'awaiting-job'>, 'other': <'a-1'>, 'detail': <'reading the input files'>}",
      INF_CAUSE_STYLE_MESSAGE, "reading the input files");
}

static void
test_exits (void)
{
  check ("{'code': <'exited'>, 'status': <7>, 'detail': <'no luck!'>}",
         "The program exited with status 7: no luck!");
  check ("{'code': <'exited'>, 'status': <1>, 'error-line': <'no mesh'>}",
         "The program exited with status 1: no mesh.");
  check (
      "{'code': <'exited'>, 'status': <1>, 'detail': <'rank 1 failed'>, 'error-line': <'no mesh'>}",
      "The program exited with status 1 (rank 1 failed): no mesh.");
  check ("{'code': <'exited'>, 'status': <1>, 'last-file': <'simula.rout'>}",
         "The program exited with status 1; it last wrote simula.rout.");
  check ("{'code': <'killed'>, 'signal': <9>, 'detail': <''>}",
         "The program was killed by signal 9 (Killed).");
  check ("{'code': <'bad-data'>, 'status': <65>}",
         "The program rejected its input (exit status 65).");
  check ("{'code': <'time-limit'>, 'us': <@t 3600000000>}", "Time limit of 1 h exceeded.");
}

static void
test_styles (void)
{
  static const char both[]
      = "{'code': <'no-other-hosts'>, 'first': <{'code': <'host-died'>, 'host': <'elm'>,"
        " 'phase': <'running'>, 'detail': <'it restarted'>}>, 'then': <{'code': <'too-few-hosts'>,"
        " 'found': <@u 1>, 'requested': <@u 2>, 'try': <'nodes'>, 'value': <@t 1>}>}";

  check_style (both, INF_CAUSE_STYLE_MESSAGE,
               "host elm died while the program was running (it restarted); cannot use other"
               " hosts: not enough hosts: 1 of 2 available");
  check_style (both, INF_CAUSE_STYLE_SENTENCE,
               "Host elm died while the program was running (it restarted); cannot use other"
               " hosts: not enough hosts: 1 of 2 available.");
  check_style (both, INF_CAUSE_STYLE_SUMMARY,
               "Host elm died while the program was running; cannot use other hosts: not"
               " enough hosts: 1 of 2 available.");
}

/* Also shows that a cause can be explained without most of its fields. */
static void
test_every_code_has_a_text (void)
{
  for (InfCauseCode code = INF_CAUSE_NONE + 1; code < INF_N_CAUSES; code++)
    {
      InfCause restarted = { INF_CAUSE_RESTARTED };
      g_autoptr (InfCause) cause = inf_cause_copy (
          &(InfCause){ code, .detail = "said", .text = "old", .first = &restarted });
      g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);

      g_assert_cmpint (cause->code, ==, code);
      g_assert_true (*text && !g_regex_match_simple ("{[a-z]", text, 0, 0));
    }
}

static void
check_remedy (const InfCause *unchecked, InfRemedyCode code, guint64 value)
{
  g_autoptr (InfCause) cause = inf_cause_copy (unchecked);
  g_autoptr (InfRemedy) remedy = inf_cause_dup_remedy (cause);

  g_assert_cmpstr (inf_remedy_names[remedy->code], ==, inf_remedy_names[code]);
  g_assert_cmpuint (remedy->value, ==, value);
}

/* Checks that each {name} of @template (nullable) is a field of @row. */
static void
check_template (const InfCauseRow *row, const char *template)
{
  g_auto (GStrv) parts = g_strsplit_set (template ?: "", "{}", -1);

  for (guint i = 1; i < g_strv_length (parts); i += 2)
    {
      bool is_known
          = g_strv_contains ((const char *[]){ "", "count", "file", "phase", NULL }, parts[i]);

      for (const InfCauseField *field = row->fields; *field != CODE; field++)
        is_known |= g_str_equal (parts[i], inf_cause_fields[*field].name);
      if (!is_known)
        g_test_fail_printf ("%s has no field '%s'", row->name, parts[i]);
    }
}

static void
test_rows_are_consistent (void)
{
  g_autoptr (GHashTable) names = g_hash_table_new (g_str_hash, g_str_equal);

  for (InfCauseCode code = INF_CAUSE_NONE + 1; code < INF_N_CAUSES; code++)
    {
      const InfCauseRow *row = &inf_cause_rows[code];

      g_assert_true (g_hash_table_add (names, (char *)row->name));
      g_assert_cmpint (row->fields[G_N_ELEMENTS (row->fields) - 1], ==, CODE);
      /* The apps never name an option. */
      g_assert_null (strstr (row->text, " --"));
      check_template (row, row->text);
      check_template (row, row->plural);
      check_template (row, row->alternative);
      check_template (row, row->shell_remedy);
    }
}

static void
test_notice_is_worded_for_each_screen (void)
{
  static const char dropped[] = "{'code': <'host-dropped'>, 'host': <'elm; rm x'>}";

  check_style (dropped, INF_CAUSE_STYLE_TERMINAL,
               "Warning: elm; rm x failed every task, so its tasks ran again on other hosts.\n"
               "hint: to avoid it, use --exclude 'elm; rm x'");
  check (dropped, "elm; rm x failed every task, so its tasks ran again on other hosts.");
  check_style ("{'code': <'missed-paths'>, 'paths': <['a\\nhint: b']>}", INF_CAUSE_STYLE_TERMINAL,
               "The job looked for a\\x0ahint: b, which was not sent.");
  check ("{'code': <'missed-paths'>, 'paths': <['a']>, 'paths-more': <@u 7>}",
         "The job looked for a and 7 more, which were not sent.");
}

static void
test_host_sends_only_listed_codes_and_fields (void)
{
  typedef struct
  {
    InfCause *cause;
  } Message;
  static const InfField field = { "cause", INF_HOST_CAUSE (Message, cause) };
  g_autoptr (GVariant) unlisted = g_variant_ref_sink (
      g_variant_new_parsed ("{'code': <'stored-text'>, 'text': <'Run this.'>}"));
  g_autoptr (GVariant) padded = g_variant_ref_sink (g_variant_new_parsed (
      "{'code': <'checkpoint-keeps-changing'>, 'severity': <'error'>, 'try': <'send-files'>,"
      " 'program': <'/etc/shadow'>, 'detail': <'x'>, 'then': <{'code': <'restarted'>}>}"));
  g_autoptr (InfCause) plain = inf_cause_copy (&(InfCause){ INF_CAUSE_CHECKPOINT_KEEPS_CHANGING });
  Message message = {};

  g_assert_false (inf_field_set (&field, &message, unlisted, NULL));
  g_assert_true (inf_field_set (&field, &message, padded, NULL));
  g_assert_true (inf_cause_equal (message.cause, plain));
  inf_record_unref (message.cause);
}

static void
test_cause_of_a_host_can_be_passed_on (void)
{
  g_autofree char *controls = g_strnfill (2800, '\1');
  g_autoptr (GString) deep = g_string_new ("{'code': <'disk-full'>}");

  for (guint i = 0; i < 7; i++)
    {
      g_string_prepend (deep, "{'code': <'other-host-stopped'>, 'other': <'elm'>, 'because': <");
      g_string_append (deep, ">}");
    }
  g_autofree char *long_name
      = g_strdup_printf ("{'code': <'other-host-lost'>, 'other': <'%s'>}", controls);
  g_autofree char *long_path
      = g_strdup_printf ("{'code': <'checkpoint-files-open'>, 'paths': <['%s']>}", controls);
  const char *texts[] = { deep->str, long_name, long_path };

  for (gsize i = 0; i < G_N_ELEMENTS (texts); i++)
    {
      g_autoptr (InfCause) cause = inf_cause_from_host_text (texts[i]);
      InfCause stopped = { INF_CAUSE_OTHER_HOST_STOPPED, .other = "ash", .because = cause };
      g_autoptr (InfCause) wrapped
          = inf_cause_copy (&(InfCause){ INF_CAUSE_NO_OTHER_HOSTS, .first = &stopped });
      g_autofree char *text = inf_cause_to_text (&stopped);

      g_assert_nonnull (wrapped);
      g_assert_cmpuint (strlen (text), <, 3500);
      g_assert_null (strchr (cause->other, '\1'));
    }
}

static void
test_chain_has_one_remedy (void)
{
  InfCause died = { INF_CAUSE_HOST_DIED, .host = "elm" };
  InfCause busy = { INF_CAUSE_HOSTS_BUSY };
  InfCause too_few = { INF_CAUSE_TOO_FEW_HOSTS, .remedy = INF_REMEDY_NODES, .value = 1 };
  InfCause exited = { INF_CAUSE_EXITED, .status = 1 };
  InfCause memory = { INF_CAUSE_OUT_OF_MEMORY, .memory_bytes = 100 << 20 };
  InfCause task = { INF_CAUSE_TASK_FAILED, .other = "a-1_7", .first = &memory };

  check_remedy (NULL, INF_REMEDY_NONE, 0);
  check_remedy (&(InfCause){ INF_CAUSE_NO_OTHER_HOSTS, .first = &died, .then = &too_few },
                INF_REMEDY_NODES, 1);
  check_remedy (&(InfCause){ INF_CAUSE_NO_OTHER_HOSTS, .first = &died, .then = &busy },
                INF_REMEDY_REPEAT, 0);
  check_remedy (&(InfCause){ INF_CAUSE_HOST_DIED, .then = &exited }, INF_REMEDY_REPEAT, 0);
  check_remedy (&(InfCause){ INF_CAUSE_TASKS_FAILED, .then = &task }, INF_REMEDY_MEMORY, 200 << 20);
}

/* An unknown cause has no text, so the app shows infinityd's message instead. */
static void
test_unknown_cause (void)
{
  g_autoptr (GVariant) deep = g_variant_ref_sink (g_variant_new_parsed ("{'code': <'restarted'>}"));

  g_assert_null (inf_cause_from_variant (NULL));
  check ("@a{sv} {}", NULL);
  check ("{'code': <'of-tomorrow'>, 'detail': <'x'>}", NULL);
  check ("{'code': <7>}", NULL);
  check ("{'code': <'exited'>, 'status': <'seven'>}", NULL);
  check ("{'code': <'too-few-hosts'>, 'unusable': <[('yew', {'code': <'of-tomorrow'>})]>}", NULL);
  check ("{'code': <'no-other-hosts'>, 'first': <{'code': <'of-tomorrow'>}>,"
         " 'then': <{'code': <'restarted'>}>}",
         NULL);
  for (guint i = 0; i < 10; i++)
    {
      GVariant *outer = g_variant_new_parsed (
          "{'code': <'no-other-hosts'>, 'first': <%@a{sv}>, 'then': <%@a{sv}>}", deep, deep);
      g_variant_unref (deep);
      deep = g_variant_ref_sink (outer);
    }
  g_assert_null (inf_cause_from_variant (deep));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/cause/hosts", test_hosts);
  g_test_add_func ("/cause/losses", test_losses);
  g_test_add_func ("/cause/of-a-host-can-be-passed-on", test_cause_of_a_host_can_be_passed_on);
  g_test_add_func ("/cause/exits", test_exits);
  g_test_add_func ("/cause/styles", test_styles);
  g_test_add_func ("/cause/every-code-has-a-text", test_every_code_has_a_text);
  g_test_add_func ("/cause/rows", test_rows_are_consistent);
  g_test_add_func ("/cause/notice", test_notice_is_worded_for_each_screen);
  g_test_add_func ("/cause/from-host", test_host_sends_only_listed_codes_and_fields);
  g_test_add_func ("/cause/chain-has-one-remedy", test_chain_has_one_remedy);
  g_test_add_func ("/cause/unknown-cause", test_unknown_cause);
  return g_test_run ();
}
