#include "common/inf-dir.h"
#include "grid/detect/inf-loader.h"
#include "grid/detect/inf-locale-files.h"
#include "grid/detect/inf-prefix.h"
#include "grid/detect/inf-script-scan-private.h"
#include "grid/detect/inf-usual-folders.h"
#include "grid/detect/script/inf-wrappers.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* Finds the software that a command uses by reading its scripts. It never runs them, so it
 * misses names that a script computes. The job then fails on the host, and is retried with the
 * missing software. The same happens when a scan reaches one of its limits. */

#define MAX_DEPTH 16
#define MAX_INTERPRETERS 16
#define DEFAULT_PATH "/usr/local/bin:/usr/bin:/bin"

typedef struct
{
  const char *pattern; /* of the interpreter's file name */
  InfScanLanguageFunc scan;
  InfScanModuleFunc scan_module;
  InfMissingKind module_kind;
  const char *default_command;
} Language;

typedef struct
{
  const Language *language;
  char *path;
  InfScanContext context;
} InfScanInterpreter;

static const Language languages[] = {
  { "^(|ba|da|k|mk|z)sh$", inf_scan_shell, NULL, INF_MISSING_COMMAND, "sh" },
  { "^python[0-9.]*$", inf_scan_python, inf_scan_python_module, INF_MISSING_PYTHON_MODULE,
    "python3" },
  { "^(R|Rscript)$", inf_scan_r, NULL, INF_MISSING_COMMAND, "R" },
  { "^perl[0-9.]*$", inf_scan_perl, inf_scan_perl_module, INF_MISSING_PERL_MODULE, "perl" },
};

/* A job script gets these from Infinity, whether or not this machine has them. */
static const char *const script_launchers[] = {
  "srun",          "mpirun",        "mpiexec", "mpirun.openmpi", "mpiexec.openmpi", "mpirun.mpich",
  "mpiexec.mpich", "mpiexec.hydra", NULL,
};
static const char *const script_commands[]
    = { "module", "ml",    "scontrol", "sacct",  "sstat", "seff",
        "squeue", "sinfo", "sacctmgr", "sshare", NULL };

/* Job scripts often copy their programs to a scratch directory, and run them from there. */
static char *
find_job_command (const InfScan *scan, const InfScanContext *context, const char *name)
{
  char *path = inf_scan_context_find_command (context, name);
  InfScanContext start
      = { .env = context->env, .dir = (char *)inf_job_spec_get_working_dir (scan->spec) };

  if (!path && scan->spec->is_script && strchr (name, '/'))
    path = inf_scan_context_find_command (&start, name);
  return path;
}

static void
interpreter_free (gpointer data)
{
  InfScanInterpreter *interpreter = data;

  inf_scan_context_clear (&interpreter->context);
  g_free (interpreter->path);
  g_free (interpreter);
}

static void
add_interpreter (InfScan *scan, const Language *language, const InfScanContext *context,
                 const char *path)
{
  if (scan->interpreters->len >= MAX_INTERPRETERS || !inf_scan_visit (scan, "interpreter", path))
    return;

  InfScanInterpreter *interpreter = g_new0 (InfScanInterpreter, 1);
  interpreter->language = language;
  interpreter->path = g_strdup (path);
  inf_scan_context_copy (&interpreter->context, context);
  interpreter->context.stdin_path = NULL;
  g_ptr_array_add (scan->interpreters, interpreter);
}

static const Language *
find_language (const char *name)
{
  for (gsize i = 0; i < G_N_ELEMENTS (languages); i++)
    if (g_regex_match_simple (languages[i].pattern, name, G_REGEX_RAW, 0))
      return &languages[i];
  return NULL;
}

/* The command starts at the first argument that is no value, and names an executable. */
static void
scan_wrapper (InfScan *scan, const InfScanContext *outer, const char *name, const char *const *args)
{
  g_auto (InfScanContext) context = { 0 };

  inf_scan_context_copy (&context, outer);
  for (const char *const *first = args; *args && inf_scan_step (scan); args++)
    {
      g_autofree char *path = NULL;

      if (g_str_equal (name, "env") && g_str_has_prefix (*args, "-S"))
        {
          gboolean is_separate = !(*args)[2] && args[1];
          g_autofree char *words = g_strconcat ("env ", is_separate ? args[1] : *args + 2, NULL);

          inf_scan_split_command (scan, &context, words, NULL, is_separate ? args + 2 : args + 1);
          return;
        }
      if (inf_environment_is_variable (*args))
        inf_scan_context_assign (&context, *args);
      else if (**args != '-' && !inf_wrapper_is_value (name, first, args))
        path = inf_scan_context_find_command (&context, *args);
      if (path)
        {
          inf_scan_command (scan, &context, args);
          return;
        }
    }
}

