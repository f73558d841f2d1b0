#include "grid/detect/inf-script-scan-private.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Finds the toolchain of a job that compiles: the compilers, headers, libraries and pkg-config
 * files that its command lines, sources and build files name. Only the build tool knows which files
 * it will read, so all sources among the inputs count. */

#define MAX_MAKEFILE_DEPTH 4
#define MAX_SEARCH_DIRS 256

#define CXX_SOURCE "\\.(cc|cpp|cxx|c\\+\\+|C)$"
#define FORTRAN_SOURCE "\\.(?i:f|for|f77|f90|f95|f03|f08)$"
#define SOURCE "\\.(c|cu|h|hh|hpp|hxx|H|inc)$|" CXX_SOURCE "|" FORTRAN_SOURCE
#define BUILD_FILE                                                                                 \
  "/((GNUm|M|m)akefile(\\.\\w+)?|make\\.inc|CMakeLists\\.txt|meson\\.build|configure\\.ac)$"       \
  "|\\.(mk|cmake|ninja|pc)$"

/* The tools, and the words that stand for what each of them needs. */
static const struct
{
  const char *pattern;
  const char *needs;
} tools[] = {
  { "g?make|ninja|meson|scons", "cc pkg-config" },
  { "cmake", "cc c++ make ninja pkg-config" },
  { "([\\w-]+-linux-gnu-)?(cc|c\\+\\+|gcc|g\\+\\+|gfortran|f77|f95|clang(\\+\\+)?)(-[0-9]+)?",
    "as ld -lc" },
  { "mpicc(\\.\\w+)?", "gcc" },
  { "mpi(CC|cxx|c\\+\\+)(\\.\\w+)?", "g++" },
  { "mpi(f77|f90|fort)(\\.\\w+)?", "gfortran" },
  { "h5(cc|c\\+\\+|fc)", "gcc hdf5-serial" },
  { "h5p(cc|fc)", "mpicc hdf5-mpi" },
  { "f2py[0-9.]*", "gcc gfortran python3-config" },
  { "pkg-config|pkgconf|python3-config", "" },
};

static const char *const flag_variables[] = {
  "CC",     "CXX",     "FC",   "F77",     "CPPFLAGS", "CFLAGS",  "CXXFLAGS", "FFLAGS",
  "LDLIBS", "LDFLAGS", "LIBS", "OMPI_CC", "OMPI_CXX", "OMPI_FC", NULL,
};

struct _InfScanBuild
{
  InfScanContext context; /* of the first tool */
  GPtrArray *include_dirs;
  GPtrArray *library_dirs;
  GPtrArray *libraries; /* the NAME of each -lNAME */
  GPtrArray *files;     /* the sources and build files to read */
  gboolean has_mpi;
  gboolean is_guessing; /* whether a tool is only named in a file, and may never run */
};

/* Returns: (nullable): the words that the tool @name needs, or %NULL if it is no tool */
static const char *
get_needs (const char *name)
{
  static GRegex *regexes[G_N_ELEMENTS (tools)];

  for (guint i = 0; i < G_N_ELEMENTS (tools); i++)
    {
      if (g_once_init_enter (&regexes[i]))
        {
          g_autofree char *pattern = g_strconcat ("^(", tools[i].pattern, ")$", NULL);

          g_once_init_leave (&regexes[i], g_regex_new (pattern, G_REGEX_RAW, 0, NULL));
        }
      if (g_regex_match (regexes[i], name, 0, NULL))
        return tools[i].needs;
    }
  return NULL;
}

/* Like inf_scan_visit(), but doesn't count toward the limit, which a large project would reach. */
static gboolean
is_new (InfScan *scan, const char *scope, const char *key)
{
  return g_hash_table_add (scan->visited, g_strconcat (scope, "\n", key, NULL));
}

static void
add_search_dir (GPtrArray *dirs, const char *name, const char *base)
{
  g_autofree char *dir = g_canonicalize_filename (name, base);

  if (dirs->len < MAX_SEARCH_DIRS
      && !g_ptr_array_find_with_equal_func (dirs, dir, g_str_equal, NULL)
      && g_file_test (dir, G_FILE_TEST_IS_DIR))
    g_ptr_array_add (dirs, g_steal_pointer (&dir));
}

