#include "grid/detect/inf-python-path.h"

#include "common/inf-error.h"
#include "grid/detect/inf-prefix.h"
#include "grid/detect/inf-tool-root.h"
#include "grid/software/inf-confined.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Asks a Python interpreter where its modules are. Only it knows, because .pth files and
 * sitecustomize can run any code at startup. The reply is untrusted. */

#define TIMEOUT_MS 20000
#define MAX_QUERIES 64
#define MAX_DIRS 512

/* Each field is between two NULs, because startup code may print something too. */
#define PRELUDE                                                                                    \
  "import sys\n"                                                                                   \
  "sys.path[:] = [entry for entry in sys.path if entry]\n"                                         \
  "import os, site\n"                                                                              \
  "def reply(fields):\n"                                                                           \
  "  sys.stdout.buffer.write(os.fsencode('\\0'.join([''] + fields + [''])))\n"

static const char path_query[]
    = PRELUDE "finders = (any(not f.__module__.startswith('_frozen') for f in sys.meta_path)\n"
              "           or len(sys.path_hooks) > 2 or any(map(os.path.isfile, sys.path)))\n"
              "reply([site.ENABLE_USER_SITE and site.USER_SITE or '', 'yes' if finders else '']\n"
              "      + [os.path.abspath(entry) for entry in sys.path])\n";

/* Unlike importlib.util.find_spec(), this imports no parent package. */
static const char locate_query[] = PRELUDE
    "found = []\n"
    "for parts in [name.split('.') for name in sys.argv[1:]]:\n"
    "  path = None\n"
    "  try:\n"
    "    for name in ['.'.join(parts[:i + 1]) for i in range(len(parts))]:\n"
    "      specs = (f.find_spec(name, path) for f in sys.meta_path if hasattr(f, 'find_spec'))\n"
    "      spec = next(filter(None, specs))\n"
    "      file = getattr(spec.loader, 'archive', spec.origin)\n"
    "      if file and os.path.isabs(file):\n"
    "        found += [name, os.path.abspath(file)]\n"
    "        break\n"
    "      path = list(spec.submodule_search_locations)\n"
    "      sys.modules.setdefault(name, type(sys)(name)).__path__ = path\n"
    "  except Exception:\n"
    "    pass\n"
    "reply(found)\n";

static void
parse_settings (const char *text, GPtrArray *items)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", 100);

  for (char **line = lines; *line; line++)
    {
      g_auto (GStrv) parts = g_strsplit (*line, "=", 2);

      if (parts[0] && parts[1])
        g_ptr_array_add (items,
                         g_strconcat (g_strstrip (parts[0]), "=", g_strstrip (parts[1]), NULL));
    }
}

/* Returns: (transfer full): the name of the library directory, such as "python3.11" */
static char *
dup_versioned_name (const char *real_path, const char *prefix)
{
  g_autofree char *name = g_path_get_basename (real_path);
  g_autofree char *lib = g_build_filename (prefix, "lib", NULL);
  g_autoptr (GDir) dir = strchr (name, '.') ? NULL : g_dir_open (lib, 0, NULL);

  for (const char *entry; dir && (entry = g_dir_read_name (dir));)
    if (g_str_has_prefix (entry, "python3."))
      return g_strdup (entry);
  return g_steal_pointer (&name);
}

/* Appends the directories of an ordinary installation, apart from PYTHONPATH.
 *
 * @ret_user_site: (out) (nullable): is set if one of them is the user's site-packages */
static void
add_usual_dirs (InfScan *scan, const InfScanContext *context, const char *interpreter,
                GPtrArray *dirs, char **ret_user_site)
{
  g_autofree char *real_path = inf_path_resolve (interpreter);
  g_autofree char *venv = inf_scan_dup_prefix (interpreter);
  g_autofree char *config_path = g_build_filename (venv, "pyvenv.cfg", NULL);
  g_auto (GStrv) config = inf_scan_parse (scan, config_path, parse_settings);
  const char *base_bin = g_environ_getenv (config, "home");
  const char *uses_system = g_environ_getenv (config, "include-system-site-packages");
  g_autofree char *prefix = base_bin && inf_scan_is_below (real_path, venv)
                                ? g_path_get_dirname (base_bin)
                                : inf_scan_dup_prefix (real_path);
  g_autofree char *name = dup_versioned_name (real_path, base_bin ? venv : prefix);
  const char *home = g_environ_getenv (context->env, "HOME");
  const char *user_base = g_environ_getenv (context->env, "PYTHONUSERBASE");

  g_ptr_array_add (dirs, g_build_filename (prefix, "lib", name, NULL));
  g_ptr_array_add (dirs, g_build_filename (prefix, "lib", name, "lib-dynload", NULL));
  if (base_bin)
    g_ptr_array_add (dirs, g_build_filename (venv, "lib", name, "site-packages", NULL));
  if (base_bin && g_ascii_strcasecmp (uses_system ?: "", "true") != 0)
    return;
  if ((home || user_base) && !g_environ_getenv (context->env, "PYTHONNOUSERSITE"))
    {
      g_autofree char *base = user_base ? g_canonicalize_filename (user_base, context->dir)
                                        : g_build_filename (home, ".local", NULL);

      *ret_user_site = g_build_filename (base, "lib", name, "site-packages", NULL);
      g_ptr_array_add (dirs, g_strdup (*ret_user_site));
    }
  g_ptr_array_add (dirs, g_build_filename (prefix, "local/lib", name, "dist-packages", NULL));
  g_ptr_array_add (dirs, g_build_filename (prefix, "lib/python3/dist-packages", NULL));
  g_ptr_array_add (dirs, g_build_filename (prefix, "lib", name, "site-packages", NULL));
}

