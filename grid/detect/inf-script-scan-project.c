#include "common/inf-dir.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-script-scan-private.h"

#include <string.h>
#include <sys/stat.h>

/* Finds the environment that `uv run` or `pixi run` uses. Both can run a project's code, so only
 * the job runs them, with variables that keep them from changing the environment. */

#define VALUE_OPTIONS                                                                              \
  "^(-[CPefipw]|--((no-|only-|upgrade-)?(extra|group)|(.*-)?(package|strategy|provider|url)"       \
  "|(env|config|auth)-file|with.*|python(-platform)?|(default-)?index|find-links|resolution"       \
  "|prerelease|exclude-newer|link-mode|config-setting|cache-dir|color|allow-insecure-host"         \
  "|directory|project|environment|manifest-path|workspace|concurrent-.*|tls-(ca|root)-.*))$"
#define REFUSED_OPTIONS "^(-w|--(with.*|isolated|workspace))$"
#define UNAPPLIED_OPTIONS                                                                          \
  "^(-[PUp]|--((.*-)?(extras?|groups?|dev|packages?)|python|upgrade|reinstall|exact|resolution"    \
  "|exclude-newer|no-editable))$"

typedef struct
{
  const char *name;
  const char *install_verb;
  const char *lock_file;
  const char *records; /* matches the files that an installation writes in the environment */
  const char *variables[2];
  const char *value;
} Tool;

static const Tool uv = {
  "uv", "sync", "uv.lock", "lib/*/site-packages/*.dist-info", { "UV_NO_SYNC", "UV_OFFLINE" }, "1",
};
static const Tool pixi = {
  "pixi", "install", "pixi.lock", "conda-meta/pixi", { "PIXI_FROZEN", "PIXI_NO_INSTALL" }, "true",
};

/* One command of a tool. Its strings, except @root and @manifest, are borrowed. */
typedef struct
{
  InfScan *scan;
  InfScanContext context;
  const Tool *tool;
  const char *text;
  const char *verb;
  GHashTable *options;        /* name -> value, or "" */
  const char *const *command; /* the words after the options */
  char *root;                 /* NULL outside a project */
  char *manifest;             /* its text; NULL if it cannot be read */
} Call;

static void
read_arguments (Call *call, const char *const *args)
{
  for (; *args && (**args == '-' || !call->verb); args++)
    if (**args != '-')
      call->verb = *args;
    else
      {
        char *name = g_strndup (*args, strcspn (*args, "="));
        const char *value = strchr (*args, '=');
        gboolean has_value = inf_scan_matches (VALUE_OPTIONS, name)
                             || (call->tool == &pixi && g_str_equal (name, "-m"));

        if (value)
          value++;
        else if (has_value && args[1])
          {
            args++;
            value = *args;
          }
        else
          value = "";
        g_hash_table_insert (call->options, name, (char *)value);
      }
  call->command = args;
}

static const char *
get_option (const Call *call, const char *name, const char *alias)
{
  return g_hash_table_lookup (call->options, name) ?: g_hash_table_lookup (call->options, alias);
}

/* Returns: (nullable): the project or manifest that the command or its environment names */
static const char *
get_chosen_project (const Call *call)
{
  if (call->tool == &pixi)
    return get_option (call, "--manifest-path", "-m");
  return get_option (call, "--project", "") ?: g_environ_getenv (call->context.env, "UV_PROJECT");
}

static char *
read_manifest (InfScan *scan, const char *path)
{
  if (!inf_trust_may_read_manifest (scan->trust, path))
    return NULL;
  return inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
}

/* Finds the nearest manifest. A member of a uv workspace uses the workspace's environment. */
static void
find_project (Call *call)
{
  const char *start = get_chosen_project (call);
  g_autofree char *dir = g_canonicalize_filename (start ?: ".", call->context.dir);

  for (; *dir; *strrchr (dir, '/') = '\0')
    {
      gboolean has_own = call->tool == &pixi && inf_dir_has_marker (dir, "pixi.toml");
      g_autofree char *path
          = g_build_filename (dir, has_own ? "pixi.toml" : "pyproject.toml", NULL);
      g_autofree char *text = read_manifest (call->scan, path);
      const char *table = ""; /* that the manifest must have */

      if (call->root)
        table = "[tool.uv.workspace";
      else if (call->tool == &pixi && !has_own)
        table = "[tool.pixi";
      if (text && !strstr (text, table))
        continue;
      if (!text && !g_file_test (path, G_FILE_TEST_IS_REGULAR))
        continue;
      inf_set_string (&call->root, g_strdup (dir));
      inf_set_string (&call->manifest, g_steal_pointer (&text));
      g_ptr_array_add (call->scan->replay->project_files, g_steal_pointer (&path));
      if (!call->manifest || call->tool == &pixi || inf_dir_has_marker (dir, uv.lock_file)
          || inf_dir_has_marker (dir, ".venv/"))
        return;
    }
}

