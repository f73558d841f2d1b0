#include "grid/submit/job/inf-script-changes.h"

#include "common/inf-tree.h"
#include "grid/submit/job/inf-defaults.h"
#include "libinfinity/spec/inf-job-script.h"

typedef struct
{
  const char *before;
  const char *given; /* the user's own keys at submission */
  const char *now;
  const char *expected; /* a pattern for the new spec, or for the error */
  InfJobLimits limits;
} Case;

static char *dir;

static char *
write_script (const char *name, const char *lines)
{
  g_autofree char *text = g_strconcat ("#!/bin/sh\n", lines, "\n", NULL);
  char *path = g_build_filename (dir, name, NULL);

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  return path;
}

/* Returns: (transfer full): the spec of the retry as text, or the error message */
static char *
retry (const Case *test)
{
  g_autofree char *old_path = write_script ("old", test->before);
  g_autofree char *path = write_script ("job.sh", test->before);
  g_autofree char *keys
      = g_strdup_printf ("{'program': <%%s>%s%s}", *test->given ? ", " : "", test->given);
  g_autoptr (InfJobSpec) spec
      = inf_job_spec_from_dictionary (g_variant_new_parsed (keys, path), NULL);
  g_autoptr (GError) error = NULL;

  if (inf_job_script_apply (spec, path, NULL, &error))
    inf_job_spec_complete (spec, NULL, &error);
  g_assert_no_error (error);
  g_free (write_script ("job.sh", test->now));
  spec->time_limit_us = test->limits.time_limit_us ?: spec->time_limit_us;
  if (!inf_script_changes_apply (spec, old_path, &test->limits, &error))
    return g_strdup (error->message);
  g_autoptr (GVariant) dictionary = g_variant_ref_sink (inf_job_spec_to_dictionary (spec));
  return g_variant_print (dictionary, FALSE);
}

static void
assert_cases (const Case *cases, guint n_cases)
{
  for (guint i = 0; i < n_cases; i++)
    {
      g_autofree char *result = retry (&cases[i]);

      if (!g_pattern_match_simple (cases[i].expected, result))
        g_test_fail_printf ("%s: expected “%s”, got: %s", cases[i].now, cases[i].expected, result);
    }
}

static void
test_changes_apply (void)
{
  static const Case cases[] = {
    { "#SBATCH -t 1", "", "#SBATCH -t 2", "*'time-limit-us': <uint64 120000000>*" },
    { "#SBATCH -t 1", "", "#SBATCH -n 1", "*'time-limit-us': <uint64 3600000000>*" },
    { "#SBATCH --mem 1G", "", "#SBATCH --mem-per-cpu 2G",
      "*'memory-bytes': <uint64 0>, 'memory-per-slot-bytes': <uint64 2147483648>*" },
    { "#SBATCH -n 8\nsrun -n 8 a", "", "#SBATCH -n 4\nsrun -n 4 a",
      "*'ranks': <uint32 4>*'step-slots': <uint32 4>*" },
    { "#SBATCH -N 1", "", "#SBATCH -N 2 --ntasks-per-node 3",
      "*'nodes': <uint32 2>, 'slots': <uint32 3>*" },
    { "#SBATCH -n 1", "", "#SBATCH --gres gpu:a100:1 -o log",
      "*'gpus': <uint32 1>*'a100'*'output-file': <'log'>*" },
    { "#SBATCH --gres gpu:a100:1 -o log --signal USR1", "", "#SBATCH -n 1", "*'batch': <true>}" },
    { "#SBATCH -p a", "", "#SBATCH -p b", "{*" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_user_overrides (void)
{
  static const Case cases[] = {
    { "#SBATCH -n 2 -t 1", "'ranks': <uint32 3>", "#SBATCH -n 2 -t 2",
      "*'ranks': <uint32 3>*<uint64 120000000>*" },
    { "#SBATCH -a 1-N\n#SBATCH -t 1", "'array': <'7'>", "#SBATCH -a 1-N\n#SBATCH -t 2",
      "*<uint64 120000000>*'array': <'7'>*" },
    { "#SBATCH -t 1", "", "#SBATCH -t 2", "*'time-limit-us': <uint64 9000000>*", { 9000000 } },
    { "#SBATCH -n 2", "'ranks': <uint32 3>", "#SBATCH -n 3", "*'ranks': <uint32 3>*" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_other_changes_are_refused (void)
{
  static const Case cases[] = {
    { "#SBATCH -a 1-3", "", "#SBATCH -a 1-4", "*another 'array'*infinity submit job.sh*" },
    { "#SBATCH -n 1", "", "#INFINITY --internet", "*another 'internet'*" },
    { "#SBATCH -n 1", "", "#INFINITY --input old=new", "*another 'input'*" },
    { "#SBATCH -n 1", "", "#SBATCH -x elm", "*another 'exclude'*" },
    { "#SBATCH -n 2", "'ranks': <uint32 3>", "#SBATCH -n 4", "*size, which you had chosen*" },
    { "#SBATCH -t 1", "'time-limit-us': <uint64 5000000>", "#SBATCH -t 2",
      "*retry with --time-limit" },
    { "#SBATCH -t 1", "", "#SBATCH –t 2", "*line 2 has the character U+2013*" },
    { "#SBATCH -t 1", "", "#SBATCH -t 1\ntrue\r", "*Windows line endings*" },
    { "#SBATCH -n 1", "", "#SBATCH -n 1\nsrun -n 2 a", "*tasks for 2 slots*" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  dir = g_dir_make_tmp ("inf-script-XXXXXX", NULL);
  g_test_add_func ("/script-changes/changes-apply", test_changes_apply);
  g_test_add_func ("/script-changes/user-overrides", test_user_overrides);
  g_test_add_func ("/script-changes/other-changes-are-refused", test_other_changes_are_refused);
  int status = g_test_run ();
  inf_tree_remove (dir, NULL);
  g_free (dir);
  return status;
}
