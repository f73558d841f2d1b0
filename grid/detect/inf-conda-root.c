#include "grid/detect/inf-conda-root.h"

#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <json-glib/json-glib.h>
#include <string.h>

/* Gives conda, mamba or micromamba what it needs to activate or list an environment. Its settings
 * and records can hold tokens and are never sent, so it gets copies without them. */

#define MAX_RECORD_BYTES (32 * 1024 * 1024)
/* Matches a key that affects activation, with the lines that belong to it. */
#define NEEDED_SETTINGS                                                                            \
  "(?m)^((?:envs_dirs|envs_path|auto_activate(?:_base)?|default_activation_env|auto_stack"         \
  "|changeps1|env_prompt) *:.*\\n?(?:(?:[ \\t-].*)?(?:\\n|$))*)"
/* Matches the login or the token in the address of a channel. */
#define LOGIN "(?<=://)[^/\\s\"]*@|/t/[^/\\s\"]+(?=/)"
/* This looks like a secret too, so the user is told that the job does not get it. */
#define WITHHELD_VALUE "https://login:password@withheld"

static const char *const settings_in_home[] = {
  ".config/conda/.condarc",
  ".config/conda/condarc",
  ".conda/.condarc",
  ".conda/condarc",
  ".condarc",
  ".mambarc",
};
static const char *const envs_dirs_in_home[]
    = { ".conda/envs", "micromamba/envs", ".local/share/mamba/envs" };

typedef struct
{
  InfConfinedRoot *root;
  InfScan *scan;
  const InfScanContext *context;
  GPtrArray *envs_dirs; /* the folders of named environments */
} Conda;

static char *
replace_all (const char *pattern, const char *text, const char *replacement)
{
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW, 0, NULL);

  return g_regex_replace_literal (regex, text, -1, 0, replacement, 0, NULL);
}

/* Appends the folders in the YAML list @value, which has either of the two forms. */
static void
add_envs_dirs (Conda *conda, const char *value)
{
  const char *home = inf_scan_get_home (conda->scan);
  g_autoptr (GPtrArray) items = g_ptr_array_new_with_free_func (g_free);

  inf_source_list_matches ("(?m)(?:^\\s*-|[[,])\\s*[\"']?([^\\]\"',\\n]*[^\\]\"',\\s])", value,
                           NULL, items);
  for (guint i = 0; i < items->len; i++)
    {
      g_autofree char *in_home = replace_all ("^~|\\$HOME\\b|\\$\\{HOME\\}", items->pdata[i], home);
      g_autofree char *path = replace_all ("\\$USER\\b|\\$\\{USER\\}", in_home, g_get_user_name ());

      g_ptr_array_add (conda->envs_dirs, g_canonicalize_filename (path, conda->context->dir));
    }
}

static void
copy_settings (Conda *conda, const char *path)
{
  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  const InfFile *file = text ? inf_tool_root_add_way (conda->root, conda->scan, path) : NULL;

  if (!file)
    return;
  g_autofree char *without_comments = replace_all ("(?m)(^|\\s)#.*", text, "");
  g_autoptr (GPtrArray) settings = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GString) copy = g_string_new (NULL);
  inf_source_list_matches (NEEDED_SETTINGS, without_comments, NULL, settings);
  for (guint i = 0; i < settings->len; i++)
    {
      g_string_append_printf (copy, "%s\n", (char *)settings->pdata[i]);
      if (g_str_has_prefix (settings->pdata[i], "envs_"))
        add_envs_dirs (conda, settings->pdata[i]);
    }
  inf_confined_root_add_file (conda->root, file->path, copy->str);
}

