#include "client-app/jobs/inf-job-cause.h"

static void
check (const char *cause, const char *expected)
{
  g_autoptr (GVariant) parsed = g_variant_ref_sink (g_variant_new_parsed (cause));
  g_autofree char *text = inf_job_cause_describe (parsed);

  g_assert_cmpstr (text, ==, expected);
}

static void
test_hosts (void)
{
  check (
      "{'code': <'too-few-hosts'>, 'found': <@u 1>, 'requested': <@u 4>, 'unusable': <["
      "('elm', {'code': <'not-hosting'>}),"
      " ('fir', {'code': <'too-few-slots'>, 'free': <@u 1>, 'total': <@u 8>, 'requested': <@u 2>}),"
      " ('yew', {'code': <'of-tomorrow'>})]>, 'unusable-more': <@u 2>}",
      "1 of 4 requested nodes are available (elm is not accepting jobs; fir has 1 of 8 slots"
      " free, but the job needs 2; yew is unavailable; and 2 more).");
  check ("{'code': <'too-few-hosts'>, 'found': <@u 0>, 'requested': <@u 1>,"
         " 'unusable': <[('elm', {'code': <'too-expensive'>, 'price': <@t 2000>,"
         " 'max-price': <@t 1000>}), ('fir', {'code': <'too-little-memory'>,"
         " 'bytes': <@t 1073741824>, 'requested': <@t 2147483648>}), ('yew',"
         " {'code': <'wrong-architecture'>, 'arch': <'aarch64'>, 'needed': <'x86_64'>})]>}",
         "0 of 1 requested node is available (elm costs 0.002 credits per second, but the maximum"
         " price is 0.001 credits per second; fir has 1.0\u00a0GiB of memory, but the job needs"
         " 2.0\u00a0GiB; yew has architecture aarch64, but the job needs x86_64).");
  check ("{'code': <'too-few-hosts'>, 'found': <@u 0>, 'requested': <@u 2>}",
         "0 of 2 requested nodes are available.");
  check ("{'code': <'too-few-credits'>, 'free': <@t 1000000>, 'needed': <@t 2500000>}",
         "You have 1 credits available, but the job needs 2.5 to start.");
  check ("{'code': <'awaiting-approval'>, 'hosts': <['elm', 'fir']>}",
         "Waiting for the owners of elm, fir to accept the job.");
  check ("{'code': <'cannot-launch'>, 'detail': <'open-mpi: missing'>}",
         "This node cannot launch jobs. Details: open-mpi: missing");
}

static void
test_losses (void)
{
  check ("{'code': <'host-died'>, 'host': <'elm'>, 'phase': <'running'>, 'detail': <''>}",
         "elm went offline while the program was running.");
  check ("{'code': <'link-lost'>, 'host': <'elm'>, 'phase': <'settling'>}",
         "The connection to elm was lost before its output files were downloaded.");
  check ("{'code': <'host-stopped'>, 'host': <'elm'>, 'phase': <'staging'>,"
         " 'detail': <'its owner'>}",
         "elm stopped the job while input files were being sent. Details: its owner");
  check ("{'code': <'host-stopped'>, 'host': <'elm'>, 'phase': <'collecting'>}",
         "elm stopped the job.");
  check ("{'code': <'approval-declined'>, 'host': <'elm'>}", "The owner of elm declined the job.");
  check ("{'code': <'approval-expired'>, 'host': <'elm'>}",
         "The owner of elm did not accept the job in time.");
  check ("{'code': <'host-refused'>, 'host': <'elm'>, 'detail': <'too busy'>}",
         "elm refused the job. Details: too busy");
  check ("{'code': <'launching-timeout'>}", "The program did not start in time.");
  check ("{'code': <'staging-failed'>, 'host': <''>}", "The input files could not be read.");
}

static void
test_exits (void)
{
  check ("{'code': <'exited'>, 'status': <7>, 'detail': <'no luck'>}",
         "The program exited with status 7. Details: no luck");
  check ("{'code': <'killed'>, 'signal': <9>, 'detail': <''>}",
         "The program was terminated by signal 9.");
  check ("{'code': <'bad-data'>, 'status': <65>}", "The program rejected its input.");
  check ("{'code': <'time-limit'>, 'us': <@t 3600000000>}",
         "The job reached its time limit of 1 hour.");
}

static void
test_combined_causes (void)
{
  check ("{'code': <'no-other-hosts'>, 'first': <{'code': <'host-died'>, 'host': <'elm'>,"
         " 'phase': <'running'>}>, 'then': <{'code': <'too-few-hosts'>, 'found': <@u 1>,"
         " 'requested': <@u 2>}>}",
         "elm went offline while the program was running. There were not enough other nodes to "
         "retry: 1 of 2"
         " requested nodes are available.");
  check ("{'code': <'no-other-hosts'>, 'first': <{'code': <'of-tomorrow'>}>,"
         " 'then': <{'code': <'restarted'>}>}",
         NULL);
}

/* An unknown cause has no text, so the app shows infinityd's message instead. */
static void
test_unknown_cause (void)
{
  g_autoptr (GVariant) deep = g_variant_ref_sink (g_variant_new_parsed ("{'code': <'restarted'>}"));

  g_assert_null (inf_job_cause_describe (NULL));
  check ("@a{sv} {}", NULL);
  check ("{'code': <'of-tomorrow'>, 'detail': <'x'>}", NULL);
  check ("{'code': <7>}", NULL);
  for (guint i = 0; i < 10; i++)
    {
      GVariant *outer = g_variant_new_parsed (
          "{'code': <'no-other-hosts'>, 'first': <%@a{sv}>, 'then': <%@a{sv}>}", deep, deep);
      g_variant_unref (deep);
      deep = g_variant_ref_sink (outer);
    }
  g_assert_null (inf_job_cause_describe (deep));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-cause/hosts", test_hosts);
  g_test_add_func ("/job-cause/losses", test_losses);
  g_test_add_func ("/job-cause/exits", test_exits);
  g_test_add_func ("/job-cause/combined-causes", test_combined_causes);
  g_test_add_func ("/job-cause/unknown-cause", test_unknown_cause);
  return g_test_run ();
}
