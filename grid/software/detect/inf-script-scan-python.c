#include "grid/software/detect/inf-python-imports.h"
#include "grid/software/detect/inf-script-scan-private.h"

#include <string.h>

/* Computes sys.path like Python's `site` module, and follows imports through it.
 *
 * In the user's code, every import counts. In installed code, only the imports that run when the
 * module is loaded count. The others are either declared dependencies, which come with the package
 * or distribution, or optional features such as plotting and testing. */

#define MAX_SEARCH_DIRS 512

typedef enum
{
  DIR_OWN,      /* the script's directory, whose modules are inputs */
  DIR_SOURCE,   /* from PYTHONPATH, a .pth file or an editable installation */
  DIR_STANDARD, /* the standard library */
  DIR_SITE,     /* installed distributions */
  DIR_PREFIX,   /* installed distributions in a venv or conda environment, which is sent whole */
} DirKind;

typedef struct
{
  DirKind kind;
  char *path;
  char *only_module; /* nullable: the one module that an editable installation maps to @path */
  char *origin;      /* nullable: the file in a site directory that adds @path */
} SearchDir;

typedef struct
{
  char *path;
  const SearchDir *dir;
} Module;

typedef struct
{
  InfScan *scan;
  char *scope; /* distinguishes this sys.path in InfScan.visited */
  gboolean is_conda;
  GPtrArray *dirs;      /* SearchDir */
  GHashTable *listings; /* directory -> (module name -> file name) */
  GQueue modules;       /* Module; the files whose imports are still to be followed */
  GQueue distributions; /* Module; likewise for metadata directories */
} Python;

static void
search_dir_free (gpointer data)
{
  SearchDir *dir = data;

  g_free (dir->path);
  g_free (dir->only_module);
  g_free (dir->origin);
  g_free (dir);
}

static void
enqueue (GQueue *queue, const char *path, const SearchDir *dir)
{
  Module module = { g_strdup (path), dir };

  g_queue_push_tail (queue, g_memdup2 (&module, sizeof module));
}

static void
add_dir (Python *python, DirKind kind, const char *path, const char *origin, const char *module)
{
  if (python->dirs->len >= MAX_SEARCH_DIRS || !g_file_test (path, G_FILE_TEST_IS_DIR))
    return;

  SearchDir dir = { kind, g_strdup (path), g_strdup (module), g_strdup (origin) };
  g_ptr_array_add (python->dirs, g_memdup2 (&dir, sizeof dir));
}

/* Returns: (transfer none): the entries of @path. A module's key is its name, and any other file's
 *   key is its file name */
static GHashTable *
list_dir (Python *python, const char *path)
{
  GHashTable *listing = g_hash_table_lookup (python->listings, path);

  if (listing)
    return listing;
  listing = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_hash_table_insert (python->listings, g_strdup (path), listing);

  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      gboolean is_extension = g_str_has_suffix (name, ".so");
      gboolean is_module = is_extension || g_str_has_suffix (name, ".py");
      /* The "." tells name.py from a directory of the same name. */
      char *key = is_module ? g_strndup (name, strcspn (name, ".") + 1) : g_strdup (name);

      if (is_extension || !g_hash_table_contains (listing, key))
        g_hash_table_replace (listing, key, g_strdup (name));
      else
        g_free (key);
    }
  return listing;
}

static void
parse_lines (const char *text, GPtrArray *items)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", MAX_SEARCH_DIRS);

  for (char **line = lines; *line; line++)
    if (*g_strstrip (*line) && **line != '#')
      g_ptr_array_add (items, g_strdup (*line));
}

/* Lists the names and paths in setuptools' line MAPPING = {'name': '/path', ...}. */
static void
parse_editable_mapping (const char *text, GPtrArray *items)
{
  const char *start = strstr (text, "\nMAPPING");
  g_autofree char *line = start ? g_strndup (start + 1, strcspn (start + 1, "\n")) : g_strdup ("");
  g_auto (GStrv) parts = g_strsplit (line, "'", MAX_SEARCH_DIRS);

  for (guint i = 0; parts[i]; i++)
    if (i % 2 == 1)
      g_ptr_array_add (items, g_strdup (parts[i]));
}

