#include "tasks/fetch/inf-http-head.h"

#include "tasks/inf-json-text.h"
#include "tasks/inf-task-memory.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

void
inf_http_head_reset (InfHttpHead *head)
{
  head->size_bytes = 0;
  head->is_whole = false;
}

void
inf_http_head_clear (InfHttpHead *head)
{
  free (head->text);
  *head = (InfHttpHead){ .text = NULL };
}

/**
 * inf_http_head_add_line:
 * @line: (array length=size_bytes): the next line, including its line ending
 *
 * Adds a line. A status line discards all earlier lines, because interim responses such as "100
 * Continue" can precede the final response.
 *
 * Returns: false if the headers would exceed %INF_HTTP_HEAD_MAX_BYTES
 */
bool
inf_http_head_add_line (InfHttpHead *head, const char *line, size_t size_bytes)
{
  size_t needed;

  if (size_bytes >= 5 && memcmp (line, "HTTP/", 5) == 0)
    inf_http_head_reset (head);
  if (head->is_whole)
    return true;
  needed = head->size_bytes + size_bytes;
  if (needed > INF_HTTP_HEAD_MAX_BYTES)
    return false;
  if (needed > head->capacity_bytes)
    {
      head->capacity_bytes = 2 * needed;
      head->text = inf_task_realloc (head->text, head->capacity_bytes, 1);
    }
  memcpy (head->text + head->size_bytes, line, size_bytes);
  head->size_bytes = needed;
  head->is_whole = size_bytes > 0 && (*line == '\r' || *line == '\n');
  return true;
}

/* A parsed header line. */
typedef struct
{
  const char *line;
  const char *end; /* the end of the line, before its line ending */
  const char *name_end;
  const char *value;
} Header;

/* Finds the next header at or after offset @at, and advances @at past it. */
static bool
next_header (const InfHttpHead *head, size_t *at, Header *ret_header)
{
  while (*at < head->size_bytes)
    {
      const char *line = head->text + *at;
      const char *next = memchr (line, '\n', head->size_bytes - *at);
      const char *end = next ? next : head->text + head->size_bytes, *colon;

      *at = next ? (size_t)(next + 1 - head->text) : head->size_bytes;
      while (end > line && isspace ((unsigned char)end[-1]))
        end--;
      colon = memchr (line, ':', (size_t)(end - line));
      if (!colon || colon == line || isspace ((unsigned char)*line))
        continue;
      *ret_header = (Header){ line, end, colon, colon + 1 };
      while (ret_header->value < end && isspace ((unsigned char)*ret_header->value))
        ret_header->value++;
      return true;
    }
  return false;
}

/* Returns the offset of the first header. */
static size_t
skip_status_line (const InfHttpHead *head)
{
  const char *end = head->size_bytes > 0 ? memchr (head->text, '\n', head->size_bytes) : NULL;

  return end ? (size_t)(end + 1 - head->text) : head->size_bytes;
}

/* Writes the headers in order as [["content-type", "text/html"], ...]. A name can occur several
 * times. */
void
inf_http_head_write_json (const InfHttpHead *head, FILE *file)
{
  size_t at = skip_status_line (head);
  bool is_first = true;
  Header header;

  putc_unlocked ('[', file);
  while (next_header (head, &at, &header))
    {
      char name[128];
      size_t length = (size_t)(header.name_end - header.line);

      length = length < sizeof name ? length : sizeof name;
      for (size_t i = 0; i < length; i++)
        name[i] = (char)tolower ((unsigned char)header.line[i]);
      fputs_unlocked (is_first ? "[" : ", [", file);
      inf_json_write_string (file, name, length);
      fputs_unlocked (", ", file);
      inf_json_write_string (file, header.value, (size_t)(header.end - header.value));
      putc_unlocked (']', file);
      is_first = false;
    }
  putc_unlocked (']', file);
}

static bool
is_named (const Header *header, const char *name)
{
  size_t length = (size_t)(header->name_end - header->line);

  return length == strlen (name) && strncasecmp (header->line, name, length) == 0;
}

static bool
has_nonce (const InfHttpHead *head, const char *nonce)
{
  size_t at = skip_status_line (head);
  Header header;

  while (next_header (head, &at, &header))
    if (is_named (&header, "proxy-nonce") && (size_t)(header.end - header.value) == strlen (nonce)
        && memcmp (header.value, nonce, strlen (nonce)) == 0)
      return true;
  return false;
}

/**
 * inf_http_head_find_refusal:
 * @nonce: the request's Proxy-Nonce header, which only the proxy receives and can repeat
 * @ret_reason: (out) (array length=capacity): the proxy's reason
 *
 * Returns: whether the response is an error from Infinity's internet proxy and not from the server
 */
bool
inf_http_head_find_refusal (const InfHttpHead *head, const char *nonce, char *ret_reason,
                            size_t capacity)
{
  static const char prefix[] = "infinity; details=\"";
  size_t at = skip_status_line (head);
  Header header;

  if (!has_nonce (head, nonce))
    return false;
  while (next_header (head, &at, &header))
    {
      int length = (int)(header.end - header.value) - (int)strlen (prefix) - 1;

      if (length <= 0 || !is_named (&header, "proxy-status")
          || memcmp (header.value, prefix, strlen (prefix)) != 0)
        continue;
      snprintf (ret_reason, capacity, "proxy error: %.*s", length, header.value + strlen (prefix));
      return true;
    }
  return false;
}
