#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-conda-root.h"
#include "grid/software/inf-confined.h"
#include "grid/software/inf-launch-paths.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Evaluates a script's conda and module commands with evaluate.sh, applies their effects to the
 * scan, and records them for the job in an InfReplay.
 *
 * The script may be someone else's, and the recorded values go to the hosts. So the script supplies
 * only the arguments, and the tools see only the job's software. */

#define TIMEOUT_MS 60000
#define MAX_EVALUATIONS 256
#define CONDA_STAND_IN INF_STEP_ACTIVATION_DIR "/conda"
#define ACTIVATE_STAND_IN INF_STEP_ACTIVATION_DIR "/activate"
#define DEACTIVATE_STAND_IN INF_STEP_ACTIVATION_DIR "/deactivate"

/* Variables of the scan only: the conda and the module system that the script has set up. */
#define CONDA_CHOICE "__INFINITY_CONDA"
#define MODULE_CHOICE "__INFINITY_MODULES"

/* The only programs that are run, and the only files that set up a module system. */
#define CONDA_PROGRAM "(^|/)(conda|mamba|micromamba)(\\.exe)?$"
#define INIT_FILE "/init/((ba|k|z)?sh|profile(\\.sh)?)$"
#define MODULE_INIT "(?i:lmod|modules).*" INIT_FILE

/* The bookkeeping of the shell and the tools, which the job doesn't need. */
#define INTERNAL_NAMES                                                                             \
  "^(_|ENV|FPATH|PS1|PWD|OLDPWD|SHLVL|TMPDIR|_LMFILES_"                                            \
  "|(__|_Module|_CE_|BASH_|LMOD_|MODULES_|MODULE_VERSION)\\w*)$"
/* Paths that are not software, and variables that may name any directory of the user's. */
#define UNSENT_NAMES                                                                               \
  "^(MODULE|(MAN|INFO)PATH$|_?CONDA_(?!PREFIX$))|TMP|TEMP(?!L)|SCRATCH|WORK|CACHE"

static const char *
get (const InfScanContext *context, const char *name)
{
  return g_environ_getenv (context->env, name);
}

static void
add_stand_in (InfScan *scan, const char *path, const char *target)
{
  const InfJobSpec *spec = scan->spec;

  if (!inf_job_spec_sends_path (spec, scan->findings, path)
      && !(spec->with && g_strv_contains ((const char *const *)spec->with, path))
      && g_file_test (path, G_FILE_TEST_IS_REGULAR))
    g_hash_table_insert (scan->replay->stand_ins, g_strdup (path), (gpointer)target);
}

/* Returns: (transfer full): the items of one kind in the output of evaluate.sh */
static char **
list_items (GBytes *output, char kind)
{
  GPtrArray *items = g_ptr_array_new ();
  gsize size_bytes;
  const char *data = g_bytes_get_data (output, &size_bytes);

  for (gsize at = 0; at < size_bytes; at += strlen (data + at) + 1)
    {
      const char *item = data + at + 1;
      gboolean must_be_variable = kind == 'A' || kind == 'B';

      if (data[at] != kind)
        continue;
      if (!must_be_variable || inf_environment_is_variable (item))
        g_ptr_array_add (items, inf_scan_unmask (item));
    }
  g_ptr_array_add (items, NULL);
  return (char **)g_ptr_array_free (items, FALSE);
}

/* Masked entries stay masked, so they don't become trusted. */
static void
trust_output (InfScan *scan, GBytes *output)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (output, &size_bytes);

  for (gsize at = 0; at < size_bytes; at += strlen (data + at) + 1)
    if (data[at] == 'A')
      inf_scan_trust_variables (scan, (char *[]){ (char *)data + at + 1, NULL });
}

/* Admits a tool, an environment or a folder of module files. The tool would not see one that is not
 * the job's software, and might ignore that. @path need not exist. */