/* Scans the program that a launcher would run for @args: from PATH, or else from the working
 * directory. Returns whether there is one. */
static gboolean
scan_launched (InfScan *scan, const InfScanContext *context, const char *const *args)
{
  g_autofree char *path = find_job_command (scan, context, *args);
  g_auto (GStrv) argv = g_strdupv ((char **)args);

  if (!path && !strchr (*args, '/'))
    {
      inf_set_string (&argv[0], g_strconcat ("./", *args, NULL));
      path = find_job_command (scan, context, argv[0]);
    }
  if (path)
    inf_scan_command (scan, context, (const char *const *)argv);
  return path != NULL;
}

/* Returns: (nullable): the working directory that a launcher's argument @arg sets */
static const char *
get_launch_dir (const char *previous, const char *arg)
{
  static const char *const options[] = { "-D", "--chdir", "-wd", "--wd", "-wdir", "--wdir", NULL };

  if (g_str_has_prefix (arg, "--chdir="))
    return arg + strlen ("--chdir=");
  return g_strv_contains (options, previous) ? arg : NULL;
}

/* A word after an unknown option may be its value and still name an executable. The search
 * therefore continues after such a word, and after the ":" between two programs. */
static void
scan_launcher (InfScan *scan, const InfScanContext *outer, const char *name,
               const char *const *argv)
{
  g_auto (InfScanContext) context = { 0 };
  gboolean is_found = FALSE;

  inf_scan_context_copy (&context, outer);
  for (const char *const *arg = argv + 1; *arg && inf_scan_step (scan); arg++)
    {
      const char *previous = arg[-1];
      const char *dir = get_launch_dir (previous, *arg);

      if (g_str_equal (*arg, ":"))
        is_found = FALSE;
      else if (is_found)
        continue;
      else if (g_str_equal (previous, "--path") || g_str_equal (previous, "-path"))
        {
          g_autofree char *path
              = g_strjoin (":", *arg, g_environ_getenv (outer->env, "PATH"), NULL);

          context.env = g_environ_setenv (context.env, "PATH", path, TRUE);
        }
      else if (dir)
        inf_set_string (&context.dir, g_canonicalize_filename (dir, outer->dir));
      else if (**arg != '-' && !inf_wrapper_is_value (name, argv, arg))
        {
          gboolean may_be_value = previous[0] == '-' && !strpbrk (previous, "=" G_CSET_DIGITS);
          gboolean is_program = scan_launched (scan, &context, arg);

          is_found = is_program && !may_be_value;
        }
    }
}

/* Scans the literal commands that the user's Python, R or Perl script passes to system() and the
 * like. @args: the interpreter's arguments, which contain the script's name or its text */
static void
scan_system_calls (InfScan *scan, const InfScanContext *context, const char *const *args)
{
  /* This skips comments, and captures the string that such a call starts with. */
  g_autoptr (GRegex) call = g_regex_new (
      "#.*|(?<![\\w.])(?:os\\.system|os\\.popen|subprocess\\.\\w+|system2?)\\s*\\([\\s[(]*[fr]?"
      "(?|\"([^\"\\n]+)|'([^'\\n]+))",
      G_REGEX_RAW, 0, NULL);

  for (gboolean is_file = FALSE; *args && !is_file; args++)
    {
      g_autofree char *path = g_canonicalize_filename (*args, context->dir);
      g_autoptr (GMatchInfo) match = NULL;

      is_file = g_file_test (path, G_FILE_TEST_IS_REGULAR);
      if (is_file && (inf_path_is_in_system (path) || !inf_scan_visit (scan, "system calls", path)))
        return;
      g_autofree char *text = is_file ? inf_scan_read (scan, path) : g_strdup (*args);
      if (!text)
        return;
      for (g_regex_match (call, text, 0, &match);
           g_match_info_matches (match) && inf_scan_step (scan); g_match_info_next (match, NULL))
        {
          g_autofree char *command = g_match_info_fetch (match, 1);

          if (command && *command)
            inf_scan_shell_command (scan, context, command);
        }
    }
}

