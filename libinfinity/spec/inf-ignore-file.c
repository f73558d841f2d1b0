#include "libinfinity/spec/inf-ignore-file.h"

#include "common/inf-error.h"

#include <fnmatch.h>
#include <string.h>

#define ANY_DEPTH "**"

typedef struct
{
  char **components; /* each is ANY_DEPTH or a pattern for fnmatch() */
  gboolean is_negated;
  gboolean needs_directory;
} Pattern;

struct _InfIgnoreFile
{
  GArray *patterns; /* Pattern entries, in file order */
};

static void
pattern_clear (gpointer data)
{
  g_strfreev (((Pattern *)data)->components);
}

static gboolean
is_blank (const char *text)
{
  gunichar c = g_utf8_get_char (text);

  return g_unichar_isspace (c) || g_unichar_type (c) == G_UNICODE_FORMAT;
}

/* Removes white space and invisible characters from both ends, except after a backslash.
 *
 * Returns: the new start of @line */
static char *
trim (char *line)
{
  while (is_blank (line))
    line = g_utf8_next_char (line);

  char *end = line;
  for (char *c = line; *c; c = g_utf8_next_char (c))
    {
      gboolean is_escape = *c == '\\' && c[1];

      if (is_escape)
        c++;
      if (is_escape || !is_blank (c))
        end = g_utf8_next_char (c);
    }
  *end = '\0';
  return line;
}

static void
add_pattern (InfIgnoreFile *file, char *line)
{
  Pattern pattern = { .is_negated = *line == '!' };

  if (pattern.is_negated)
    line++;
  pattern.needs_directory = g_str_has_suffix (line, "/");
  if (pattern.needs_directory)
    line[strlen (line) - 1] = '\0';
  if (!*line)
    return;

  /* Treat "./name" as "/name". In Git it matches nothing, but here that would send a file that
   * the user meant to exclude. */
  if (g_str_has_prefix (line, "./"))
    line += strlen (".");
  /* A pattern without a slash matches at any depth. A final "**" needs at least one component. */
  const char *start = strchr (line, '/') ? "" : ANY_DEPTH "/";
  const char *end = g_str_has_suffix (line, "/" ANY_DEPTH) ? "/*" : "";
  if (*line == '/')
    line++;
  g_autofree char *anchored = g_strconcat (start, line, end, NULL);
  pattern.components = g_strsplit (anchored, "/", -1);
  g_array_append_val (file->patterns, pattern);
}

static void
add_line (InfIgnoreFile *file, char *line)
{
  static const GNormalizeMode modes[] = { G_NORMALIZE_NFC, G_NORMALIZE_NFD };

  if (*line == '#')
    return;
  /* macOS decomposes the accented letters in names, and most editors don't. */
  for (guint i = 0; i < G_N_ELEMENTS (modes); i++)
    {
      g_autofree char *normal = g_utf8_normalize (line, -1, modes[i]);

      if (!g_str_equal (normal, line))
        add_pattern (file, normal);
    }
  add_pattern (file, line);
}

/**
 * inf_ignore_file_parse:
 * @text: any text, as from inf_plain_text_convert(); as in Git, a malformed pattern matches nothing
 *
 * Returns: (transfer full): the patterns
 */
InfIgnoreFile *
inf_ignore_file_parse (const char *text)
{
  InfIgnoreFile *file = g_new0 (InfIgnoreFile, 1);
  g_autofree char *valid = g_utf8_make_valid (text, -1);
  g_auto (GStrv) lines = g_strsplit (valid, "\n", -1);

  file->patterns = g_array_new (FALSE, FALSE, sizeof (Pattern));
  g_array_set_clear_func (file->patterns, pattern_clear);
  for (char **line = lines; *line; line++)
    add_line (file, trim (*line));
  return file;
}