static void
add_site (Python *python, DirKind kind, const char *site)
{
  g_autoptr (GList) names = g_hash_table_get_values (list_dir (python, site));

  add_dir (python, kind, site, NULL, NULL);
  names = g_list_sort (names, (GCompareFunc)strcmp);
  for (const GList *link = names; link; link = link->next)
    {
      const char *name = link->data;
      gboolean is_pth = g_str_has_suffix (name, ".pth");

      if (!is_pth
          && !(g_str_has_prefix (name, "__editable__") && g_str_has_suffix (name, "_finder.py")))
        continue;
      g_autofree char *file = g_build_filename (site, name, NULL);
      g_auto (GStrv) items
          = inf_scan_parse (python->scan, file, is_pth ? parse_lines : parse_editable_mapping);

      for (char **item = items; *item && (is_pth || item[1]); item += is_pth ? 1 : 2)
        {
          g_autofree char *target = g_canonicalize_filename (is_pth ? item[0] : item[1], site);
          g_autofree char *parent = g_path_get_dirname (target);

          add_dir (python, DIR_SOURCE, is_pth ? target : parent, file, is_pth ? NULL : item[0]);
        }
    }
}

/* Returns: (transfer full) (nullable): the value of @key in the lines of a pyvenv.cfg */
static char *
dup_setting (char **lines, const char *key)
{
  for (; *lines; lines++)
    {
      g_auto (GStrv) parts = g_strsplit (*lines, "=", 2);

      if (parts[1] && g_str_equal (g_strstrip (parts[0]), key))
        return g_strdup (g_strstrip (parts[1]));
    }
  return NULL;
}

/* Returns: (transfer full): the name of the library directory, such as "python3.11" */
static char *
dup_versioned_name (Python *python, const char *real_path, const char *prefix)
{
  g_autofree char *name = g_path_get_basename (real_path);
  g_autofree char *lib = g_build_filename (prefix, "lib", NULL);
  g_autoptr (GList) names
      = strchr (name, '.') ? NULL : g_hash_table_get_values (list_dir (python, lib));

  for (const GList *link = names; link; link = link->next)
    if (g_str_has_prefix (link->data, "python3."))
      return g_strdup (link->data);
  return g_steal_pointer (&name);
}

static void
add_installed_dirs (Python *python, const InfScanContext *context, const char *interpreter)
{
  g_autofree char *real_path = inf_scan_dup_real_path (interpreter);
  g_autofree char *venv = inf_scan_dup_prefix (interpreter);
  g_autofree char *config_path = g_build_filename (venv, "pyvenv.cfg", NULL);
  g_auto (GStrv) config = inf_scan_parse (python->scan, config_path, parse_lines);
  g_autofree char *base_bin = dup_setting (config, "home");
  g_autofree char *uses_system = dup_setting (config, "include-system-site-packages");
  g_autofree char *prefix = base_bin && inf_scan_is_below (real_path, venv)
                                ? g_path_get_dirname (base_bin)
                                : inf_scan_dup_prefix (real_path);
  g_autofree char *name = dup_versioned_name (python, real_path, base_bin ? venv : prefix);
  g_autofree char *standard = g_build_filename (prefix, "lib", name, NULL);
  g_autofree char *extensions = g_build_filename (standard, "lib-dynload", NULL);
  g_autofree char *landmark = g_build_filename (standard, "os.py", NULL);

  python->is_conda = inf_scan_is_conda (prefix);
  add_dir (python, DIR_STANDARD, standard, NULL, NULL);
  add_dir (python, DIR_STANDARD, extensions, NULL, NULL);
  if (inf_scan_is_packaged (python->scan, standard) || python->is_conda)
    inf_scan_add (python->scan, landmark);
  else if (g_file_test (landmark, G_FILE_TEST_EXISTS))
    inf_scan_add (python->scan, standard);
  if (base_bin)
    {
      g_autofree char *site = g_build_filename (venv, "lib", name, "site-packages", NULL);

      add_site (python, DIR_PREFIX, site);
      if (!uses_system || g_ascii_strcasecmp (uses_system, "true") != 0)
        return;
    }

  const char *home = g_environ_getenv (context->env, "HOME");
  const char *user_base = g_environ_getenv (context->env, "PYTHONUSERBASE");
  if ((home || user_base) && !g_environ_getenv (context->env, "PYTHONNOUSERSITE"))
    {
      g_autofree char *base = user_base ? g_canonicalize_filename (user_base, context->dir)
                                        : g_build_filename (home, ".local", NULL);
      g_autofree char *site = g_build_filename (base, "lib", name, "site-packages", NULL);

      add_site (python, DIR_SITE, site);
    }

  g_autofree char *local = g_build_filename (prefix, "local/lib", name, "dist-packages", NULL);
  g_autofree char *debian = g_build_filename (prefix, "lib/python3/dist-packages", NULL);
  g_autofree char *upstream = g_build_filename (standard, "site-packages", NULL);
  add_site (python, DIR_SITE, local);
  add_site (python, DIR_SITE, debian);
  add_site (python, python->is_conda ? DIR_PREFIX : DIR_SITE, upstream);
}