static gboolean
is_users_script (const InfScan *scan, const char *name, const char *path)
{
  if (inf_path_is_in_system (path))
    return FALSE;
  if (inf_job_spec_sends_path (scan->spec, scan->findings, path))
    return TRUE;
  return strchr (name, '/') && !inf_program_has_home_prefix (path, scan->spec->home_dir)
         && (inf_scan_is_below (path, scan->spec->working_dir)
             || inf_scan_is_below (path, scan->spec->home_dir));
}

/* Records where the ELF file @program finds its libraries. */
static void
note_library_path (InfScan *scan, const InfScanContext *context, const char *program)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_null_terminated (1, g_free, TRUE);

  inf_scan_context_list_dirs (context, "LD_LIBRARY_PATH", dirs);
  g_autofree char *value = dirs->len > 0 ? g_strjoinv (":", (char **)dirs->pdata) : NULL;
  if (scan->sought && scan->sought->kind == INF_MISSING_LIBRARY && !scan->sought_path)
    {
      g_autoptr (InfFileTree) tree = inf_file_tree_new ();
      g_autoptr (InfLoader) loader = inf_loader_new (tree, NULL, value, NULL);

      scan->sought_path = inf_loader_find_library (
          loader, inf_file_tree_resolve (tree, NULL, program, NULL), scan->sought->name);
    }
  if (scan->notes && value)
    g_hash_table_insert (scan->notes->library_paths, g_strdup (program), g_steal_pointer (&value));
}

static gboolean
has_usual_marker (const InfScan *scan, const InfScanContext *context, const InfTool *tool)
{
  const char *const *markers = tool->values[INF_TOOL_USUAL_MARKERS];

  for (const char *const *marker = markers; *marker; marker++)
    if (inf_dir_has_marker (context->dir, *marker)
        || inf_dir_has_marker (inf_job_spec_get_project_dir (scan->spec), *marker))
      return TRUE;
  return !markers[0];
}

/* Adds the folders in which the interpreter @program keeps the user's packages. The job may use
 * none of them, so their libraries don't select its MPI, and a retry doesn't add them. */
static void
add_usual_folders (InfScan *scan, const InfScanContext *context, const char *program)
{
  if (!scan->notes)
    return;
  const char *home = inf_scan_get_home (scan);
  g_autofree char *real = inf_path_resolve (program);
  gboolean was_optional = scan->is_optional;

  scan->is_optional = TRUE;
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      const char *const *commands = tool->values[INF_TOOL_USUAL_COMMANDS];
      gboolean is_started = g_strv_contains (commands, basename (program))
                            || g_strv_contains (commands, basename (real));

      if (!is_started || !has_usual_marker (scan, context, tool))
        continue;
      g_autoptr (GPtrArray) paths
          = inf_usual_folders_list (tool, INF_TOOL_USUAL_FOLDERS, context->env, home);
      for (guint i = 0; i < paths->len; i++)
        inf_scan_add (scan, paths->pdata[i]);
      scan->replay->job_env = inf_usual_folders_put_settings (scan->replay->job_env, tool,
                                                              scan->spec->software_env, home);
    }
  scan->is_optional = was_optional;
}

static gboolean
reads_startup_files (const InfTool *tool, const char *program, const char *const *args)
{
  for (; *args; args++)
    if (g_strv_contains (tool->values[INF_TOOL_STARTUP_OPT_OUTS], *args))
      return FALSE;
  return g_strv_contains (tool->values[INF_TOOL_STARTUP_COMMANDS], basename (program));
}

