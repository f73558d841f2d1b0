#include "grid/detect/inf-script-scan-private.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* Adds R with all packages in its libraries, because scripts compute the names of packages and of
 * other scripts. The search path is described under ".libPaths" in R's reference manual. */

#define SOURCE_MARKER '<' /* starts an item that is a file for source(), and not a name */
#define MAX_DEPTH 32

typedef struct
{
  InfScan *scan;
  const InfScanContext *context;
  char *home;
  GPtrArray *libraries;
  guint depth;
} R;

/* Lists the files that @text loads by a literal name, and its names that are in the table of tools.
 */
static void
parse_code (const char *text, GPtrArray *items)
{
  g_autofree char *build = g_strjoinv ("|", (char **)inf_tools_get (INF_TOOL_R_BUILD_NAMES));
  g_autofree char *mpi = g_strjoinv ("|", (char **)inf_tools_get (INF_TOOL_R_MPI_PACKAGES));
  /* The last three alternatives skip comments, and strings that may contain "#". */
  g_autofree char *pattern
      = g_strdup_printf ("(?<![\\w.])source\\s*+\\(\\s*+([\"'])([^\"'\\n]++)\\1"
                         "|(?<![\\w.])([\"']?)(%s|%s)\\b\\3"
                         "|#.*|\"[^\"\\n]*+\"|'[^'\\n]*+'",
                         build, mpi);
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (regex, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      int group = g_match_info_get_match_count (match) - 1;
      g_autofree char *name = g_match_info_fetch (match, group);

      if (group == 2)
        g_ptr_array_add (items, g_strdup_printf ("%c%s", SOURCE_MARKER, name));
      else if (group == 4)
        g_ptr_array_add (items, g_steal_pointer (&name));
    }
}

/* Returns: (transfer full): the value of a field in a DESCRIPTION file, or "" */
static char *
dup_field (const char *text, const char *field)
{
  const char *start = strstr (text, field);

  if (!start)
    return g_strdup ("");
  start += strlen (field);

  const char *end = start;
  while (*end && (*end != '\n' || end[1] == ' ' || end[1] == '\t'))
    end++;
  return g_strstrip (g_strndup (start, (gsize)(end - start)));
}

/* Adds R_LIBS_USER, whose default is ~/R/PLATFORM-library/MAJOR.MINOR. */
static void
add_user_libraries (R *r)
{
  const char *home = g_environ_getenv (r->context->env, "HOME");
  const char *setting = g_environ_getenv (r->context->env, "R_LIBS_USER");
  g_autofree char *base = g_build_filename (r->home, "library/base/DESCRIPTION", NULL);
  g_autofree char *description = inf_source_read (base, INF_SOURCE_MAX_SIZE_BYTES);
  g_autofree char *version = dup_field (description ? description : "", "\nVersion:");
  g_autoptr (GString) value = g_string_new (setting && *setting ? setting : "~/R/%p-library/%v");

  g_string_replace (value, "%V", version, 0);
  if (strrchr (version, '.'))
    *strrchr (version, '.') = '\0';
  g_string_replace (value, "%v", version, 0);
  g_string_replace (value, "%p", "*-linux-gnu*", 0);

  g_auto (GStrv) entries = g_strsplit (value->str, ":", 16);
  for (char **entry = entries; *entry; entry++)
    {
      g_autofree char *pattern = **entry == '~' && home
                                     ? g_strconcat (home, *entry + 1, NULL)
                                     : g_canonicalize_filename (*entry, r->context->dir);

      inf_scan_add_matches (r->libraries, pattern);
    }
}

static void
parse_strings (const char *text, GPtrArray *items)
{
  if (strstr (text, ".libPaths"))
    inf_source_list_matches ("[\"']([^\"'\\n]*/[^\"'\\n]*)[\"']", text, NULL, items);
}

