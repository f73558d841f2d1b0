#include "grid/detect/inf-script-scan-private.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Finds the modules that Perl code loads, in PERL5LIB and in the default @INC. */

#define MAX_DEPTH 32

typedef struct
{
  InfScan *scan;
  GPtrArray *dirs;
  guint n_own_dirs; /* the first ones, whose modules are inputs */
  guint depth;
} Perl;

/* Relative to the interpreter's prefix: Debian's layout, then Perl's own. */
static const char *const default_dirs[] = {
  "local/lib/*-linux-gnu*/perl/5.*",
  "local/share/perl/5.*",
  "lib/*-linux-gnu*/perl5/5.*",
  "share/perl5",
  "lib/*-linux-gnu*/perl-base",
  "lib/*-linux-gnu*/perl/5.*",
  "share/perl/5.*",
  "lib/site_perl/5.*/*-linux*",
  "lib/site_perl/5.*",
  "lib/5.*/*-linux*",
  "lib/5.*",
};

static void
parse_code (const char *text, GPtrArray *items)
{
  /* The first three alternatives skip documentation, data and comments. */
  inf_source_list_matches ("^=[a-z](?s:.*?)(?:^=cut|\\z)|^__(?:END|DATA)__(?s:.*)|^[ \\t]*+#.*"
                           "|(?:^|[;{])[ \\t]*+(?:use|require)[ \\t]++"
                           "(?:(?:parent|base)[ \\t]++(?:qw)?[\"'(/ ]*+)?([A-Za-z][\\w:]*+)",
                           text, NULL, items);
}

/* Appends the directories of installed modules to the user's own in @perl. */
static void
add_installed_dirs (Perl *perl, const InfScanContext *context, const char *interpreter)
{
  g_autoptr (GPtrArray) listed = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *real_path = inf_path_resolve (interpreter);
  g_autofree char *prefix = inf_scan_dup_prefix (real_path);

  perl->n_own_dirs = perl->dirs->len;
  inf_scan_context_list_dirs (context, "PERL5LIB", listed);
  for (guint i = 0; i < listed->len; i++)
    {
      g_autofree char *compiled = g_build_filename (listed->pdata[i], "*-linux*", NULL);

      inf_scan_add_matches (perl->dirs, compiled);
      g_ptr_array_add (perl->dirs, g_strdup (listed->pdata[i]));
    }
  for (gsize i = 0; i < G_N_ELEMENTS (default_dirs); i++)
    {
      g_autofree char *pattern = g_build_filename (prefix, default_dirs[i], NULL);

      inf_scan_add_matches (perl->dirs, pattern);
    }
}

/* Returns: (transfer full) (nullable): the module's file, which is in directory *@ret_index */
static char *
find_module (const Perl *perl, const char *name, guint *ret_index)
{
  g_autoptr (GString) relative = g_string_new (name);

  g_string_replace (relative, "::", "/", 0);
  for (guint i = 0; i < perl->dirs->len; i++)
    {
      g_autofree char *path
          = g_strdup_printf ("%s/%s.pm", (char *)perl->dirs->pdata[i], relative->str);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR))
        {
          *ret_index = i;
          return g_steal_pointer (&path);
        }
    }
  return NULL;
}

static void scan_modules (Perl *perl, char **names);

static void
scan_file (Perl *perl, const char *path)
{
  g_auto (GStrv) names = inf_scan_parse (perl->scan, path, parse_code);

  scan_modules (perl, names);
}

static void
scan_module (Perl *perl, const char *name)
{
  guint index;
  g_autofree char *path = find_module (perl, name, &index);

  if (!path || !inf_scan_visit (perl->scan, "perl", path))
    return;
  /* Debian's Perl packages declare their dependencies reliably. */
  if (inf_scan_is_packaged (perl->scan, path))
    {
      inf_scan_add (perl->scan, path);
      inf_scan_add_optional_packages (perl->scan, path);
      return;
    }
  if (index >= perl->n_own_dirs
      && !inf_job_spec_sends_path (perl->scan->spec, perl->scan->findings, path))
    {
      const char *dir = perl->dirs->pdata[index];
      g_autofree char *stem = g_strndup (path, strlen (path) - strlen (".pm"));
      g_autofree char *compiled = g_build_filename (dir, "auto", stem + strlen (dir), NULL);

      inf_scan_add (perl->scan, path);
      inf_scan_add (perl->scan, compiled);
    }
  scan_file (perl, path);
}

static void
scan_modules (Perl *perl, char **names)
{
  if (perl->depth >= MAX_DEPTH)
    return;
  perl->depth++;
  for (; *names && inf_scan_step (perl->scan); names++)
    scan_module (perl, *names);
  perl->depth--;
}

void
inf_scan_perl (InfScan *scan, const InfScanContext *context, const char *interpreter,
               const char *const *args)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GString) code = g_string_new (NULL);
  Perl perl = { .scan = scan, .dirs = dirs };
  gboolean has_code = FALSE;

  for (; *args && **args == '-'; args++)
    if ((*args)[1] == 'M' || (*args)[1] == 'm')
      g_string_append_printf (code, "use %s;\n", *args + 2);
    else if ((*args)[1] == 'I' && ((*args)[2] || args[1]))
      {
        const char *dir = *args + 2;

        if (*dir == '\0')
          {
            args++;
            dir = *args;
          }
        g_ptr_array_add (dirs, g_canonicalize_filename (dir, context->dir));
      }
    else if ((g_str_has_suffix (*args, "e") || g_str_has_suffix (*args, "E")) && args[1])
      {
        args++;
        g_string_append_printf (code, "%s\n", *args);
        has_code = TRUE;
      }

  g_autofree char *script = *args && !has_code ? inf_scan_add_script (scan, context, *args) : NULL;
  if (script)
    {
      /* The usual arguments of `use lib`. */
      g_ptr_array_add (dirs, g_path_get_dirname (script));
      g_ptr_array_add (dirs, g_canonicalize_filename ("../lib", script));
    }
  add_installed_dirs (&perl, context, interpreter);

  g_auto (GStrv) names = inf_source_parse_text (code->str, parse_code);
  scan_modules (&perl, names);
  if (script)
    scan_file (&perl, script);
}

char *
inf_scan_perl_module (InfScan *scan, const InfScanContext *context, const char *interpreter,
                      const char *name)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);
  Perl perl = { .scan = scan, .dirs = dirs };
  guint index;

  add_installed_dirs (&perl, context, interpreter);
  scan_module (&perl, name);
  return find_module (&perl, name, &index);
}
