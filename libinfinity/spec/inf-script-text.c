#include "libinfinity/spec/inf-script-text.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_SCRIPT_BYTES (1 << 20)

/* Returns: (transfer full) (nullable): the first MAX_SCRIPT_BYTES of a regular file, unless it is
 *   a compiled program */
char *
inf_script_text_read (const char *path)
{
  int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  struct stat info;
  char *text = NULL, magic[4];

  if (fd < 0)
    return NULL;
  if (fstat (fd, &info) == 0 && S_ISREG (info.st_mode)
      && (pread (fd, magic, 4, 0) != 4 || memcmp (magic, "\177ELF", 4) != 0))
    {
      gsize size_bytes = (gsize)MIN (info.st_size, MAX_SCRIPT_BYTES);

      text = g_malloc0 (size_bytes + 1);
      if (read (fd, text, size_bytes) < 0)
        *text = '\0';
    }
  close (fd);
  return text;
}

gboolean
inf_script_text_is_shell (const char *text)
{
  return !g_str_has_prefix (text, "#!")
         || g_regex_match_simple ("\\A#!.*[/ ](ba|da|k|z|t?c)?sh\\s", text, G_REGEX_RAW, 0);
}

/**
 * inf_script_text_find_paths:
 * @is_shell: whether unquoted words count too
 *
 * Leaves out comments, and hidden files that @text sources, because those usually set secrets.
 * A leading variable other than HOME is taken for the working directory.
 *
 * Returns: (transfer full): the strings in the code @text that may be paths
 */
char **
inf_script_text_find_paths (const char *text, gboolean is_shell)
{
  g_autoptr (GRegex) regex = g_regex_new (
      "(?:^|\\s)#(?!SBATCH).*|--exclude[= ]\\S+"
      "|(?<source>(?:\\bsource[ (]|(?:^|[;&|({\"']|\\b(?:then|else|do))[ \\t]*\\.[ \\t]) *[\"']?)?"
      "(?:(?<home>~|\\$\\{?HOME\\}?)\"?/|\\$(?:\\w+|\\{.*?\\}|\\(.*?\\))\"?/|(?<![\\w$*?})]))"
      "(?=(?<=[\"'])(?<quoted>[^\"'\\n{%*$]+)|)(?<word>[-+./\\w\\x80-\\xff]+)",
      G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autoptr (GHashTable) sourced = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  GPtrArray *paths = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (regex, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *word = g_match_info_fetch_named (match, "word");
      g_autofree char *quoted = g_match_info_fetch_named (match, "quoted");
      g_autofree char *home = g_match_info_fetch_named (match, "home");
      g_autofree char *source = g_match_info_fetch_named (match, "source");

      if (!word || !*word)
        continue;
      if (*source && g_regex_match_simple ("(^|/)\\.[^./]", word, G_REGEX_RAW, 0))
        g_hash_table_add (sourced, g_path_get_basename (word));
      if (*quoted)
        g_ptr_array_add (paths, g_steal_pointer (&quoted));
      if (is_shell)
        g_ptr_array_add (paths, g_build_filename (*home ? g_get_home_dir () : "", word, NULL));
    }
  for (guint i = paths->len; i-- > 0;)
    {
      const char *path = paths->pdata[i], *slash = strrchr (path, '/');

      if (g_hash_table_contains (sourced, slash ? slash + 1 : path))
        g_ptr_array_remove_index (paths, i);
    }
  return (char **)g_ptr_array_free (paths, FALSE);
}

/* Like inf_script_text_find_paths(), for the script at @path in any language. Blocks. */
char **
inf_script_text_read_paths (const char *path)
{
  g_autofree char *text = inf_script_text_read (path) ?: g_strdup ("");
  gboolean may_be_shell
      = g_str_has_prefix (text, "#!")
        || g_regex_match_simple ("(/\\.?[^./]+|sh|\\.slurm|\\.sbatch)$", path, G_REGEX_RAW, 0);

  return inf_script_text_find_paths (text, may_be_shell && inf_script_text_is_shell (text));
}