/* Only the imported modules of a folder in PYTHONPATH are sent. So Python gets only the startup
 * code there, which is always sent, and archives. */
static void
add_source (InfConfinedRoot *root, InfScan *scan, const char *entry)
{
  static const char *const startup_files[] = { "sitecustomize.py", "usercustomize.py" };
  g_autofree char *existing = g_strdup (entry);

  while (!g_file_test (existing, G_FILE_TEST_EXISTS))
    inf_set_string (&existing, g_path_get_dirname (existing));
  if (g_file_test (existing, G_FILE_TEST_IS_REGULAR))
    inf_tool_root_add (root, scan, existing);
  for (guint i = 0; i < G_N_ELEMENTS (startup_files); i++)
    {
      g_autofree char *path = g_build_filename (entry, startup_files[i], NULL);

      inf_tool_root_add (root, scan, path);
    }
}

static void
fill_root (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
           const char *interpreter)
{
  g_autofree char *venv = inf_scan_dup_prefix (interpreter);
  g_autofree char *base = inf_venv_dup_base_interpreter (venv);
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) sources = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *user_site = NULL;

  inf_tool_root_add_program (root, scan, context, interpreter);
  if (base)
    inf_tool_root_add_program (root, scan, context, base);
  add_usual_dirs (scan, context, interpreter, dirs, &user_site);
  inf_scan_context_list_dirs (context, "PYTHONHOME", dirs);
  for (guint i = 0; i < dirs->len; i++)
    inf_tool_root_add (root, scan, dirs->pdata[i]);
  inf_scan_context_list_dirs (context, "PYTHONPATH", sources);
  for (guint i = 0; i < sources->len; i++)
    add_source (root, scan, sources->pdata[i]);
  inf_tool_root_add_chosen (root, scan);
}

/* Returns: (transfer full): "" and the fields of the reply, or only the reason for a failure */
static char **
run_query (InfScan *scan, const InfScanContext *context, char **argv)
{
  if (!inf_trust_is_software (scan->trust, argv[0]))
    return g_strdupv ((char *[]){ (char *)"it is not part of the job's software", NULL });

  g_autofree char *dir = NULL;
  g_autoptr (InfConfinedRoot) root = inf_tool_root_new (scan, context, &dir);
  fill_root (root, scan, context, argv[0]);

  g_auto (GStrv) env = inf_scan_mask_variables (scan, context, TRUE);
  g_autoptr (GStrvBuilder) fields = g_strv_builder_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) output
      = inf_confined_run (root, (const char *const *)argv, (const char *const *)env, dir,
                          TIMEOUT_MS, scan->copy, &error);
  gsize size_bytes = 0;
  const char *start = output ? g_bytes_get_data (output, &size_bytes) : "";

  g_strv_builder_add (fields, error ? error->message : "");
  for (gsize at = strlen (start) + 1; at < size_bytes && at + strlen (start + at) < size_bytes;
       at += strlen (start + at) + 1)
    {
      g_autofree char *field = inf_scan_unmask (start + at);

      g_strv_builder_add (fields, field);
    }
  return g_strv_builder_end (fields);
}

