#include "tasks/fetch/inf-fetch-line.h"

#include "tasks/fetch/inf-file-names.h"
#include "tasks/inf-json-text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define START "{\"url\": \""

static void
write_field (FILE *file, const char *key, const char *text)
{
  if (!text)
    return;
  fprintf (file, ", \"%s\": ", key);
  inf_json_write_string (file, text, strlen (text));
}

/* Writes the headers in order as [["content-type", "text/html"], ...]. A name can occur several
 * times. */
static void
write_headers (FILE *file, CURL *easy)
{
  struct curl_header *header = NULL;

  putc_unlocked ('[', file);
  for (int n = 0; (header = curl_easy_nextheader (easy, CURLH_HEADER, -1, header)); n++)
    {
      char name[128];
      size_t length = strnlen (header->name, sizeof name);

      for (size_t i = 0; i < length; i++)
        name[i] = (char)tolower ((unsigned char)header->name[i]);
      fputs_unlocked (n == 0 ? "[" : ", [", file);
      inf_json_write_string (file, name, length);
      fputs_unlocked (", ", file);
      /* libcurl returns the line ending for an empty value. */
      inf_json_write_string (file, header->value, strcspn (header->value, "\r\n"));
      putc_unlocked (']', file);
    }
  putc_unlocked (']', file);
}

/* Writes one line of fetch.jsonl. */
void
inf_fetch_line_write (const InfFetchLine *line, FILE *file)
{
  struct tm utc;
  char time_text[32];

  gmtime_r (&line->started.tv_sec, &utc);
  strftime (time_text, sizeof time_text, "%Y-%m-%dT%H:%M:%S", &utc);
  fputs_unlocked ("{\"url\": ", file);
  inf_json_write_string (file, line->url, line->url_length);
  write_field (file, "error", line->error);
  if (!line->error)
    {
      fprintf (file, ", \"status\": %ld, \"bytes\": %" PRIu64, line->status, line->body_bytes);
      write_field (file, "sha256", line->sha256);
      write_field (file, "file", line->path);
      fprintf (file, ", \"seconds\": {\"connect\": %.6f, \"first_byte\": %.6f, \"total\": %.6f}",
               line->connect_s, line->first_byte_s, line->total_s);
    }
  write_field (file, "final_url", line->final_url);
  fprintf (file, ", \"redirects\": %u, \"retries\": %u, \"time\": \"%s.%03ldZ\", \"rank\": %d",
           line->n_redirects, line->n_retries, time_text, line->started.tv_nsec / 1000000,
           line->rank);
  write_field (file, "host", line->host);
  if (!line->error)
    {
      fputs_unlocked (", \"headers\": ", file);
      write_headers (file, line->easy);
    }
  fputs_unlocked ("}\n", file);
}

/**
 * inf_fetch_line_get_url:
 * @line: (array length=size_bytes): an untrusted line of an earlier output, without its newline
 * @ret_url: (out): a buffer of @size_bytes
 *
 * Extracts the URL from a result line. It decodes only the escapes that
 * inf_json_write_string() writes.
 *
 * Returns: false if @line is not a taskfetch result
 */
bool
inf_fetch_line_get_url (const char *line, size_t size_bytes, char *ret_url, size_t *ret_length)
{
  static const char start[] = START;
  size_t length = 0;

  if (size_bytes < sizeof start + 1 || memcmp (line, start, sizeof start - 1) != 0
      || line[size_bytes - 1] != '}')
    return false;
  for (size_t i = sizeof start - 1; i < size_bytes; i++)
    {
      if (line[i] == '"')
        {
          *ret_length = length;
          return true;
        }
      if (size_bytes - i > 6 && memcmp (line + i, "\\u00", 4) == 0
          && isxdigit ((unsigned char)line[i + 4]) && isxdigit ((unsigned char)line[i + 5]))
        {
          ret_url[length++] = (char)strtol ((char[]){ line[i + 4], line[i + 5], '\0' }, NULL, 16);
          i += 5;
          continue;
        }
      if (line[i] == '\\' && (++i == size_bytes || (line[i] != '"' && line[i] != '\\')))
        return false;
      ret_url[length++] = line[i];
    }
  return false;
}

/* Returns the name of the file that has the body of a valid result line, or NULL if there is none.
 * The name points into @line, and has no characters that JSON escapes. */
const char *
inf_fetch_line_get_file_name (const char *line, size_t size_bytes, size_t *ret_length)
{
  static const char key[] = "\", \"file\": \"" INF_FETCH_FOLDER "/";
  /* A response header may be called "file" too, but the headers follow this key. */
  static const char later_key[] = ", \"seconds\": {";
  const char *end = memmem (line, size_bytes, later_key, strlen (later_key));
  const char *name = end ? memmem (line, (size_t)(end - line), key, strlen (key)) : NULL;

  if (!name)
    return NULL;
  name += strlen (key);
  *ret_length = name < end ? (size_t)(end - name) - 1 : 0;
  return name;
}

/* Returns whether a valid result line reports an error. "error" is always the key after the URL. */
bool
inf_fetch_line_has_error (const char *line, size_t size_bytes)
{
  static const char error[] = "\", \"error\": ";
  size_t i = strlen (START);

  while (i < size_bytes && line[i] != '"')
    i += line[i] == '\\' ? 2 : 1;
  return i + strlen (error) < size_bytes && memcmp (line + i, error, strlen (error)) == 0;
}
