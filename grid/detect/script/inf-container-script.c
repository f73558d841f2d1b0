/* Jobs cannot create namespaces, so the image that a script gives to Apptainer becomes the root of
 * the whole job, and grid/detect/apptainer.sh replaces the command. That is right only if the
 * script runs nothing else that the image could change. This filter checks that, and treats
 * whatever is not known as a problem. */

#include "grid/detect/script/inf-container-script.h"

#include "common/inf-dir.h"
#include "common/inf-hint.h"
#include "common/inf-sanitize.h"
#include "grid/detect/script/inf-pattern.h"
#include "grid/detect/script/inf-wrappers.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>
#include <unistd.h>

#define MAX_SHOWN_BYTES 200
#define MAX_BINDS 256
#define MAX_SEARCH_DIRS 64
#define BIND_VARIABLE "^(APPTAINER|SINGULARITY)_BIND(PATH)?="
#define OPTION_VARIABLE                                                                            \
  "^(APPTAINER|SINGULARITY)_(APP|APPNAME|CLEANENV|CONTAINALL|ENV_FILE|FAKEROOT|HOME|MOUNT|"        \
  "OVERLAY|OVERLAYIMAGE|PWD|CWD|WRITABLE\\w*)="
#define FLAG "^(-[ecCu]|--(nv|cleanenv|contain|containall|no-home|userns))$"
#define HIDES_HOME "^(-[cC]|--(contain|containall|no-home))$"
#define OPTION_WITH_VALUE "^(-B$|--(bind|env|pwd|cwd)(=|$))"
#define IS_INSTALLED "^((/usr)?/bin/)?[^/]*$"
/* The job's own folders, whose place no link can take. */
#define SANDBOX_FOLDER "^/(|tmp|var|var/tmp|scratch|home|etc|usr|(dev|proc|sys|infinity)(/.*)?)$"

typedef struct
{
  InfContainerUse *use;
  const InfJobSpec *spec;
  const InfJobCall *call;
} Check;

static void
bind_free (gpointer data)
{
  InfContainerBind *bind = data;

  g_free (bind->source);
  g_free (bind);
}

void
inf_container_use_init (InfContainerUse *use)
{
  *use = (InfContainerUse){
    .binds = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, bind_free),
    .programs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .startup_files = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .problems = inf_script_problems_new (),
  };
}

void
inf_container_use_clear (InfContainerUse *use)
{
  g_clear_pointer (&use->image, g_free);
  g_clear_pointer (&use->binds, g_hash_table_unref);
  g_clear_pointer (&use->programs, g_hash_table_unref);
  g_clear_pointer (&use->startup_files, g_hash_table_unref);
  g_clear_pointer (&use->problems, g_ptr_array_unref);
}

/* Adds a problem, whose message quotes the untrusted @word between two texts. */
static void
refuse (const Check *check, const char *before, const char *word, const char *after)
{
  g_autofree char *start = g_strndup (word, MAX_SHOWN_BYTES);
  g_autofree char *shown = inf_sanitize_path (start);

  inf_script_problems_add (check->use->problems, "%s'%s'%s", before, shown, after);
}

static void
refuse_command (const Check *check, const char *name)
{
  refuse (check, "the script runs ", name,
          " outside its image, but the job has only the image's software" INF_HINT
          "put 'apptainer exec IMAGE' before it, or move it to another job");
}

/* Returns: whether @path lies below a name that only the image has for a folder of the job */
bool
inf_container_use_renames (const InfContainerUse *use, const char *path)
{
  g_autofree char *above = g_strdup (path);

  for (; *above == '/'; *strrchr (above, '/') = '\0')
    {
      const InfContainerBind *bind = g_hash_table_lookup (use->binds, above);

      if (bind)
        return !g_str_equal (bind->source, above);
    }
  return false;
}

static bool
has_content (const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);

  return dir ? g_dir_read_name (dir) != NULL : g_file_test (path, G_FILE_TEST_EXISTS);
}

/* The link is there for the whole job, so no other command may mean something else by @path. */
static bool
may_be_link (const InfJobSpec *spec, const char *path, const char *source)
{
  return !inf_pattern_matches (SANDBOX_FOLDER, path) && !inf_path_is_within (source, path)
         && !inf_path_is_within (path, inf_job_spec_get_project_dir (spec)) && !has_content (path)
         && !inf_path_is_within (inf_job_spec_get_working_dir (spec), path)
         && !inf_path_is_within (spec->home_dir ?: g_get_home_dir (), path);
}

