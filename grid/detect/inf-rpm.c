/* Exports RPM's database in the layout of dpkg's, which #InfPackageDb indexes. A search asks
 * hundreds of questions, and starting rpm for each would take seconds. */

#include "grid/detect/inf-rpm.h"

#include "common/inf-error.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RPM "/usr/bin/rpm"
#define TIMEOUT_S "120"

/* From rpmfiles.h: the package did not install the file, which may be a log. */
#define FILE_GHOST (1 << 6)
/* From rpmds.h: only an installation script has this dependency. */
#define SENSE_SCRIPT (1 << 5 | 0x7f << 7)

/* Each package has the lines of Field, a line for each file, and an empty line. */
static const char query_format[] = "%{NAME}\n%{EVR}\n%{ARCH}\n%{SOURCERPM}\n%{INSTALLTIME}\n"
                                   "[0 %{PROVIDENAME}\t]\n[%{REQUIREFLAGS} %{REQUIRENAME}\t]\n"
                                   "[0 %{RECOMMENDNAME}\t]\n[0 %{SUGGESTNAME}\t]\n"
                                   "[%{FILEFLAGS} %{FILEDIGESTS} %{FILENAMES}\n]\n";

typedef enum
{
  NAME,
  VERSION,
  ARCH,
  SOURCE,
  INSTALL_TIME,
  PROVIDES,
  REQUIRES,
  RECOMMENDS,
  SUGGESTS,
  N_FIELDS,
} Field;

static char *
run_rpm (const char *mode, const char *option, const char *value, GError **error)
{
  const char *argv[] = { "/usr/bin/timeout", "-sKILL", TIMEOUT_S, RPM, mode, option, value, NULL };
  g_autofree char *output = NULL;
  int status;

  if (!g_spawn_sync ("/", (char **)argv, NULL, G_SPAWN_DEFAULT, NULL, NULL, &output, NULL, &status,
                     error)
      || !g_spawn_check_wait_status (status, error))
    return NULL;
  return g_steal_pointer (&output);
}

/* Returns: (transfer full) (nullable): the directory of RPM's database, if there is one. Blocks */
char *
inf_rpm_find_database (void)
{
  g_autofree char *dir
      = access (RPM, X_OK) == 0 ? run_rpm ("--eval", "%_dbpath", NULL, NULL) : NULL;

  return dir && g_file_test (g_strchomp (dir), G_FILE_TEST_IS_DIR) ? g_steal_pointer (&dir) : NULL;
}

/* An entry is like "0 libm.so.6()(64bit)", "0 /bin/sh" or "0 ((a >= 1 or b) if c)". All words
 * before a condition count as names, because those that no package provides have no effect. */
static void
append_relations (GString *status, const char *field, char *entries)
{
  g_string_append_printf (status, "%s: ", field);
  for (char *entry; (entry = strsep (&entries, "\t"));)
    if (!(atoi (strsep (&entry, " ")) & SENSE_SCRIPT))
      for (char *word; (word = strsep (&entry, " ")) && strcmp (word, "if") != 0;)
        {
          for (; *word; word++)
            if (g_ascii_isalnum (*word) || strchr ("+-._/", *word))
              g_string_append_c (status, *word);
          g_string_append_c (status, ',');
        }
  g_string_append_c (status, '\n');
}

/* Saves a file whose time is that of the package's installation. A running search may read it. */
static gboolean
save_info (const char *dir, char **fields, const char *extension, const GString *text,
           GError **error)
{
  g_autofree char *path = g_strconcat (dir, "/", fields[NAME], ":", fields[ARCH], extension, NULL);
  struct timespec installed = { atoll (fields[INSTALL_TIME]) };
  g_autofree char *old = NULL;

  g_file_get_contents (path, &old, NULL, NULL);
  if (g_strcmp0 (old, text->str) != 0 && !g_file_set_contents (path, text->str, -1, error))
    return FALSE;
  utimensat (AT_FDCWD, path, (struct timespec[]){ installed, installed }, 0);
  return TRUE;
}

/* @output: (inout): the rest of rpm's output */
static gboolean
export_package (char **output, const char *info_dir, GString *status, GError **error)
{
  g_autoptr (GString) list = g_string_new (NULL);
  g_autoptr (GString) sums = g_string_new (NULL);
  char *fields[N_FIELDS];

  for (Field i = 0; i < N_FIELDS; i++)
    {
      fields[i] = strsep (output, "\n");
      if (!fields[i] || (i <= ARCH && strchr (fields[i], '/')))
        return inf_error_set (error, INF_ERROR_INVALID, "unexpected output from rpm");
    }
  if (g_str_equal (fields[ARCH], "noarch"))
    strcpy (fields[ARCH], "all");
  /* "same" puts the architecture in the names of the package's files in @info_dir. */
  g_string_append_printf (status,
                          "Package: %s\nStatus: install ok installed\nVersion: %s\n"
                          "Architecture: %s\nMulti-Arch: same\nSource: %s\n",
                          fields[NAME], fields[VERSION], fields[ARCH], fields[SOURCE]);
  append_relations (status, "Provides", fields[PROVIDES]);
  append_relations (status, "Depends", fields[REQUIRES]);
  append_relations (status, "Recommends", fields[RECOMMENDS]);
  append_relations (status, "Suggests", fields[SUGGESTS]);
  g_string_append_c (status, '\n');

  for (char *line; (line = strsep (output, "\n")) && *line;)
    {
      int flags = atoi (strsep (&line, " "));
      const char *digest = strsep (&line, " ");

      if (!line || *line != '/' || (flags & FILE_GHOST))
        continue;
      g_string_append_printf (list, "%s\n", line);
      if (*digest)
        g_string_append_printf (sums, "%s  %s\n", digest, line + 1);
    }
  return save_info (info_dir, fields, ".list", list, error)
         && save_info (info_dir, fields, ".sha256sums", sums, error);
}

/* Creates or updates the export in @dir. Blocks for some seconds. */
gboolean
inf_rpm_export (const char *dir, GError **error)
{
  g_autofree char *info_dir = g_build_filename (dir, "info", NULL);
  g_autofree char *status_path = g_build_filename (dir, "status", NULL);
  g_autofree char *output = run_rpm ("-qa", "--queryformat", query_format, error);
  g_autoptr (GString) status = g_string_new (NULL);

  g_mkdir_with_parents (info_dir, 0700);
  for (char *rest = output; rest && *rest;)
    if (!export_package (&rest, info_dir, status, error))
      return FALSE;
  return output && g_file_set_contents (status_path, status->str, -1, error);
}