/* Copies conda's settings, and lists the folders in which it looks for an environment's name. */
static void
read_settings (Conda *conda, const char *base)
{
  const char *home = inf_scan_get_home (conda->scan);
  /* A script must not choose the file that is read. */
  const char *chosen = g_environ_getenv (conda->scan->spec->tool_env, "CONDARC");
  g_autofree char *of_base = g_build_filename (base, ".condarc", NULL);

  copy_settings (conda, "/etc/conda/.condarc");
  copy_settings (conda, of_base);
  for (guint i = 0; i < G_N_ELEMENTS (settings_in_home); i++)
    {
      g_autofree char *path = g_build_filename (home, settings_in_home[i], NULL);

      copy_settings (conda, path);
    }
  if (chosen && g_path_is_absolute (chosen))
    copy_settings (conda, chosen);

  inf_scan_context_list_dirs (conda->context, "CONDA_ENVS_PATH", conda->envs_dirs);
  inf_scan_context_list_dirs (conda->context, "CONDA_ENVS_DIRS", conda->envs_dirs);
  g_ptr_array_add (conda->envs_dirs, g_build_filename (base, "envs", NULL));
  for (guint i = 0; i < G_N_ELEMENTS (envs_dirs_in_home); i++)
    g_ptr_array_add (conda->envs_dirs, g_build_filename (home, envs_dirs_in_home[i], NULL));
}

/* Returns: (transfer full) (nullable): the text of a file in conda-meta, unless that is a link */
static char *
read_record (const InfFile *file)
{
  return file && S_ISREG (file->mode) ? inf_source_read (file->path, MAX_RECORD_BYTES) : NULL;
}

static void
copy_variable (JsonObject *variables, const char *name, JsonNode *node, gpointer copies)
{
  if (json_node_get_value_type (node) != G_TYPE_STRING)
    return;
  const char *value = json_node_get_string (node);
  g_autofree char *entry = g_strconcat (name, "=", value, NULL);
  json_object_set_string_member (copies, name,
                                 inf_environment_is_secret (entry) ? WITHHELD_VALUE : value);
}

/* Copies the variables that `conda env config vars` has saved in the file "state". */
static void
copy_variables (Conda *conda, const InfFile *state)
{
  g_autofree char *text = read_record (state);
  g_autoptr (JsonNode) document = text ? json_from_string (text, NULL) : NULL;

  if (!document || !JSON_NODE_HOLDS_OBJECT (document))
    return;
  JsonNode *variables = json_object_get_member (json_node_get_object (document), "env_vars");
  if (!variables || !JSON_NODE_HOLDS_OBJECT (variables))
    return;
  g_autoptr (JsonObject) copies = json_object_new ();
  json_object_foreach_member (json_node_get_object (variables), copy_variable, copies);
  json_node_set_object (variables, copies);
  g_autofree char *copy = json_to_string (document, FALSE);
  inf_confined_root_add_file (conda->root, state->path, copy);
}

/* Lets `conda list` see the packages of the environment @top. */
static void
copy_packages (Conda *conda, const InfFile *top, InfFile *records)
{
  g_autoptr (GPtrArray) files
      = inf_file_tree_list (inf_trust_get_tree (conda->scan->trust), records);
  g_autofree char *lib = g_build_filename (top->path, "lib", NULL);

  /* It finds pip's packages there. */
  inf_tool_root_add (conda->root, conda->scan, lib);
  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];
      g_autofree char *text = g_str_has_suffix (file->name, ".json") ? read_record (file) : NULL;
      g_autofree char *copy = text ? replace_all (LOGIN, text, "") : NULL;

      if (copy)
        inf_confined_root_add_file (conda->root, file->path, copy);
    }
}

typedef enum
{
  DETAIL_NAME,       /* enough for `conda env list` */
  DETAIL_ACTIVATION, /* also its scripts and variables */
  DETAIL_PACKAGES,
} Detail;

