#include "client-app/submit/inf-program-guess.h"

#include "client-app/submit/inf-draft-field.h"
#include "client-app/submit/inf-draft.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-tools.h"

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
      && inf_job_script_classify (path) == INF_SCRIPT_WITH_DIRECTIVES)
    return GUESS_JOB_SCRIPT;
  if (mode & S_IXUSR)
    return GUESS_EXECUTABLE;
  if (!inf_job_draft_find_interpreter (name))
    return GUESS_NONE;
  return g_str_has_prefix (name, "main.") || g_str_has_prefix (name, "run") ? GUESS_MAIN_SCRIPT
                                                                            : GUESS_SCRIPT;
}

static gboolean
has_workflow_file (const char *folder, const InfTool *tool)
{
  for (const char *const *name = tool->values[INF_TOOL_WORKFLOW_FILES]; *name; name++)
    {
      g_autofree char *path = g_build_filename (folder, *name, NULL);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR))
        return TRUE;
    }
  return FALSE;
}

/* Returns the command for the installed version of @tool. */
static const char *
choose_workflow_command (const InfTool *tool)
{
  const char *command = tool->values[INF_TOOL_WORKFLOW_COMMAND][0];
  g_autofree char *name = g_strndup (command, strcspn (command, " "));
  g_autofree char *program = g_find_program_in_path (name);
  g_autofree char *text = program ? inf_script_text_read (program) : NULL;

  for (const char *const *old = tool->values[INF_TOOL_OLD_PROGRAM_TEXTS]; text && *old; old++)
    if (strstr (text, *old))
      return tool->values[INF_TOOL_OLD_WORKFLOW_COMMAND][0];
  return command;
}

static char *
guess_workflow (const char *folder)
{
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    if (has_workflow_file (folder, tool))
      return g_strdup (choose_workflow_command (tool));
  return NULL;
}

/* @command: from inf_program_guess_command() */
gboolean
inf_program_guess_is_workflow (const char *command)
{
  return inf_tools_match (INF_TOOL_WORKFLOW_COMMAND, command)
         || inf_tools_match (INF_TOOL_OLD_WORKFLOW_COMMAND, command);
}

/* Returns (transfer full) the command for the most likely program in @folder, or %NULL. Among
 * equals, that is the newest file. Blocks. */
char *
inf_program_guess_command (const char *folder)
{
  g_autoptr (GDir) dir
      = inf_project_folder_is_general (folder) ? NULL : g_dir_open (folder, 0, NULL);
  g_autofree char *program = dir ? guess_workflow (folder) : NULL;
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