static gboolean
require_software (InfScan *scan, const char *path, GError **error)
{
  if (!g_file_test (path, G_FILE_TEST_EXISTS) || inf_scan_is_below (path, "/etc"))
    return TRUE;
  InfPlace place = inf_trust_classify (scan->trust, path);
  if (place == INF_PLACE_JOB || place == INF_PLACE_SECRET)
    return inf_error_set (error, INF_ERROR_DENIED,
                          "Infinity runs no conda or module file from a job's folder or outputs; "
                          "install it in another folder");
  if (inf_trust_admit (scan->trust, path))
    return TRUE;
  return inf_error_set (error, INF_ERROR_DENIED,
                        "'%s' is not your shell's own software" INF_HINT
                        "if the hosts may have it, add it "
                        "with --with",
                        path);
}

static gboolean
fill_conda_root (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                 const char *program, const char *const *args, GError **error)
{
  if (!require_software (scan, program, error))
    return FALSE;
  g_auto (GStrv) environments = inf_conda_root_fill (root, scan, context, program, args);
  for (char **path = environments; *path; path++)
    if (!require_software (scan, *path, error))
      return FALSE;
  return TRUE;
}

/* @init: from find_module_init() */
static gboolean
fill_module_root (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                  const char *init, const char *const *args, GError **error)
{
  static const char *const settings[]
      = { "/etc/lmod", "/etc/environment-modules", "/etc/modulefiles" };
  /* These hold default versions and collections, and so count like the user's module files. */
  static const char *const settings_in_home[]
      = { ".modulerc", ".modulerc.lua", ".module", ".lmod.d", ".config/lmod" };
  g_autoptr (GPtrArray) required = g_ptr_array_new_with_free_func (g_free);
  gboolean takes_paths = FALSE;

  /* The module system is the folder that has init/. */
  g_ptr_array_add (required, inf_scan_dup_prefix (init));
  inf_scan_context_list_dirs (context, "MODULEPATH", required);
  for (; *args; args++)
    {
      if (takes_paths || **args == '.' || **args == '/')
        g_ptr_array_add (required, g_canonicalize_filename (*args, context->dir));
      takes_paths |= inf_scan_matches ("^(use|source|source-sh|sh-to-mod)$", *args);
    }
  for (guint i = 0; i < required->len; i++)
    {
      if (!require_software (scan, required->pdata[i], error))
        return FALSE;
      inf_tool_root_add (root, scan, required->pdata[i]);
    }
  for (char **entry = context->env; *entry; entry++)
    if (inf_scan_matches ("^(MODULES|LMOD_)\\w+=/", *entry))
      inf_tool_root_add (root, scan, strchr (*entry, '=') + 1);
  for (guint i = 0; i < G_N_ELEMENTS (settings); i++)
    inf_tool_root_add_settings (root, scan, settings[i]);
  for (guint i = 0; i < G_N_ELEMENTS (settings_in_home); i++)
    {
      g_autofree char *path
          = g_build_filename (inf_scan_get_home (scan), settings_in_home[i], NULL);

      inf_trust_add_tool (scan->trust, path);
      if (inf_trust_admit (scan->trust, path))
        inf_tool_root_add (root, scan, path);
    }
  inf_tool_root_add_chosen (root, scan);
  return TRUE;
}

/* Appends the software that an entry of a module's variable names. A `bin` directory brings its
 * prefix's data. */
static void
list_software (const InfScan *scan, const char *item, GPtrArray *paths)
{
  static const char *const siblings[] = { "lib", "lib64", "libexec", "share", "include" };
  const char *home = inf_scan_get_home (scan);
  g_autofree char *path = inf_path_resolve (item);
  const char *below_home = inf_scan_is_below (path, home) ? path + strlen (home) : "";

  if (*item != '/' || inf_path_is_in_system (path))
    return;
  /* Folders such as /opt, /usr/local/bin and ~/.local/bin have much more than this software. */
  if (inf_scan_matches ("^/(usr/local(/\\w+)?|\\w*)/?$", path)
      || inf_scan_matches ("^/\\.[^/]*(/[^/]*)?$", below_home))
    return;
  g_ptr_array_add (paths, g_strdup (item));
  for (guint i = 0; i < G_N_ELEMENTS (siblings) && g_str_has_suffix (item, "/bin"); i++)
    {
      g_autofree char *prefix = g_path_get_dirname (item);
      g_autofree char *sibling = g_build_filename (prefix, siblings[i], NULL);

      if (!inf_scan_is_below (home, prefix))
        list_software (scan, sibling, paths);
    }
}