/* Returns: (transfer full) (nullable): the first file @name in @dirs */
static char *
find_file (GPtrArray *dirs, const char *name)
{
  for (guint i = 0; i < dirs->len; i++)
    {
      g_autofree char *path = g_build_filename (dirs->pdata[i], name, NULL);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR))
        return g_steal_pointer (&path);
    }
  return NULL;
}

static void
queue_file (InfScan *scan, const char *path)
{
  if (is_new (scan, "build file", path))
    g_ptr_array_add (scan->build->files, g_strdup (path));
}

/* @unpackaged_path: (nullable): what to add instead if no package owns @path
 * Returns: whether @path is neither an input nor in a package, and was added */
static gboolean
add_installed (InfScan *scan, const char *path, const char *unpackaged_path)
{
  gboolean is_packaged = inf_scan_is_packaged (scan, path);

  if (inf_job_spec_sends_path (scan->spec, scan->findings, path)
      || (!is_packaged && !unpackaged_path))
    return FALSE;
  inf_scan_add (scan, is_packaged ? path : unpackaged_path);
  return !is_packaged;
}

/* CMake's names are often those of pkg-config in another case. */
static void
add_pkg_config_file (InfScan *scan, const InfScanContext *context, const char *name)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *file = g_strconcat (name, ".pc", NULL);
  g_autofree char *lower = g_ascii_strdown (file, -1);

  inf_scan_context_list_dirs (context, "PKG_CONFIG_PATH", dirs);
  g_ptr_array_add (dirs, g_strdup ("/usr/local/lib/pkgconfig"));
  g_ptr_array_add (dirs, g_strdup ("/usr/lib/" INF_MULTIARCH "/pkgconfig"));
  g_ptr_array_add (dirs, g_strdup ("/usr/lib/pkgconfig"));
  g_ptr_array_add (dirs, g_strdup ("/usr/share/pkgconfig"));
  g_autofree char *path = find_file (dirs, file) ?: find_file (dirs, lower);
  if (path && add_installed (scan, path, path))
    {
      add_search_dir (scan->build->include_dirs, "../../../include", path);
      add_search_dir (scan->build->library_dirs, "../..", path);
      queue_file (scan, path);
    }
}

/* Returns: the directory of the option -I, -L or -isystem that @words starts with */
static const char *
get_option_dir (const char *const *words)
{
  gboolean is_attached = words[0][2] != '\0' && !g_str_equal (words[0], "-isystem");

  if (is_attached)
    return words[0] + 2;
  return words[1] ?: ".";
}

/* Scans a command line, or the words of a build file. */
static void
scan_words (InfScan *scan, const InfScanContext *context, const char *const *words)
{
  InfScanBuild *build = scan->build;

  for (; *words; words++)
    {
      const char *word = *words;
      const char *slash = strrchr (word, '/');
      gboolean is_include = g_str_has_prefix (word, "-I") || g_str_equal (word, "-isystem");

      if (is_include || g_str_has_prefix (word, "-L"))
        add_search_dir (is_include ? build->include_dirs : build->library_dirs,
                        get_option_dir (words), context->dir);
      else if (!is_new (scan, "build word", word))
        continue;
      else if (g_str_has_prefix (word, "-l") && !slash)
        g_ptr_array_add (build->libraries, g_strdup (word + 2));
      else if (get_needs (slash ? slash + 1 : word))
        inf_scan_command (scan, context, (const char *const[]){ word, NULL });
      else if (*word == '/' && inf_scan_matches (SOURCE, word))
        queue_file (scan, word);
      else if (*word == '/' && scan->notes)
        g_hash_table_add (scan->notes->words, g_strdup (word));
      else if (!slash && g_ascii_isalpha (*word))
        add_pkg_config_file (scan, context, word);
    }
}

