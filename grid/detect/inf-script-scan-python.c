#include "common/inf-hint.h"
#include "grid/detect/inf-python-imports.h"
#include "grid/detect/inf-python-path.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* Follows imports through sys.path.
 *
 * In the user's code, every import counts. In installed code, only the imports that run when the
 * module is loaded count. The others are declared dependencies, which come with the package or
 * distribution. A second pass adds the plugins and optional dependencies of all that the first has
 * found, but not theirs. */

#define MAX_SEARCH_DIRS 512
#define MAX_LINES 4096
#define OPTIONAL_MARKER '?'

typedef enum
{
  DIR_OWN,      /* the script's directory, whose modules are inputs */
  DIR_SOURCE,   /* from PYTHONPATH */
  DIR_LINKED,   /* from a .pth file or an editable installation */
  DIR_STANDARD, /* the standard library */
  DIR_SITE,     /* installed distributions */
  DIR_VENV,     /* installed distributions in a venv, which is sent whole */
  DIR_CONDA,    /* likewise in a conda environment, which also has all their dependencies */
} DirKind;

typedef struct
{
  DirKind kind;
  char *path;
  char *only_module; /* nullable: the one module that a finder has located in @path */
  char *module_file; /* the file of @only_module */
} SearchDir;

typedef struct
{
  char *path;
  const SearchDir *dir;
} Module;

typedef struct
{
  InfScan *scan;
  const InfScanContext *context;
  const char *interpreter;
  InfPythonPath path;
  char *scope;           /* distinguishes this sys.path and pass in InfScan.visited */
  GPtrArray *dirs;       /* SearchDir */
  GHashTable *listings;  /* directory -> (module name -> file name) */
  GArray *installed;     /* Module; the metadata directory of each distribution */
  GHashTable *owners;    /* nullable: see index_owners() */
  GQueue modules;        /* Module; the files whose imports are still to be followed */
  GQueue distributions;  /* Module; likewise for metadata directories */
  GPtrArray *unresolved; /* the imported names that are in none of @dirs */
  GPtrArray *used;       /* the normalized names of top-level modules and distributions */
  GPtrArray *extras;     /* the names of their optional dependencies */
  GPtrArray *loaders;    /* the text of the modules that may load entry points */
  gboolean has_linked_module;
} Python;

static void
search_dir_free (gpointer data)
{
  SearchDir *dir = data;

  g_free (dir->path);
  g_free (dir->only_module);
  g_free (dir->module_file);
  g_free (dir);
}

static void
module_clear (gpointer data)
{
  g_free (((Module *)data)->path);
}

static void
enqueue (GQueue *queue, const char *path, const SearchDir *dir)
{
  Module module = { g_strdup (path), dir };

  g_queue_push_tail (queue, g_memdup2 (&module, sizeof module));
}

/* Returns: (transfer none) (nullable): the new entry of sys.path */
static SearchDir *
add_dir (Python *python, DirKind kind, const char *path)
{
  if (python->dirs->len >= MAX_SEARCH_DIRS || !g_path_is_absolute (path)
      || !g_file_test (path, G_FILE_TEST_IS_DIR))
    return NULL;

  SearchDir *dir = g_memdup2 (&(SearchDir){ kind, g_strdup (path) }, sizeof *dir);
  g_ptr_array_add (python->dirs, dir);
  return dir;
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
  g_auto (GStrv) lines = g_strsplit (text, "\n", MAX_LINES);

  for (char **line = lines; *line; line++)
    if (*g_strstrip (*line) && **line != '#')
      g_ptr_array_add (items, g_strdup (*line));
}

static char **
parse_file (Python *python, const Module *distribution, const char *name, InfSourceParser parser)
{
  g_autofree char *path = g_build_filename (distribution->path, name, NULL);

  return inf_scan_parse (python->scan, path, parser);
}

static gboolean
has_entry (const char *dir, const char *relative)
{
  g_autofree char *path = g_canonicalize_filename (relative, dir);

  return g_file_test (path, G_FILE_TEST_EXISTS);
}

/* @sources: the directories in PYTHONPATH */
static DirKind
classify (Python *python, const char *path, GPtrArray *sources)
{
  if (g_ptr_array_find_with_equal_func (sources, path, g_str_equal, NULL))
    return g_str_equal (path, python->context->dir) ? DIR_OWN : DIR_SOURCE;
  if (g_str_has_suffix (path, "/lib-dynload")
      || (has_entry (path, "os.py")
          && g_regex_match_simple ("/python[^/]*$", path, G_REGEX_RAW, 0)))
    return DIR_STANDARD;
  if (!g_str_has_suffix (path, "/site-packages") && !g_str_has_suffix (path, "/dist-packages"))
    return DIR_LINKED;
  if (has_entry (path, "../../../pyvenv.cfg"))
    return DIR_VENV;
  return has_entry (path, "../../../conda-meta") ? DIR_CONDA : DIR_SITE;
}