/* Module files test for their folders, and load others from the MODULEPATH that they set. So this
 * admits the paths that a command has added to the variables, and lets the tool see them.
 *
 * Returns: whether it sees more than before */
static gboolean
extend_module_root (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                    GBytes *output)
{
  g_auto (GStrv) unloaded = list_items (output, 'B');
  g_auto (GStrv) after = list_items (output, 'A');
  g_autoptr (GPtrArray) paths = g_ptr_array_new_with_free_func (g_free);
  gboolean has_grown = FALSE;

  for (char **entry = after; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);
      const char *before = g_environ_getenv (*unloaded ? unloaded : context->env, *pair);
      g_auto (GStrv) old = g_strsplit (before ?: "", ":", -1);
      g_auto (GStrv) new = g_strsplit (pair[1], ":", -1);

      for (char **item = new; *item; item++)
        {
          if (**item != '/' || g_strv_contains ((const char *const *)old, *item))
            continue;
          if (g_str_equal (*pair, "MODULEPATH"))
            g_ptr_array_add (paths, g_strdup (*item));
          else if (!inf_scan_matches (INTERNAL_NAMES "|" UNSENT_NAMES, *pair))
            list_software (scan, *item, paths);
        }
    }
  for (guint i = 0; i < paths->len; i++)
    if (inf_trust_admit (scan->trust, paths->pdata[i]))
      has_grown |= inf_tool_root_add (root, scan, paths->pdata[i]);
  return has_grown;
}

/* One evaluated command. */
typedef struct
{
  const char *text;
  gboolean is_module;
  GString *code;
  gboolean has_added_path;
} Command;

/* @before: (nullable): the old value
 * @after: (nullable): the new value */
static void
record_change (InfScan *scan, Command *command, const char *name, const char *before,
               const char *after)
{
  g_autofree char *entry = g_strconcat (name, "=", after, NULL);
  g_auto (GStrv) old = g_strsplit (before ?: "", ":", -1);
  g_auto (GStrv) new = g_strsplit (after ?: "", ":", -1);
  int n_added = 0;

  if (inf_scan_matches (INTERNAL_NAMES, name))
    return;
  if (after && *after && inf_environment_is_secret (entry))
    {
      if (!g_environ_getenv (scan->spec->env, name))
        inf_scan_warn (scan, &(InfCause){ INF_CAUSE_SECRET_NOT_SENT, .program = command->text,
                                          .other = name });
      return;
    }
  /* The job selects a record by these two variables, so they are replaced and not edited. */
  inf_replay_append_change (command->code, name,
                            inf_scan_matches ("^(MODULEPATH|LOADEDMODULES)$", name) ? NULL : before,
                            after);
  if (after)
    scan->replay->env = g_environ_setenv (scan->replay->env, name, after, TRUE);
  for (char **item = new; *item; item++)
    if (!g_strv_contains ((const char *const *)old, *item))
      {
        if (g_str_equal (name, "PATH") && inf_trust_is_software (scan->trust, *item))
          {
            g_ptr_array_insert (scan->replay->command_dirs, n_added, g_strdup (*item));
            n_added++;
          }
        gboolean is_sent = command->is_module && !inf_scan_matches (UNSENT_NAMES, name);
        if (**item == '/' && (is_sent || g_str_equal (name, "MODULEPATH")))
          command->has_added_path = TRUE;
        if (is_sent)
          list_software (scan, *item, scan->replay->paths);
      }
}

static void
record_changes (InfScan *scan, InfScanContext *context, Command *command, GBytes *output)
{
  g_auto (GStrv) unloaded = list_items (output, 'B');
  g_auto (GStrv) after = list_items (output, 'A');

  for (char **entry = context->env; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      if (inf_environment_is_variable (*entry) && !g_environ_getenv (after, name))
        record_change (scan, command, name, get (context, name), NULL);
    }
  for (char **entry = after; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));
      const char *value = strchr (*entry, '=') + 1, *before = get (context, name);

      /* The job lacks some variables of the software that was active at submission. */
      if (g_strcmp0 (before, value) == 0 && *unloaded)
        before = g_environ_getenv (unloaded, name);
      if (g_strcmp0 (before, value) != 0)
        record_change (scan, command, name, before, value);
    }
  inf_set_strv (&context->env, g_steal_pointer (&after));
}