static void
list_words (const char *text, GPtrArray *items)
{
  inf_source_list_matches ("#.*|([\\w.+/-]+)", text, NULL, items);
}

/* Lists the headers of C, C++ and Fortran, and the module files of Fortran. */
static void
list_includes (const char *text, GPtrArray *items)
{
  inf_source_list_matches ("^\\h*#?\\h*(?i:include)\\h*[<\"']([\\w.+/-]+)", text, NULL, items);
  g_autofree char *lower = g_ascii_strdown (text, -1);
  inf_source_list_matches ("^\\h*use\\h+(\\w+)", lower, ".mod", items);
}

static void
scan_text (InfScan *scan, const InfScanContext *context, const char *text)
{
  g_auto (GStrv) words = inf_source_parse_text (text ? text : "", list_words);

  scan_words (scan, context, (const char *const *)words);
}

static gboolean
is_overridden (const char *variable, const char *const *args)
{
  for (; *args; args++)
    if (g_str_has_prefix (*args, variable) && (*args)[strlen (variable)] == '=')
      return TRUE;
  return FALSE;
}

/* A makefile, as lines of a shell script. */
typedef struct
{
  const char *dir;
  const char *const *args;
  GString *variables;
  GString *goals;    /* the words from which the search for rules starts */
  GHashTable *rules; /* target or variable -> GString: its recipes, and comments with its words */
  gboolean has_default_goal;
} Makefile;

static void
free_string (gpointer string)
{
  g_string_free (string, TRUE);
}

/* Returns: (transfer none): the rule for @name, which now leads to the rules for @words */
static GString *
extend_rule (Makefile *makefile, const char *name, const char *words)
{
  GString *rule = g_hash_table_lookup (makefile->rules, name);

  if (!rule)
    {
      rule = g_string_new (NULL);
      g_hash_table_insert (makefile->rules, g_strdup (name), rule);
    }
  g_string_append_printf (rule, "# %s\n", words);
  return rule;
}

/* Returns: (transfer none): the rule that the following recipes belong to */
static GString *
add_rule (Makefile *makefile, const char *targets, const char *prerequisites)
{
  g_auto (GStrv) names = inf_source_parse_text (targets, list_words);
  gboolean can_be_default = *targets != '.' && !strchr (targets, '%');
  /* Computed targets may have any name. */
  gboolean is_goal = strchr (targets, '$') || (can_be_default && !makefile->has_default_goal);
  const char *first = *names && !is_goal ? *names : ".DEFAULT_GOAL";

  makefile->has_default_goal |= can_be_default;
  for (char **name = names; *name; name++)
    extend_rule (makefile, *name, first);
  return extend_rule (makefile, first, prerequisites);
}