/* Without them, the job could silently use other packages or settings than a local run. */
static void
add_startup_files (InfScan *scan, const InfScanContext *context, const char *program,
                   const char *const *args)
{
  const char *home = inf_scan_get_home (scan);

  for (const InfTool *tool = inf_tools_list (); tool->name && scan->notes; tool++)
    {
      if (!reads_startup_files (tool, program, args))
        continue;
      g_auto (GStrv) env = inf_job_spec_dup_shell_env (scan->spec);
      g_autoptr (GPtrArray) paths
          = inf_usual_folders_list (tool, INF_TOOL_STARTUP_FILES, env, home);
      for (guint i = 0; i < paths->len; i++)
        {
          const char *path = paths->pdata[i];
          /* R prefers the file of that name in its working directory. */
          gboolean is_replaced = *basename (path) == '.' && !g_str_equal (context->dir, home)
                                 && inf_dir_has_marker (context->dir, basename (path));

          if (!is_replaced && inf_trust_admit_startup_file (scan->trust, path))
            inf_scan_add (scan, path);
        }
    }
}

static void
scan_executable (InfScan *scan, const InfScanContext *context, const char *path,
                 const char *const *argv)
{
  if (!inf_trust_may_read (scan->trust, path))
    {
      inf_scan_add (scan, path);
      return;
    }
  g_autofree char *head = inf_source_read (path, INF_SOURCE_MAX_SHEBANG_BYTES);
  g_autofree char *name = g_path_get_basename (path);
  const Language *language = find_language (name);
  gboolean is_binary = !head || g_str_has_prefix (head, "\177ELF");

  if (is_binary || !is_users_script (scan, argv[0], path))
    inf_scan_add (scan, path);
  else
    inf_scan_add_own_file (scan, path);
  if (is_binary)
    note_library_path (scan, context, path);
  gboolean is_build_tool = inf_scan_build_command (scan, context, path, argv + 1);
  if (is_build_tool && is_binary)
    return;

  inf_scan_project_tool (scan, context, name, argv + 1);
  add_usual_folders (scan, context, path);
  add_startup_files (scan, context, path, argv + 1);
  /* R itself is a shell script, whose commands are covered by R's package or prefix. */
  if (language && (is_binary || language->scan == inf_scan_r))
    {
      add_interpreter (scan, language, context, path);
      language->scan (scan, context, path, argv + 1);
      if (language->scan != inf_scan_shell)
        scan_system_calls (scan, context, argv + 1);
    }
  else if (inf_wrapper_is_known (name))
    scan_wrapper (scan, context, name, argv + 1);
  else if (g_str_equal (name, "find"))
    {
      for (const char *const *arg = argv; *arg; arg++)
        if (g_str_has_prefix (*arg, "-exec") && arg[1])
          inf_scan_command (scan, context, arg + 1);
    }
  else if (!is_binary)
    {
      /* Shells and execvp() run a file without a "#!" line with /bin/sh. */
      head[strcspn (head, "\r\n")] = '\0';
      inf_scan_split_command (scan, context, g_str_has_prefix (head, "#!") ? head + 2 : "/bin/sh",
                              path, argv + 1);
    }
}

/* A script can choose another locale or time zone for any command. */
static void
note_locale (InfScan *scan, const InfScanContext *context)
{
  g_autoptr (GString) key = g_string_new (NULL);

  if (!scan->notes || !scan->notes->locale_files)
    return;
  for (char **entry = context->env; *entry; entry++)
    if (**entry == 'L' || g_str_has_prefix (*entry, "TZ"))
      g_string_append (key, *entry);
  if (inf_scan_visit (scan, "locale", key->str))
    inf_locale_files_list (context->env, scan->notes->locale_files);
}

/* Another program can start conda, but its own variables stay as they are. */
static gboolean
scan_conda_program (InfScan *scan, const InfScanContext *outer, const char *const *argv)
{
  g_autoptr (GPtrArray) sourced = g_ptr_array_new_with_free_func (g_free);
  g_auto (InfScanContext) context = { 0 };

  inf_scan_context_copy (&context, outer);
  scan->depth++;
  gboolean is_handled = inf_scan_activation (scan, &context, argv, sourced);
  scan->depth--;
  return is_handled;
}

/* Returns: (nullable): the value of --wrap, if @args starts with that option */
static const char *
get_wrapped_command (const char *const *args)
{
  if (g_str_has_prefix (args[0], "--wrap="))
    return args[0] + strlen ("--wrap=");
  return g_str_equal (args[0], "--wrap") ? args[1] : NULL;
}