static void
record_scripts (Command *command, char **scripts, gboolean is_before, GPtrArray *sourced)
{
  for (; *scripts; scripts++)
    if ((strstr (*scripts, "/deactivate.d/") != NULL) == is_before)
      {
        g_autofree char *quoted = g_shell_quote (*scripts);

        g_string_append_printf (command->code, "_infinity_source %s\n", quoted);
        if (!is_before)
          g_ptr_array_add (sourced, g_strdup (*scripts));
      }
}

static GBytes *
run_in_root (InfScan *scan, const InfScanContext *context, const InfConfinedRoot *root,
             const char *dir, const char *const *argv, GError **error)
{
  g_autofree char *script = inf_replay_dup_script ("evaluate.sh");
  g_auto (GStrv) env = inf_scan_mask_variables (scan, context, FALSE);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  scan->n_evaluations++;
  if (scan->n_evaluations > MAX_EVALUATIONS)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE, "too many such commands");
      return NULL;
    }
  g_strv_builder_add_many (builder, "/bin/bash", "--norc", "-c", script, "evaluate.sh", NULL);
  g_strv_builder_addv (builder, (const char **)argv);
  g_auto (GStrv) command = g_strv_builder_end (builder);
  env = g_environ_setenv (env, "HOME", inf_scan_get_home (scan), TRUE);
  return inf_confined_run (root, (const char *const *)command, (const char *const *)env, dir,
                           TIMEOUT_MS, scan->copy, error);
}

/* @argv: as for evaluate.sh */
static GBytes *
run (InfScan *scan, const InfScanContext *context, const char *const *argv, GError **error)
{
  g_autofree char *dir = NULL;
  g_autoptr (InfConfinedRoot) root = inf_tool_root_new (scan, context, &dir);
  gboolean is_module = !g_str_equal (argv[0], "conda");
  gboolean is_filled = is_module ? fill_module_root (root, scan, context, argv[1], argv + 2, error)
                                 : fill_conda_root (root, scan, context, argv[1], argv + 2, error);

  if (!is_filled)
    return NULL;
  for (;;)
    {
      g_autoptr (GBytes) output = run_in_root (scan, context, root, dir, argv, error);

      if (!output || !is_module || !extend_module_root (root, scan, context, output))
        return g_steal_pointer (&output);
    }
}

/* Returns: whether the module command @text should have added software, given the old modules */
static gboolean
has_loaded_module (const InfScanContext *context, const char *text, const char *loaded_before)
{
  return inf_scan_matches ("^(module (load|add) |ml )", text)
         && strlen (get (context, "LOADEDMODULES") ?: "") > strlen (loaded_before);
}

/* @tool: "conda", "module" or "ml"
 * @file: conda's program, or the module system's initialization file
 * Returns: whether the command has succeeded */