static void
read_makefile (InfScan *scan, Makefile *makefile, const char *name, guint depth)
{
  g_autofree char *path = g_canonicalize_filename (name, makefile->dir);

  if (depth >= MAX_MAKEFILE_DEPTH || !inf_scan_visit (scan, makefile->goals->str, path))
    return;
  g_autofree char *raw = inf_scan_read (scan, path);
  if (!raw)
    return;
  g_autoptr (GRegex) reference = g_regex_new ("\\$\\((\\w+)\\)", G_REGEX_RAW, 0, NULL);
  /* The groups are a recipe (1), an included file (2), an assignment with its name, operator and
   * value (3 to 5), and a rule with its targets and prerequisites (6 and 7). */
  g_autoptr (GRegex) statement
      = g_regex_new ("^(?:\\t[\\h@+-]*(.+)|-?include\\h+(\\S+)"
                     "|(?:export\\h+)?(\\w+)\\h*([:?+]*)=\\h*([^#\"\\n]*)|([^#:\\n]+):(.*))",
                     G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autofree char *replaced = g_regex_replace (reference, raw, -1, 0, "${\\1}", 0, NULL);
  g_autoptr (GString) text = g_string_new (replaced);
  g_autoptr (GMatchInfo) match = NULL;
  GString *rule = extend_rule (makefile, ".DEFAULT_GOAL", "");

  g_string_replace (text, "\\\n", " ", 0);
  g_string_replace (text, "$(shell ", "$(", 0);
  g_string_replace (text, "$$", "$", 0);
  for (g_regex_match (statement, text->str, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_auto (GStrv) groups = g_match_info_fetch_all (match);

      if (*groups[1])
        g_string_append_printf (rule, "cd \"$CURDIR\"; %s\n", groups[1]);
      else if (*groups[2])
        read_makefile (scan, makefile, groups[2], depth + 1);
      else if (!*groups[3])
        rule = add_rule (makefile, groups[6], groups[7]);
      else if (!is_overridden (groups[3], makefile->args))
        {
          extend_rule (makefile, groups[3], groups[5]);
          g_string_append_printf (makefile->variables,
                                  *groups[4] == '+' ? "%1$s=\"${%1$s} %2$s\"\n" : "%1$s=\"%2$s\"\n",
                                  groups[3], g_strchomp (groups[5]));
        }
    }
}

/* A file's extension selects pattern rules such as "%.pdf: %.tex". */
static void
list_targets (const char *text, GPtrArray *items)
{
  inf_source_list_matches ("([\\w.+/-]+)", text, NULL, items);
  inf_source_list_matches ("(\\.\\w+)", text, NULL, items);
}

/* Scans the recipes that the default goal and the arguments lead to. Others, such as that of "doc",
 * can need large programs. */
static void
scan_make (InfScan *scan, const InfScanContext *outer, const char *const *args)
{
  const char *names[] = { "GNUmakefile", "makefile", "Makefile", NULL };
  g_autoptr (GString) script = g_string_new ("CURDIR=$PWD MAKE=make CC=${CC:-cc}\n");
  g_autoptr (GString) goals = g_string_new (".DEFAULT_GOAL");
  g_autoptr (GHashTable) rules
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, free_string);
  g_autoptr (GPtrArray) targets = g_ptr_array_new_with_free_func (g_free);
  g_auto (InfScanContext) context = { 0 };

  inf_scan_context_copy (&context, outer);
  for (const char *const *arg = args; *arg; arg++)
    if (g_str_equal (*arg, "-C") && arg[1])
      {
        arg++;
        inf_set_string (&context.dir, g_canonicalize_filename (*arg, context.dir));
      }
    else if (g_str_equal (*arg, "-f") && arg[1])
      {
        arg++;
        names[0] = *arg;
        names[1] = NULL;
      }
    else if (inf_environment_is_variable (*arg))
      inf_scan_context_assign (&context, *arg);
    else
      g_string_append_printf (goals, " %s", *arg);

  Makefile makefile
      = { .dir = context.dir, .args = args, .variables = script, .goals = goals, .rules = rules };
  for (const char **name = names; *name && g_hash_table_size (rules) == 0; name++)
    read_makefile (scan, &makefile, *name, 0);
  g_string_append (script, "$CC $CPPFLAGS $CFLAGS $LDFLAGS $LDLIBS\n");
  list_targets (goals->str, targets);
  for (guint i = 0; i < targets->len; i++)
    {
      const GString *rule = g_hash_table_lookup (rules, targets->pdata[i]);

      if (!rule)
        continue;
      g_string_append (script, rule->str);
      list_targets (rule->str, targets);
      g_hash_table_remove (rules, targets->pdata[i]);
    }
  inf_scan_shell_command (scan, &context, script->str);
}

/* Adds the library that an MPI compiler links, which selects the job's launcher. */
static void
add_mpi_library (InfScan *scan, const InfScanContext *context, const char *compiler)
{
  g_autofree char *real = inf_path_resolve (compiler);
  g_autofree char *prefix = inf_scan_dup_prefix (real);
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);
  gboolean is_mpich = g_str_has_suffix (real, ".mpich");

  add_search_dir (dirs, "lib/" INF_MULTIARCH, prefix);
  add_search_dir (dirs, "lib64", prefix);
  add_search_dir (dirs, "lib", prefix);
  g_autofree char *library = find_file (dirs, is_mpich ? "libmpich.so.12" : "libmpi.so.40")
                                 ?: find_file (dirs, "libmpi.so.12");
  /* Open MPI's launcher is the default, and a job cannot have two. */
  gboolean is_first_other_mpi
      = library && !scan->build->has_mpi && !g_str_has_suffix (library, "/libmpi.so.40");
  if (library && (!scan->build->is_guessing || is_first_other_mpi))
    add_installed (scan, library, library);
  scan->build->has_mpi = TRUE;
  /* Debian's compilers don't depend on their headers. */
  if (inf_scan_is_packaged (scan, real))
    scan_text (scan, context, is_mpich ? "mpich" : "ompi");
  else
    scan_text (scan, context, "-lmpi");
}