/* Scans the command of --wrap, or the script, which needs "#!" but no execute permission. */
static void
scan_sbatch (InfScan *scan, const InfScanContext *context, const char *const *args)
{
  for (gboolean is_found = FALSE; !is_found && *args && inf_scan_step (scan); args++)
    {
      const char *wrapped = get_wrapped_command (args);
      g_autofree char *path = g_canonicalize_filename (*args, context->dir);
      g_autofree char *head = inf_source_read (path, INF_SOURCE_MAX_SHEBANG_BYTES);

      is_found = wrapped || (head && g_str_has_prefix (head, "#!"));
      if (wrapped)
        inf_scan_command (scan, context, (const char *const[]){ "/bin/sh", "-c", wrapped, NULL });
      else if (is_found)
        scan_executable (scan, context, path, args);
    }
}

/* Finds the program that the command @argv runs, and passes it to the scanner for its kind. */
static void
dispatch_command (InfScan *scan, const InfScanContext *context, const char *const *argv)
{
  if (!argv[0] || scan->depth >= MAX_DEPTH || !inf_scan_step (scan))
    return;
  note_locale (scan, context);
  if (scan->sought && scan->sought->kind == INF_MISSING_COMMAND && !scan->sought_path)
    scan->sought_path = inf_scan_context_find_command (context, scan->sought->name);
  g_autofree char *name = g_path_get_basename (argv[0]);
  if (scan->spec->is_script && g_strv_contains (script_launchers, name))
    {
      scan->depth++;
      scan_launcher (scan, context, name, argv);
      scan->depth--;
      return;
    }
  if (scan->spec->is_workflow && inf_program_is_from_slurm (name))
    {
      scan->depth++;
      if (g_str_equal (name, "sbatch"))
        scan_sbatch (scan, context, argv + 1);
      scan->depth--;
      return;
    }
  if (scan->spec->is_script && g_strv_contains (script_commands, argv[0]))
    return;
  gboolean is_conda = scan_conda_program (scan, context, argv);
  if (is_conda)
    return;
  /* A job script needs no execute permission. */
  gboolean is_job_script = scan->spec->is_script && g_str_equal (argv[0], scan->spec->program);
  g_autofree char *path
      = is_job_script ? g_strdup (argv[0]) : find_job_command (scan, context, argv[0]);
  if (!path)
    return;
  scan->depth++;
  scan_executable (scan, context, path, argv);
  scan->depth--;
}

static const InfScanDispatcher dispatcher
    = { .scan_command = dispatch_command, .scan_shell = inf_scan_shell };

static void
scan_init (InfScan *scan, InfScanContext *context, const InfJobSpec *spec,
           const InfJobFindings *findings, const InfPackageDb *package_db, InfScanNotes *notes,
           InfTrust *trust, InfCopy *copy)
{
  *scan = (InfScan){
    .dispatcher = &dispatcher,
    .spec = spec,
    .findings = findings,
    .package_db = package_db,
    .copy = copy,
    .notes = notes,
    .trust = trust ?: inf_trust_new (spec, findings, package_db),
    .lists_unapproved = !trust,
    .replay = notes && notes->replay ? notes->replay : inf_replay_new (),
    .trusted = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .paths = g_ptr_array_new_with_free_func (g_free),
    .visited = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .ownership = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .interpreters = g_ptr_array_new_with_free_func (interpreter_free),
    .replies = notes && notes->replies ? g_hash_table_ref (notes->replies)
                                       : g_hash_table_new_full (g_str_hash, g_str_equal, g_free,
                                                                (GDestroyNotify)g_strfreev),
  };
  context->dir = inf_job_spec_dup_script_dir (spec);
  context->env = g_environ_setenv (NULL, "PATH", DEFAULT_PATH, TRUE);
  if (spec->home_dir)
    context->env = g_environ_setenv (context->env, "HOME", spec->home_dir, TRUE);
  for (char **entry = spec->software_env; entry && *entry; entry++)
    inf_scan_context_assign (context, *entry);
  for (char **entry = spec->tool_env; entry && *entry; entry++)
    inf_scan_context_assign (context, *entry);
  inf_scan_trust_variables (scan, context->env);
  for (char **entry = spec->env; *entry; entry++)
    inf_scan_context_assign (context, *entry);
}