/* The job has each of its files at the submitter's path. Another path becomes a link to that. */
static void
add_bind (const Check *check, const char *text)
{
  InfContainerUse *use = check->use;
  g_auto (GStrv) parts = g_strsplit (text, ":", 3);
  const char *written = parts[1] && *parts[1] ? parts[1] : parts[0];
  g_autofree char *source = inf_job_call_locate (check->call, parts[0]);
  g_autofree char *path = inf_job_call_locate (check->call, written);

  if (!source || !path)
    {
      if (!g_str_equal (written, parts[0]))
        refuse (check, "cannot tell which folder the bind ", text,
                " renames" INF_HINT "write both paths in the script, or use the same one");
      return;
    }
  InfContainerBind *bind = g_hash_table_lookup (use->binds, path);
  if (!g_str_equal (source, path) && !may_be_link (check->spec, path, source))
    refuse (check, "the bind ", text,
            " would replace a path that this machine or the job has" INF_HINT
            "choose another path inside the image");
  else if (bind && !g_str_equal (bind->source, source))
    refuse (check, "the script binds several paths to ", path,
            ", but a job can have only one" INF_HINT "bind their common folder instead");
  else if (!bind && g_hash_table_size (use->binds) < MAX_BINDS)
    {
      bind = g_new0 (InfContainerBind, 1);
      bind->source = g_steal_pointer (&source);
      g_hash_table_insert (use->binds, g_steal_pointer (&path), bind);
    }
  if (!bind || bind->last_call == use->n_calls)
    return;
  bind->last_call = use->n_calls;
  bind->n_calls++;
}

static void
add_binds (const Check *check, const char *list)
{
  g_auto (GStrv) binds = g_strsplit (list, ",", MAX_BINDS);

  for (char **bind = binds; *bind; bind++)
    if (**bind)
      add_bind (check, *bind);
}

static void
use_image (const Check *check, const char *word)
{
  const InfJobSpec *spec = check->spec;
  g_autofree char *path = inf_job_call_locate (check->call, word);
  const char *other = spec->image ?: check->use->image;
  /* The job checks the image of each call that it reaches. */
  bool is_chosen = spec->image && !spec->is_image_from_script;

  if (inf_pattern_matches ("^[-a-z]+:", word))
    refuse (check, "a job cannot download the image ", word,
            "" INF_HINT "save it with 'apptainer pull', and name that file in the script");
  else if (is_chosen && (!path || check->call->command->is_alternative))
    return;
  else if (!path)
    refuse (check, "cannot tell which image ", word,
            " is; a job can have only one" INF_HINT
            "write its path in the script, or name it with --image");
  else if (other && !g_str_equal (path, other))
    refuse (check, "", word,
            " is a second image, but a job can have only one" INF_HINT
            "submit one job for each image");
  else
    inf_set_string (&check->use->image, g_steal_pointer (&path));
}

/* Returns: whether the variables let Python see the user's packages */
static bool
check_variables (const Check *check)
{
  g_auto (GStrv) env = inf_job_call_dup_env (check->call);

  for (char **entry = env; *entry; entry++)
    if (inf_pattern_matches (BIND_VARIABLE, *entry))
      add_binds (check, strchr (*entry, '=') + 1);
    else if (inf_pattern_matches (OPTION_VARIABLE, *entry))
      {
        g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

        refuse (check, "a job cannot apply Apptainer's variable ", name, "" INF_HINT "unset it");
      }
  return !g_environ_getenv (env, "PYTHONNOUSERSITE")
         && !g_environ_getenv (env, "APPTAINERENV_PYTHONNOUSERSITE");
}

/* Accepts the same options as apptainer.sh.
 * Returns: the first argument after the options, or %NULL if an unknown one may have a value */
static char **
check_options (const Check *check, char **arg)
{
  bool uses_home = check_variables (check);
  bool is_certain = true;

  for (; *arg && **arg == '-'; arg++)
    {
      const char *option = *arg;
      const char *value = strchr (option, '=');

      uses_home &= !inf_pattern_matches (HIDES_HOME, option);
      if (inf_pattern_matches (FLAG, option))
        continue;
      bool is_known = inf_pattern_matches (OPTION_WITH_VALUE, option);
      if (!is_known)
        refuse (check, "a job cannot apply Apptainer's option ", option, "" INF_HINT "remove it");
      is_certain &= is_known;
      if (value)
        value++;
      else if (arg[1] && (is_known || *arg[1] != '-'))
        {
          arg++;
          value = *arg;
        }
      if (value && inf_pattern_matches ("^(-B|--bind)", option))
        add_binds (check, value);
    }
  check->use->uses_home |= uses_home;
  return is_certain ? arg : NULL;
}

/* These commands treat a link differently from the folder that it leads to. */
static void
check_walks (const Check *check, char **command)
{
  g_autofree char *line = g_strjoinv (" ", command);
  g_auto (GStrv) words = g_strsplit_set (line, " \t\n;|&'\"()", -1);
  bool is_walked = false;

  for (char **word = words; *word; word++)
    {
      const InfContainerBind *bind = g_hash_table_lookup (check->use->binds, *word);

      is_walked |= inf_pattern_matches ("^(find|du|tar|rsync|cp)$", *word);
      if (!is_walked || !bind || g_str_equal (bind->source, *word))
        continue;
      g_autofree char *folder = g_strconcat (*word, "/", NULL);
      if (!g_file_test (bind->source, G_FILE_TEST_IS_REGULAR))
        refuse (check, "a bind is a link in the job, which the command would not follow; write ",
                folder, "");
    }
}