static void
list_installed (Python *python, const SearchDir *dir)
{
  g_autoptr (GList) names = g_hash_table_get_values (list_dir (python, dir->path));

  for (const GList *name = names; name; name = name->next)
    if (g_str_has_suffix (name->data, ".dist-info") || g_str_has_suffix (name->data, ".egg-info"))
      {
        Module distribution = { g_build_filename (dir->path, name->data, NULL), dir };

        g_array_append_val (python->installed, distribution);
      }
}

/* @own_dir: sys.path[0] */
static void
python_init (Python *python, InfScan *scan, const InfScanContext *context, const char *interpreter,
             const char *own_dir)
{
  g_autoptr (GPtrArray) sources = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GString) scope = g_string_new (interpreter);

  *python = (Python){
    .scan = scan,
    .context = context,
    .interpreter = interpreter,
    .dirs = g_ptr_array_new_with_free_func (search_dir_free),
    .listings
    = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref),
    .installed = g_array_new (FALSE, FALSE, sizeof (Module)),
    .unresolved = g_ptr_array_new_with_free_func (g_free),
    .used = g_ptr_array_new_with_free_func (g_free),
    .extras = g_ptr_array_new_with_free_func (g_free),
    .loaders = g_ptr_array_new_with_free_func (g_free),
  };
  g_array_set_clear_func (python->installed, module_clear);
  inf_python_path_init (&python->path, scan, context, interpreter);
  inf_scan_context_list_dirs (context, "PYTHONPATH", sources);
  add_dir (python, inf_path_is_in_system (own_dir) ? DIR_SOURCE : DIR_OWN, own_dir);
  for (char **path = python->path.dirs; *path; path++)
    add_dir (python, classify (python, *path, sources), *path);

  for (guint i = 0; i < python->dirs->len; i++)
    {
      const SearchDir *dir = python->dirs->pdata[i];

      g_string_append_printf (scope, ":%s", dir->path);
      if (dir->kind != DIR_OWN && dir->kind != DIR_STANDARD)
        list_installed (python, dir);
    }
  python->scope = g_strdup_printf ("python %x", g_string_hash (scope));
}

static void
python_clear (Python *python)
{
  inf_python_path_clear (&python->path);
  g_ptr_array_unref (python->dirs);
  g_hash_table_unref (python->listings);
  g_array_unref (python->installed);
  g_clear_pointer (&python->owners, g_hash_table_unref);
  g_ptr_array_unref (python->unresolved);
  g_ptr_array_unref (python->used);
  g_ptr_array_unref (python->extras);
  g_ptr_array_unref (python->loaders);
  g_free (python->scope);
}

/* Returns: the start of the next line, or the end of the text */
static const char *
skip_line (const char *line)
{
  const char *end = line + strcspn (line, "\n");

  return *end == '\n' ? end + 1 : end;
}

/* Lists the top-level files and directories in a distribution's RECORD. */
static void
parse_record (const char *text, GPtrArray *items)
{
  g_autoptr (GHashTable) seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (const char *at = text; *at; at = skip_line (at))
    {
      g_autofree char *name = g_strndup (at, strcspn (at, "/,\n"));

      if (*name && *name != '.' && !g_str_equal (name, "__pycache__")
          && g_hash_table_add (seen, g_strdup (name)))
        g_ptr_array_add (items, g_steal_pointer (&name));
    }
}

/* Returns: (transfer full): the first @length bytes of a distribution's name, in normal form */
static char *
normalize (const char *name, gsize length)
{
  return g_strdelimit (g_ascii_strdown (name, (gssize)length), "-.", '_');
}

/* @metadata_dir: such as SITE/PyYAML-6.0.dist-info */
static char *
dup_distribution_name (const char *metadata_dir)
{
  const char *name = strrchr (metadata_dir, '/') + 1;

  return normalize (name, MIN (strcspn (name, "-"), (gsize)(strrchr (name, '.') - name)));
}

/* @extra: (nullable): starts with the name of the optional feature that has @requirement */
static void
add_requirement_item (GPtrArray *items, const char *requirement, const char *extra)
{
  g_autofree char *name = normalize (requirement, strcspn (requirement, " ;([<>=!~@\r"));

  if (!extra)
    g_ptr_array_add (items, g_steal_pointer (&name));
  /* These features are for the distribution's developers. */
  else if (!g_regex_match_simple ("^\\W*(dev(el(op(ment)?)?)?|test(s|ing)?|doc(s|umentation)?|lint"
                                  "|typing)(?![a-z])",
                                  extra, G_REGEX_RAW, 0))
    g_ptr_array_add (items, g_strdup_printf ("%c%s", OPTIONAL_MARKER, name));
}

