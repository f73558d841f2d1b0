#include "grid/detect/inf-source-file.h"

#include "common/inf-plain-text.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Reads source files for the script scanner. */

/**
 * inf_source_read:
 *
 * Returns: (transfer full) (nullable): up to @max_bytes from the start of the file, as from
 *   inf_plain_text_convert(); or %NULL unless it is a readable regular file
 */
char *
inf_source_read (const char *path, gsize max_bytes)
{
  struct stat info;

  /* Opening a device can have side effects, and opening a FIFO can block. */
  if (stat (path, &info) != 0 || !S_ISREG (info.st_mode))
    return NULL;
  int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0)
    return NULL;

  gsize size = MIN ((gsize)info.st_size, max_bytes), length = 0;
  g_autofree char *text = g_malloc (size + 1);
  for (gssize n; length < size && (n = read (fd, text + length, size - length)) > 0;)
    length += (gsize)n;
  close (fd);
  return inf_plain_text_convert (text, length, NULL);
}

/**
 * inf_source_parse_text:
 *
 * Returns: (transfer full): the items that @parser finds in @text
 */
char **
inf_source_parse_text (const char *text, InfSourceParser parser)
{
  GPtrArray *items = g_ptr_array_new ();

  parser (text, items);
  g_ptr_array_add (items, NULL);
  return (char **)g_ptr_array_free (items, FALSE);
}

/**
 * inf_source_parse:
 * @total_read_bytes: (inout): grows by the bytes read
 *
 * Returns: (transfer full): the items that @parser finds in the first %INF_SOURCE_MAX_SIZE_BYTES of
 *   the file; none if it can't be read
 */
char **
inf_source_parse (const char *path, InfSourceParser parser, guint64 *total_read_bytes)
{
  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  if (!text)
    return g_new0 (char *, 1);
  *total_read_bytes += strlen (text);
  return inf_source_parse_text (text, parser);
}

/* Appends what the first group of @pattern matches. */
void
inf_source_list_matches (const char *pattern, const char *text, const char *suffix,
                         GPtrArray *items)
{
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (regex, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *item = g_match_info_fetch (match, 1);

      if (item && *item)
        g_ptr_array_add (items, g_strconcat (item, suffix, NULL));
    }
}
