#include "client-app/submit/inf-program-guess.h"

#include "client-app/submit/inf-job-draft.h"
#include "client-app/submit/inf-job-field.h"
#include "libinfinity/spec/inf-batch-script.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"

#include <sys/stat.h>

#define MAX_ENTRIES 10000

/* In order of preference. */
typedef enum
{
  GUESS_JOB_SCRIPT,
  GUESS_EXECUTABLE,
  GUESS_MAIN_SCRIPT,
  GUESS_SCRIPT,
  GUESS_NONE,
} Guess;

static Guess
classify (const char *path, const char *name, mode_t mode)
{
  if (!S_ISREG (mode) || !g_utf8_validate (name, -1, NULL)
      || g_regex_match_simple ("^([._]|test_|setup\\.py|configure$)|\\.so\\b", name, 0, 0))
    return GUESS_NONE;
  if (g_regex_match_simple ("\\.(sh|slurm|sbatch)$", name, 0, 0)
      && inf_batch_script_is_script (path))
    return GUESS_JOB_SCRIPT;
  if (mode & S_IXUSR)
    return GUESS_EXECUTABLE;
  if (!inf_job_draft_find_interpreter (name))
    return GUESS_NONE;
  return g_str_has_prefix (name, "main.") || g_str_has_prefix (name, "run") ? GUESS_MAIN_SCRIPT
                                                                            : GUESS_SCRIPT;
}

/* Returns %NULL unless @folder has a Snakefile. Version 8 has renamed the option for Slurm. */
static char *
guess_snakemake (const char *folder)
{
  g_autofree char *top = g_build_filename (folder, "Snakefile", NULL);
  g_autofree char *nested = g_build_filename (folder, "workflow", "Snakefile", NULL);

  if (!g_file_test (top, G_FILE_TEST_IS_REGULAR) && !g_file_test (nested, G_FILE_TEST_IS_REGULAR))
    return NULL;
  g_autofree char *program = g_find_program_in_path ("snakemake");
  g_autofree char *text = program ? inf_script_text_read (program) : NULL;
  gboolean is_old
      = text && (strstr (text, "snakemake==7") || strstr (text, "from snakemake import"));
  return g_strdup_printf ("snakemake %s -j 100 --rerun-incomplete",
                          is_old ? "--slurm" : "--executor slurm");
}

/* Returns (transfer full) the command for the most likely program in @folder, or %NULL. Among
 * equals, that is the newest file. Blocks. */
char *
inf_program_guess_command (const char *folder)
{
  g_autoptr (GDir) dir
      = inf_project_folder_is_general (folder) ? NULL : g_dir_open (folder, 0, NULL);
  g_autofree char *program = dir ? guess_snakemake (folder) : NULL;
  Guess best = GUESS_NONE;
  time_t newest = 0;
  const char *name;

  if (program)
    return g_steal_pointer (&program);
  for (guint i = 0; dir && i < MAX_ENTRIES && (name = g_dir_read_name (dir)); i++)
    {
      g_autofree char *path = g_build_filename (folder, name, NULL);
      struct stat info;
      Guess guess = stat (path, &info) == 0 ? classify (path, name, info.st_mode) : GUESS_NONE;

      if (guess == GUESS_NONE || guess > best || (guess == best && info.st_mtime <= newest))
        continue;
      best = guess;
      newest = info.st_mtime;
      inf_set_string (&program, g_strconcat (guess <= GUESS_EXECUTABLE || *name == '-' ? "./" : "",
                                             name, NULL));
    }
  if (!program)
    return NULL;
  g_autofree char *quoted = inf_job_field_join_command (program, "");
  return best <= GUESS_EXECUTABLE
             ? g_strdup (quoted)
             : inf_job_field_join_command (inf_job_draft_find_interpreter (program), quoted);
}
