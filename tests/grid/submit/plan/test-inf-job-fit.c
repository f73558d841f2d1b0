#include "grid/submit/plan/inf-job-fit.h"

#define GIB ((guint64)1 << 30)

static const InfCause shortage = { INF_CAUSE_TOO_FEW_HOSTS, .requested = 1 };

typedef struct
{
  InfPlanCandidate hosts[2];
} Grid;

/* elm has 8 cores and 16 GiB, and ash has 4 cores and 8 GiB. */
static Grid
make_grid (void)
{
  Grid grid = { {
      { .name = "elm", .slots_total = 8, .memory_bytes = 16 * GIB },
      { .name = "ash", .slots_total = 4, .memory_bytes = 8 * GIB },
  } };

  for (guint i = 0; i < G_N_ELEMENTS (grid.hosts); i++)
    {
      grid.hosts[i].id.bytes[0] = i + 1;
      grid.hosts[i].is_alive = TRUE;
      grid.hosts[i].is_hosting = TRUE;
    }
  return grid;
}

static void
apply (InfJobSpec *spec, GVariant *settings)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (settings);

  for (gsize i = 0; i < g_variant_n_children (owned); i++)
    {
      g_autoptr (GVariant) value = NULL;
      const char *key;

      g_variant_get_child (owned, i, "{&sv}", &key, &value);
      g_assert_true (
          inf_field_set (inf_record_find_field (&inf_job_spec_type, key), spec, value, NULL));
    }
}

static InfJobSpec *
parse_spec (const char *text)
{
  InfJobSpec *spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/true");

  apply (spec, g_variant_new_parsed (text));
  return spec;
}

static InfCause *
explain (const Grid *grid, const InfJobSpec *spec)
{
  const InfPlanRequest request = { .nodes = spec->nodes };
  g_autoptr (InfCause) copy = inf_cause_copy (&shortage);

  return inf_job_fit_explain (spec, &request, grid->hosts, G_N_ELEMENTS (grid->hosts), copy);
}

/* Also checks that the job fits with the settings. */
static void
check (const Grid *grid, const char *text, const char *message, const char *settings)
{
  g_autoptr (InfJobSpec) spec = parse_spec (text);
  g_autoptr (InfJobSpec) expected = parse_spec (text);
  g_autoptr (InfCause) cause = explain (grid, spec);
  g_autofree char *explained = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  g_autoptr (InfRemedy) remedy = inf_cause_dup_remedy (cause);

  g_test_message ("%s: %s", text, explained);
  g_assert_true (g_pattern_match_simple (message, explained));
  apply (spec, remedy->settings);
  apply (expected, g_variant_new_parsed (settings));
  g_autoptr (GVariant) found = g_variant_ref_sink (inf_job_spec_to_dictionary (spec));
  g_autoptr (GVariant) wanted = g_variant_ref_sink (inf_job_spec_to_dictionary (expected));
  g_assert_cmpvariant (found, wanted);
  g_autoptr (InfCause) remaining = explain (grid, spec);
  g_assert_null (remaining);
}

static void
test_all_resources_at_once (void)
{
  Grid grid = make_grid ();

  check (&grid,
         "{'nodes': <@u 0>, 'slots': <@u 0>, 'ranks': <@u 1>, 'cpus-per-rank': <@u 32>,"
         " 'memory-bytes': <@t 137438953472>}",
         "the job is too large *: 32 cores per process requested, at most 8 possible; 128 GiB of "
         "memory per host requested, at most 16 GiB possible",
         "{'cpus-per-rank': <@u 8>, 'memory-bytes': <@t 17179869184>}");
  check (&grid, "{'nodes': <@u 4>, 'slots': <@u 64>, 'cpus-per-rank': <@u 2>}",
         "*: 4 hosts requested, at most 2 possible; 64 cores per host requested, at most 4 *",
         "{'nodes': <@u 2>, 'slots': <@u 4>}");
}