/* Lists the distributions that a METADATA file requires. Optional ones have a marker. */
static void
parse_requirements (const char *text, GPtrArray *items)
{
  static const char field[] = "Requires-Dist: ";

  for (const char *at = text; *at && *at != '\n'; at = skip_line (at))
    {
      g_autofree char *line = g_strndup (at, strcspn (at, "\n"));
      const char *extra = strstr (line, "extra ==");

      if (g_str_has_prefix (line, field))
        add_requirement_item (items, line + strlen (field),
                              extra ? extra + strlen ("extra ==") : NULL);
    }
}

/* Likewise for an egg's requires.txt, which has sections such as [EXTRA] and [:CONDITION]. */
static void
parse_egg_requirements (const char *text, GPtrArray *items)
{
  g_auto (GStrv) lines = inf_source_parse_text (text, parse_lines);
  const char *extra = NULL;

  for (char **line = lines; *line; line++)
    if (**line == '[')
      extra = (*line)[1] == ':' ? NULL : *line;
    else
      add_requirement_item (items, *line, extra);
}

/* Lists the project directory in the direct_url.json of an editable installation. */
static void
parse_editable_project (const char *text, GPtrArray *items)
{
  const char *start = strstr (text, "\"editable\"") ? strstr (text, "file://") : NULL;
  g_autofree char *uri = start ? g_strndup (start, strcspn (start, "\"")) : NULL;
  char *path = uri ? g_filename_from_uri (uri, NULL, NULL) : NULL;

  if (path)
    g_ptr_array_add (items, path);
}

static void
add_owner (Python *python, const char *dir, const char *name, Module *distribution)
{
  g_autofree char *stem = g_strndup (name, dir ? strcspn (name, ".") : strlen (name));
  g_autofree char *key = g_canonicalize_filename (stem, dir ?: "/");
  GPtrArray *owners = g_hash_table_lookup (python->owners, key);

  if (!owners)
    {
      owners = g_ptr_array_new ();
      g_hash_table_insert (python->owners, g_steal_pointer (&key), owners);
    }
  g_ptr_array_add (owners, distribution);
}

/* Maps each editable project, and each top-level module's path without its extension, to the
 * distributions that have it. */
static void
index_owners (Python *python)
{
  python->owners
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
  for (guint i = 0; i < python->installed->len; i++)
    {
      Module *each = &g_array_index (python->installed, Module, i);

      if (each->dir->kind == DIR_CONDA)
        continue;
      g_auto (GStrv) recorded = parse_file (python, each, "RECORD", parse_record);
      g_auto (GStrv) names = *recorded ? g_steal_pointer (&recorded)
                                       : parse_file (python, each, "top_level.txt", parse_lines);
      g_auto (GStrv) project = parse_file (python, each, "direct_url.json", parse_editable_project);
      for (char **name = names; *name; name++)
        add_owner (python, each->dir->path, *name, each);
      if (*project)
        add_owner (python, NULL, *project, each);
    }
}

/* Returns: (nullable) (element-type Module): the distributions that have the entry @name of @dir */
static const GPtrArray *
find_owners (Python *python, const SearchDir *dir, const char *name)
{
  g_autofree char *key = g_strdup_printf ("%s/%.*s", dir->path, (int)strcspn (name, "."), name);

  if (!python->owners)
    index_owners (python);

  const GPtrArray *owners = g_hash_table_lookup (python->owners, key);
  while (!owners && dir->kind < DIR_STANDARD && strchr (key, '/'))
    {
      *strrchr (key, '/') = '\0';
      owners = g_hash_table_lookup (python->owners, key);
    }
  return owners;
}

static void
add_owners (Python *python, const SearchDir *dir, const char *name)
{
  const GPtrArray *owners = find_owners (python, dir, name);

  for (guint i = 0; owners && i < owners->len; i++)
    {
      const Module *owner = owners->pdata[i];

      enqueue (&python->distributions, owner->path, owner->dir);
    }
}

/* Returns: (nullable): the metadata directory of the distribution, which is now queued */
static const char *
add_requirement (Python *python, const char *required)
{
  for (guint i = 0; i < python->installed->len; i++)
    {
      const Module *each = &g_array_index (python->installed, Module, i);
      g_autofree char *name = dup_distribution_name (each->path);

      if (g_str_equal (name, required))
        {
          enqueue (&python->distributions, each->path, each->dir);
          return each->path;
        }
    }
  return NULL;
}