/* @own_dir: (nullable): sys.path[0] */
static void
python_init (Python *python, InfScan *scan, const InfScanContext *context, const char *interpreter,
             const char *own_dir)
{
  g_autoptr (GPtrArray) sources = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GString) scope = g_string_new (interpreter);

  *python = (Python){
    .scan = scan,
    .dirs = g_ptr_array_new_with_free_func (search_dir_free),
    .listings
    = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref),
  };
  if (own_dir)
    add_dir (python, inf_scan_is_in_system (own_dir) ? DIR_SOURCE : DIR_OWN, own_dir, NULL, NULL);
  inf_scan_context_list_dirs (context, "PYTHONPATH", sources);
  for (guint i = 0; i < sources->len; i++)
    add_dir (python, g_str_equal (sources->pdata[i], context->dir) ? DIR_OWN : DIR_SOURCE,
             sources->pdata[i], NULL, NULL);
  add_installed_dirs (python, context, interpreter);

  for (guint i = 0; i < python->dirs->len; i++)
    g_string_append_printf (scope, ":%s", ((SearchDir *)python->dirs->pdata[i])->path);
  python->scope = g_strdup_printf ("python %x", g_string_hash (scope));
}

/* Lists the top-level files and directories in a distribution's RECORD. */
static void
parse_record (const char *text, GPtrArray *items)
{
  g_autoptr (GHashTable) seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (const char *at = text; *at; at += *at != '\0')
    {
      g_autofree char *name = g_strndup (at, strcspn (at, "/,\n"));

      if (*name && *name != '.' && !g_str_equal (name, "__pycache__")
          && g_hash_table_add (seen, g_strdup (name)))
        g_ptr_array_add (items, g_steal_pointer (&name));
      at += strcspn (at, "\n");
    }
}

/* Returns: (transfer full): the first @length bytes of a distribution's name, in normal form */
static char *
normalize (const char *name, gsize length)
{
  return g_strdelimit (g_ascii_strdown (name, (gssize)length), "-.", '_');
}

/* Lists the distributions that a METADATA file requires, without those of optional features. */
static void
parse_requirements (const char *text, GPtrArray *items)
{
  static const char field[] = "Requires-Dist: ";

  for (const char *at = text; *at && *at != '\n'; at += *at != '\0')
    {
      g_autofree char *line = g_strndup (at, strcspn (at, "\n"));

      if (g_str_has_prefix (line, field) && !strstr (line, "extra =="))
        {
          const char *name = line + strlen (field);

          g_ptr_array_add (items, normalize (name, strcspn (name, " ;([<>=!~\r")));
        }
      at += strlen (line);
    }
}

static char **
list_distribution (Python *python, const char *metadata_dir)
{
  g_autofree char *record = g_build_filename (metadata_dir, "RECORD", NULL);

  return inf_scan_parse (python->scan, record, parse_record);
}

/* Adds the distributions that have the top-level entry @name in @site, with their other entries:
 * metadata, and bundled libraries such as numpy.libs.
 *
 * Returns: whether there is one */
static gboolean
add_owners (Python *python, const char *site, const char *name)
{
  g_autoptr (GList) entries = g_hash_table_get_values (list_dir (python, site));
  gboolean has_owner = FALSE;

  for (const GList *link = entries; link; link = link->next)
    if (g_str_has_suffix (link->data, ".dist-info"))
      {
        g_autofree char *metadata_dir = g_build_filename (site, link->data, NULL);
        g_auto (GStrv) names = list_distribution (python, metadata_dir);

        if (g_strv_contains ((const char *const *)names, name))
          {
            has_owner = TRUE;
            enqueue (&python->distributions, metadata_dir, NULL);
          }
      }
  return has_owner;
}

