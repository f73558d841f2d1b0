#include "common/inf-slurm-options.h"

#include "libinfinity/spec/inf-directives.h"

#include <string.h>

/* Gives the same directives to `infinity submit` and to the reader of a workflow's sbatch. */

/* A valid value for each option that is supported somewhere, and needs another one than "1". */
static const char *const samples[][2] = {
  { "signal", "B:USR1@60" },
  { "chdir", "." },
  { "export", "ALL" },
  { "open-mode", "append" },
  { "gpus", "0" },
  { "dependency", "afterok:1" },
  { "gres", "none" },
  { "gpus-per-node", "0" },
  { "gpus-per-socket", "0" },
  { "gpus-per-task", "0" },
  { "ntasks-per-gpu", "1" },
  { "tres-per-task", "gres/gpu=0" },
  { "cpus-per-gpu", "1 -G1" },
  { "mem-per-gpu", "1G -G1" },
};

static const char *
find_sample (const InfSlurmSpelling *spelling)
{
  if (spelling->syntax != INF_SLURM_VALUE)
    return "";
  for (guint i = 0; i < G_N_ELEMENTS (samples); i++)
    if (g_str_equal (samples[i][0], spelling->name))
      return samples[i][1];
  return "1";
}

static InfSlurmSupport
submit (const char *script)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/job/job.sh");
  g_autoptr (GPtrArray) notices = inf_record_list_new ();

  spec->has_slots = FALSE;
  if (!inf_directives_apply (spec, script, "job.sh", notices, NULL))
    return INF_SLURM_REFUSED;
  return notices->len > 0 ? INF_SLURM_IGNORED : INF_SLURM_SUPPORTED;
}

static InfSlurmSupport
queue_step (const char *script)
{
  InfDirectiveLines lines = { .rest = script };
  InfSlurmReader reader = { .context = INF_SLURM_IN_STEP };

  g_assert_cmpint (inf_directive_lines_next (&lines), ==, INF_DIRECTIVE_SBATCH);
  g_autofree char **words = inf_directive_lines_split (&lines);
  if (!inf_slurm_read_directive (&reader, words))
    return INF_SLURM_REFUSED;
  return reader.n_ignored > 0 ? INF_SLURM_IGNORED : INF_SLURM_SUPPORTED;
}

static void
assert_answers (const char *directive, InfSlurmSupport in_job, InfSlurmSupport in_step)
{
  g_autofree char *script = g_strdup_printf ("#!/bin/sh\n#SBATCH %s\ntrue\n", directive);

  if (submit (script) != in_job)
    g_test_fail_printf ("submit gives another answer to '%s'", directive);
  if (queue_step (script) != in_step)
    g_test_fail_printf ("sbatch gives another answer to '%s'", directive);
}

static void
assert_spelling (const InfSlurmOption *option, const char *dashes, const char *name)
{
  g_autofree char *directive
      = g_strdup_printf ("%s%s %s", dashes, name, find_sample (&option->spelling));

  assert_answers (directive, option->support[INF_SLURM_IN_JOB], option->support[INF_SLURM_IN_STEP]);
}

/* This also fails if two rows have the same name or letter. */
static void
test_every_option (void)
{
  for (const InfSlurmOption *option = inf_slurm_options; option->spelling.name; option++)
    {
      const InfSlurmSpelling *spelling = &option->spelling;

      if (option->support[INF_SLURM_IN_JOB] == INF_SLURM_ABSENT)
        continue;
      assert_spelling (option, "--", spelling->name);
      if (spelling->alias)
        assert_spelling (option, "--", spelling->alias);
      if (spelling->letter)
        assert_spelling (option, "-", (char[]){ spelling->letter, '\0' });
    }
}

static void
test_supported_options_have_parsers (void)
{
  for (const InfSlurmOption *option = inf_slurm_options; option->spelling.name; option++)
    for (int context = 0; context < INF_SLURM_N_CONTEXTS; context++)
      if (option->support[context] == INF_SLURM_SUPPORTED && !option->parse)
        g_test_fail_printf ("--%s has no parser", option->spelling.name);
}

static void
test_same_answers_to_values (void)
{
  static const struct
  {
    const char *directive;
    InfSlurmSupport answer;
  } cases[] = {
    { "--mem=1.5G", INF_SLURM_SUPPORTED },
    { "--mem-per-cpu=2GiB", INF_SLURM_SUPPORTED },
    { "--mem=0G", INF_SLURM_IGNORED },
    { "--mem=1X", INF_SLURM_REFUSED },
    { "--time=1h30m", INF_SLURM_SUPPORTED },
    { "--time=1:2:3:4", INF_SLURM_REFUSED },
    { "--gres=gpu:0", INF_SLURM_SUPPORTED },
    { "--gres=gpu", INF_SLURM_SUPPORTED },
    { "--gres=gpu:a100", INF_SLURM_SUPPORTED },
    { "--gres=gpu:0,tmp:1G", INF_SLURM_REFUSED },
    { "-G2", INF_SLURM_SUPPORTED },
    { "--distribution=cyclic", INF_SLURM_IGNORED },
    { "--signal=10", INF_SLURM_SUPPORTED },
    { "--signal=sigterm@0", INF_SLURM_SUPPORTED },
    { "--signal=USR1@", INF_SLURM_REFUSED },
    { "--dependency= --exclude=", INF_SLURM_SUPPORTED },
    { "-w node[1-2]", INF_SLURM_REFUSED },
    { "-N 3-2", INF_SLURM_REFUSED },
    { "--cpus-per-t=2 -n2", INF_SLURM_SUPPORTED },
    { "--cpus=2", INF_SLURM_REFUSED },
    { "-Ovn2", INF_SLURM_IGNORED },
    { "--contiguous=yes", INF_SLURM_REFUSED },
    { "-n 1 --", INF_SLURM_REFUSED },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    assert_answers (cases[i].directive, cases[i].answer, cases[i].answer);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/slurm-options/every-option", test_every_option);
  g_test_add_func ("/slurm-options/parsers", test_supported_options_have_parsers);
  g_test_add_func ("/slurm-options/same-answers-to-values", test_same_answers_to_values);
  return g_test_run ();
}