/* Adds a distribution's metadata and its other entries, such as the libraries in numpy.libs. */
static void
add_distribution_files (Python *python, const Module *distribution, gboolean is_packaged)
{
  g_auto (GStrv) names = is_packaged ? g_strsplit ("METADATA PKG-INFO", " ", -1)
                                     : parse_file (python, distribution, "RECORD", parse_record);

  if (!is_packaged)
    inf_scan_add (python->scan, distribution->path);
  for (char **name = names; *name; name++)
    {
      g_autofree char *path = g_build_filename (
          is_packaged ? distribution->path : distribution->dir->path, *name, NULL);

      inf_scan_add (python->scan, path);
    }
}

static void
scan_distribution (Python *python, const Module *distribution)
{
  const char *path = distribution->path;

  if (distribution->dir->kind == DIR_CONDA || !inf_scan_visit (python->scan, python->scope, path))
    return;

  gboolean is_packaged = inf_scan_is_packaged (python->scan, path);
  g_auto (GStrv) requirements
      = g_str_has_suffix (path, ".egg-info")
            ? parse_file (python, distribution, "requires.txt", parse_egg_requirements)
            : parse_file (python, distribution, "METADATA", parse_requirements);
  if (distribution->dir->kind != DIR_VENV
      && !inf_job_spec_sends_path (python->scan->spec, python->scan->findings, path))
    add_distribution_files (python, distribution, is_packaged);
  g_ptr_array_add (python->used, dup_distribution_name (path));
  for (char **required = requirements; *required && inf_scan_step (python->scan); required++)
    if (**required == OPTIONAL_MARKER)
      g_ptr_array_add (python->extras, g_strdup (*required + 1));
    else if (!is_packaged)
      add_requirement (python, *required);
}

/* Returns: (transfer full): the path of the top-level module or package that contains @file */
static char *
dup_top_level (const SearchDir *dir, const char *file)
{
  const char *relative = file + strlen (dir->path) + 1;

  return g_strndup (file, (gsize)(relative - file) + strcspn (relative, "/"));
}

/* Adds the top-level module or package that contains @file, with its distribution. */
static void
add_top_level (Python *python, const SearchDir *dir, const char *file, gboolean is_packaged)
{
  g_autofree char *path = dup_top_level (dir, file);

  /* Any folder is a namespace package, even ~/Documents. */
  if (inf_scan_is_below (inf_scan_get_home (python->scan), dir->path)
      && !has_entry (path, "__init__.py"))
    inf_set_string (&path, g_strdup (file));
  g_autofree char *key = g_strconcat (path, is_packaged ? "\npackaged" : "\n", NULL);
  const char *entry = strrchr (path, '/') + 1;
  g_autofree char *name = g_strndup (entry, strcspn (entry, "."));

  if (!inf_scan_visit (python->scan, python->scope, key))
    return;
  g_ptr_array_add (python->used, normalize (dir->only_module ?: name, (gsize)-1));
  python->has_linked_module |= dir->kind == DIR_LINKED;
  if (dir->kind != DIR_CONDA)
    add_owners (python, dir, name);
  if (is_packaged)
    inf_scan_add_optional_packages (python->scan, file);
  else if (dir->kind == DIR_SITE
           || (dir->kind < DIR_STANDARD
               && !inf_job_spec_sends_path (python->scan->spec, python->scan->findings, path)))
    inf_scan_add (python->scan, path);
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
  gboolean is_packaged = inf_path_is_in_system (file)
                         && inf_scan_is_packaged (python->scan, is_top_level ? file : parent);
  /* The libraries of an extension module are software, even if the module is an input. */
  if (is_packaged
      || (is_extension
          && (dir->kind != DIR_OWN
              || inf_job_spec_sends_path (python->scan->spec, python->scan->findings, file))))
    inf_scan_add (python->scan, file);
  if (dir->kind == DIR_OWN && !python->scan->is_optional)
    inf_scan_add_own_file (python->scan, file);
  else if (dir->kind != DIR_OWN && dir->kind != DIR_STANDARD)
    add_top_level (python, dir, file, is_packaged);
  if (!is_extension && dir->kind != DIR_STANDARD && dir->kind != DIR_CONDA)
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

      if (!dir->only_module)
        *ret_is_complete = list_module_files (python, dir->path, name, files);
      else if (is_in_package (name, dir->only_module))
        {
          const char *rest = name + strlen (dir->only_module);
          g_autofree char *top = dup_top_level (dir, dir->module_file);

          g_ptr_array_add (files, g_strdup (dir->module_file));
          *ret_is_complete = !*rest || list_module_files (python, top, rest + 1, files);
        }
      if (files->len > 0)
        return dir;
    }
  return NULL;
}

