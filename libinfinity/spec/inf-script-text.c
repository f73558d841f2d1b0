#include "libinfinity/spec/inf-script-text.h"

#include "common/inf-fd.h"
#include "common/inf-plain-text.h"

#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_SCRIPT_BYTES (INF_SCRIPT_MAX_MIB << 20)
#define SHELL_SHEBANG "\\A#!.*[/ ](ba|da|k|z|t?c)?sh\\s"
/* A name without an extension, or with that of a shell or a job script. */
#define SHELL_SCRIPT_NAME "(/\\.?[^./]+|sh|\\.slurm|\\.sbatch)$"

#define SKIPPED_TEXT "(?:^|\\s)#.*|--exclude[= ]\\S+"
#define HOME_PREFIX "(?<home>~|\\$\\{?HOME\\}?)\"?/"
#define WORD_START "(?<![\\w$*?})])"
/* After a quote, the whole string is a candidate too, because a name may have spaces. */
#define QUOTED_TEXT "(?=(?<=[\"'])(?<quoted>[^\"'\\n{%*$]+)|)"
#define PATH_PATTERN                                                                               \
  SKIPPED_TEXT "|(?:" HOME_PREFIX "|" WORD_START ")" QUOTED_TEXT "(?<word>[-+./\\w\\x80-\\xff]+)"

static gboolean
is_compiled (int fd)
{
  char magic[SELFMAG];

  return pread (fd, magic, SELFMAG, 0) == SELFMAG && memcmp (magic, ELFMAG, SELFMAG) == 0;
}

static char *
read_start (const char *path, gsize *ret_size_bytes)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0)
    return NULL;
  if (!S_ISREG (info.st_mode) || is_compiled (fd))
    return NULL;

  gsize size_bytes = (gsize)MIN (info.st_size, MAX_SCRIPT_BYTES);
  char *text = g_malloc0 (size_bytes + 1);
  gssize n_bytes = read (fd, text, size_bytes);
  *ret_size_bytes = (gsize)MAX (n_bytes, 0);
  return text;
}

/* Returns: (transfer full) (nullable): the first MAX_SCRIPT_BYTES of a regular file, as from
 *   inf_plain_text_convert(), unless it is a compiled program */
char *
inf_script_text_read (const char *path)
{
  gsize size_bytes;
  g_autofree char *data = read_start (path, &size_bytes);

  return data ? inf_plain_text_convert (data, size_bytes, NULL) : NULL;
}

/* Like inf_script_text_read(), but returns the bytes as a shell gets them. */
char *
inf_script_text_read_raw (const char *path)
{
  gsize size_bytes;

  return read_start (path, &size_bytes);
}

/* Returns: whether the text at @path goes on after the part that is read. Binary data at the end of
 *   a script, such as an archive, does not count */
bool
inf_script_text_is_too_long (const char *path)
{
  struct stat info;

  if (stat (path, &info) != 0 || info.st_size <= MAX_SCRIPT_BYTES)
    return false;
  g_autofree char *text = inf_script_text_read_raw (path);
  return text && strlen (text) == MAX_SCRIPT_BYTES;
}

/* A shell also runs a script that names no interpreter. */
gboolean
inf_script_text_is_shell (const char *text)
{
  return !g_str_has_prefix (text, "#!")
         || g_regex_match_simple (SHELL_SHEBANG, text, G_REGEX_RAW, 0);
}

/**
 * inf_script_text_find_paths:
 * @counts_words: whether unquoted words count too
 *
 * Leaves out comments. This is for arguments and other languages; shell code is evaluated instead.
 *
 * Returns: (transfer full): the strings in the code @text that may be paths
 */
char **
inf_script_text_find_paths (const char *text, gboolean counts_words)
{
  static GRegex *regex;
  GPtrArray *paths = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  g_autoptr (GMatchInfo) match = NULL;

  if (g_once_init_enter (&regex))
    g_once_init_leave (&regex,
                       g_regex_new (PATH_PATTERN, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL));
  for (g_regex_match (regex, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *word = g_match_info_fetch_named (match, "word");
      g_autofree char *quoted = g_match_info_fetch_named (match, "quoted");
      g_autofree char *home = g_match_info_fetch_named (match, "home");

      if (!word || !*word)
        continue;
      if (*quoted)
        g_ptr_array_add (paths, g_steal_pointer (&quoted));
      if (*home)
        g_ptr_array_add (paths, g_build_filename (g_get_home_dir (), word, NULL));
      else if (counts_words)
        g_ptr_array_add (paths, g_steal_pointer (&word));
    }
  return (char **)g_ptr_array_free (paths, FALSE);
}

/* Like inf_script_text_is_shell(), but without "#!" the name at @path must suit a shell script. */
gboolean
inf_script_text_is_shell_file (const char *text, const char *path)
{
  gboolean may_be_shell = g_str_has_prefix (text, "#!")
                          || g_regex_match_simple (SHELL_SCRIPT_NAME, path, G_REGEX_RAW, 0);

  return may_be_shell && inf_script_text_is_shell (text);
}