/**
 * inf_scan_build_command:
 * @path: any command that the job runs
 *
 * Call inf_scan_build_finish() after the last command.
 *
 * Returns: whether the command is a compiler or a build tool
 */
gboolean
inf_scan_build_command (InfScan *scan, const InfScanContext *context, const char *path,
                        const char *const *args)
{
  const char *name = strrchr (path, '/') + 1;
  const char *needs = get_needs (name);

  if (!needs)
    return FALSE;
  if (!scan->build)
    {
      scan->build = g_new0 (InfScanBuild, 1);
      inf_scan_context_copy (&scan->build->context, context);
      scan->build->context.stdin_path = NULL;
      scan->build->include_dirs = g_ptr_array_new_with_free_func (g_free);
      scan->build->library_dirs = g_ptr_array_new_with_free_func (g_free);
      scan->build->libraries = g_ptr_array_new_with_free_func (g_free);
      scan->build->files = g_ptr_array_new_with_free_func (g_free);
    }
  g_auto (GStrv) words = g_strdupv ((char **)args);
  /* A file stays one word, because "*.c" may have matched a host's "a -lprivate .c". */
  for (char **word = words; *word; word++)
    {
      g_autofree char *file = g_canonicalize_filename (*word, context->dir);

      if (g_file_test (file, G_FILE_TEST_EXISTS))
        g_strcanon (*word, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "+-./", '_');
    }
  g_autofree char *line = g_strjoinv (" ", words);
  scan_text (scan, context, needs);
  scan_text (scan, context, line);
  for (const char *const *variable = flag_variables; *variable; variable++)
    if (g_environ_getenv (context->env, *variable))
      scan_text (scan, context, g_environ_getenv (context->env, *variable));
  /* The script may write a source as a here-document. */
  if (context->stdin_path)
    queue_file (scan, context->stdin_path);
  if (g_str_has_prefix (name, "mpi"))
    add_mpi_library (scan, context, path);
  if (g_str_equal (name, "make") || g_str_equal (name, "gmake"))
    scan_make (scan, context, args);
  return TRUE;
}

static void
scan_build_file (InfScan *scan, const char *path)
{
  g_auto (GStrv) words = inf_scan_parse (scan, path, list_words);

  scan_words (scan, &scan->build->context, (const char *const *)words);
}

/* A header that is in no package is sent with all of its "include" directory, or not at all. */
static void
add_header (InfScan *scan, const char *name)
{
  g_autofree char *path = find_file (scan->build->include_dirs, name);

  /* Build tools ask MPI's compiler where its files are. */
  if (!scan->build->has_mpi && inf_scan_matches ("^(mpif?\\.h|mpi(_f08)?\\.mod)$", name))
    scan_text (scan, &scan->build->context, "mpicc");
  if (!path)
    {
      g_autoptr (GPtrArray) found = g_ptr_array_new_with_free_func (g_free);
      g_autofree char *pattern = g_build_filename ("/usr/include/*", name, NULL);

      /* The build may compute its -I options. Common names such as config.h are its own. */
      inf_scan_add_matches (found, pattern);
      if (found->len != 1)
        return;
      path = g_strdup (found->pdata[0]);
    }
  g_autofree char *dir = inf_path_resolve (path);
  char *end = g_strrstr (dir, "/include/");
  const char *unpackaged_path = NULL;
  if (end)
    {
      end[strlen ("/include")] = '\0';
      unpackaged_path = inf_path_is_in_system (dir) ? path : dir;
    }
  /* Links such as /usr/local/cuda must work too. */
  if (add_installed (scan, path, unpackaged_path))
    {
      inf_scan_add (scan, path);
      queue_file (scan, path);
    }
}