/* Adds the places where the interpreter's finders have @names to sys.path. */
static void
ask_finders (Python *python, const char *const *names)
{
  char **found = inf_python_locate (python->scan, python->context, python->interpreter, names);

  for (guint i = 0; found && found[i] && found[i + 1]; i += 2)
    {
      g_autofree char *file = g_canonicalize_filename (found[i + 1], "/");
      gboolean is_package = g_str_has_prefix (strrchr (file, '/'), "/__init__.");
      g_autofree char *parent = g_canonicalize_filename (is_package ? "../.." : "..", file);
      gboolean is_new = i == 0 || !g_str_equal (found[i], found[i - 2]);
      gboolean is_module = g_regex_match_simple ("\\.(pyc?|so|zip|egg|whl)$", file, G_REGEX_RAW, 0)
                           && g_file_test (file, G_FILE_TEST_IS_REGULAR);
      SearchDir *dir = NULL;

      if (is_new && is_module && parent[1] != '\0')
        dir = add_dir (python, DIR_LINKED, parent);
      if (dir)
        {
          dir->only_module = g_strdup (found[i]);
          dir->module_file = g_steal_pointer (&file);
        }
    }
}

/* Returns: whether the installed @distribution says that it has the top-level module @name */
static gboolean
provides_module (Python *python, const Module *distribution, const char *name)
{
  g_auto (GStrv) names = parse_file (python, distribution, "top_level.txt", parse_lines);
  g_autofree char *own_name = dup_distribution_name (distribution->path);
  g_autofree char *normalized = normalize (name, (gsize)-1);

  return *names ? g_strv_contains ((const char *const *)names, name)
                : g_str_equal (own_name, normalized);
}

/* Adds the place of the top-level module @name in the editable @project to sys.path. */
static void
add_editable_module (Python *python, const char *project, const char *name)
{
  static const char *const layouts[] = { ".", "src" };

  /* The finder sees the project after a yes, and may know another place. */
  if (inf_trust_classify (python->scan->trust, project) == INF_PLACE_OTHER)
    inf_trust_admit (python->scan->trust, project);
  for (guint i = 0; i < G_N_ELEMENTS (layouts); i++)
    {
      g_autofree char *parent = g_canonicalize_filename (layouts[i], project);
      g_autofree char *package_dir = NULL;
      g_autofree char *file = find_module (python, parent, name, &package_dir);
      SearchDir *dir = file ? add_dir (python, DIR_LINKED, parent) : NULL;

      if (dir)
        {
          dir->only_module = g_strdup (name);
          dir->module_file = g_steal_pointer (&file);
          return;
        }
    }
}

/* A finder cannot locate a module in a project that it does not see. The installation's
 * direct_url.json names that project; see PEP 610. */
static void
locate_editable (Python *python, const char *const *names)
{
  for (guint i = 0; i < python->installed->len; i++)
    {
      const Module *each = &g_array_index (python->installed, Module, i);
      g_auto (GStrv) project = parse_file (python, each, "direct_url.json", parse_editable_project);

      for (const char *const *name = names; *project && *name; name++)
        {
          g_autofree char *top_level = g_strndup (*name, strcspn (*name, "."));
          g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
          gboolean is_complete;

          if (provides_module (python, each, top_level)
              && !resolve (python, *name, files, &is_complete))
            add_editable_module (python, *project, top_level);
        }
    }
}

/* Adds the places of @names that are not in sys.path yet. */
static void
locate (Python *python, const char *const *names)
{
  if (!python->path.has_finders)
    return;
  ask_finders (python, names);
  locate_editable (python, names);
}

/* Returns: whether the absolute @name was found */
static gboolean
import_absolute (Python *python, const char *name)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
  gboolean is_complete;
  const SearchDir *dir = resolve (python, name, files, &is_complete);

  for (guint i = 0; i < files->len; i++)
    add_module (python, dir, files->pdata[i]);
  return dir != NULL;
}

/* @importer: (nullable): the module that a relative import starts from */
static void
import (Python *python, const Module *importer, const char *name)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
  gsize level = strspn (name, ".");

  if (level == 0)
    {
      if (!inf_scan_visit (python->scan, python->scope, name))
        return;
      gboolean is_found = import_absolute (python, name);
      if (!is_found)
        g_ptr_array_add (python->unresolved, g_strdup (name));
    }
  else if (importer && importer->dir)
    {
      g_autofree char *parent = g_strdup (importer->path);

      for (gsize i = 0; i < level && strrchr (parent, '/'); i++)
        *strrchr (parent, '/') = '\0';
      if (inf_scan_is_below (parent, importer->dir->path))
        list_module_files (python, parent, name + level, files);
      for (guint i = 0; i < files->len; i++)
        add_module (python, importer->dir, files->pdata[i]);
    }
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