static GPtrArray *
scan_finish (InfScan *scan, GError **error)
{
  g_autoptr (GPtrArray) paths = scan->paths;

  g_assert (scan->depth == 0);
  if (!scan->notes || !scan->notes->replay)
    inf_replay_free (scan->replay);
  if (scan->lists_unapproved)
    inf_trust_free (scan->trust);
  g_hash_table_unref (scan->trusted);
  g_hash_table_unref (scan->visited);
  g_hash_table_unref (scan->ownership);
  g_ptr_array_unref (scan->interpreters);
  g_hash_table_unref (scan->replies);
  g_free (scan->sought_path);
  return inf_copy_advance (scan->copy, 0, error) ? g_steal_pointer (&paths) : NULL;
}

static void
scan_program (InfScan *scan, const InfScanContext *context, const char *program,
              const char *const *args)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_add (builder, program);
  if (args)
    g_strv_builder_addv (builder, (const char **)args);

  g_auto (GStrv) argv = g_strv_builder_end (builder);
  for (char **arg = argv + 1; *arg; arg++)
    inf_scan_select_environment (scan, context, *arg);
  /* The caller knows about the program itself. */
  inf_scan_visit (scan, "result", program);
  inf_scan_command (scan, context, (const char *const *)argv);
  inf_scan_build_finish (scan);
}

/**
 * inf_script_scan:
 * @spec: gives the environment variables, the working directory and the inputs
 * @program: an absolute path
 * @args: (nullable): the arguments, without argv[0]
 * @notes: (nullable): is added to
 * @copy: (nullable): cancels the scan
 * @error: #INF_ERROR_CANCELLED
 *
 * Lists the interpreters, commands and modules that a command uses, transitively. A Debian package
 * is represented by some of its files; other modules are listed as whole directories. @program and
 * the user's own scripts and modules are not listed. Blocks, and is thread-safe.
 *
 * Returns: (transfer full) (element-type filename): absolute paths, which may be symbolic links
 */
GPtrArray *
inf_script_scan (const InfJobSpec *spec, const InfJobFindings *findings,
                 const InfPackageDb *package_db, const char *program, const char *const *args,
                 InfScanNotes *notes, InfCopy *copy, GError **error)
{
  g_auto (InfScanContext) context = { 0 };
  InfScan scan;

  scan_init (&scan, &context, spec, findings, package_db, notes, notes ? notes->trust : NULL, copy);
  scan_program (&scan, &context, program, args);
  return scan_finish (&scan, error);
}

/* Scans the job only to find out which interpreters it starts, and with which search paths. */
static void
rehearse (InfScan *scan, const InfScanContext *context, const InfMissing *missing)
{
  const InfJobSpec *spec = scan->spec;

  scan->sought = missing;
  for (guint i = 0; i <= spec->commands->len; i++)
    scan_program (scan, context, inf_job_spec_get_program (spec, i),
                  (const char *const *)inf_job_spec_get_args (spec, i));
  scan->sought = NULL;
  g_ptr_array_set_size (scan->paths, 0);
  g_hash_table_remove_all (scan->visited);
  scan->n_steps = 0;
  scan->read_bytes = 0;
}

static char *
scan_missing_command (InfScan *scan, InfScanContext *context, const char *name)
{
  char *path = scan->sought_path ? g_strdup (scan->sought_path)
                                 : inf_scan_context_find_command (context, name);

  /* A report leaves out these directories if the job has named them. */
  inf_scan_context_assign (context, "PATH=/usr/bin:/bin:/usr/sbin:/sbin");
  if (!path)
    path = inf_scan_context_find_command (context, name);
  if (path)
    inf_scan_command (scan, context, (const char *const[]){ path, NULL });
  inf_scan_build_finish (scan);
  return path;
}

static char *
scan_missing_file (InfScan *scan, const char *path)
{
  if (!g_file_test (path, G_FILE_TEST_IS_REGULAR))
    return NULL;
  inf_scan_add (scan, path);
  return g_strdup (path);
}

static char *
scan_missing_library (InfScan *scan, const InfScanContext *context, const char *name)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);

  inf_scan_context_list_dirs (context, "LD_LIBRARY_PATH", dirs);
  for (guint i = 0; i < dirs->len; i++)
    {
      g_autofree char *path = g_build_filename (dirs->pdata[i], name, NULL);
      g_autofree char *magic = inf_source_read (path, 4);

      if (g_strcmp0 (magic, "\177ELF") == 0)
        {
          inf_scan_add (scan, path);
          return g_steal_pointer (&path);
        }
    }

  char *path
      = scan->sought_path ? g_strdup (scan->sought_path) : inf_scan_find_system_library (name);
  if (path)
    inf_scan_add (scan, path);
  return path;
}

