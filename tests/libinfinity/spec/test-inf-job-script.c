#include "libinfinity/spec/inf-job-script.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "libinfinity/views/inf-notices.h"

#include <string.h>
#include <unistd.h>

static char *dir;

static void
write_file (const char *name, const char *text)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
}

static gboolean
is_script (const char *lines)
{
  g_autofree char *text = g_strconcat ("#!/bin/bash\n", lines, "\n", NULL);
  g_autofree char *path = g_build_filename (dir, "job.sh", NULL);

  write_file ("job.sh", text);
  return inf_job_script_classify (path) == INF_SCRIPT_WITH_DIRECTIVES;
}

/* @given: the user's own keys
 * Returns: (transfer full): the resulting spec and the notice as text, or the error message */
static char *
apply (const char *lines, const char *given)
{
  g_autofree char *path = g_build_filename (dir, "job.sh", NULL);
  g_autoptr (GPtrArray) notices = inf_record_list_new ();
  g_autofree char *keys
      = g_strdup_printf ("{'program': <'%s'>%s%s}", path, *given ? ", " : "", given);
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (g_variant_new_parsed (keys), NULL);
  g_autoptr (GError) error = NULL;

  is_script (lines);
  if (!inf_job_script_apply (spec, path, notices, &error))
    {
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      return g_strdup (error->message);
    }
  g_autoptr (GVariant) dictionary = g_variant_ref_sink (inf_job_spec_to_dictionary (spec));
  g_autofree char *printed = g_variant_print (dictionary, FALSE);
  GString *text = g_string_new (printed);
  g_string_replace (text, dir, "DIR", 0);
  g_string_replace (text, "uint32 ", "", 0);
  g_string_replace (text, "uint64 ", "", 0);
  g_string_replace (text, "'", "", 0);
  g_autofree char *notice
      = inf_notices_explain (notices, INF_TOPIC_SUBMISSION, INF_CAUSE_STYLE_TERMINAL);
  g_string_append (text, notice);
  return g_string_free (text, FALSE);
}

/* @cases: the script, the user's keys, and a pattern for the result of apply() */
static void
assert_cases (const char *const (*cases)[3], guint n_cases)
{
  for (guint i = 0; i < n_cases; i++)
    {
      g_autofree char *result = apply (cases[i][0], cases[i][1]);

      if (!g_pattern_match_simple (cases[i][2], result))
        g_test_fail_printf ("%s: expected “%s”, got: %s", cases[i][0], cases[i][2], result);
    }
}

