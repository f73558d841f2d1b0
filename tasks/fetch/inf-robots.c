#include "tasks/fetch/inf-robots.h"

#include "common/inf-plain-text.h"
#include "tasks/inf-builtin-memory.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* The Robots Exclusion Protocol (Koster et al. 2022, RFC 9309). A file consists of groups of
 * rules, each for the user agents named above it. The longest rule that matches a path wins. */

/* A substring of the file. */
typedef struct
{
  const char *start;
  size_t length;
} Piece;

static Piece
trim (const char *start, const char *end)
{
  while (start < end && isspace ((unsigned char)*start))
    start++;
  while (start < end && isspace ((unsigned char)end[-1]))
    end--;
  return (Piece){ start, (size_t)(end - start) };
}

static bool
is_word (Piece piece, const char *word)
{
  return piece.length == strlen (word) && strncasecmp (piece.start, word, piece.length) == 0;
}

/* Splits "KEY: VALUE # comment". Returns false if the line has another form. */
static bool
split_line (const char *line, const char *end, Piece *ret_key, Piece *ret_value)
{
  const char *comment = memchr (line, '#', (size_t)(end - line)), *colon;

  end = comment ? comment : end;
  colon = memchr (line, ':', (size_t)(end - line));
  if (!colon)
    return false;
  *ret_key = trim (line, colon);
  *ret_value = trim (colon + 1, end);
  return true;
}

static int
hex_value (char c)
{
  return isdigit ((unsigned char)c)    ? c - '0'
         : isxdigit ((unsigned char)c) ? tolower ((unsigned char)c) - 'a' + 10
                                       : -1;
}

/* Normalizes percent-encoding, so that equivalent paths compare equal. Only characters that
 * require escaping are escaped, with uppercase hex digits. @ret_text must have space for 3 *
 * @length bytes. Returns the length written. */
static size_t
normalize (const char *text, size_t length, char *ret_text)
{
  static const char digits[] = "0123456789ABCDEF";
  size_t n = 0;

  for (size_t i = 0; i < length; i++)
    {
      unsigned char c = (unsigned char)text[i];
      bool is_escaped = c == '%' && i + 2 < length && hex_value (text[i + 1]) >= 0
                        && hex_value (text[i + 2]) >= 0;

      if (is_escaped)
        {
          c = (unsigned char)(hex_value (text[i + 1]) << 4 | hex_value (text[i + 2]));
          i += 2;
        }
      if (is_escaped ? isalnum (c) || (c && strchr ("-._~", c)) : c > ' ' && c < 0x7f)
        ret_text[n++] = (char)c;
      else
        {
          ret_text[n++] = '%';
          ret_text[n++] = digits[c >> 4];
          ret_text[n++] = digits[c & 15];
        }
    }
  return n;
}

static void
add_rule (InfRobots *robots, size_t *capacity, char sign, Piece pattern)
{
  size_t needed = robots->size_bytes + 3 * pattern.length + 2;

  if (needed > *capacity)
    {
      *capacity = 2 * needed;
      robots->rules = inf_builtin_realloc (robots->rules, *capacity, 1);
    }
  robots->rules[robots->size_bytes++] = sign;
  robots->size_bytes
      += normalize (pattern.start, pattern.length, robots->rules + robots->size_bytes);
  robots->rules[robots->size_bytes++] = '\0';
}

/* Collects the rules of all groups for @robot. Returns whether there is such a group. */
static bool
collect_rules (const char *text, const char *end, const char *robot, InfRobots *robots)
{
  bool is_named = false, was_agent = false, is_found = false;
  size_t capacity = 0;

  for (const char *next; text < end; text = next)
    {
      const char *line_end = text;
      Piece key, value;

      while (line_end < end && *line_end != '\n' && *line_end != '\r')
        line_end++;
      next = line_end + 1;
      if (!split_line (text, line_end, &key, &value))
        continue;
      if (is_word (key, "user-agent"))
        {
          is_named = (was_agent && is_named) || is_word (value, robot);
          is_found |= is_named;
          was_agent = true;
          continue;
        }
      if (!is_word (key, "allow") && !is_word (key, "disallow"))
        continue;
      was_agent = false;
      /* An empty "Disallow:" forbids nothing. */
      if (is_named && value.length > 0)
        add_rule (robots, &capacity, is_word (key, "allow") ? '+' : '-', value);
    }
  return is_found;
}

/**
 * inf_robots_parse:
 * @data: (array length=size_bytes): an untrusted robots.txt
 * @robot: the crawler's product token, consisting of letters, - and _
 * @ret_robots: (out): the rules for @robot; release them with inf_robots_clear()
 */
void
inf_robots_parse (const char *data, size_t size_bytes, const char *robot, InfRobots *ret_robots)
{
  char *text = inf_plain_text_convert (data, size_bytes, &size_bytes);
  const char *end = text + size_bytes;

  *ret_robots = (InfRobots){ .rules = NULL };
  if (!collect_rules (text, end, robot, ret_robots))
    collect_rules (text, end, "*", ret_robots);
  free (text);
  if (ret_robots->rules)
    ret_robots->rules = inf_builtin_realloc (ret_robots->rules, ret_robots->size_bytes, 1);
}

void
inf_robots_clear (InfRobots *robots)
{
  free (robots->rules);
  *robots = (InfRobots){ .rules = NULL };
}

/* Returns whether @path starts with @pattern. A * matches anything, and a final $ matches the
 * end. */
static bool
matches (const char *pattern, const char *path)
{
  const char *star = NULL, *retry = NULL;

  for (;;)
    {
      bool is_end = *pattern == '$' && pattern[1] == '\0';

      if (*pattern == '*')
        {
          star = ++pattern;
          retry = path;
        }
      else if (*pattern == '\0' || (is_end && *path == '\0'))
        return true;
      else if (*path && *pattern == *path && !is_end)
        {
          pattern++;
          path++;
        }
      else if (star && *retry)
        {
          pattern = star;
          path = ++retry;
        }
      else
        return false;
    }
}

/**
 * inf_robots_allow:
 *
 * Returns whether the rules allow @path, which includes the URL's query.
 */
bool
inf_robots_allow (const InfRobots *robots, const char *path)
{
  const char *end = robots->rules + robots->size_bytes;
  size_t length = strlen (path), longest = 0;
  bool is_allowed = true;
  char *normal;

  if (!robots->rules)
    return true;
  normal = inf_builtin_alloc (3 * length + 1, 1);
  normal[normalize (path, length, normal)] = '\0';
  for (const char *rule = robots->rules; rule < end; rule += strlen (rule) + 1)
    {
      size_t rule_length = strlen (rule);

      if (rule_length < longest || (rule_length == longest && *rule == '-')
          || !matches (rule + 1, normal))
        continue;
      longest = rule_length;
      is_allowed = *rule == '+';
    }
  free (normal);
  return is_allowed;
}