/* Returns: whether code with these @imports can read entry points */
static gboolean
is_loader (char **imports)
{
  for (; *imports; imports++)
    if (strstr (*imports, "metadata") || strstr (*imports, "pkg_resources")
        || strstr (*imports, "entry") || strstr (*imports, "stevedore")
        || strstr (*imports, "pluggy"))
      return TRUE;
  return FALSE;
}

static void
scan_module (Python *python, const Module *module)
{
  g_auto (GStrv) imports = inf_scan_parse (python->scan, module->path, inf_python_list_imports);
  gboolean is_installed = module->dir && module->dir->kind >= DIR_STANDARD;
  char *text = !python->scan->is_optional && is_loader (imports)
                   ? inf_source_read (module->path, INF_SOURCE_MAX_SIZE_BYTES)
                   : NULL;

  if (text)
    {
      python->scan->read_bytes += strlen (text);
      g_ptr_array_add (python->loaders, text);
    }
  import_all (python, module, imports, !is_installed && !inf_path_is_in_system (module->path));
}

static void
import_unresolved (Python *python)
{
  g_ptr_array_add (python->unresolved, NULL);
  g_auto (GStrv) names = (char **)g_ptr_array_steal (python->unresolved, NULL);

  locate (python, (const char *const *)names);
  for (char **name = names; *name && python->path.has_finders; name++)
    import_absolute (python, *name);
}

/* Follows the queued modules and distributions. */
static void
follow_queues (Python *python)
{
  for (;;)
    {
      if (g_queue_is_empty (&python->modules) && python->unresolved->len > 0)
        import_unresolved (python);

      gboolean is_module = !g_queue_is_empty (&python->modules);
      g_autofree Module *next
          = g_queue_pop_head (is_module ? &python->modules : &python->distributions);
      if (!next)
        return;
      if (is_module)
        scan_module (python, next);
      else
        scan_distribution (python, next);
      module_clear (next);
    }
}

/* By convention, a group of entry points is named after the package that loads it, as in "pytest11"
 * and "xarray.backends". Otherwise that package's code must contain the name. */
static gboolean
is_group_used (Python *python, const char *group)
{
  g_autofree char *name = normalize (group, (gsize)-1);
  g_autofree char *single_quoted = g_strdup_printf ("'%s'", group);
  g_autofree char *double_quoted = g_strdup_printf ("\"%s\"", group);

  if (g_str_equal (group, "console_scripts") || g_str_equal (group, "gui_scripts"))
    return FALSE;
  for (guint i = 0; i < python->used->len; i++)
    if (g_str_has_prefix (name, python->used->pdata[i])
        && !g_ascii_isalpha (name[strlen (python->used->pdata[i])]))
      return TRUE;
  for (guint i = 0; i < python->loaders->len; i++)
    if (strstr (python->loaders->pdata[i], single_quoted)
        || strstr (python->loaders->pdata[i], double_quoted))
      return TRUE;
  return FALSE;
}

/* Queues @distribution if it is a plugin, and appends the modules that will be loaded to @names.
 * Its entry_points.txt has lines "[GROUP]" and "NAME = MODULE:OBJECT". */
static void
add_if_plugin (Python *python, const Module *distribution, GPtrArray *names)
{
  g_auto (GStrv) lines = parse_file (python, distribution, "entry_points.txt", parse_lines);
  gboolean is_used = FALSE;

  for (char **line = lines; *line; line++)
    {
      const char *value = strchr (*line, '=');

      if (**line == '[')
        is_used = is_group_used (python, g_strstrip (g_strdelimit (*line, "[]", ' ')));
      else if (is_used && value)
        {
          g_ptr_array_add (names, g_strstrip (g_strndup (value + 1, strcspn (value + 1, ":["))));
          enqueue (&python->distributions, distribution->path, distribution->dir);
        }
    }
}

/* Adds a .pth file and the modules that it imports. The projects that it points to, and their
 * requirements, are sent only if the job imports them. */
static void
add_path_file (Python *python, const char *path)
{
  g_auto (GStrv) imports = inf_scan_parse (python->scan, path, inf_python_list_imports);

  inf_scan_add (python->scan, path);
  for (char **name = imports; *name; name++)
    {
      g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
      gboolean is_complete;
      const SearchDir *dir = resolve (python, *name, files, &is_complete);

      if (dir && dir->kind != DIR_OWN && dir->kind != DIR_STANDARD)
        {
          g_autofree char *top = dup_top_level (dir, files->pdata[0]);

          inf_scan_add (python->scan, top);
        }
    }
}