static char *
scan_missing_module (InfScan *scan, const InfScanContext *context, const InfMissing *missing)
{
  const Language *language = languages;
  gboolean has_interpreter = FALSE;

  while (language->module_kind != missing->kind)
    language++;
  for (guint i = 0; i < scan->interpreters->len; i++)
    {
      const InfScanInterpreter *used = scan->interpreters->pdata[i];

      if (used->language != language)
        continue;
      has_interpreter = TRUE;
      char *path = language->scan_module (scan, &used->context, used->path, missing->name);
      if (path)
        return path;
    }
  if (has_interpreter)
    return NULL;

  /* A compiled program can embed an interpreter, or start one. */
  g_autofree char *command = inf_scan_context_find_command (context, language->default_command);
  g_autofree char *system = g_build_filename ("/usr/bin", language->default_command, NULL);
  char *path = NULL;
  if (command)
    path = language->scan_module (scan, context, command, missing->name);
  if (!path)
    path = language->scan_module (scan, context, system, missing->name);
  return path;
}

/**
 * inf_script_scan_missing:
 * @trust: (nullable): decides which paths are listed
 * @missing: untrusted
 * @ret_path: (out) (nullable): where this machine has @missing, or %NULL if it was not found
 * @error: #INF_ERROR_CANCELLED
 *
 * Searches for @missing the way the job would on this machine. Blocks, and is thread-safe.
 *
 * Returns: (transfer full) (element-type filename): like inf_script_scan(), for @missing and what
 *   it uses. Without @trust, this may include the user's own files; see inf_trust_check()
 */
GPtrArray *
inf_script_scan_missing (const InfJobSpec *spec, const InfJobFindings *findings,
                         const InfPackageDb *package_db, InfTrust *trust, const InfMissing *missing,
                         char **ret_path, InfCopy *copy, GError **error)
{
  g_auto (InfScanContext) context = { 0 };
  g_autofree char *path = NULL;
  InfScan scan;

  scan_init (&scan, &context, spec, findings, package_db, NULL, trust, copy);
  rehearse (&scan, &context, missing);
  if (missing->kind == INF_MISSING_COMMAND)
    path = scan_missing_command (&scan, &context, missing->name);
  else if (missing->kind == INF_MISSING_LIBRARY)
    path = scan_missing_library (&scan, &context, missing->name);
  else if (missing->kind == INF_MISSING_FILE)
    path = scan_missing_file (&scan, missing->name);
  else if (missing->kind != INF_MISSING_PATH)
    path = scan_missing_module (&scan, &context, missing);

  GPtrArray *paths = scan_finish (&scan, error);
  if (paths)
    *ret_path = g_steal_pointer (&path);
  return paths;
}

/**
 * inf_script_identify:
 *
 * Returns: (transfer full): a string that is the same for jobs that run the same program, or the
 *   same script with the same interpreter, whatever their other arguments are
 */
char *
inf_script_identify (const InfJobSpec *spec, const InfJobFindings *findings)
{
  g_autofree char *name = g_path_get_basename (spec->program);
  const char *dir = inf_job_spec_get_working_dir (spec);

  if (!find_language (name) && !inf_wrapper_is_known (name)
      && !inf_scan_matches ("^(uv|pixi)$", name))
    return g_strjoin ("\n", spec->program, spec->is_workflow ? dir : NULL, NULL);
  for (char **arg = spec->args; *arg; arg++)
    {
      g_autofree char *path = g_canonicalize_filename (*arg, dir);

      if (g_strv_contains ((const char *const[]){ "-c", "-e", "-m", NULL }, *arg) && arg[1])
        return g_strjoin ("\n", spec->program, arg[0], arg[1], NULL);
      if (g_file_test (path, G_FILE_TEST_IS_REGULAR) && !inf_path_is_in_system (path))
        return g_strjoin ("\n", spec->program, path, NULL);
    }
  return g_strdup (spec->program);
}