/* Returns: (transfer full): the place of the environment, which need not exist */
static char *
locate_environment (const Call *call)
{
  const char *active = g_environ_getenv (call->context.env, "VIRTUAL_ENV");
  const char *chosen = g_environ_getenv (call->context.env, "UV_PROJECT_ENVIRONMENT");
  g_autofree char *dir = g_strdup (call->root ?: call->context.dir);

  if (call->tool == &pixi)
    return g_build_filename (dir, ".pixi/envs",
                             get_option (call, "--environment", "-e") ?: "default", NULL);
  if (active && (!call->root || get_option (call, "--active", "")))
    return g_canonicalize_filename (active, dir);
  if (call->root)
    return g_canonicalize_filename (chosen ?: ".venv", dir);
  while (*dir && !inf_dir_has_marker (dir, ".venv/"))
    *strrchr (dir, '/') = '\0';
  return g_build_filename (*dir ? dir : call->context.dir, ".venv", NULL);
}

static void
add_lock_file (const Call *call, const char *prefix)
{
  char *path = g_build_filename (call->root, call->tool->lock_file, NULL);
  g_autofree char *pattern = g_build_filename (prefix, call->tool->records, NULL);
  g_autoptr (GPtrArray) records = g_ptr_array_new_with_free_func (g_free);
  struct stat lock, record;

  g_ptr_array_add (call->scan->replay->project_files, path);
  if (stat (path, &lock) != 0)
    return;
  g_ptr_array_add (records, g_build_filename (prefix, "pyvenv.cfg", NULL));
  inf_scan_add_matches (records, pattern);
  /* A new venv is created just before its lock file. */
  for (guint i = 0; i < records->len; i++)
    if (stat (records->pdata[i], &record) == 0 && record.st_mtime + 1 >= lock.st_mtime)
      return;
  inf_scan_warn (call->scan, &(InfCause){ INF_CAUSE_ENVIRONMENT_OUTDATED, .program = path,
                                          .needed = call->tool == &uv ? "uv sync --reinstall"
                                                                      : "pixi install" });
}

static void
check_options (const Call *call)
{
  g_autoptr (GList) names = g_hash_table_get_keys (call->options);
  g_autofree char *install = g_strjoin (" ", call->tool->name, call->tool->install_verb, NULL);

  for (const GList *name = names; name; name = name->next)
    if (inf_scan_matches (REFUSED_OPTIONS, name->data))
      inf_scan_refuse (call->scan, call->text,
                       &(InfCause){ INF_CAUSE_EXTRA_PACKAGES, .program = call->tool->name,
                                    .other = name->data });
    else if (inf_scan_matches (UNAPPLIED_OPTIONS, name->data))
      inf_scan_warn (call->scan, &(InfCause){ INF_CAUSE_OPTION_NOT_APPLIED, .other = name->data,
                                              .needed = install });
}

static gboolean
runs_python_script (const Call *call)
{
  return call->tool == &uv && *call->command
         && (get_option (call, "--script", "-s") || g_str_has_suffix (*call->command, ".py"));
}

/* See PEP 723. */
static gboolean
has_inline_dependencies (const Call *call)
{
  g_autofree char *path = g_canonicalize_filename (*call->command, call->context.dir);
  g_autofree char *text = inf_scan_read (call->scan, path);

  return text && inf_scan_matches ("(?m)^# /// script\\r?$", text);
}