/* Python skips missing .pth files, so no error would reveal their absence. One that was written by
 * hand for all users often describes this machine, so it is sent only if an import may need it. */
static void
add_path_files (Python *python, const SearchDir *dir)
{
  g_autoptr (GList) names = g_hash_table_get_values (list_dir (python, dir->path));
  gboolean is_whole = dir->kind != DIR_SITE || g_strcmp0 (dir->path, python->path.user_site) == 0;

  for (const GList *name = names; name; name = name->next)
    {
      g_autofree char *path = g_str_has_suffix (name->data, ".pth")
                                  ? g_build_filename (dir->path, name->data, NULL)
                                  : NULL;

      if (!path || inf_scan_is_packaged (python->scan, path))
        continue;
      if (python->path.error)
        inf_scan_warn (python->scan,
                       &(InfCause){ INF_CAUSE_PYTHON_PATH_UNKNOWN, .program = python->interpreter,
                                    .detail = python->path.error->message });
      if (is_whole || python->has_linked_module || find_owners (python, dir, name->data))
        add_path_file (python, path);
    }
}

/* In an environment, a module counts even without an import, because the scan sees only some. */
static gboolean
uses_module (Python *python, const char *name)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_free);
  gboolean is_complete;
  const SearchDir *dir = resolve (python, name, files, &is_complete);

  return (dir && dir->kind >= DIR_VENV)
         || g_ptr_array_find_with_equal_func (python->used, name, g_str_equal, NULL);
}

/* Adds the commands that the job's modules call. */
static void
add_tools (Python *python)
{
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      gboolean is_used = FALSE;

      for (const char *const *module = tool->values[INF_TOOL_MODULES]; *module; module++)
        is_used |= uses_module (python, *module);
      if (!is_used || !inf_scan_visit (python->scan, "module tool", tool->name))
        continue;
      for (const char *const *command = tool->values[INF_TOOL_COMMANDS]; *command; command++)
        inf_scan_command (python->scan, python->context, (const char *const[]){ *command, NULL });
    }
}

/* Follows what is queued, adds its plugins and optional dependencies, and frees @python. */
static void
python_finish (Python *python)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);

  follow_queues (python);
  add_tools (python);
  for (guint i = 0; i < python->installed->len && python->used->len + python->loaders->len > 0; i++)
    add_if_plugin (python, &g_array_index (python->installed, Module, i), names);
  for (guint i = 0; i < python->extras->len; i++)
    {
      const char *path = add_requirement (python, python->extras->pdata[i]);

      /* Only an import finds the source of an editable installation. */
      if (path)
        g_ptr_array_add (names, dup_distribution_name (path));
    }

  /* A later command may use what is only optional for this one. */
  g_autofree char *first_scope = python->scope;
  python->scope = g_strconcat (first_scope, " optional", NULL);
  python->scan->is_optional = TRUE;
  for (guint i = 0; i < names->len; i++)
    import (python, NULL, names->pdata[i]);
  follow_queues (python);
  for (guint i = 0; python->scan->notes && i < python->dirs->len; i++)
    if (((SearchDir *)python->dirs->pdata[i])->kind >= DIR_SITE)
      add_path_files (python, python->dirs->pdata[i]);
  python->scan->is_optional = FALSE;
  python_clear (python);
}

/* Adds @dir if it is the standard library or the user's site-packages, which are sent whole. */
static void
add_whole_dir (Python *python, const SearchDir *dir)
{
  InfScan *scan = python->scan;
  g_autofree char *landmark = g_build_filename (dir->path, "os.py", NULL);

  if (dir->kind == DIR_STANDARD && g_file_test (landmark, G_FILE_TEST_EXISTS))
    {
      /* One file is enough to select a package or a conda environment. */
      gboolean is_managed
          = inf_scan_is_packaged (scan, dir->path) || has_entry (dir->path, "../../conda-meta");

      inf_scan_add (scan, is_managed ? landmark : dir->path);
    }
  scan->is_optional = TRUE;
  /* A retry must not add all of it to a job that is not known to use Python. */
  if (scan->notes && g_strcmp0 (dir->path, python->path.user_site) == 0)
    inf_scan_add (scan, dir->path);
  scan->is_optional = FALSE;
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
      if (!option[1] && **args)
        (*args)++;
      if (*option == 'c' || *option == 'm')
        return *option;
    }
  *ret_value = g_strcmp0 (arg, "-") == 0 ? NULL : arg;
  return 0;
}

/* Each line of a notebook's cells is a JSON string. */
static void
parse_notebook (const char *text, GPtrArray *imports)
{
  g_autoptr (GPtrArray) lines = g_ptr_array_new_with_free_func (g_free);

  inf_source_list_matches ("(?:\"|\\\\n) *((?:import|from) [\\w., ]+)", text, NULL, lines);
  for (guint i = 0; i < lines->len; i++)
    inf_python_list_imports (lines->pdata[i], imports);
}

