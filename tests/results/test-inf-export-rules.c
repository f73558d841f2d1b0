#include "results/inf-export-rules.h"
#include "results/inf-output-filter.h"

#define NONE INF_EXPORT_ACTION_NONE
#define WRITE INF_EXPORT_ACTION_WRITE
#define REPLACED WRITE, INF_EXPORT_REPLACED
#define APPEND INF_EXPORT_ACTION_APPEND, INF_EXPORT_APPENDED
#define CONFLICT INF_EXPORT_ACTION_WRITE_BESIDE, INF_EXPORT_CONFLICT
#define WITHHELD NONE, INF_EXPORT_WITHHELD
#define REFUSED NONE, INF_EXPORT_REFUSED
#define PROTECTED NONE, INF_EXPORT_PROTECTED

#define EXTENDED                                                                                   \
  .version.growth = INF_GROWTH_LINES, .local_version.growth = INF_GROWTH_LINES, .size_bytes = 8
#define BOTH_APPENDED .version.mode = INF_WRITE_APPENDED, .local_version.mode = INF_WRITE_APPENDED
#define DIFFERENT .local = INF_LOCAL_DIFFERENT
#define SAME .local = INF_LOCAL_SAME
#define SENT .local = INF_LOCAL_SENT
#define NAMED .is_selected = TRUE, .is_requested = TRUE
#define PROGRAM                                                                                    \
  .is_executable = TRUE, .local_is_executable = TRUE, .local_magic = { 127, 'E', 'L', 'F' }
#define FROM_JOB .local_is_from_job = TRUE
#define LINK .kind = INF_ENTRY_LINK
#define ENABLED WRITE, .enables_link = TRUE
#define WORKING .local_is_working_link = TRUE