static gboolean
evaluate (InfScan *scan, InfScanContext *context, const char *tool, const char *file,
          const char *const *args, GPtrArray *sourced)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree char *words = g_strjoinv (" ", (char **)args);
  g_autofree char *text = g_strconcat (tool, " ", words, NULL);
  g_autoptr (GString) code = g_string_new (NULL);
  g_autoptr (GError) error = NULL;
  gboolean is_module = !g_str_equal (tool, "conda");

  g_strv_builder_add_many (builder, tool, file, NULL);
  g_strv_builder_addv (builder, (const char **)args);
  g_auto (GStrv) argv = g_strv_builder_end (builder);
  g_autoptr (GBytes) output = run (scan, context, (const char *const *)argv, &error);
  if (!output)
    {
      inf_scan_refuse (scan, text,
                       &(InfCause){ INF_CAUSE_EVALUATION_FAILED, .detail = error->message });
      return FALSE;
    }
  g_auto (GStrv) status = list_items (output, 'X');
  g_auto (GStrv) scripts = list_items (output, 'S');
  g_auto (GStrv) printed = list_items (output, 'O');
  gboolean is_done = g_strcmp0 (*status, "0") == 0;
  if (!*status || (!is_done && !is_module))
    return FALSE;

  trust_output (scan, output);
  Command command = { .text = text, .is_module = is_module, .code = code };
  g_autofree char *state = is_module ? g_strconcat (get (context, "LOADEDMODULES") ?: "", "|",
                                                    get (context, "MODULEPATH"), NULL)
                                     : g_strconcat (get (context, "CONDA_PREFIX") ?: "", "|",
                                                    get (context, "CONDA_SHLVL") ?: "0", NULL);
  g_autofree char *loaded_before = g_strdup (get (context, "LOADEDMODULES") ?: "");
  record_scripts (&command, scripts, TRUE, sourced);
  record_changes (scan, context, &command, output);
  record_scripts (&command, scripts, FALSE, sourced);
  if (!command.has_added_path && has_loaded_module (context, text, loaded_before))
    inf_scan_warn (scan, &(InfCause){ INF_CAUSE_MODULE_ADDS_NOTHING, .program = text });
  g_autofree char *quoted = *printed ? g_shell_quote (*printed) : NULL;
  if (quoted)
    g_string_append_printf (code, "printf %%s %s\n", quoted);
  g_autofree char *quoted_text = g_shell_quote (text);
  if (!is_done && inf_scan_matches ("(^| )is-", words))
    g_string_append (code, "return 1\n");
  else if (!is_done)
    g_string_append_printf (code, "_infinity_skip %s\n", quoted_text);
  inf_replay_add (scan->replay, state, text, code->str);
  return is_done;
}

static gboolean
is_computed (InfScan *scan, const char *tool, const char *const *args)
{
  g_autofree char *words = g_strjoinv (" ", (char **)args);
  g_autofree char *text = g_strconcat (tool, " ", words, NULL);

  if (!strpbrk (words, "$`"))
    return FALSE;
  inf_scan_refuse (scan, text, &(InfCause){ INF_CAUSE_NAME_NOT_LITERAL });
  return TRUE;
}

/* A script can set the variables, so only the name of @path and the user's own shell count. */
static gboolean
is_module_init (const InfScan *scan, const char *path)
{
  const char *home = g_environ_getenv (scan->spec->tool_env, "MODULESHOME");

  if (inf_scan_matches (MODULE_INIT, path))
    return TRUE;
  if (!home || !g_path_is_absolute (home))
    return FALSE;

  g_autofree char *real_home = inf_path_resolve (home);
  g_autofree char *real = inf_path_resolve (path);
  return g_str_has_prefix (real, real_home)
         && inf_scan_matches ("^" INIT_FILE, real + strlen (real_home));
}

/* Returns: (transfer full) (nullable): the real path of the module system's initialization file.
 *   Login files in /etc can hold secrets, so they count only as links to it */
static char *
find_module_init (const InfScan *scan, const InfScanContext *context)
{
  g_autofree char *own
      = g_build_filename (get (context, "MODULESHOME") ?: INF_SCAN_MASK, "init/bash", NULL);
  const char *const files[] = {
    get (context, MODULE_CHOICE) ?: "", own,
    "/etc/profile.d/lmod.sh",           "/etc/profile.d/z00_lmod.sh",
    "/etc/profile.d/modules.sh",        "/usr/share/lmod/lmod/init/bash",
    "/usr/share/modules/init/bash",     "/usr/share/Modules/init/bash",
  };

  for (guint i = 0; i < G_N_ELEMENTS (files); i++)
    {
      g_autofree char *real = inf_path_resolve (files[i]);

      if (is_module_init (scan, real) && g_file_test (real, G_FILE_TEST_IS_REGULAR))
        return g_steal_pointer (&real);
    }
  return NULL;
}

static gboolean
scan_module (InfScan *scan, InfScanContext *context, const char *const *argv, GPtrArray *sourced)
{
  g_autofree char *init = find_module_init (scan, context);

  if (!init)
    return FALSE;
  scan->replay->has_modules = TRUE;
  if (argv[1] && !g_strv_contains (argv, "list") && !is_computed (scan, argv[0], argv + 1))
    evaluate (scan, context, argv[0], init, argv + 1, sourced);
  return TRUE;
}