static void
test_syntax (void)
{
  static const char *const cases[][3] = {
    { "#SBATCH -N2 -n 8 --cpus-per-task 3 # -c 5\n\n  # note\n#SBATCH\t--job-name='a #b'#c", "",
      "*ranks: <8>, nodes: <2>, cpus-per-rank: <3>, inputs: <[(., DIR)]>*to: <DIR>, name: <a #b>*"
      "batch: <true>}" },
    { "#SBATCH --job=a\\ b --out=\"x y\" -elogs/%x.err", "",
      "*name: <a b>*output-file: <x y>, error-file: <logs/%x.err>}" },
    { "#SBATCH -n 2\n#SBATCH -vn3\n##SBATCH -n 4\n #SBATCH -n 5", "", "*ranks: <3>*" },
    { "#SBATCH -n 2\ntrue\n#SBATCH -n 3 --array=1-2", "",
      "*ranks: <2>*}Ignored in job.sh: directives after the first command." },
    { "#SBATCH -p long --account=a --nice -A b\n#SBATCH --mail-type END --mem=0 -D .", "",
      "*}Ignored in job.sh: --partition, --account, --nice, --mem=0." },
    { "#SBATCH --requeue --open-mode=append", "",
      "*retries: <3>, requeue: <true>*SLURM_OPEN_MODE=a*" },
    { "#SBATCH -a 0-90:10%4", "", "*array: <0-90:10%4>*" },
    { "#SBATCH -a 1 -a 2\n#INFINITY --retries 4 --retries 5", "", "*retries: <5>*array: <2>*" },
    { "#SBATCH --array=1-N", "'array': <'7'>", "*array: <7>*" },
    { "#INFINITY --each '*.sh'", "", "*each: <*" },
    { "#INFINITY --retries 5\n#SBATCH --requeue", "", "*retries: <5>*" },
    { "#SBATCH --export=NONE,A=b -w elm,ash -x yew --no-requeue", "",
      "*hosts: <[elm, ash]>, exclude: <[yew]>*retries: <0>*env: <[A=b]>*}" },
    { "#SBATCH --export=A=\\'b,c\\'", "", "*export: <[NONE]>*env: <[A=b,c]>*" },
    { "#SBATCH --export=all,A", "", "*export: <[ALL, A]>*" },
    { "#SBATCH -e err\n#SBATCH -D ./a%b/ --signal B:USR1@9", "",
      "*output-file: <a%%b/slurm-%j.out>, error-file: <a%%b/err>, script-dir: <a%b>, "
      "signal: <B:USR1@9>}" },
    { "#SBATCH -D a -o b", "'output-file': <'../c'>", "*output-file: <c>, script-dir: <a>}" },
    { "#SBATCH --gres=gpu:a100:0 --gpus-per-node=0", "", "*batch: <true>}" },
    { "#SBATCH --gres=gpu:v100", "", "*gpus: <1>*gpu-type: <v100>*" },
    { "#SBATCH --gpus-per-task=2\n#SBATCH -n 3", "", "*gpus: <6>, gpus-per-rank: <2>*" },
    { "#SBATCH -n 5 --ntasks-per-gpu=2", "", "*gpus: <3>*" },
    { "#SBATCH --ntasks-per-gpu=2\n#SBATCH --gpus 2", "", "*ranks: <4>*gpus: <2>*" },
    { "#SBATCH --gres=gpu:4", "'gpus': <uint32 1>", "*gpus: <1>*" },
    { "#SBATCH -p gpu", "", "*--partition.*the GPUs of its partition*" },
    { "#INFINITY --gpus 2", "", "*gpus: <2>*" },
    { "#SBATCH --gres=gpu:10", "'ignore-gpus': <true>", "*}Ignored in job.sh: --gres." },
    { "#INFINITY --gpus 0", "", "*--gpus 0 works only on the command line*" },
    { "#SBATCH --signal=R:USR1@60\n#SBATCH --signal=RB:USR1 --signal=br:10", "",
      "*signal: <br:10>}" },
    { "#SBATCH -o new/", "", "*'new/' is a directory*" },
    { "#SBATCH -o /scratch/%x-%j.out -e ../.profile", "",
      "*output-file: </scratch/%x-%j.out>, error-file: </*/.profile>}" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_units_and_counts (void)
{
  static const char *const cases[][3] = {
    { "#SBATCH -t 5 --mem 2000", "", "*limit-us: <300000000>, memory-bytes: <2097152000>*" },
    { "#SBATCH -t 5:30 --mem=2gb", "", "*limit-us: <330000000>, memory-bytes: <2147483648>*" },
    { "#SBATCH -t 1h30s --mem=1.5G", "", "*limit-us: <3630000000>, memory-bytes: <1610612736>*" },
    { "#SBATCH -t 1:00:01", "", "*limit-us: <3601000000>*" },
    { "#SBATCH -t 1-2", "", "*limit-us: <93600000000>*" },
    { "#SBATCH -t 1-0:1", "", "*limit-us: <86460000000>*" },
    { "#SBATCH -t 1-0:0:1", "", "*limit-us: <86401000000>*" },
    { "#SBATCH --mem-per-cpu=1G", "", "*memory-bytes: <0>, memory-per-slot-bytes: <1073741824>*" },
    { "#SBATCH -N 2 --ntasks-per-node=3 -c 2", "", "*[]>, nodes: <2>, slots: <6>, cpus*" },
    { "#SBATCH -n 7 --tasks-per-node=3", "", "*ranks: <7>, nodes: <3>, slots: <3>*" },
    { "#SBATCH -N 2 -n 2 --ntasks-per-node=4", "", "*ranks: <2>, nodes: <2>, slots: <1>*" },
    { "#SBATCH -N 2-4", "", "*nodes: <2>*" },
    { "#SBATCH -N 2-4 -n 6 --ntasks-per-node=2", "", "*nodes: <3>, slots: <2>*" },
    { "#SBATCH -N 4 -n 2", "", "*ranks: <2>, nodes: <2>*" },
    { "#SBATCH -N 2 --exclusive", "", "*all-slots: <true>*exclusive: <true>}" },
    { "#SBATCH --exclusive --ntasks-per-node=2", "",
      "*slots: <2>, inputs*exclusive: <true>, ranks-per-node: <2>}" },
    { "#SBATCH --exclusive", "'slots': <@u 2>", "*batch: <true>}" },
    { "#SBATCH --exclusive=user", "", "*batch: <true>}Ignored*" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_user_overrides (void)
{
  static const char *const cases[][3] = {
    { "#SBATCH -t 5 -J a", "'time-limit-us': <@t 3600000000>, 'name': <'b'>",
      "*name: <b>, time-limit-us: <3600000000>*" },
    { "#SBATCH -N 2 --ntasks-per-node=2 -c 4", "'nodes': <@u 3>, 'cpus-per-rank': <@u 1>",
      "*nodes: <3>, slots: <2>, cpus-per-rank: <1>*" },
    { "#SBATCH --mem-per-cpu=1G", "'memory-bytes': <@t 5>", "*memory-bytes: <5>, max-price*" },
    { "#SBATCH --export=A=1,B=2,C", "'env': <['A=0', 'C=3']>", "*env: <[A=0, C=3, B=2]>*" },
    { "#SBATCH --export=ALL,A=1", "'export': <['NONE']>", "*export: <[NONE]>*env: <@as []>*" },
    { "#INFINITY --input /etc/passwd --to /tmp",
      "'inputs': <[('/etc/passwd', '/etc/passwd')]>, 'to': <'/out'>",
      "*inputs: <[(., DIR), (/etc/passwd, /etc/passwd)]>*to: </out>*" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_own_options (void)
{
  static const char *const cases[][3] = {
    { "#INFINITY --checkpoint-files 'a.*' --retries=2\n#INFINITY --checkpoint-files b --internet",
      "", "*retries: <2>, checkpoint-files: <[a.*, b]>*internet: <*>*" },
    { "#INFINITY --slots all -x A=b --with git -i job.sh=b", "",
      "*all-slots: <true>, inputs: <[(., DIR), (b, DIR/job.sh)]>*env: <[A=b]>*"
      "with: <[git]>*" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_refusals (void)
{
  static const char *const cases[][3] = {
    { "#SBATCH -n 1\n#SBATCH --array=9-1", "", "job.sh:3: --array: invalid array *" },
    { "#SBATCH --gres gpu:a100_3g.20gb:1", "", "job.sh: --gres: hosts share whole cards*" },
    { "#SBATCH -G9", "", "job.sh: --gpus: a job gets at most 8*" },
    { "#SBATCH -d aftercorr:7", "", "job.sh:2: --dependency: unsupported dependency *" },
    { "#SBATCH --frob", "", "job.sh:2: unknown option '--frob'*" },
    { "#SBATCH --n=2", "", "job.sh:2: unknown option '--n=2'*" },
    { "#SBATCH hetjob", "", "job.sh:2: expected an option, not 'hetjob'" },
    { "#SBATCH -n", "", "job.sh:2: --ntasks needs a value" },
    { "#SBATCH -n $N", "", "job.sh:2: --ntasks: '$N' is not a whole number*" },
    { "#SBATCH --nodes=", "", "job.sh:2: --nodes: *" },
    { "#SBATCH -t UNLIMITED", "", "job.sh:2: --time: the time limit must be*" },
    { "#SBATCH -J 'a", "", "job.sh:2: a quote is not closed" },
    { "#SBATCH -n 1\r", "", "job.sh:2: *Windows line endings*" },
    { "#SBATCH -o /", "", "job.sh:2: --output: *" },
    { "#SBATCH --export=A=1,2", "", "job.sh:2: --export: *not '2'" },
    { "#SBATCH --signal=B:FROB", "", "job.sh:2: --signal: *" },
    { "#SBATCH --gres=tmp:1G", "'ignore-gpus': <true>", "job.sh:2: --gres: *whole GPU" },
    { "#SBATCH -N 2 -n 9 --ntasks-per-node 4", "", "job.sh: 9 tasks need 3 nodes*" },
    { "#INFINITY --frob", "", "job.sh:2: *--frob*" },
    { "#INFINITY --retries 9999", "", "job.sh:2: --retries *" },
    { "#SBATCH -n 1", "'working-dir': <'/'>", "*system directory*--input" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_script_is_not_trusted (void)
{
  static const char *const lines[] = {
    "#INFINITY --input ../x",
    "#INFINITY --input .env",
    "#INFINITY -i link/passwd=x",
    "#INFINITY --with /opt",
    "#INFINITY --image link/x",
    "#INFINITY --to link/new",
    "#INFINITY --to new/.git",
    "#INFINITY --force",
    "#INFINITY --unencrypted",
    "#INFINITY --each link/passw?",
    "#INFINITY --each-line link/passwd",
    "#INFINITY --env TOKEN",
  };
  g_autofree char *link = g_build_filename (dir, "link", NULL);

  g_assert_no_errno (symlink ("/etc", link));
  for (guint i = 0; i < G_N_ELEMENTS (lines); i++)
    assert_cases (&(const char *const[3]){ lines[i], "", "job.sh:2: *a script can*" }, 1);
}

static void
test_look_alikes (void)
{
  static const char *const refused[][3] = {
    { "#SBATCH –array=1-3", "", "job.sh: line 2 has the character U+2013, *like '-'*" },
    { "#SBATCH -–array=1-3", "", "*line 2 *U+2013*" },
    { "#INFINITY —retries 2", "", "*line 2 *U+2014*" },
    { "#SBATCH\u00a0--array=1-3", "", "*line 2 *U+00A0, *like ' '*" },
    { "#SBATCH -p a\u00a0--array=1-3", "", "*line 2 *U+00A0*" },
    { "\u200b#SBATCH --array=1-3", "", "*line 2 has the invisible character U+200B*" },
    { "\u00a0#SBATCH --array=1-3", "", "*line 2 *U+00A0*" },
    { "#SBATCH -o “a.out”", "", "*line 2 *U+201C, *like '\"'*" },
    { "\uff03SBATCH --array=1-3", "", "*line 2 *U+FF03, *like '#'*" },
    { "#SBAT\u0421H --array=1-3", "", "*line 2 *U+0421, *like 'C'*" },
    { "#SBATCH \226array=1-3", "", "*line 2 has the byte 0x96*" },
    { "#SBATCH\240--array=1-3", "", "*line 2 has the byte 0xA0*" },
    { "\n\u00a0\n#SBATCH --array=1-3", "", "*line 3 *U+00A0*" },
  };
  static const char *const accepted[][3] = {
    { "#SBATCH --job-name=a–é # –\u00a0\xe9", "", "*name: <a–é>*" },
    { "#SBATCH -J a’s", "", "*name: <a’s>*" },
    { "#SBATCH -J 'a\u00a0b'", "", "*name: <a\u00a0b>*" },
    { "#SBATCH -n 2\n##SBATCH –n 3\n# SBATCH –n 4\n#\u00a0SBATCH -n 5\ntrue\n#SBATCH –n 6", "",
      "*ranks: <2>*" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (refused); i++)
    if (!is_script (refused[i][0]))
      g_test_fail_printf ("not recognized: %s", refused[i][0]);
  assert_cases (refused, G_N_ELEMENTS (refused));
  assert_cases (accepted, G_N_ELEMENTS (accepted));
  g_assert_false (is_script ("\u00a0\n##SBATCH –n 3\n#SBATCH\uff1a\u6ce8\ntrue\n#SBATCH –n 6"));
}

static void
test_other_forms_of_text (void)
{
  static const char *const cases[][3] = {
    { "\ufeff#!/bin/sh\n#SBATCH -n 2\n", "UTF-8", "*starts with a byte order mark*" },
    { "\ufeff#SBATCH -n 2\n", "UTF-8", "*starts with a byte order mark*" },
    { "\ufeff#!/bin/sh\n#INFINITY -n 2\n", "UTF-16LE", "*is saved as UTF-16*" },
    { "\ufeff#!/bin/sh\n#SBATCH -n 2\n", "UTF-16BE", "*is saved as UTF-16*" },
    { "# note\r#SBATCH -n 2\r", "UTF-8", "*old Mac line endings*" },
    { "#!/usr/bin/python3\r\n\r\n#SBATCH -n 2\r\n", "UTF-8", "*Windows line endings*" },
    { "#!/usr/bin/python3\n \n  # note\n#SBATCH -n 2\n", "UTF-8", "accepted" },
    { "#!/bin/sh\n# café\n#SBATCH -n 2\n", "ISO-8859-1", "accepted" },
  };
  g_autofree char *path = g_build_filename (dir, "job.sh", NULL);

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      gsize size_bytes;
      g_autofree char *data
          = g_convert (cases[i][0], -1, cases[i][1], "UTF-8", NULL, &size_bytes, NULL);
      g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, path);
      g_autoptr (GError) error = NULL;

      g_assert_true (g_file_set_contents (path, data, (gssize)size_bytes, NULL));
      g_assert_true (inf_job_script_classify (path) == INF_SCRIPT_WITH_DIRECTIVES);
      inf_job_script_apply (spec, path, NULL, &error);
      const char *result = error ? error->message : "accepted";
      if (!g_pattern_match_simple (cases[i][2], result))
        g_test_fail_printf ("case %u: %s", i, result);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_set_nonfatal_assertions ();
  dir = g_dir_make_tmp ("inf-batch-XXXXXX", NULL);
  g_test_add_func ("/job-script/syntax", test_syntax);
  g_test_add_func ("/job-script/units-and-counts", test_units_and_counts);
  g_test_add_func ("/job-script/user-overrides", test_user_overrides);
  g_test_add_func ("/job-script/own-options", test_own_options);
  g_test_add_func ("/job-script/refusals", test_refusals);
  g_test_add_func ("/job-script/script-is-not-trusted", test_script_is_not_trusted);
  g_test_add_func ("/job-script/look-alikes", test_look_alikes);
  g_test_add_func ("/job-script/other-forms-of-text", test_other_forms_of_text);
  int status = g_test_run ();
  inf_tree_remove (dir, NULL);
  g_free (dir);
  return status;
}
