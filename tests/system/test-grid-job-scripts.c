#include "tests/system/fixture/grid-checks.h"

/* Slurm scripts run unchanged. They are in job-scripts/, without execute permission, and are
 * submitted from oak; elm and ash have two slots each. */

#define WAIT "wait_for () { infinity job wait -q $1 >/dev/null 2>&1 || infinity job show $1; }\n"

static Grid *grid;

/* Runs @commands in a directory that has the scripts and their programs. */
static void
assert_prints (const char *commands, const char *pattern)
{
  g_autofree char *script = g_strdup_printf ("cp '%s'/* \"$root/tests/system/ranks\" .\n" WAIT "%s",
                                             SCRIPTS_DIR, commands);

  grid_assert_prints (grid, script, pattern);
}

static void
test_mpirun (void)
{
  assert_prints ("wait_for $(infinity submit -q job.sh); cat trial-[0-9]*.out",
                 "*together: 4\n*job finished\n");
}

static void
test_job_is_found_by_slurm_id (void)
{
  assert_prints ("id=$(infinity submit --parsable --name id job.sh 2>/dev/null)\n"
                 "wait_for $id; grep together trial-$id.out; infinity job show $id | grep -c $id",
                 "together: 4\n1\n");
}

static void
test_hybrid (void)
{
  assert_prints ("wait_for $(infinity submit -q hybrid.sh); cat slurm-[0-9]*.out",
                 "Ignored in hybrid.sh: --account, --partition, --hint.\n"
                 "You get no mail*--notify-command*\n"
                 "*Running 2 tasks on 2 nodes\n*together: 2\nthreads: 4\n*");
}

static void
test_python (void)
{
  if (!g_file_test ("/usr/lib/python3/dist-packages/mpi4py", G_FILE_TEST_IS_DIR))
    {
      g_test_skip ("needs python3-mpi4py");
      return;
    }
  /* The script copies its program to a directory that only a shared folder shows to all hosts. */
  if (!grid_has_shared_folder ())
    assert_prints ("sed 's/ntasks=3/ntasks=2/' python.sh >pi.sh", "");
  else
    assert_prints ("cp python.sh pi.sh", "");
  assert_prints ("PATH=\"$root/cli:/usr/bin\" infinity submit -q pi.sh 1000", "Ignored in *");
  grid_await_state (grid, "oak", "pi-1", "done");
  grid_assert_prints (grid, "cat pi.*.out pi.txt; grep -c ^Started pi.*.err",
                      grid_has_shared_folder () ? "1000 steps on 3 ranks\n3.1416\n1\n"
                                                : "1000 steps on 2 ranks\n3.1416\n1\n");
}

static void
test_side_by_side (void)
{
  assert_prints ("wait_for $(infinity submit -q side-by-side.sh); cat logs/side-by-side.sh-*.log",
                 "* 2 ash\n* 2 elm\n");
}

/* Without directives, a call to a launcher makes a job script. */
static void
test_run_and_options (void)
{
  assert_prints (
      "job 'echo once $1; ./ranks; mpirun ./ranks; exit 3'; infinity run -n 2 ./job a; echo $?",
      "*once a\ntogether: 1\n*together: 2\n*\n3\n");
  assert_prints ("infinity run -q -n 1 --retrieve none --name one job.sh >/dev/null 2>&1\n"
                 "cat trial-*.out; infinity jobs --all | grep -c one-1",
                 "*together: 1\n*\n1\n");
  assert_prints ("job 'echo each'; infinity run -q -n 2 ./job", "each\neach\n");
  assert_prints ("job '#SBATCH -n 1\nexit 3'; infinity run ./job 2>&1 | grep -c rank", "0\n");
}

static void
test_unsent_variables (void)
{
  assert_prints ("job 'A_PW=${A_PW:-1}; B=2; srun echo $A_PW $B $C_PW $SEED $HOME # $D_PW'\n"
                 "export A_PW=a B=b C_PW=c D_PW=d SEED=7; infinity run -q -x C_PW ./job\n"
                 "infinity run --dry-run ./job 2>&1 | grep -o 'SEED=7\\|D_PW..'\n"
                 "infinity run -q --no-software /usr/bin/printenv SEED",
                 "Warning: the job uses $A_PW, which is not sent to the hosts. Send it with "
                 "'-x A_PW'.\n1 2 c 7 /*\nSEED=7\nD_PW ?\n7\n");
}