/* Scans the pixi task that the command names, if it is in a table of tasks or has its own table. */
static void
scan_task (const Call *call)
{
  g_autofree char *name = g_regex_escape_string (*call->command, -1);
  /* This captures the command: `cmd` in [tasks.NAME], or the value of NAME in [tasks]. */
  g_autofree char *pattern = g_strdup_printf (
      "(?m)^\\[.*tasks(?:\\.%s\\](?:\\n(?!\\[).*)*?\\ncmd|\\](?:\\n(?!\\[).*)*?\\n\"?%s\"?)"
      " *= *(?:.*\\bcmd *= *)?(?|\"+([^\"]*)|'+([^']*)|()).*",
      name, name);
  g_autoptr (GRegex) task = g_regex_new (pattern, G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  if (!task || !g_regex_match (task, call->manifest, 0, &match))
    return;
  g_auto (GStrv) found = g_match_info_fetch_all (match);
  if (inf_scan_matches ("^.*feature\\.|default-environment.*$", found[0])
      && !get_option (call, "--environment", "-e"))
    inf_scan_refuse (call->scan, call->text, &(InfCause){ INF_CAUSE_TASK_ENVIRONMENT_UNNAMED });

  const InfScanContext context = { .env = call->context.env, .dir = call->root };
  inf_scan_shell_command (call->scan, &context, found[1]);
}

static void
scan_call (Call *call)
{
  InfScan *scan = call->scan;
  InfReplay *replay = scan->replay;
  const Tool *tool = call->tool;
  g_autofree char *prefix = locate_environment (call);

  check_options (call);
  for (guint i = 0; i < G_N_ELEMENTS (tool->variables); i++)
    replay->job_env = g_environ_setenv (replay->job_env, tool->variables[i], tool->value, TRUE);
  replay->skips_uv_sync |= g_str_equal (call->verb, uv.install_verb);
  replay->skips_pixi_install |= g_str_equal (call->verb, pixi.install_verb);
  if (runs_python_script (call) && has_inline_dependencies (call))
    {
      inf_scan_refuse (scan, call->text,
                       &(InfCause){ INF_CAUSE_INLINE_DEPENDENCIES, .program = *call->command });
      return;
    }
  if (!inf_dir_has_marker (prefix, "pyvenv.cfg") && !inf_scan_is_conda (prefix))
    {
      const char *verb = call->root || tool == &pixi ? tool->install_verb : "venv";
      g_autofree char *install = g_strjoin (" ", tool->name, verb, NULL);

      inf_scan_refuse (
          scan, call->text,
          &(InfCause){ INF_CAUSE_ENVIRONMENT_NOT_INSTALLED, .program = prefix, .needed = install });
      return;
    }
  if (call->root)
    add_lock_file (call, prefix);
  /* uv compares the environment with this file. */
  if (tool == &uv)
    g_ptr_array_add (replay->project_files,
                     g_build_filename (call->root ?: call->context.dir, ".python-version", NULL));
  /* Pixi would create its ignore files again, as outputs. */
  g_autofree char *ignore_files = g_canonicalize_filename ("../../.*ignore", prefix);
  if (tool == &pixi)
    inf_scan_add_matches (replay->project_files, ignore_files);
  g_ptr_array_add (replay->paths, g_strdup (prefix));
  g_ptr_array_insert (replay->command_dirs, 0, g_build_filename (prefix, "bin", NULL));
  inf_scan_context_activate (&call->context, prefix);

  if (tool == &uv && get_option (call, "--module", "-m"))
    inf_scan_split_command (scan, &call->context, "python -m", NULL, call->command);
  else if (runs_python_script (call))
    inf_scan_split_command (scan, &call->context, "python", NULL, call->command);
  else
    inf_scan_command (scan, &call->context, call->command);
  if (tool == &pixi && call->manifest && *call->command)
    scan_task (call);
}

/* Scans a command of the program @name, if that manages the environments of projects. */
void
inf_scan_project_tool (InfScan *scan, const InfScanContext *context, const char *name,
                       const char *const *args)
{
  if (g_strcmp0 (*args, "run") == 0 && inf_scan_matches ("^(poetry|pipenv|pdm|hatch)$", name))
    inf_scan_warn (scan, &(InfCause){ INF_CAUSE_TOOL_MAY_LACK_ENVIRONMENT, .program = name });
  if (!g_str_equal (name, uv.name) && !g_str_equal (name, pixi.name))
    return;

  g_autoptr (GHashTable) options = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Call call
      = { .scan = scan, .tool = g_str_equal (name, uv.name) ? &uv : &pixi, .options = options };
  read_arguments (&call, args);
  if (g_strcmp0 (call.verb, "run") != 0 && g_strcmp0 (call.verb, call.tool->install_verb) != 0)
    return;

  g_autofree char *text = g_strjoin (" ", name, call.verb, NULL);
  call.text = text;
  inf_scan_context_copy (&call.context, context);
  inf_set_string (
      &call.context.dir,
      g_canonicalize_filename (get_option (&call, "--directory", "") ?: ".", context->dir));
  if (!get_option (&call, "--no-project", ""))
    find_project (&call);
  if (!call.root || call.manifest)
    scan_call (&call);
  else
    inf_scan_refuse (scan, text,
                     &(InfCause){ INF_CAUSE_MANIFEST_UNREADABLE, .program = call.root });
  inf_scan_context_clear (&call.context);
  g_free (call.root);
  g_free (call.manifest);
}