/* Appends the directories that a compiler searches after those of its options. */
static void
add_default_dirs (InfScanBuild *build)
{
  static const char *const variables[] = { "CPATH", "C_INCLUDE_PATH", "CPLUS_INCLUDE_PATH" };
  static const char *const prefixes[] = { "/usr/local", "/usr" };

  for (guint i = 0; i < G_N_ELEMENTS (variables); i++)
    inf_scan_context_list_dirs (&build->context, variables[i], build->include_dirs);
  inf_scan_context_list_dirs (&build->context, "LIBRARY_PATH", build->library_dirs);
  for (guint i = 0; i < G_N_ELEMENTS (prefixes); i++)
    {
      add_search_dir (build->include_dirs, "include/" INF_MULTIARCH, prefixes[i]);
      add_search_dir (build->include_dirs, "include", prefixes[i]);
      add_search_dir (build->library_dirs, "lib/" INF_MULTIARCH, prefixes[i]);
      add_search_dir (build->library_dirs, "lib", prefixes[i]);
    }
}

static void
add_library (InfScan *scan, const char *name)
{
  for (guint i = 0; i < 2; i++)
    {
      g_autofree char *file = g_strconcat ("lib", name, i == 0 ? ".so" : ".a", NULL);
      g_autofree char *path = find_file (scan->build->library_dirs, file);

      if (!path)
        continue;
      add_installed (scan, path, path);
      /* The program that the job builds loads it by a name such as libNAME.so.3. */
      g_autoptr (GPtrArray) versions = g_ptr_array_new_with_free_func (g_free);
      g_autofree char *pattern = g_strconcat (path, ".[0-9]*", NULL);
      if (!inf_path_is_in_system (path))
        inf_scan_add_matches (versions, pattern);
      for (guint j = 0; j < versions->len; j++)
        add_installed (scan, versions->pdata[j], versions->pdata[j]);
    }
}

/* Adds what the job's sources and build files need, if it has called a compiler or build tool. */
void
inf_scan_build_finish (InfScan *scan)
{
  InfScanBuild *build = scan->build;

  if (!build)
    return;
  g_autoptr (GPtrArray) sources = inf_scan_list_sources (scan, SOURCE "|" BUILD_FILE);
  build->is_guessing = TRUE;
  for (guint i = 0; i < sources->len; i++)
    queue_file (scan, sources->pdata[i]);
  for (guint i = 0; i < build->files->len; i++)
    {
      const char *path = build->files->pdata[i];

      if (inf_scan_matches (BUILD_FILE, path))
        scan_build_file (scan, path);
      else if (inf_scan_matches (CXX_SOURCE, path))
        scan_text (scan, &build->context, "c++");
      else if (inf_scan_matches (FORTRAN_SOURCE, path))
        scan_text (scan, &build->context, "gfortran");
    }
  add_default_dirs (build);
  for (guint i = 0; i < build->files->len; i++)
    {
      g_auto (GStrv) names = inf_scan_parse (scan, build->files->pdata[i], list_includes);

      for (char **name = names; *name; name++)
        if (!strstr (*name, "..") && is_new (scan, "header", *name))
          add_header (scan, *name);
    }
  scan->is_optional = TRUE;
  for (guint i = 0; i < build->libraries->len; i++)
    add_library (scan, build->libraries->pdata[i]);
  scan->is_optional = FALSE;

  inf_scan_context_clear (&build->context);
  g_ptr_array_unref (build->include_dirs);
  g_ptr_array_unref (build->library_dirs);
  g_ptr_array_unref (build->libraries);
  g_ptr_array_unref (build->files);
  g_clear_pointer (&scan->build, g_free);
}