static void
add_requirement (Python *python, const char *required)
{
  for (guint i = 0; i < python->dirs->len; i++)
    {
      const SearchDir *dir = python->dirs->pdata[i];
      g_autoptr (GList) entries = g_hash_table_get_values (list_dir (python, dir->path));

      for (const GList *link = entries; link && dir->kind != DIR_OWN; link = link->next)
        {
          const char *entry = link->data;

          if (!g_str_has_suffix (entry, "-info"))
            continue;
          g_autofree char *name
              = normalize (entry, MIN (strcspn (entry, "-"), strlen (entry) - strlen ("-info")));
          if (!g_str_equal (name, required))
            continue;

          g_autofree char *metadata_dir = g_build_filename (dir->path, entry, NULL);
          if (dir->kind != DIR_PREFIX)
            enqueue (&python->distributions, metadata_dir, NULL);
          return;
        }
    }
}

static void
scan_distribution (Python *python, const char *metadata_dir)
{
  g_autofree char *site = g_path_get_dirname (metadata_dir);
  g_autofree char *metadata = g_build_filename (metadata_dir, "METADATA", NULL);

  if (!inf_scan_visit (python->scan, python->scope, metadata_dir))
    return;
  if (inf_scan_is_packaged (python->scan, metadata_dir))
    {
      g_autofree char *egg_metadata = g_build_filename (metadata_dir, "PKG-INFO", NULL);

      inf_scan_add (python->scan, metadata);
      inf_scan_add (python->scan, egg_metadata);
      return;
    }

  g_auto (GStrv) names = list_distribution (python, metadata_dir);
  for (char **name = names; *name; name++)
    {
      g_autofree char *path = g_build_filename (site, *name, NULL);

      inf_scan_add (python->scan, path);
    }

  g_auto (GStrv) requirements = inf_scan_parse (python->scan, metadata, parse_requirements);
  for (char **required = requirements; *required && inf_scan_step (python->scan); required++)
    add_requirement (python, *required);
}

/* Adds the top-level module or package that contains @file, and whatever makes Python find it. */
static void
add_top_level (Python *python, const SearchDir *dir, const char *file)
{
  const char *relative = file + strlen (dir->path) + 1;
  g_autofree char *name = g_strndup (relative, strcspn (relative, "/"));
  g_autofree char *path = g_build_filename (dir->path, name, NULL);

  if (!inf_scan_visit (python->scan, "top level", path))
    return;
  /* PYTHONPATH often names the user's own code, and a .pth file a whole project. `pip install
   * --target` leaves a RECORD. */
  gboolean is_installed
      = add_owners (python, dir->path, name) || dir->kind == DIR_SITE || dir->only_module;
  if (python->scan->is_untrusted && !is_installed)
    return;
  if (dir->kind == DIR_SITE || !inf_script_is_input (python->scan->spec, path))
    inf_scan_add (python->scan, path);
  if (dir->origin)
    {
      g_autofree char *site = g_path_get_dirname (dir->origin);
      g_autofree char *origin_name = g_path_get_basename (dir->origin);

      inf_scan_add (python->scan, dir->origin);
      add_owners (python, site, origin_name);
    }
}

static void
add_module (Python *python, const SearchDir *dir, const char *file)
{
  gboolean is_extension = g_str_has_suffix (file, ".so");

  if (!inf_scan_visit (python->scan, python->scope, file))
    return;
  /* Looking up the owner of each module in a package would take too long. */
  g_autofree char *parent = g_path_get_dirname (file);
  gboolean is_top_level = dir->kind != DIR_STANDARD && g_str_equal (parent, dir->path);
  if (inf_scan_is_in_system (file)
      && inf_scan_is_packaged (python->scan, is_top_level ? file : parent))
    inf_scan_add (python->scan, file);
  else if (dir->kind == DIR_SITE || dir->kind == DIR_SOURCE)
    add_top_level (python, dir, file);
  else if (dir->kind == DIR_OWN)
    inf_scan_add_own_file (python->scan, file);
  /* The libraries of an extension module are software, even if the module is an input. */
  gboolean is_sent = dir->kind >= DIR_STANDARD || inf_script_is_input (python->scan->spec, file)
                     || (dir->kind == DIR_SOURCE && !python->scan->is_untrusted);
  if (is_extension && is_sent)
    inf_scan_add (python->scan, file);

  if (!is_extension && dir->kind != DIR_STANDARD && !(dir->kind == DIR_PREFIX && python->is_conda))
    enqueue (&python->modules, file, dir);
}