static void
add_environment (Conda *conda, const char *path, Detail detail)
{
  InfFileTree *tree = inf_trust_get_tree (conda->scan->trust);

  if (!inf_scan_is_conda (path) || !inf_trust_is_software (conda->scan->trust, path))
    return;
  InfFile *top = inf_tool_root_add_way (conda->root, conda->scan, path);
  InfFile *records = top ? inf_file_tree_get_child (tree, top, "conda-meta") : NULL;
  if (!records || !S_ISDIR (records->mode))
    return;
  const InfFile *history = inf_file_tree_get_child (tree, records, "history");
  inf_confined_root_add_dir (conda->root, records->path);
  if (history && S_ISREG (history->mode))
    inf_confined_root_add_file (conda->root, history->path, "");
  if (detail == DETAIL_NAME)
    return;

  g_autofree char *scripts = g_build_filename (top->path, "etc", "conda", NULL);
  inf_tool_root_add (conda->root, conda->scan, scripts);
  copy_variables (conda, inf_file_tree_get_child (tree, records, "state"));
  if (detail == DETAIL_PACKAGES)
    copy_packages (conda, top, records);
}

static void
add_names (Conda *conda, const char *envs_dir)
{
  g_autoptr (GDir) dir = g_dir_open (envs_dir, 0, NULL);

  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      g_autofree char *path = g_build_filename (envs_dir, name, NULL);

      add_environment (conda, path, DETAIL_NAME);
    }
}

/* Appends the environments that the argument @arg can mean. */
static void
find_environments (const Conda *conda, const char *arg, GPtrArray *paths)
{
  const char *name = *arg == '-' && strchr (arg, '=') ? strchr (arg, '=') + 1 : arg;
  gboolean is_path = strchr (name, '/') != NULL;

  for (guint i = 0; i < (is_path ? 1 : conda->envs_dirs->len); i++)
    {
      const char *dir = is_path ? conda->context->dir : conda->envs_dirs->pdata[i];
      g_autofree char *path = g_canonicalize_filename (name, dir);

      if (inf_scan_is_conda (path))
        g_ptr_array_add (paths, g_steal_pointer (&path));
    }
}

/**
 * inf_conda_root_fill:
 * @program: conda's program, which is the job's software
 * @args: its untrusted arguments, starting with the subcommand
 *
 * Returns: (transfer full): the environments that @args name. The caller must admit them
 */
char **
inf_conda_root_fill (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                     const char *program, const char *const *args)
{
  g_autoptr (GPtrArray) envs_dirs = g_ptr_array_new_with_free_func (g_free);
  Conda conda = { root, scan, context, envs_dirs };
  GPtrArray *named = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  g_autofree char *real = inf_path_resolve (program);
  g_autofree char *base = inf_scan_dup_prefix (real);
  const char *mamba_base = g_environ_getenv (context->env, "MAMBA_ROOT_PREFIX");
  Detail detail = g_strcmp0 (*args, "list") == 0 ? DETAIL_PACKAGES : DETAIL_ACTIVATION;
  g_autofree char *users_envs = g_build_filename (inf_scan_get_home (scan), ".conda/envs", NULL);

  /* These belong to the user's conda as those in its base do. */
  if (inf_trust_is_users_tool (scan->trust, program))
    inf_trust_add_tool (scan->trust, users_envs);
  inf_tool_root_add_program (root, scan, context, program);
  read_settings (&conda, base);
  add_environment (&conda, base, detail);
  if (mamba_base && g_path_is_absolute (mamba_base))
    {
      add_environment (&conda, mamba_base, detail);
      g_ptr_array_add (envs_dirs, g_build_filename (mamba_base, "envs", NULL));
    }
  for (guint i = 0; i < envs_dirs->len; i++)
    add_names (&conda, envs_dirs->pdata[i]);
  /* These are the active environment, and those that `conda deactivate` returns to. */
  for (char **entry = context->env; *entry; entry++)
    if (inf_scan_matches ("^CONDA_PREFIX(_\\d+)?=/", *entry))
      add_environment (&conda, strchr (*entry, '=') + 1, detail);
  for (const char *const *arg = *args ? args + 1 : args; *arg; arg++)
    find_environments (&conda, *arg, named);
  for (guint i = 0; i < named->len; i++)
    add_environment (&conda, named->pdata[i], detail);
  return (char **)g_ptr_array_free (named, FALSE);
}