static const struct
{
  const char *path;
  InfExportDecision expected;
  InfExportFacts facts;
} cases[] = {
  { "new", { WRITE } },
  { "table", { INF_EXPORT_ACTION_SET_TIME }, { SAME } },
  { "table", { REPLACED }, { SENT } },
  { "table", { CONFLICT }, { DIFFERENT } },
  { "table", { REPLACED }, { DIFFERENT, .force = TRUE } },
  { "table", { REPLACED }, { SENT, FROM_JOB } },
  { "table", { REPLACED }, { DIFFERENT, .local_is_superseded = TRUE } },
  { "table", { WRITE }, { DIFFERENT, .local_is_superseded = TRUE, .local_is_interim = TRUE } },
  { "table", { NONE, INF_EXPORT_BLOCKED }, { .local = INF_LOCAL_BLOCKED, .force = TRUE } },
  { "outside-workdir/x", { NONE, INF_EXPORT_OUTSIDE } },
  { "outside-workdir/x", { WRITE }, { .is_input_folder = TRUE } },
  { "outside-workdir/.ssh/x", { WITHHELD }, { .is_input_folder = TRUE } },

  { "table", { APPEND }, { DIFFERENT, EXTENDED } },
  { "table", { APPEND }, { DIFFERENT, EXTENDED, .force = TRUE } },
  { "table", { APPEND }, { SAME, EXTENDED } },
  { "table", { NONE }, { DIFFERENT, EXTENDED, .was_appended = TRUE } },
  { "table", { INF_EXPORT_ACTION_SET_TIME }, { SAME, EXTENDED, .was_appended = TRUE } },
  { "table", { REPLACED }, { SENT, EXTENDED, .was_appended = TRUE } },
  { "table", { CONFLICT }, { DIFFERENT, .version.growth = INF_GROWTH_LINES } },
  { "table", { CONFLICT }, { DIFFERENT, .local_version.growth = INF_GROWTH_LINES } },
  { "table", { PROTECTED }, { DIFFERENT, EXTENDED, .local_magic = "#!" } },
  { "job.sh", { PROTECTED }, { DIFFERENT, EXTENDED } },
  { "new", { CONFLICT }, { DIFFERENT, EXTENDED, .version.mode = INF_WRITE_APPENDED } },
  { "new", { APPEND }, { SAME, EXTENDED, BOTH_APPENDED } },
  { "new.sh", { PROTECTED }, { DIFFERENT, EXTENDED, BOTH_APPENDED } },
  { ".new", { WITHHELD }, { DIFFERENT, EXTENDED, BOTH_APPENDED } },
  { "from-elm-2/log", { NONE }, { .stays_in_result = TRUE } },
  { "from-elm-2/log", { WRITE }, { NAMED, .stays_in_result = TRUE } },
  { "restart", { CONFLICT }, { DIFFERENT, EXTENDED } },

  { "latest", { WRITE }, { LINK } },
  { "latest", { WRITE }, { LINK, .is_selected = TRUE, .force = TRUE, .is_new_directory = TRUE } },
  { "latest", { ENABLED }, { LINK, NAMED } },
  { "latest", { INF_EXPORT_ACTION_SET_TIME }, { LINK, SAME } },
  { "latest", { CONFLICT }, { LINK, DIFFERENT, WORKING } },
  { "latest", { REPLACED }, { LINK, DIFFERENT, WORKING, .force = TRUE } },
  { "latest", { REPLACED }, { LINK, DIFFERENT, NAMED, .force = TRUE } },
  { "json.py", { WITHHELD }, { LINK } },
  { "json.py", { WRITE }, { LINK, NAMED } },
  { "json.py", { ENABLED }, { LINK, NAMED, SAME } },

  { ".envrc", { WITHHELD } },
  { "-rf", { WITHHELD } },
  { ".other/x", { WITHHELD } },
  { ".asked/x", { WRITE } },
  { "a/.state/x", { WRITE } },
  { ".state", { WITHHELD } },
  { ".state/.envrc", { WITHHELD } },
  { ".ssh/config", { WITHHELD } },
  { ".snakemake/metadata/x", { WRITE } },
  { ".nextflow/history", { WRITE } },
  { ".nextflow/config", { NONE } },
  { ".snakemake/conda/0_/bin/sort", { NONE } },
  { ".snakemake", { NONE }, { LINK } },
  { ".lint/x", { NONE }, { .is_in_tagged_cache = TRUE } },
  { "cache/.gitignore", { NONE } },
  { "workflow/profiles/default/config.v8+.yaml", { WITHHELD } },
  { "poetry.lock", { PROTECTED }, { SENT } },
  { "a.zarr/b/.zarray", { WRITE } },
  { "out/1/.hydra/config.yaml", { WRITE } },
  { ".pytask/.gitignore", { WRITE } },
  { ".pytask/.envrc", { WITHHELD } },
  { ".gitignore", { WITHHELD } },
  { "a/.Rprofile", { REFUSED }, { NAMED, .is_new_directory = TRUE } },
  { "cache/f/func_code.py", { WITHHELD }, { .magic = { '#', ' ', 'f', 'i' } } },
  { "cache/f/1/output.pkl", { WITHHELD }, { NAMED, .lacks_cache_stamp = TRUE } },
  { "own/func_code.py", { PROTECTED }, { SENT, .magic = { '#', ' ', 'f', 'i' } } },
  { "uv.toml", { WITHHELD } },
  { "sim.py.lock", { WITHHELD } },
  { "uv.lock", { PROTECTED }, { SENT } },
  { "pixi.toml", { PROTECTED }, { SENT } },
  { ".git/config", { REFUSED }, { NAMED, .is_new_directory = TRUE } },
  { "a/CVS/Root", { REFUSED } },

  { "tool", { WRITE, .is_executable = TRUE }, { .is_executable = TRUE } },
  { "bin/ls",
    { WRITE, INF_EXPORT_NOT_EXECUTABLE },
    { .is_executable = TRUE, .is_in_search_path = TRUE } },
  { "bin/ls",
    { WRITE, .is_executable = TRUE },
    { SAME, NAMED, .is_executable = TRUE, .is_in_search_path = TRUE } },
  { "tool", { NONE, INF_EXPORT_REBUILT }, { SENT, .local_magic = { 127, 'E', 'L', 'F' } } },
  { "job.sh", { PROTECTED }, { SENT, .force = TRUE } },
  { "job.sh", { REPLACED }, { DIFFERENT, NAMED, .force = TRUE } },
  { "job.sh", { PROTECTED }, { SENT, FROM_JOB } },
  { "job.sh", { REPLACED }, { SENT, FROM_JOB, NAMED } },
  { "tool", { REPLACED, .is_executable = TRUE }, { SENT, PROGRAM, FROM_JOB } },
  { "tool", { REPLACED, .is_executable = TRUE }, { DIFFERENT, PROGRAM, FROM_JOB } },
  { "bin/ls",
    { NONE, INF_EXPORT_REBUILT },
    { SENT, PROGRAM, FROM_JOB, .is_in_search_path = TRUE } },

  { "json.py", { WITHHELD }, { .force = TRUE } },
  { "json.py", { WRITE }, { NAMED } },
  { "json.py", { WRITE }, { .is_new_directory = TRUE } },
  { "json.cpython-311-x86_64-linux-gnu.so", { WITHHELD } },
  { "GNUmakefile", { WITHHELD } },
  { "Makefile.inc", { PROTECTED }, { SENT } },
  { "latexmkrc", { WITHHELD } },
  { "modules/solver/2.0", { WITHHELD }, { .magic = { '#', '%', 'M', 'o' } } },
  { "modules/solver/1.0", { PROTECTED }, { SENT, .magic = { '#', '%', 'M', 'o' } } },
  { "x.pth", { WITHHELD } },
  { "model.pth", { WRITE }, { .magic = { 'P', 'K', 3, 4 } } },
  { "site-packages/x.pth", { WITHHELD }, { .magic = { 'P', 'K', 3, 4 } } },
  { "venv/pyvenv.cfg", { WITHHELD } },
  { "conda-meta", { WITHHELD } },
  { "pyvenv.cfg", { WITHHELD }, { .is_new_directory = TRUE } },
  { "a/conda-meta/history", { WITHHELD }, { .is_new_directory = TRUE, .is_selected = TRUE } },
  { "jobs.db", { WITHHELD }, { .is_new_directory = TRUE } },
  { "a/.infinityignore", { WITHHELD }, { .is_new_directory = TRUE } },
  { "jobs.db", { WRITE }, { NAMED } },
  { "2", { WITHHELD }, { .magic = "#!" } },
  { "a/config", { REFUSED }, { NAMED, .will_be_in_repository = TRUE } },
  { "venv/x", { WITHHELD }, { .unsent_folder = "venv" } },
  { "out/x", { WRITE }, { .unsent_folder = "out" } },
  { "out/x.py", { WITHHELD } },
  { "logs/7.out", { WRITE }, { .unsent_folder = "logs" } },
  { "logs/x", { WITHHELD }, { .unsent_folder = "logs" } },
};