/* `conda init` writes the program's path into ~/.bashrc. */
static char *
find_conda_in_startup_file (InfScan *scan)
{
  g_autofree char *path = g_build_filename (inf_scan_get_home (scan), ".bashrc", NULL);
  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  g_autoptr (GRegex) program
      = g_regex_new ("'\\K/[^'\\n]*/(conda|mamba|micromamba)(?=')", G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  return g_regex_match (program, text ?: "", 0, &match) ? g_match_info_fetch (match, 0) : NULL;
}

/* Any of the three programs can activate the environments of the others. */
static char *
find_conda (InfScan *scan, const InfScanContext *context, const char *name)
{
  const char *choice = get (context, CONDA_CHOICE);
  g_autofree char *initialized = find_conda_in_startup_file (scan);
  const char *const names[] = {
    choice && g_str_has_suffix (choice, name) ? choice : name,
    get (context, g_str_equal (name, "conda") ? "CONDA_EXE" : "MAMBA_EXE"),
    choice,
    get (context, "CONDA_EXE"),
    get (context, "MAMBA_EXE"),
    "conda",
    "mamba",
    "micromamba",
    initialized,
  };
  char *path = NULL;

  if (initialized)
    inf_trust_add_tool (scan->trust, initialized);
  /* A command with a path has no alternatives. */
  guint n_names = strchr (name, '/') ? 1 : G_N_ELEMENTS (names);
  /* A script can set the variables, so the name decides. */
  for (guint i = 0; !path && i < n_names; i++)
    if (names[i] && inf_scan_matches (CONDA_PROGRAM, names[i]))
      path = inf_scan_context_find_command (context, names[i]);
  return path;
}

/* A script can reach these files by paths that no scan can compute. */
static void
replace_conda (InfScan *scan, const char *program)
{
  static const char *const files[][2] = {
    { "bin/conda", CONDA_STAND_IN },
    { "bin/mamba", CONDA_STAND_IN },
    { "condabin/conda", CONDA_STAND_IN },
    { "condabin/mamba", CONDA_STAND_IN },
    { "bin/activate", ACTIVATE_STAND_IN },
    { "bin/deactivate", DEACTIVATE_STAND_IN },
    { "etc/profile.d/conda.sh", INF_STEP_FUNCTIONS_FILE },
    { "etc/profile.d/mamba.sh", INF_STEP_FUNCTIONS_FILE },
  };
  g_autofree char *real = inf_path_resolve (program);
  g_autofree char *root = inf_scan_dup_prefix (real);

  scan->replay->has_conda = TRUE;
  add_stand_in (scan, program, CONDA_STAND_IN);
  for (guint i = 0; i < G_N_ELEMENTS (files) && inf_scan_is_conda (root); i++)
    {
      g_autofree char *path = g_build_filename (root, files[i][0], NULL);

      add_stand_in (scan, path, files[i][1]);
    }
}

static void
activate (InfScan *scan, InfScanContext *context, const char *program, const char *const *args,
          GPtrArray *sourced)
{
  g_autofree char *words = g_strjoinv (" ", (char **)args);
  g_autofree char *text = g_strconcat ("conda ", words, NULL);

  if (is_computed (scan, "conda", args))
    return;
  if (!program)
    inf_scan_refuse (scan, text, &(InfCause){ INF_CAUSE_NO_CONDA });
  else if (!evaluate (scan, context, "conda", program, args, sourced))
    inf_scan_refuse (scan, text, &(InfCause){ INF_CAUSE_NO_CONDA_ENVIRONMENT });
  else if (inf_scan_is_conda (get (context, "CONDA_PREFIX") ?: INF_SCAN_MASK))
    g_ptr_array_add (scan->replay->paths, g_strdup (get (context, "CONDA_PREFIX")));
}

/* Reads the options as replay.sh does. */
static void
scan_conda_run (InfScan *scan, const InfScanContext *outer, const char *program,
                const char *const *args)
{
  g_autoptr (GPtrArray) sourced = g_ptr_array_new_with_free_func (g_free);
  g_auto (InfScanContext) context = { 0 };
  const char *name = NULL;

  for (; *args && **args == '-'; args++)
    if (inf_scan_matches ("^--(name|prefix)=", *args))
      name = strchr (*args, '=') + 1;
    else if (args[1] && inf_scan_matches ("^(-n|--name|-p|--prefix)$", *args))
      {
        args++;
        name = *args;
      }
    else if (args[1] && g_str_equal (*args, "--cwd"))
      args++;
  inf_scan_context_copy (&context, outer);
  if (name)
    activate (scan, &context, program, (const char *const[]){ "activate", name, NULL }, sourced);
  for (guint i = 0; i < sourced->len; i++)
    inf_scan_shell_file (scan, &context, sourced->pdata[i]);
  inf_scan_command (scan, &context, args);
}

static gboolean
scan_conda (InfScan *scan, InfScanContext *context, const char *name, const char *const *args,
            GPtrArray *sourced)
{
  g_autofree char *words = g_strjoinv (" ", (char **)args);
  g_autofree char *program = find_conda (scan, context, name);
  gboolean is_query = inf_scan_matches ("^(info|list|env list|--version|-V)( |$)", words);

  /* A job that only installs packages gets the real program. */
  if (!is_query && !inf_scan_matches ("^((de)?activate|run|init|shell\\S*|)( |$)", words)
      && !scan->replay->has_conda)
    return FALSE;
  if (program)
    replace_conda (scan, program);
  if (inf_scan_matches ("^activate( |$)", words))
    activate (scan, context, program, args, sourced);
  else if (g_str_has_prefix (words, "run "))
    scan_conda_run (scan, context, program, args + 1);
  else if (program && inf_scan_matches ("^shell.*hook", words))
    {
      context->env = g_environ_setenv (context->env, CONDA_CHOICE, program, TRUE);
      evaluate (scan, context, "conda", program, (const char *const[]){ "hook", NULL }, sourced);
    }
  else if (program && (is_query || g_str_equal (words, "deactivate")))
    evaluate (scan, context, "conda", program, args, sourced);
  /* The hook and `deactivate` can activate the base environment. It is sent only if the script uses
   * it, and the job skips its missing scripts. */
  if (!inf_scan_matches ("^activate( |$)", words))
    g_ptr_array_set_size (sourced, 0);
  return TRUE;
}

/**
 * inf_scan_activation:
 * @context: is changed as the command would change the shell
 * @sourced: (element-type filename): receives the scripts that the command sources
 *
 * Returns: whether @argv is a command of conda or the module system, and has been handled
 */
gboolean
inf_scan_activation (InfScan *scan, InfScanContext *context, const char *const *argv,
                     GPtrArray *sourced)
{
  if (inf_scan_matches ("^(module|ml)$", argv[0]))
    return scan_module (scan, context, argv, sourced);
  if (inf_scan_matches (CONDA_PROGRAM, argv[0]))
    return scan_conda (scan, context, argv[0], argv + 1, sourced);
  return FALSE;
}

/* Returns: (transfer full) (nullable): the output of `conda info --base` */
char *
inf_scan_dup_conda_base (InfScan *scan, const InfScanContext *context)
{
  g_autofree char *program = find_conda (scan, context, "conda");
  g_autofree char *real = program ? inf_path_resolve (program) : NULL;

  return real ? inf_scan_dup_prefix (real) : NULL;
}

/* Returns: (transfer full) (nullable): the file that `source` reads */
static char *
find_sourced_file (const InfScanContext *context, const char *name)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);

  if (!strchr (name, '/'))
    inf_scan_context_list_dirs (context, "PATH", dirs);
  g_ptr_array_add (dirs, g_strdup (context->dir));
  for (guint i = 0; i < dirs->len; i++)
    {
      g_autofree char *path = g_canonicalize_filename (name, dirs->pdata[i]);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR))
        return g_steal_pointer (&path);
    }
  return NULL;
}