/* Returns: (nullable): the rest of the name of @script, if that starts with a notebook command */
static const char *
skip_notebook_command (const char *script)
{
  for (const char *const *name = inf_tools_get (INF_TOOL_NOTEBOOK_COMMANDS); *name; name++)
    {
      g_autofree char *start = g_strconcat ("/bin/", *name, NULL);
      const char *found = g_strrstr (script, start);

      if (found)
        return found + strlen (start);
    }
  return NULL;
}

/* Adds the kernel, and the modules of the notebooks in @args or in the working directory. */
static void
import_notebooks (Python *python, const char *const *args)
{
  g_autoptr (GPtrArray) paths = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *pattern = g_build_filename (python->context->dir, "*.ipynb", NULL);

  for (const char *const *module = inf_tools_get (INF_TOOL_NOTEBOOK_MODULES); *module; module++)
    import (python, NULL, *module);
  for (; *args; args++)
    if (g_str_has_suffix (*args, ".ipynb"))
      g_ptr_array_add (paths, g_canonicalize_filename (*args, python->context->dir));
  if (paths->len == 0)
    inf_scan_add_matches (paths, pattern);
  for (guint i = 0; i < paths->len; i++)
    {
      g_auto (GStrv) imports = inf_scan_parse (python->scan, paths->pdata[i], parse_notebook);

      import_all (python, NULL, imports, TRUE);
    }
}

void
inf_scan_python (InfScan *scan, const InfScanContext *context, const char *interpreter,
                 const char *const *args)
{
  const char *value;
  char mode = read_options (&args, &value);
  g_autofree char *script = !mode && value ? inf_scan_add_script (scan, context, value) : NULL;
  g_autofree char *real_script = script ? inf_path_resolve (script) : NULL;
  g_autofree char *own_dir = script ? g_path_get_dirname (real_script) : g_strdup (context->dir);
  Python python;

  python_init (&python, scan, context, interpreter, own_dir);
  for (guint i = 0; i < python.dirs->len; i++)
    {
      const SearchDir *dir = python.dirs->pdata[i];

      if (dir->kind < DIR_STANDARD || !inf_scan_visit (scan, python.scope, dir->path))
        continue;
      add_whole_dir (&python, dir);
      if (scan->notes && scan->notes->python_headers && dir->kind == DIR_STANDARD)
        g_ptr_array_add (scan->notes->python_headers,
                         g_strconcat (dir->path, "/../../include", strrchr (dir->path, '/'), NULL));
      if (scan->notes && dir->kind == DIR_SITE && !inf_path_is_in_system (dir->path))
        note_overrides (&python, i);
    }
  /* Python imports these at startup if they exist, so no error would reveal their absence. */
  import_absolute (&python, "sitecustomize");
  import_absolute (&python, "usercustomize");
  if (mode == 'c' && value)
    {
      g_auto (GStrv) imports = inf_source_parse_text (value, inf_python_list_imports);

      if (is_loader (imports))
        g_ptr_array_add (python.loaders, g_strdup (value));
      import_all (&python, NULL, imports, TRUE);
    }
  else if (mode == 'm' && value)
    {
      g_autofree char *main_module = g_strconcat (value, ".__main__", NULL);

      import (&python, NULL, main_module);
    }
  else if (script || context->stdin_path)
    enqueue (&python.modules, script ? script : context->stdin_path, NULL);
  const char *subcommand = script ? skip_notebook_command (script) : NULL;
  if (subcommand && *subcommand == '-')
    import_notebooks (&python, args);
  python_finish (&python);

  /* `COMMAND NAME` runs COMMAND-NAME. */
  if (subcommand && *subcommand == '\0' && args[1])
    {
      g_auto (GStrv) argv = g_strdupv ((char **)args + 1);

      inf_set_string (&argv[0], g_strconcat (script, "-", args[1], NULL));
      inf_scan_command (scan, context, (const char *const *)argv);
    }
  if (mode == 'm' && value && inf_tools_match (INF_TOOL_RUNNERS, value))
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

  const SearchDir *dir = resolve (&python, name, files, &is_complete);
  if (!dir)
    {
      locate (&python, (const char *const[]){ name, NULL });
      dir = resolve (&python, name, files, &is_complete);
    }
  if (dir && is_complete)
    {
      path = g_strdup (files->pdata[files->len - 1]);
      if (dir->kind != DIR_OWN)
        import (&python, NULL, name);
    }
  python_finish (&python);
  return path;
}
