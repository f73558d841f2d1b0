#include "tasks/fetch/inf-file-names.h"

#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-json-text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A file is named after the last path segment of its URL, so servers cannot choose the name. */

#define DEFAULT_NAME "index.html"
#define MAX_STEM_BYTES 180
#define MAX_EXTENSION_BYTES 20
#define SAFE_ASCII "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+,="
#define HEX_DIGITS "0123456789abcdefABCDEF"

/* Writes the percent-decoded last path segment of @url to @ret_text, and returns its length. */
static size_t
decode_last_segment (const InfFetchUrl *url, char *ret_text)
{
  size_t length = 0;
  char *path;

  memcpy (ret_text, url->text, url->length);
  ret_text[url->length] = '\0';
  path = ret_text + inf_fetch_url_get_origin_length (ret_text);
  path[strcspn (path, "?#")] = '\0';
  for (const char *c = *path ? strrchr (path, '/') + 1 : path; *c; c++)
    if (*c == '%' && strspn (c + 1, HEX_DIGITS) >= 2)
      {
        ret_text[length++] = (char)strtol ((char[]){ c[1], c[2], '\0' }, NULL, 16);
        c += 2;
      }
    else
      ret_text[length++] = *c;
  return length;
}

/* Accepts ASCII that a shell does not interpret, and other characters apart from C1 controls and
 * U+2000 to U+207F, which has the invisible and the bidirectional ones. */
static bool
is_safe (const unsigned char *character, size_t size_bytes)
{
  if (size_bytes <= 1)
    return size_bytes == 1 && *character && strchr (SAFE_ASCII, *character);
  return !(character[0] == 0xc2 && character[1] <= 0xa0)
         && !(character[0] == 0xe2 && character[1] <= 0x81);
}

/* Replaces unsafe bytes with "_", and terminates @name. The result is valid UTF-8, and is neither
 * hidden nor like an option. */
static void
sanitize (char *name, size_t length)
{
  for (size_t i = 0; i < length;)
    {
      size_t n = inf_utf8_get_character_bytes ((unsigned char *)name + i, length - i);

      if (is_safe ((unsigned char *)name + i, n))
        i += n;
      else
        name[i++] = '_';
    }
  name[length] = '\0';
  if (*name == '.' || *name == '-')
    *name = '_';
  /* Infinity would not download a file with the name of Python's cache. */
  if (strcmp (name, "__pycache__") == 0)
    name[length - 1] = '\0';
  if (length == 0)
    strcpy (name, DEFAULT_NAME);
}

/* Returns (transfer full) @name, shortened if necessary. A @number above 1 is inserted before the
 * extension, as in "data-2.tar.gz". */
static char *
format_name (const char *name, uint32_t number)
{
  const char *extension = strrchr (name, '.');
  char suffix[16] = "", *result;
  int length;

  if (!extension || strlen (extension) > MAX_EXTENSION_BYTES)
    extension = name + strlen (name);
  if (extension - name > 4 && strncmp (extension - 4, ".tar", 4) == 0)
    extension -= 4;
  length = extension - name < MAX_STEM_BYTES ? (int)(extension - name) : MAX_STEM_BYTES;
  while ((name[length] & 0xc0) == 0x80)
    length--;
  if (number > 1)
    snprintf (suffix, sizeof suffix, "-%u", number);
  if (asprintf (&result, "%.*s%s%s", length, name, suffix, extension) < 0)
    abort ();
  return result;
}

/* Keeps inf_file_names_assign() from choosing @name, which is a file of an earlier run. */
void
inf_file_names_reserve (InfFetchList *list, const char *name, size_t length)
{
  size_t n = list->n_earlier_names++;

  if ((n & (n - 1)) == 0) /* the capacity is a power of two */
    list->earlier_names = inf_builtin_realloc (list->earlier_names, n ? 2 * n : 1, sizeof (char *));
  list->earlier_names[n] = strndup (name, length);
  if (!list->earlier_names[n])
    abort ();
}

/* Gives each URL in @list that will be fetched a safe `file_name` that no other URL has. */
void
inf_file_names_assign (InfFetchList *list)
{
  InfTextTable taken = { .entries = NULL }; /* from a name to the last number added to it */
  char name[INF_FETCH_MAX_URL_BYTES + 1];

  for (size_t i = 0; i < list->n_earlier_names; i++)
    *inf_text_table_insert (&taken, list->earlier_names[i], strlen (list->earlier_names[i])) = 1;
  for (InfFetchUrl *url = list->urls; url < list->urls + list->n_urls; url++)
    {
      if (url->is_malformed || url->is_done)
        continue;
      sanitize (name, decode_last_segment (url, name));
      url->file_name = format_name (name, 1);

      uint32_t *number = inf_text_table_find (&taken, url->file_name, strlen (url->file_name));
      while (number && inf_text_table_find (&taken, url->file_name, strlen (url->file_name)))
        {
          free (url->file_name);
          url->file_name = format_name (name, ++*number);
        }
      *inf_text_table_insert (&taken, url->file_name, strlen (url->file_name)) = 1;
    }
  inf_text_table_clear (&taken);
}