/* Returns: (transfer none) (nullable): the fields of the reply */
static char **
ask (InfScan *scan, const InfScanContext *context, const char *interpreter, const char *query,
     const char *const *args, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_add_many (builder, interpreter, "-c", query, NULL);
  g_strv_builder_addv (builder, (const char **)args);

  g_auto (GStrv) argv = g_strv_builder_end (builder);
  g_autofree char *command = g_strjoinv ("\n", argv);
  g_autoptr (GString) key = g_string_new (command);
  for (char **entry = context->env; *entry; entry++)
    if (g_str_has_prefix (*entry, "PYTHON") || g_str_has_prefix (*entry, "HOME="))
      g_string_append_printf (key, "\n%s\n%s", *entry, **entry == 'P' ? context->dir : "");

  char **reply = g_hash_table_lookup (scan->replies, key->str);
  if (!reply && scan->n_queries++ < MAX_QUERIES && inf_scan_step (scan))
    g_hash_table_insert (scan->replies, g_strdup (key->str),
                         reply = run_query (scan, context, argv));
  if (reply && !**reply)
    return reply + 1;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, reply ? *reply : "too many commands");
  return NULL;
}

/* Lists the lines of a .pth file that are paths. */
static void
parse_path_file (const char *text, GPtrArray *items)
{
  inf_source_list_matches ("(?m)^(?!#|import[ \\t])(.*\\S)", text, NULL, items);
}

/* Python skips the lines of .pth files whose folders it does not see. This inserts them after the
 * entry @index of @dirs, as the module `site` would. */
static void
insert_linked_dirs (InfScan *scan, GPtrArray *dirs, guint index)
{
  const char *site = dirs->pdata[index];

  if (!inf_scan_matches ("/(site|dist)-packages$", site)
      || !inf_trust_is_software (scan->trust, site))
    return;
  InfFileTree *tree = inf_trust_get_tree (scan->trust);
  InfFile *dir = inf_file_tree_resolve (tree, NULL, site, NULL);
  if (!dir)
    return;
  g_autoptr (GPtrArray) files = inf_file_tree_list (tree, dir);
  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];

      if (!g_str_has_suffix (file->name, ".pth"))
        continue;
      g_auto (GStrv) lines = inf_scan_parse (scan, file->path, parse_path_file);
      for (char **line = lines; *line && dirs->len < MAX_DIRS; line++)
        {
          g_autofree char *path = g_canonicalize_filename (*line, site);
          guint old_index;

          if (g_ptr_array_find_with_equal_func (dirs, path, g_str_equal, &old_index))
            index = MAX (index, old_index);
          else if (g_file_test (path, G_FILE_TEST_EXISTS))
            {
              index++;
              g_ptr_array_insert (dirs, (int)index, g_steal_pointer (&path));
            }
        }
    }
}

static gboolean
has_entries (const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);

  return dir && g_dir_read_name (dir);
}

void
inf_python_path_init (InfPythonPath *path, InfScan *scan, const InfScanContext *context,
                      const char *interpreter)
{
  GPtrArray *dirs = g_ptr_array_new_null_terminated (1, g_free, TRUE);

  *path = (InfPythonPath){ 0 };
  char **fields
      = ask (scan, context, interpreter, path_query, (const char *[]){ NULL }, &path->error);
  if (fields && g_strv_length (fields) >= 2)
    {
      path->user_site = *fields[0] ? g_canonicalize_filename (fields[0], context->dir) : NULL;
      path->has_finders = *fields[1] != '\0';
      for (char **dir = fields + 2; *dir && dirs->len < MAX_DIRS; dir++)
        g_ptr_array_add (dirs, g_canonicalize_filename (*dir, context->dir));
    }
  else
    {
      if (fields)
        g_set_error_literal (&path->error, INF_ERROR, INF_ERROR_INVALID, "it did not reply");
      inf_scan_context_list_dirs (context, "PYTHONPATH", dirs);
      add_usual_dirs (scan, context, interpreter, dirs, &path->user_site);
    }
  /* Python has not seen this folder unless it is approved, and would use all that is in it. */
  if (path->user_site && scan->notes && has_entries (path->user_site))
    inf_trust_admit (scan->trust, path->user_site);
  for (guint i = 0; i < dirs->len; i++)
    insert_linked_dirs (scan, dirs, i);
  path->dirs = (char **)g_ptr_array_free (dirs, FALSE);
}

void
inf_python_path_clear (InfPythonPath *path)
{
  g_clear_pointer (&path->dirs, g_strfreev);
  g_clear_pointer (&path->user_site, g_free);
  g_clear_error (&path->error);
}

/**
 * inf_python_locate:
 * @names: dotted module names, which may be untrusted
 *
 * Asks the interpreter's finders, such as those of editable installations. Imports none of @names.
 *
 * Returns: (transfer none) (nullable): two strings for each name that is found: its outermost
 * module that has a file, and that file or its archive
 */
char **
inf_python_locate (InfScan *scan, const InfScanContext *context, const char *interpreter,
                   const char *const *names)
{
  return ask (scan, context, interpreter, locate_query, names, NULL);
}