static void
test_options_of_sbatch (void)
{
  assert_prints ("job '#SBATCH -o /var/log/%x-%j.out\nprintenv A B SEED; true'\n"
                 "id=$(A=a SEED=7 infinity submit --parsable -J sb -p short --export=A,B=b ./job)\n"
                 "wait_for $id; cat sb-$id.out",
                 "Ignored --partition*\nThe job does not get the folder of /var/log/*\na\nb\n");
}

static void
test_deleted_inputs_are_reported (void)
{
  assert_prints ("job '#SBATCH -N 2\nrm pi.py; sed 1d job.sh >old.txt; rm job.sh'\n"
                 "infinity job wait -q $(infinity submit -q ./job); ls job.sh old.txt pi.py",
                 "*inputs that the job deleted or renamed were left in place in /tmp/*: job.sh and "
                 "pi.py.\njob.sh\nold.txt\npi.py\n");
}

static void
test_scratch_files_are_not_missing (void)
{
  assert_prints ("job '#SBATCH -n 1\necho 1 >$TMPDIR/a'\n"
                 "infinity job wait -q $(infinity submit -q --name scratch ./job)\n"
                 "infinity results scratch | tr -s ' '",
                 "Scratch files were discarded: */tmp/a.*Complete: yes\n*/tmp/a discarded*");
}

static void
test_refusals_cost_nothing (void)
{
  assert_prints ("infinity jobs --all -q >before; sed '3i#SBATCH --gpus=1' job.sh >gpu.sh\n"
                 "infinity submit gpu.sh || infinity run bash job.sh ||\n"
                 "  (mkdir .ssh; cd .ssh; infinity submit ../job.sh) ||\n"
                 "  infinity jobs --all -q | cmp - before",
                 "*a job with GPUs runs on one host*run: infinity submit job.sh\n"
                 "*holds keys*--input\n");
  assert_prints ("job '#SBATCH -n 2\nsrun -n 3 ./ranks'\n"
                 "infinity submit ./job || infinity jobs --all -q | cmp - before",
                 "*tasks for 3 slots, but the job has 2;*\n");
  assert_prints ("HOME=$PWD infinity submit --dry-run --input ranks job.sh >sent 2>&1; echo $?\n"
                 "grep -c hybrid.sh sent",
                 "0\n0\n");
}

static void
test_http (void)
{
  assert_prints (
      "api () { p=$1; shift; curl -sS -H \"Authorization: Bearer $(infinity web token)\" \"$@\" "
      "$(infinity web address | head -1)/api/$p; }\n"
      "post () { api jobs -H 'Content-Type: application/json' -d \"$1\"; }\n"
      "post '{\"program\": \"'$PWD'/hybrid.sh\", \"nodes\": 1, \"name\": \"http\"}' |\n"
      "  grep -o 'Ignored in hybrid.sh'\n"
      "wait_for http-1; grep together slurm-*.out\n"
      "printf '#!/bin/sh\\n#SBATCH -n 2 -o up.out\\nsrun cat pi.py | grep -c ^import\\n' >up.sh\n"
      "api uploads -F 'spec={\"program\": \"up.sh\"}' -F input=@up.sh -F input=@pi.py >/dev/null\n"
      "wait_for up.sh-1; api 'results/up.sh-1/output?name=up.out'\n"
      "sed -i '2i#SBATCH --gres=tmp:1G' job.sh; post '{\"program\": \"'$PWD'/job.sh\"}'",
      "Ignored in hybrid.sh\ntogether: 1\n2\n*job.sh:2: --gres: *not supported*");
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  grid_set (grid, "ash", "--slots", "2", "slots-total", 2);
  g_test_add_func ("/job-scripts/mpirun", test_mpirun);
  g_test_add_func ("/job-scripts/slurm-id", test_job_is_found_by_slurm_id);
  g_test_add_func ("/job-scripts/hybrid", test_hybrid);
  g_test_add_func ("/job-scripts/python", test_python);
  g_test_add_func ("/job-scripts/side-by-side", test_side_by_side);
  g_test_add_func ("/job-scripts/run-and-options", test_run_and_options);
  g_test_add_func ("/job-scripts/unsent-variables", test_unsent_variables);
  g_test_add_func ("/job-scripts/options-of-sbatch", test_options_of_sbatch);
  g_test_add_func ("/job-scripts/deleted-inputs", test_deleted_inputs_are_reported);
  g_test_add_func ("/job-scripts/scratch-files", test_scratch_files_are_not_missing);
  g_test_add_func ("/job-scripts/refusals-cost-nothing", test_refusals_cost_nothing);
  g_test_add_func ("/job-scripts/http", test_http);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