static void
test_amounts_that_fit_are_kept (void)
{
  Grid grid = make_grid ();

  check (&grid, "{'nodes': <@u 2>, 'slots': <@u 16>, 'cpus-per-rank': <@u 16>}",
         "*: 16 cores per process requested, at most 4 possible",
         "{'slots': <@u 4>, 'cpus-per-rank': <@u 4>}");
  check (&grid, "{'nodes': <@u 1>, 'slots': <@u 4>, 'memory-per-slot-bytes': <@t 8589934592>}",
         "*: 8 GiB of memory per core requested, at most 4 GiB possible",
         "{'memory-bytes': <@t 17179869184>}");
}

static void
test_too_few_hosts_keeps_its_code (void)
{
  Grid grid = make_grid ();

  check (&grid, "{'nodes': <@u 0>, 'slots': <@u 0>, 'ranks': <@u 64>}",
         "not enough hosts: *; 64 cores requested, at most 12 possible", "{'ranks': <@u 12>}");
}

static void
test_absent_host_counts (void)
{
  g_autoptr (InfJobSpec) spec = parse_spec ("{'nodes': <@u 1>, 'slots': <@u 8>}");
  Grid grid = make_grid ();

  grid.hosts[0].is_alive = FALSE;
  grid.hosts[0].is_hosting = FALSE;
  g_autoptr (InfCause) cause = explain (&grid, spec);
  g_assert_null (cause);
  /* The settings are for the host that is there. */
  check (&grid, "{'nodes': <@u 1>, 'slots': <@u 9>}", "*at most 8 possible", "{'slots': <@u 4>}");
}

static void
test_no_size_helps (void)
{
  g_autoptr (InfJobSpec) spec = parse_spec ("{'nodes': <@u 1>, 'slots': <@u 64>}");
  const InfPlanRequest request = { .nodes = 1, .internet = "example.org" };
  Grid grid = make_grid ();
  g_autoptr (InfCause) cause
      = inf_job_fit_explain (spec, &request, grid.hosts, G_N_ELEMENTS (grid.hosts), &shortage);

  g_assert_null (cause);
}

static void
test_time_limit (void)
{
  const InfPeerInfo info = { .max_time_s = 1800 };
  Grid grid = make_grid ();

  grid.hosts[0].info = &info;
  grid.hosts[1].info = &info;
  check (&grid, "{'nodes': <@u 2>, 'slots': <@u 1>}",
         "*: time limit of 1h00m requested, at most 30 min possible",
         "{'time-limit-us': <@t 1800000000>}");
}

static void
test_missing_gpus (void)
{
  Grid grid = make_grid ();

  check (&grid, "{'nodes': <@u 1>, 'slots': <@u 16>, 'gpus': <@u 2>}",
         "no host shares a suitable GPU; 16 cores per host requested, at most 8 possible",
         "{'slots': <@u 8>, 'gpus': <@u 0>, 'ignore-gpus': <true>}");
}

static void
test_script_must_be_edited (void)
{
  g_autoptr (InfJobSpec) spec
      = parse_spec ("{'nodes': <@u 1>, 'slots': <@u 64>, 'step-slots': <@u 64>}");
  Grid grid = make_grid ();
  g_autoptr (InfCause) cause = explain (&grid, spec);
  g_autoptr (InfRemedy) remedy = inf_cause_dup_remedy (cause);

  g_assert_true (inf_cause_is (cause->then->then, INF_CAUSE_EXCESS_STEP));
  g_assert_cmpint (remedy->code, ==, INF_REMEDY_SMALLER_JOB);
  g_assert_false (inf_remedy_has_settings (remedy));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-fit/all-resources-at-once", test_all_resources_at_once);
  g_test_add_func ("/job-fit/amounts-that-fit-are-kept", test_amounts_that_fit_are_kept);
  g_test_add_func ("/job-fit/too-few-hosts-keeps-its-code", test_too_few_hosts_keeps_its_code);
  g_test_add_func ("/job-fit/absent-host-counts", test_absent_host_counts);
  g_test_add_func ("/job-fit/no-size-helps", test_no_size_helps);
  g_test_add_func ("/job-fit/time-limit", test_time_limit);
  g_test_add_func ("/job-fit/missing-gpus", test_missing_gpus);
  g_test_add_func ("/job-fit/script-must-be-edited", test_script_must_be_edited);
  return g_test_run ();
}