/* @ret_package_dir: (out) (nullable): the directory of its submodules
 * Returns: (transfer full) (nullable): the file of the module @name in @parent; %NULL also for a
 *   namespace package */
static char *
find_module (Python *python, const char *parent, const char *name, char **ret_package_dir)
{
  GHashTable *listing = list_dir (python, parent);
  g_autofree char *key = g_strconcat (name, ".", NULL);
  const char *file = g_hash_table_lookup (listing, key);

  *ret_package_dir = NULL;
  if (g_hash_table_contains (listing, name))
    {
      g_autofree char *package_dir = g_build_filename (parent, name, NULL);
      const char *init = g_hash_table_lookup (list_dir (python, package_dir), "__init__.");

      if (init || !file)
        {
          *ret_package_dir = g_steal_pointer (&package_dir);
          return init ? g_build_filename (*ret_package_dir, init, NULL) : NULL;
        }
    }
  return file ? g_build_filename (parent, file, NULL) : NULL;
}

/* Lists the files that importing the dotted @name from @parent loads. The last components may be
 * attributes instead of modules.
 *
 * Returns: whether every component is a module */
static gboolean
list_module_files (Python *python, const char *parent, const char *name, GPtrArray *files)
{
  g_auto (GStrv) components = g_strsplit (name, ".", 0);
  g_autofree char *dir = g_strdup (parent);

  for (char **component = components; *component; component++)
    {
      g_autofree char *previous = g_steal_pointer (&dir);
      char *file = previous ? find_module (python, previous, *component, &dir) : NULL;

      if (file)
        g_ptr_array_add (files, file);
      else if (!dir)
        return FALSE;
    }
  return TRUE;
}

static gboolean
is_in_package (const char *name, const char *package)
{
  return g_str_has_prefix (name, package)
         && (!name[strlen (package)] || name[strlen (package)] == '.');
}

/* Returns: (nullable): the first directory of sys.path that has @name; @files gets its files */
static const SearchDir *
resolve (Python *python, const char *name, GPtrArray *files, gboolean *ret_is_complete)
{
  for (guint i = 0; i < python->dirs->len; i++)
    {
      const SearchDir *dir = python->dirs->pdata[i];

      if (dir->only_module && !is_in_package (name, dir->only_module))
        continue;
      *ret_is_complete = list_module_files (python, dir->path, name, files);
      if (files->len > 0)
        return dir;
    }
  return NULL;
}

/* @importer: (nullable): the module that a relative import starts from */
static void
import (Python *python, const Module *importer, const char *name)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
  gsize level = strspn (name, ".");
  const SearchDir *dir = NULL;
  gboolean is_complete;

  if (level == 0 && inf_scan_visit (python->scan, python->scope, name))
    dir = resolve (python, name, files, &is_complete);
  else if (level > 0 && importer && importer->dir)
    {
      g_autofree char *parent = g_strdup (importer->path);

      for (gsize i = 0; i < level && strrchr (parent, '/'); i++)
        *strrchr (parent, '/') = '\0';
      dir = importer->dir;
      if (inf_scan_is_below (parent, dir->path))
        list_module_files (python, parent, name + level, files);
    }
  for (guint i = 0; i < files->len; i++)
    add_module (python, dir, files->pdata[i]);
}

static void
import_all (Python *python, const Module *importer, char **imports, gboolean includes_deferred)
{
  for (; *imports; imports++)
    if (**imports != INF_PYTHON_IMPORT_DEFERRED)
      import (python, importer, *imports);
    else if (includes_deferred)
      import (python, importer, *imports + 1);
}

/* Notes the modules that directory @index of sys.path overrides in the later ones. */
static void
note_overrides (Python *python, guint index)
{
  const SearchDir *dir = python->dirs->pdata[index];
  g_autoptr (GList) keys = g_hash_table_get_keys (list_dir (python, dir->path));

  for (const GList *key = keys; key; key = key->next)
    {
      g_autofree char *name = g_strndup (key->data, strcspn (key->data, "."));

      for (guint i = index + 1; i < python->dirs->len; i++)
        {
          const SearchDir *later = python->dirs->pdata[i];
          g_autofree char *package_dir = NULL;
          char *file = find_module (python, later->path, name, &package_dir);

          if (file)
            g_hash_table_insert (python->scan->notes->overrides, file, g_strdup (name));
        }
    }
}