/* Returns: (nullable): why the pattern @line would probably not match the files that it means */
static const char *
find_mistake (const char *line, const char *folder)
{
  static const char *const mistakes[][2] = {
    { "(?<!\\\\)\\s#", "has a comment after its pattern; put that on a line of its own, or write "
                       "\\# for a name with #" },
    { "(?<!\\\\)\\\\(\\w|$)|\\w\\\\[*.]", "has a backslash in a path; separate folders with /" },
    { "^[\"'“‘].*[\"'”’]$", "is in quotes, which would be part of the name; remove them" },
    { "(?<!\\\\)[,;]$", "ends with a separator, which would be part of the name; remove it" },
  };

  if (*folder && g_str_has_prefix (line, folder) && line[strlen (folder)] == '/')
    return "has a full path; write it relative to this file's folder";
  for (guint i = 0; *line != '#' && i < G_N_ELEMENTS (mistakes); i++)
    if (g_regex_match_simple (mistakes[i][0], line, 0, 0))
      return mistakes[i][1];
  return NULL;
}

/* Refuses the lines of the UTF-8 @text that Git accepts, but that would send the files which they
 * are meant to exclude. The error is %INF_ERROR_INVALID.
 *
 * @folder: the absolute path of the file's folder, without a final slash */
gboolean
inf_ignore_file_check (const char *text, const char *folder, GError **error)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  for (guint i = 0; lines[i]; i++)
    {
      /* The first test only saves time. */
      const char *mistake
          = strpbrk (lines[i], "#\\\"'“,;/") ? find_mistake (trim (lines[i]), folder) : NULL;

      if (mistake)
        return inf_error_set (error, INF_ERROR_INVALID, "line %u %s", i + 1, mistake);
    }
  return TRUE;
}

void
inf_ignore_file_free (InfIgnoreFile *file)
{
  if (!file)
    return;
  g_array_unref (file->patterns);
  g_free (file);
}

/* Matches the components of a path against those of a pattern. On a mismatch it backtracks only
 * to the latest "**", which is enough and keeps the time quadratic. */
static gboolean
components_match (char **pattern, char **name)
{
  char **retry_pattern = NULL, **retry_name = NULL;

  while (*name)
    if (*pattern && g_str_equal (*pattern, ANY_DEPTH))
      {
        pattern++;
        retry_pattern = pattern;
        retry_name = name;
      }
    else if (*pattern && fnmatch (*pattern, *name, 0) == 0)
      {
        pattern++;
        name++;
      }
    else if (retry_pattern)
      {
        retry_name++;
        pattern = retry_pattern;
        name = retry_name;
      }
    else
      return FALSE;
  return *pattern == NULL;
}

/**
 * inf_ignore_file_match:
 * @path: relative to the directory that contains @file
 *
 * Matches @path against the patterns of @file. The parent directories of @path are not checked,
 * because the caller never enters an excluded directory.
 */
InfIgnoreMatch
inf_ignore_file_match (const InfIgnoreFile *file, const char *path, gboolean is_directory)
{
  g_auto (GStrv) names = g_strsplit (path, "/", -1);

  for (guint i = file->patterns->len; i-- > 0;)
    {
      const Pattern *pattern = &g_array_index (file->patterns, Pattern, i);

      if ((is_directory || !pattern->needs_directory)
          && components_match (pattern->components, names))
        return pattern->is_negated ? INF_IGNORE_INCLUDED : INF_IGNORE_EXCLUDED;
    }
  return INF_IGNORE_NO_MATCH;
}

/* Returns: (transfer full): a line of printable ASCII that matches the file @name, in any folder.
 *   For a name with other bytes, it matches no name without such bytes */
char *
inf_ignore_file_make_pattern (const char *name)
{
  GString *pattern = g_string_new (NULL);

  for (const char *c = name; *c; c++)
    {
      gboolean is_ascii = (guchar)*c < 0x80;

      if (g_ascii_isprint (*c))
        g_string_append_c (pattern, strchr ("\\*[!# \"',;", *c) ? '?' : *c);
      else if (is_ascii)
        g_string_append (pattern, "[[:cntrl:]]");
      /* The locale decides how many bytes are one character. */
      else if (!g_str_has_suffix (pattern->str, "*"))
        g_string_append (pattern, "[! -~]*");
    }
  return g_string_free (pattern, FALSE);
}