static void
check_container (const Check *check)
{
  char **argv = check->call->argv;
  char **arg = argv + 1;

  while (*arg && inf_pattern_matches ("^(-[qs]|--quiet|--silent)$", *arg))
    arg++;
  if (!*arg || inf_pattern_matches ("^(--)?version$", *arg))
    return;
  check->use->is_used = true;
  check->use->n_calls++;
  if (strchr (argv[0], '/'))
    refuse (check, "the job has no ", argv[0], "" INF_HINT "call it without its folder");
  if (!inf_pattern_matches ("^(exec|run)$", *arg))
    {
      refuse (check, "a job has only Apptainer's 'exec' and 'run', and not ", *arg,
              "" INF_HINT "remove it from the script, and prepare the image before you submit");
      return;
    }
  arg = check_options (check, arg + 1);
  if (arg && *arg)
    {
      use_image (check, *arg);
      check_walks (check, arg + 1);
    }
  else if (arg)
    refuse (check, "", argv[0], " is given no image");
}

/* Returns: (transfer full) (nullable): the user's own program that the call would run here. That
 *   of a package or a conda environment is only another version of the image's */
static char *
find_users_program (const Check *check, const char *name)
{
  const char *own
      = inf_shell_variables_get_likely (inf_shell_get_variables (check->call->shell), "PATH");
  const char *search_path = g_environ_getenv (check->call->assignments, "PATH") ?: own ?: "";
  g_auto (GStrv) dirs = g_strsplit (search_path, ":", MAX_SEARCH_DIRS);

  for (char **dir = dirs; *dir; dir++)
    {
      g_autofree char *relative = g_build_filename (*dir, name, NULL);
      g_autofree char *path = **dir ? inf_job_call_locate (check->call, relative) : NULL;

      if (!path || !g_file_test (path, G_FILE_TEST_IS_REGULAR) || access (path, X_OK) != 0)
        continue;
      g_autofree char *real = inf_path_resolve (path);
      g_autofree char *prefix = g_canonicalize_filename ("../..", real);
      bool is_packaged = inf_path_is_in_system (real) || inf_dir_has_marker (prefix, "conda-meta/");
      return is_packaged ? NULL : g_steal_pointer (&path);
    }
  return NULL;
}

static void
check_basic_command (const Check *check, const char *name)
{
  g_autofree char *own = strchr (*check->call->argv, '/') ? NULL : find_users_program (check, name);

  if (own)
    refuse_command (check, own);
  else
    g_hash_table_add (check->use->programs, g_strdup (name));
}

/* A call of Apptainer through a command that is no known wrapper still needs an image. */
static bool
names_container (char **argv)
{
  for (char **arg = argv + 1; *arg; arg++)
    if (inf_tools_match (INF_TOOL_CONTAINER_COMMANDS, arg[-1])
        && inf_pattern_matches ("^(exec|run)$", *arg))
      return true;
  return false;
}

static void
check_program (const Check *check)
{
  const InfJobCall *call = check->call;
  const char *name = inf_job_call_get_name (call);
  bool is_installed = inf_pattern_matches (IS_INSTALLED, *call->argv);
  bool is_built_in = inf_tools_match (INF_TOOL_SHELL_COMMANDS, name)
                     || inf_pattern_matches ("^(command|builtin|exec|time)$", name)
                     || (call->kind == INF_CALL_WRAPPER && inf_wrapper_is_shell (name));

  if (inf_tools_match (INF_TOOL_CONTAINER_COMMANDS, name))
    check_container (check);
  else if (g_str_equal (*call->argv, "srun"))
    check->use->calls_srun = true;
  else if (inf_pattern_matches ("^(mpirun|mpiexec)$", *call->argv))
    check->use->calls_mpirun = true;
  else if (is_installed && (is_built_in || inf_tools_match (INF_TOOL_DRIVER_FILES, *call->argv)))
    return;
  else if (is_installed
           && (inf_tools_match (INF_TOOL_BASIC_COMMANDS, name)
               || inf_tools_match (INF_TOOL_WRAPPER_COMMANDS, name)))
    check_basic_command (check, name);
  else
    {
      check->use->is_used |= call->kind != INF_CALL_WRAPPER && names_container (call->argv);
      refuse_command (check, call->is_read_by_shell ? call->script : *call->argv);
    }
}

void
inf_container_use_add_call (InfContainerUse *use, const InfJobSpec *spec, const InfJobCall *call)
{
  const Check check = { use, spec, call };

  if (call->command->kind != INF_SHELL_PROGRAM)
    return;
  /* The job then has no such file, and the image has none either. */
  if (call->kind == INF_CALL_UNSENT_SCRIPT
      && inf_path_is_within (call->script, inf_job_spec_get_project_dir (spec)))
    return;
  if (call->kind == INF_CALL_STARTUP_FILE && *call->script == '/')
    g_hash_table_add (use->startup_files, g_strdup (call->script));
  else if (call->kind == INF_CALL_SCRIPT && !inf_script_text_is_shell (call->text))
    refuse_command (&check, call->is_read_by_shell ? call->script : *call->argv);
  else if (call->kind != INF_CALL_SCRIPT && call->kind != INF_CALL_STARTUP_FILE)
    check_program (&check);
}