/* @relative: leads from the file @path to the program
 * Returns: whether @path belongs to a conda, which later commands then use */
static gboolean
choose_conda (InfScan *scan, InfScanContext *context, const char *path, const char *relative)
{
  g_autofree char *real = inf_path_resolve (path);
  g_autofree char *program = g_canonicalize_filename (relative, real);

  if (!g_file_test (program, G_FILE_TEST_IS_REGULAR))
    return FALSE;
  context->env = g_environ_setenv (context->env, CONDA_CHOICE, program, TRUE);
  replace_conda (scan, program);
  return TRUE;
}

/* Handles `source activate` and `source deactivate`. @path: (nullable): the file */
static gboolean
scan_activate_file (InfScan *scan, InfScanContext *context, const char *path,
                    const char *const *argv, const char *const *script_args, GPtrArray *sourced)
{
  gboolean is_activate = !g_str_has_suffix (argv[0], "deactivate");
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  gboolean is_computed_path = strpbrk (argv[0], "$`") != NULL;
  /* A computed path with an argument probably leads to the usual conda. */
  gboolean means_usual_conda = !strchr (argv[0], '/') || (is_computed_path && argv[1]);

  if (path && !choose_conda (scan, context, path, "../conda"))
    return FALSE;
  if (!path && !means_usual_conda)
    {
      /* Without an argument, it may belong to a venv that the job creates. */
      if (argv[1])
        inf_scan_refuse (scan, argv[0], &(InfCause){ INF_CAUSE_NO_SUCH_FILE_HERE });
      else if (!is_computed_path && !scan->is_in_installed_script)
        inf_scan_warn (scan, &(InfCause){ INF_CAUSE_SOURCED_FILE_MISSING, .program = argv[0] });
      return FALSE;
    }
  if (path)
    add_stand_in (scan, path, is_activate ? ACTIVATE_STAND_IN : DEACTIVATE_STAND_IN);
  g_strv_builder_add (builder, is_activate ? "activate" : "deactivate");
  /* A sourced file without arguments gets the script's. */
  if (is_activate)
    g_strv_builder_addv (builder, (const char **)(argv[1] ? argv + 1 : script_args));
  g_auto (GStrv) args = g_strv_builder_end (builder);
  return scan_conda (scan, context, "conda", (const char *const *)args, sourced);
}

