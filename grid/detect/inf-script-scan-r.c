#include "grid/detect/inf-script-scan-private.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* Finds the packages that R code loads, and their dependencies. The search path is described under
 * ".libPaths" in R's reference manual. */

#define SOURCE_MARKER '<'  /* starts an item that is a file for source(), and not a package */
#define COMPILE_MARKER '!' /* starts an item that is compiled; the file's name may be empty */
#define MAX_DEPTH 32

typedef struct
{
  InfScan *scan;
  const InfScanContext *context;
  char *home;
  GPtrArray *libraries;
  guint depth;
} R;

static void
parse_code (const char *text, GPtrArray *items)
{
  g_autofree char *compilers = g_strjoinv ("|", (char **)inf_tools_get (INF_TOOL_R_COMPILERS));
  /* The first two alternatives skip comments, and strings that may contain "#". */
  g_autofree char *pattern = g_strdup_printf (
      "#.*|\"[^\"\\n]*+\"|'[^'\\n]*+'"
      "|(?<![\\w.])(?:(?:library|require|requireNamespace|loadNamespace)\\s*+\\(\\s*+"
      "(?:package\\s*+=\\s*+)?[\"']?([A-Za-z][\\w.]*+)"
      "|([A-Za-z][\\w.]*+)::"
      "|source\\s*+\\(\\s*+[\"']([^\"'\\n]++)"
      "|(?:%s)\\s*+\\(\\s*+(?=[\"']?([^\"'\\n]*+)))",
      compilers);
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (regex, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      int group = g_match_info_get_match_count (match) - 1;
      g_autofree char *name = g_match_info_fetch (match, group);

      if (group == 4)
        g_ptr_array_add (items, g_strdup_printf ("%c%s", COMPILE_MARKER, name));
      else if (group == 3)
        g_ptr_array_add (items, g_strdup_printf ("%c%s", SOURCE_MARKER, name));
      else if (group > 0)
        {
          if (inf_tools_match (INF_TOOL_R_BUILD_PACKAGES, name))
            g_ptr_array_add (items, g_strdup_printf ("%c", COMPILE_MARKER));
          g_ptr_array_add (items, g_steal_pointer (&name));
        }
    }
}

/* Lists the packages in attributes of C++ code, such as "// [[NAME::depends(a, b)]]". */
static void
parse_attributes (const char *text, GPtrArray *items)
{
  g_autoptr (GPtrArray) lists = g_ptr_array_new_with_free_func (g_free);

  inf_source_list_matches ("\\[\\[\\w++::depends\\(([^)\\n]++)", text, NULL, lists);
  for (guint i = 0; i < lists->len; i++)
    inf_source_list_matches ("([A-Za-z][\\w.]*+)", lists->pdata[i], NULL, items);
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

static void
parse_dependencies (const char *text, GPtrArray *items)
{
  g_autofree char *depends = dup_field (text, "\nDepends:");
  g_autofree char *imports = dup_field (text, "\nImports:");
  g_autofree char *both = g_strjoin (",", depends, imports, NULL);
  g_auto (GStrv) entries = g_strsplit (both, ",", 0);

  for (char **entry = entries; *entry; entry++)
    if (g_ascii_isalpha (*g_strstrip (*entry)))
      g_ptr_array_add (items, g_strndup (*entry, strcspn (*entry, " \t\n(/")));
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
  inf_scan_context_list_dirs (context, "R_LIBS", r->libraries);
  add_user_libraries (r);
  if (inf_scan_is_packaged (scan, r->home))
    g_ptr_array_add (r->libraries, g_strdup ("/usr/local/lib/R/site-library"));
  inf_scan_context_list_dirs (context, "R_LIBS_SITE", r->libraries);
  g_ptr_array_add (r->libraries, g_build_filename (r->home, "site-library", NULL));
  g_ptr_array_add (r->libraries, g_build_filename (r->home, "library", NULL));
  g_autofree char *engine = g_build_filename (r->home, "bin/exec/R", NULL);
  if (g_file_test (engine, G_FILE_TEST_IS_REGULAR) && inf_trust_is_software (scan->trust, engine))
    inf_trust_select (scan->trust, r->libraries->pdata[r->libraries->len - 1]);
}

static void
r_clear (R *r)
{
  g_free (r->home);
  g_ptr_array_unref (r->libraries);
}

/* Returns: (transfer full) (nullable): the directory of the installed package */
static char *
find_package (const R *r, const char *name)
{
  for (guint i = 0; i < r->libraries->len; i++)
    {
      g_autofree char *marker
          = g_build_filename (r->libraries->pdata[i], name, "Meta/package.rds", NULL);

      if (g_file_test (marker, G_FILE_TEST_IS_REGULAR))
        return g_build_filename (r->libraries->pdata[i], name, NULL);
    }
  return NULL;
}

static void scan_items (R *r, char **items);

static void
scan_package (R *r, const char *name)
{
  g_autofree char *dir = find_package (r, name);

  if (!dir || !inf_scan_visit (r->scan, "R", dir))
    return;
  g_autofree char *parent = g_path_get_dirname (dir);
  /* One question then covers all packages there. */
  if (inf_trust_classify (r->scan->trust, dir) == INF_PLACE_OTHER)
    inf_trust_admit (r->scan->trust, parent);
  g_autofree char *description = g_build_filename (dir, "DESCRIPTION", NULL);
  g_autofree char *library = g_strdup_printf ("%s/libs/%s.so", dir, name);
  g_auto (GStrv) dependencies = inf_scan_parse (r->scan, description, parse_dependencies);

  inf_scan_add (r->scan, inf_scan_is_packaged (r->scan, dir) ? description : dir);
  inf_scan_add (r->scan, library);
  inf_scan_add_optional_packages (r->scan, description);
  /* Rmpi opens this link, which belongs to a package that it doesn't depend on. */
  g_autofree char *mpi
      = g_str_equal (name, "Rmpi") ? inf_scan_find_system_library ("libmpi.so") : NULL;
  if (mpi)
    inf_scan_add (r->scan, mpi);
  scan_items (r, dependencies);
}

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

/* Adds the build tools, and the packages whose headers the file @name uses. */
static void
scan_compiled_file (R *r, const char *name)
{
  static const char *const no_args[] = { NULL };
  g_autofree char *path = g_canonicalize_filename (name, r->context->dir);

  if (!inf_scan_visit (r->scan, "R compiler", path))
    return;
  for (const char *const *line = inf_tools_get (INF_TOOL_R_BUILD_COMMANDS); *line; line++)
    inf_scan_split_command (r->scan, r->context, *line, NULL, no_args);

  g_auto (GStrv) packages = inf_scan_parse (r->scan, path, parse_attributes);
  scan_items (r, packages);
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
    else if (**items == COMPILE_MARKER)
      scan_compiled_file (r, *items + 1);
    else
      scan_package (r, *items);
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
  r_clear (&r);
}

char *
inf_scan_r_package (InfScan *scan, const InfScanContext *context, const char *interpreter,
                    const char *name)
{
  R r;

  r_init (&r, scan, context, interpreter);
  scan_package (&r, name);

  char *dir = find_package (&r, name);
  r_clear (&r);
  return dir;
}