static void
test_rules (void)
{
  static const char *const inputs[] = { "table", "job.sh", "restart" };
  g_autoptr (InfResultManifest) manifest = inf_result_manifest_new ("id", "job", "done", "solver");

  for (guint i = 0; i < G_N_ELEMENTS (inputs); i++)
    inf_result_manifest_add_input (manifest,
                                   &(InfTreeEntry){ inputs[i], .object = { { { 0 } }, 4 } });
  inf_set_strv (&manifest->output_patterns, g_strsplit ("* .asked ./out .git", " ", -1));
  inf_set_strv (&manifest->checkpoint_patterns, g_strsplit ("restart", " ", -1));
  inf_set_strv (&manifest->log_patterns, g_strsplit ("logs/*.out", " ", -1));
  inf_set_strv (&manifest->hidden_names, g_strsplit (".state .ssh .git", " ", -1));
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      InfExportFacts facts = cases[i].facts;

      facts.manifest = manifest;
      facts.names = (char *[]){ NULL };
      facts.path = facts.job_path = cases[i].path;
      InfExportDecision decision = inf_export_decide (&facts);
      g_test_message ("case %u: %s", i, facts.path);
      g_assert_cmpint (decision.action, ==, cases[i].expected.action);
      g_assert_cmpint (decision.note, ==, cases[i].expected.note);
      g_assert_cmpint (decision.is_executable, ==, cases[i].expected.is_executable);
      g_assert_cmpint (decision.enables_link, ==, cases[i].expected.enables_link);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/export-rules/table", test_rules);
  return g_test_run ();
}