/* The user's own startup files are not sent, because they often hold secrets. */
static void
skip_startup_file (InfScan *scan, const char *path)
{
  InfReplay *replay = scan->replay;

  add_stand_in (scan, path, INF_STEP_FUNCTIONS_FILE);
  if (replay->skips_startup_file || g_str_has_prefix (path, "/etc/")
      || !g_hash_table_contains (replay->stand_ins, path))
    return;
  replay->skips_startup_file = TRUE;
  inf_scan_warn (scan, &(InfCause){ INF_CAUSE_STARTUP_FILE_SKIPPED, .directory = path });
}

/**
 * inf_scan_activation_file:
 * @argv: the arguments of `source`
 * @script_args: those of the script that calls it
 *
 * Like inf_scan_activation(), for the files that set up conda or a module system.
 */
gboolean
inf_scan_activation_file (InfScan *scan, InfScanContext *context, const char *const *argv,
                          const char *const *script_args, GPtrArray *sourced)
{
  g_autofree char *path = find_sourced_file (context, argv[0]);

  if (inf_scan_matches ("(^|/)(de)?activate$", argv[0]))
    return scan_activate_file (scan, context, path, argv, script_args, sourced);
  if (!path)
    return FALSE;
  if (inf_scan_matches ("/profile\\.d/(conda|mamba|micromamba)\\.sh$", path))
    {
      choose_conda (scan, context, path, "../../../bin/conda");
      scan->replay->has_conda = TRUE;
    }
  else if (inf_scan_matches ("/profile\\.d/(z00_)?(lmod|modules)\\.sh$", path)
           || is_module_init (scan, path))
    {
      context->env = g_environ_setenv (context->env, MODULE_CHOICE, path, TRUE);
      scan->replay->has_modules = TRUE;
    }
  else
    {
      /* Scripts read these to get `conda` or `module`. The submitting shell has run the rest. */
      if (inf_scan_matches ("/\\.(bashrc|bash_profile|profile|zshrc)$|^/etc/(profile|bashrc)$",
                            path))
        skip_startup_file (scan, path);
      return FALSE;
    }
  add_stand_in (scan, path, INF_STEP_FUNCTIONS_FILE);
  return TRUE;
}