/* Adds the folders that a profile which calls .libPaths() names. Only their packages count. */
static void
add_profile_libraries (R *r, const char *dir)
{
  g_autofree char *profile = g_build_filename (dir, ".Rprofile", NULL);
  g_auto (GStrv) names = inf_scan_parse (r->scan, profile, parse_strings);

  for (char **name = names; *name; name++)
    if (g_str_has_prefix (*name, "~/"))
      g_ptr_array_add (r->libraries,
                       g_canonicalize_filename (*name + 2, inf_scan_get_home (r->scan)));
    else
      g_ptr_array_add (r->libraries, g_canonicalize_filename (*name, r->context->dir));
}

static void
r_init (R *r, InfScan *scan, const InfScanContext *context, const char *interpreter)
{
  g_autofree char *real_path = inf_path_resolve (interpreter);
  g_autofree char *prefix = inf_scan_dup_prefix (real_path);
  g_autofree char *home = g_build_filename (prefix, "lib/R", NULL);

  /* The interpreter is either PREFIX/bin/R or R_HOME/bin/R. */
  *r = (R){
    .scan = scan,
    .context = context,
    .home = g_strdup (g_file_test (home, G_FILE_TEST_IS_DIR) ? home : prefix),
    .libraries = g_ptr_array_new_with_free_func (g_free),
  };
  add_profile_libraries (r, context->dir);
  add_profile_libraries (r, inf_scan_get_home (scan));
  inf_scan_context_list_dirs (context, "R_LIBS", r->libraries);
  add_user_libraries (r);
  if (inf_scan_is_packaged (scan, r->home))
    g_ptr_array_add (r->libraries, g_strdup ("/usr/local/lib/R/site-library"));
  inf_scan_context_list_dirs (context, "R_LIBS_SITE", r->libraries);
  g_ptr_array_add (r->libraries, g_build_filename (r->home, "site-library", NULL));
  g_ptr_array_add (r->libraries, g_build_filename (r->home, "library", NULL));
}

static void
r_clear (R *r)
{
  g_free (r->home);
  g_ptr_array_unref (r->libraries);
}

static gboolean
is_package (const char *dir)
{
  g_autofree char *marker = g_build_filename (dir, "Meta/package.rds", NULL);

  return g_file_test (marker, G_FILE_TEST_IS_REGULAR);
}

static void
add_package (R *r, const char *dir)
{
  g_autofree char *description = g_build_filename (dir, "DESCRIPTION", NULL);

  if (inf_scan_is_packaged (r->scan, description))
    {
      inf_scan_add (r->scan, description);
      return;
    }
  /* A retry has no notes. It may add only the system's packages, and would otherwise add none. */
  if (!r->scan->notes)
    return;
  inf_scan_add (r->scan, dir);
}

/* Adds the installed packages in @library, and none of its other files. */
static void
add_library (R *r, const char *library)
{
  g_autoptr (GDir) entries = g_dir_open (library, 0, NULL);
  g_autoptr (GPtrArray) packages = g_ptr_array_new_with_free_func (g_free);
  gboolean has_other_files = FALSE;
  const char *name;

  if (!entries || !inf_scan_visit (r->scan, "R library", library))
    return;
  while (inf_scan_step (r->scan) && (name = g_dir_read_name (entries)))
    {
      g_autofree char *dir = g_build_filename (library, name, NULL);

      if (is_package (dir))
        g_ptr_array_add (packages, g_steal_pointer (&dir));
      else
        has_other_files = TRUE;
    }
  /* One directory is quicker to mount. A scan that has reached its limit adds nothing more. */
  if (packages->len > 0 && !has_other_files && r->scan->notes
      && !inf_scan_is_packaged (r->scan, library))
    inf_scan_add (r->scan, library);
  g_ptr_array_sort (packages, inf_compare_strings);
  for (guint i = 0; i < packages->len; i++)
    add_package (r, packages->pdata[i]);
}

/* The job may use none of the packages, so their libraries don't select its MPI. */
static void
add_libraries (R *r)
{
  gboolean was_optional = r->scan->is_optional;

  r->scan->is_optional = TRUE;
  for (guint i = 0; i < r->libraries->len; i++)
    add_library (r, r->libraries->pdata[i]);
  r->scan->is_optional = was_optional;
}