/* Follows the queued modules and distributions, and frees @python. */
static void
python_finish (Python *python)
{
  for (Module *module; (module = g_queue_pop_head (&python->modules)); g_free (module))
    {
      g_autofree char *path = module->path;
      g_auto (GStrv) imports = inf_scan_parse (python->scan, path, inf_python_list_imports);
      gboolean is_installed = module->dir && module->dir->kind >= DIR_STANDARD;

      import_all (python, module, imports, !is_installed && !inf_scan_is_in_system (path));
    }
  for (Module *module; (module = g_queue_pop_head (&python->distributions)); g_free (module))
    {
      scan_distribution (python, module->path);
      g_free (module->path);
    }
  g_ptr_array_unref (python->dirs);
  g_hash_table_unref (python->listings);
  g_free (python->scope);
}

/* Skips the interpreter's options.
 *
 * @ret_value: (out) (nullable): the argument of -c or -m, or the script
 * Returns: 'c', 'm', or 0 for a script */
static char
read_options (const char *const **args, const char **ret_value)
{
  const char *arg;

  while ((arg = **args) && arg[0] == '-' && arg[1])
    {
      const char *option = arg[1] == '-' ? NULL : strpbrk (arg, "cmWX");

      (*args)++;
      if (!option)
        continue;
      *ret_value = option[1] ? option + 1 : **args;
      *args += !option[1] && **args;
      if (*option == 'c' || *option == 'm')
        return *option;
    }
  *ret_value = g_strcmp0 (arg, "-") == 0 ? NULL : arg;
  return 0;
}

void
inf_scan_python (InfScan *scan, const InfScanContext *context, const char *interpreter,
                 const char *const *args)
{
  /* Modules that run the script or module in their arguments. */
  static const char *const runners[]
      = { "mpi4py", "mpi4py.run", "mpi4py.futures", "cProfile", "profile", "pdb", NULL };
  const char *value;
  char mode = read_options (&args, &value);
  g_autofree char *script = !mode && value ? inf_scan_add_script (scan, context, value) : NULL;
  g_autofree char *real_script = script ? inf_scan_dup_real_path (script) : NULL;
  g_autofree char *own_dir = script ? g_path_get_dirname (real_script) : g_strdup (context->dir);
  Python python;

  python_init (&python, scan, context, interpreter, own_dir);
  for (guint i = 0; scan->notes && i < python.dirs->len; i++)
    {
      const SearchDir *dir = python.dirs->pdata[i];

      if (dir->kind == DIR_SITE && !inf_scan_is_in_system (dir->path)
          && inf_scan_visit (scan, python.scope, dir->path))
        note_overrides (&python, i);
    }
  /* Python imports these at startup if they exist, so no error would reveal their absence. */
  import (&python, NULL, "sitecustomize");
  import (&python, NULL, "usercustomize");
  if (mode == 'c' && value)
    {
      g_auto (GStrv) imports = inf_source_parse_text (value, inf_python_list_imports);

      import_all (&python, NULL, imports, TRUE);
    }
  else if (mode == 'm' && value)
    {
      g_autofree char *main_module = g_strconcat (value, ".__main__", NULL);

      import (&python, NULL, main_module);
    }
  else if (script || context->stdin_path)
    enqueue (&python.modules, script ? script : context->stdin_path, NULL);
  python_finish (&python);

  if (mode == 'm' && value && g_strv_contains (runners, value))
    {
      while (*args && !g_str_has_suffix (*args, ".py") && !g_str_equal (*args, "-m")
             && !g_str_equal (*args, "-c"))
        args++;
      if (*args)
        inf_scan_python (scan, context, interpreter, args);
    }
}

char *
inf_scan_python_module (InfScan *scan, const InfScanContext *context, const char *interpreter,
                        const char *name)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
  gboolean is_complete = FALSE;
  char *path = NULL;
  Python python;

  python_init (&python, scan, context, interpreter, context->dir);
  g_ptr_array_set_size (scan->paths, 0);

  const SearchDir *dir = resolve (&python, name, files, &is_complete);
  if (dir && is_complete)
    {
      path = g_strdup (files->pdata[files->len - 1]);
      if (dir->kind != DIR_OWN)
        import (&python, NULL, name);
    }
  python_finish (&python);
  return path;
}
