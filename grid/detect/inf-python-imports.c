#include "grid/detect/inf-python-imports.h"

#include <string.h>

/* Follows "Lexical analysis" in the Python Language Reference far enough to find the statements. */

#define MAX_NAME_BYTES 200
#define MAX_IMPORTS 10000

static gboolean
is_name_char (char c)
{
  return g_ascii_isalnum (c) || c == '_' || c == '.';
}

/* Returns: the character after the string literal that starts at @at */
static const char *
skip_string (const char *at)
{
  char quote = *at;
  gboolean is_triple = at[1] == quote && at[2] == quote;
  int n_quotes = is_triple ? 3 : 1;
  const char stops[] = { quote, '\\', is_triple ? '\0' : '\n', '\0' };

  for (at += n_quotes;; at++)
    {
      at += strcspn (at, stops);
      if (*at == '\0' || *at == '\n')
        return at;
      if (*at == '\\' && at[1])
        at++;
      else if (*at == quote && (!is_triple || (at[1] == quote && at[2] == quote)))
        return at + n_quotes;
    }
}

static gboolean
ends_with (const GString *line, const char *suffix)
{
  gsize length = strlen (suffix);

  return line->len >= length && memcmp (line->str + line->len - length, suffix, length) == 0;
}

/* Reads a logical line into @line, without comments and strings. A call such as
 * import_module("name") becomes an import statement.
 *
 * Returns: the start of the next line */
static const char *
read_line (const char *at, GString *line)
{
  guint depth = 0;

  g_string_truncate (line, 0);
  while (*at && (*at != '\n' || depth > 0))
    if (*at == '#')
      at += strcspn (at, "\n");
    else if (*at == '"' || *at == '\'')
      {
        const char *end = skip_string (at);

        if ((ends_with (line, "import_module(") || ends_with (line, "__import__(")) && *end == ')')
          g_string_append_printf (line, ";import %.*s;", (int)(end - at - 2), at + 1);
        at = end;
      }
    else if (*at == '\\' && at[1])
      {
        g_string_append_c (line, ' ');
        at += at[1] == '\r' && at[2] == '\n' ? 3 : 2;
      }
    else
      {
        if (*at == '(' || *at == '[' || *at == '{')
          depth++;
        else if (depth > 0 && (*at == ')' || *at == ']' || *at == '}'))
          depth--;
        /* A large library has many megabytes of code, so ordinary characters are copied at once. */
        gsize length = 1 + strcspn (at + 1, "\n#\"'\\()[]{}");
        g_string_append_len (line, at, (gssize)length);
        at += length;
      }
  return at + (*at != '\0');
}

/* Returns: (transfer full): the dotted name at *@at, which may be empty */
static char *
read_name (const char **at)
{
  const char *start = *at + strspn (*at, " \t\r\n(");

  for (*at = start; is_name_char (**at);)
    (*at)++;
  return g_strndup (start, MIN ((gsize)(*at - start), MAX_NAME_BYTES));
}

static void
read_statement (const char *at, gboolean is_deferred, GPtrArray *imports)
{
  const char marker[] = { is_deferred ? INF_PYTHON_IMPORT_DEFERRED : '\0', '\0' };
  g_autofree char *keyword = read_name (&at);
  g_autofree char *parent = NULL;

  if (g_str_equal (keyword, "from"))
    {
      parent = read_name (&at);
      g_free (keyword);
      keyword = read_name (&at);
    }
  if (!g_str_equal (keyword, "import"))
    return;
  while (imports->len < MAX_IMPORTS)
    {
      g_autofree char *name = read_name (&at);
      gboolean needs_dot = parent && *name && !g_str_has_suffix (parent, ".");

      if (parent || *name)
        g_ptr_array_add (
            imports, g_strconcat (marker, parent ? parent : "", needs_dot ? "." : "", name, NULL));
      at += strcspn (at, ",;:");
      if (*at++ != ',')
        return;
    }
}

static gboolean
starts_deferred_block (const char *line)
{
  return g_str_has_prefix (line, "def ") || g_str_has_prefix (line, "async def ")
         || (g_str_has_prefix (line, "if ")
             && (strstr (line, "TYPE_CHECKING") || strstr (line, "__name__")));
}

/**
 * inf_python_list_imports:
 * @source: untrusted
 * @imports: (element-type utf8): receives a dotted name for each import, such as "a.b" for `from a
 *   import b`, or "..c" for `from .. import c`. It may start with %INF_PYTHON_IMPORT_DEFERRED
 */
void
inf_python_list_imports (const char *source, GPtrArray *imports)
{
  g_autoptr (GString) line = g_string_new (NULL);
  gsize deferred_indent = G_MAXSIZE; /* of the outermost line that starts a deferred block */

  while (*source)
    {
      source = read_line (source, line);
      gsize indent = strspn (line->str, " \t\r");

      if (indent == line->len)
        continue;
      if (indent <= deferred_indent)
        deferred_indent = starts_deferred_block (line->str + indent) ? indent : G_MAXSIZE;
      if (!strstr (line->str, "import"))
        continue;
      for (const char *at = line->str; *at; at += *at != '\0')
        {
          read_statement (at, deferred_indent != G_MAXSIZE, imports);
          at += strcspn (at, ";:");
        }
    }
}