/* Adds the compiled code of the packages for MPI, which selects the job's launcher. */
static void
add_mpi (R *r)
{
  for (const char *const *name = inf_tools_get (INF_TOOL_R_MPI_PACKAGES); *name; name++)
    for (guint i = 0; i < r->libraries->len; i++)
      {
        g_autofree char *code
            = g_strdup_printf ("%s/%s/libs/%s.so", (char *)r->libraries->pdata[i], *name, *name);

        if (!g_file_test (code, G_FILE_TEST_IS_REGULAR))
          continue;
        inf_scan_add (r->scan, code);
        break;
      }

  /* Rmpi opens this link, which belongs to a package that it doesn't depend on. */
  g_autofree char *link = inf_scan_find_system_library ("libmpi.so");
  if (link)
    inf_scan_add (r->scan, link);
}

static void
add_compilers (R *r)
{
  static const char *const no_args[] = { NULL };

  if (!inf_scan_visit (r->scan, "R compilers", r->home))
    return;
  for (const char *const *line = inf_tools_get (INF_TOOL_R_BUILD_COMMANDS); *line; line++)
    inf_scan_split_command (r->scan, r->context, *line, NULL, no_args);
}

/* Any R file among the inputs counts, because a script can load it by a computed name. */
static void
add_compilers_of_inputs (R *r)
{
  if (!inf_scan_visit (r->scan, "R inputs", r->home))
    return;
  g_autoptr (GPtrArray) files = inf_scan_list_sources (r->scan, "\\.[Rr]$");
  for (guint i = 0; i < files->len; i++)
    {
      g_auto (GStrv) items = inf_scan_parse (r->scan, files->pdata[i], parse_code);

      for (char **item = items; *item; item++)
        if (inf_tools_match (INF_TOOL_R_BUILD_NAMES, *item))
          add_compilers (r);
    }
}

static void scan_items (R *r, char **items);

static void
scan_file (R *r, const char *name)
{
  g_autofree char *path = inf_scan_add_script (r->scan, r->context, name);

  if (inf_scan_visit (r->scan, "R", path))
    {
      g_auto (GStrv) items = inf_scan_parse (r->scan, path, parse_code);

      scan_items (r, items);
    }
}

static void
scan_items (R *r, char **items)
{
  if (r->depth >= MAX_DEPTH)
    return;
  r->depth++;
  for (; *items && inf_scan_step (r->scan); items++)
    if (**items == SOURCE_MARKER)
      scan_file (r, *items + 1);
    else if (inf_tools_match (INF_TOOL_R_BUILD_NAMES, *items))
      add_compilers (r);
    else
      add_mpi (r);
  r->depth--;
}

void
inf_scan_r (InfScan *scan, const InfScanContext *context, const char *interpreter,
            const char *const *args)
{
  R r;

  r_init (&r, scan, context, interpreter);
  g_autofree char *engine = g_build_filename (r.home, "bin/exec/R", NULL);
  if (g_file_test (engine, G_FILE_TEST_EXISTS))
    inf_scan_add (scan, inf_scan_is_packaged (scan, r.home) ? engine : r.home);
  add_libraries (&r);

  const char *script = context->stdin_path;
  for (; *args && !g_str_equal (*args, "--args"); args++)
    if (g_str_equal (*args, "-e") && args[1])
      {
        g_auto (GStrv) items = inf_source_parse_text (args[1], parse_code);

        args++;
        scan_items (&r, items);
        script = NULL;
      }
    else if (g_str_has_prefix (*args, "--file="))
      script = *args + strlen ("--file=");
    else if (**args != '-' && !g_str_equal (*args, "CMD") && !g_str_equal (*args, "BATCH"))
      {
        script = *args;
        break;
      }
  if (script)
    scan_file (&r, script);
  add_compilers_of_inputs (&r);
  r_clear (&r);
}
