#include "libinfinity/spec/inf-shell-lexer.h"

#include <string.h>

/* Splits a shell script into commands, following POSIX.1-2017, XCU 2.3 "Token Recognition". It
 * evaluates nothing and accepts any text. Here-documents, patterns, arithmetic and the
 * operators in `[[ … ]]` are skipped. */

#define MAX_NESTING 32

typedef struct
{
  const char *start;
  const char *at;
  const InfShellFuncs *funcs;
  gpointer user_data;
  GPtrArray *delimiters; /* end markers of pending here-documents */
  guint nesting;
  guint n_branches;       /* the `if` and `case` commands that have not ended */
  gboolean is_after_test; /* whether the last command was `[` or `test`, followed by && or || */
} Lexer;

static void read_list (Lexer *lexer, char end, gboolean is_data);

static void
word_clear (gpointer data)
{
  InfShellWord *word = data;

  g_free (word->text);
  g_free (word->source);
}

static gboolean
skip (Lexer *lexer, const char *text)
{
  if (strncmp (lexer->at, text, strlen (text)) != 0)
    return FALSE;
  lexer->at += strlen (text);
  return TRUE;
}

/* Advances past the @close that matches the @open that was just read. */
static void
skip_brackets (Lexer *lexer, char open, char close, guint depth)
{
  for (; *lexer->at && depth > 0; lexer->at++)
    depth += (guint)((*lexer->at == open) - (*lexer->at == close));
}

/* Returns: whether it read an expansion with brackets or backquotes */
static gboolean
read_expansion (Lexer *lexer, GString *text)
{
  const char *start = lexer->at;

  if (skip (lexer, "$(("))
    skip_brackets (lexer, '(', ')', 2);
  else if (skip (lexer, "${"))
    skip_brackets (lexer, '{', '}', 1);
  else if (skip (lexer, "$("))
    read_list (lexer, ')', FALSE);
  else if (skip (lexer, "`"))
    read_list (lexer, '`', FALSE);
  g_string_append_len (text, start, lexer->at - start);
  return lexer->at != start;
}

/* Reads up to and including the closing @quote. */
static void
read_quoted (Lexer *lexer, char quote, gboolean has_escapes, GString *text)
{
  while (*lexer->at && *lexer->at != quote)
    {
      if (quote == '"' && read_expansion (lexer, text))
        continue;
      if (has_escapes && *lexer->at == '\\' && lexer->at[1])
        lexer->at++;
      g_string_append_c (text, *lexer->at++);
    }
  lexer->at += *lexer->at != '\0';
}

static gboolean
is_word_end (const Lexer *lexer, const GString *text, char end)
{
  const char *at = lexer->at;

  /* "2>&1" and "&>log" are redirections */
  if (*at == '&' && (at[1] == '>' || (text->len > 0 && strchr ("<>", at[-1]))))
    return FALSE;
  if (at[0] == '<' && at[1] == '<')
    return TRUE;
  return *at == end || strchr (" \t\r\n;&|()", *at);
}

static InfShellWord
read_word (Lexer *lexer, char end)
{
  const char *start = lexer->at;
  GString *text = g_string_new (NULL);

  while (!is_word_end (lexer, text, end))
    if (skip (lexer, "\\\n") || read_expansion (lexer, text))
      continue;
    else if (skip (lexer, "$'"))
      read_quoted (lexer, '\'', TRUE, text);
    else if (skip (lexer, "'"))
      read_quoted (lexer, '\'', FALSE, text);
    else if (skip (lexer, "\""))
      read_quoted (lexer, '"', TRUE, text);
    else
      {
        lexer->at += *lexer->at == '\\' && lexer->at[1];
        g_string_append_c (text, *lexer->at++);
      }
  return (InfShellWord){ g_string_free (text, FALSE),
                         g_strndup (start, (gsize)(lexer->at - start)) };
}

/* Returns: (transfer full): the rest of the line, without the newline */
static char *
read_line (Lexer *lexer)
{
  gsize length = strcspn (lexer->at, "\n");

  lexer->at += length;
  return g_strndup (lexer->at - length, length);
}

static void
skip_here_documents (Lexer *lexer)
{
  for (guint i = 0; i < lexer->delimiters->len && *lexer->at;)
    {
      g_autofree char *line = read_line (lexer);

      skip (lexer, "\n");
      i += g_str_equal (g_strstrip (line), lexer->delimiters->pdata[i]);
    }
  g_ptr_array_set_size (lexer->delimiters, 0);
}

static void
read_delimiter (Lexer *lexer, char end)
{
  skip (lexer, "-");
  lexer->at += strspn (lexer->at, " \t");
  InfShellWord word = read_word (lexer, end);
  g_ptr_array_add (lexer->delimiters, word.text);
  g_free (word.source);
}

static void
read_comment (Lexer *lexer)
{
  gboolean starts_line = lexer->at == lexer->start || lexer->at[-1] == '\n';
  g_autofree char *line = read_line (lexer);

  if (starts_line)
    lexer->funcs->comment (line, lexer->user_data);
}

static gboolean
is_word_at (GArray *words, guint from_end, const char *source)
{
  return words->len >= from_end
         && g_str_equal (g_array_index (words, InfShellWord, words->len - from_end).source, source);
}

/* Call this after adding a word to @words. */
static void
note_branches (Lexer *lexer, GArray *words)
{
  g_array_index (words, InfShellWord, words->len - 1).is_conditional
      = lexer->n_branches > 0 || lexer->is_after_test;
  if (words->len > 1 && !is_word_at (words, 2, "then") && !is_word_at (words, 2, "else")
      && !is_word_at (words, 2, "do") && !is_word_at (words, 2, "{"))
    return;
  if (is_word_at (words, 1, "if") || is_word_at (words, 1, "case"))
    lexer->n_branches++;
  else if (is_word_at (words, 1, "fi") || is_word_at (words, 1, "esac"))
    lexer->n_branches -= lexer->n_branches > 0;
}

static void
end_command (Lexer *lexer, GArray *words, gboolean is_data, gboolean is_pattern)
{
  if (words->len > 0 && is_data && lexer->funcs->array)
    lexer->funcs->array ((InfShellWord *)words->data, words->len, lexer->user_data);
  else if (words->len > 0 && !is_data && !is_pattern)
    lexer->funcs->command ((InfShellWord *)words->data, words->len, lexer->user_data);
  g_array_set_size (words, 0);
}

static void
end_function_header (Lexer *lexer, GArray *words)
{
  if (words->len > 0 && lexer->funcs->function)
    lexer->funcs->function (g_array_index (words, InfShellWord, words->len - 1).text,
                            lexer->user_data);
  g_array_set_size (words, 0);
}

/* Reads commands up to and including the character @end.
 *
 * @is_data: %TRUE if the words are the elements of a shell array, and must not be reported as
 *   commands */
static void
read_list (Lexer *lexer, char end, gboolean is_data)
{
  g_autoptr (GArray) words = g_array_new (FALSE, FALSE, sizeof (InfShellWord));
  gboolean is_pattern = FALSE, is_test = FALSE;

  g_array_set_clear_func (words, word_clear);
  if (++lexer->nesting > MAX_NESTING)
    lexer->at += strlen (lexer->at);
  while (*lexer->at && (*lexer->at != end || is_pattern || (is_test && end == ')')))
    {
      gboolean is_array = lexer->at > lexer->start && strchr ("=@!?*+", lexer->at[-1]);

      if (skip (lexer, " ") || skip (lexer, "\t") || skip (lexer, "\r") || skip (lexer, "\\\n")
          || skip (lexer, "<<<") || (is_pattern && skip (lexer, "(")))
        continue;
      if (is_test && strchr ("&|()", *lexer->at))
        lexer->at++;
      else if (*lexer->at == '#')
        read_comment (lexer);
      else if (skip (lexer, "<<"))
        read_delimiter (lexer, end);
      else if (skip (lexer, "(("))
        skip_brackets (lexer, '(', ')', 2);
      else if (skip (lexer, "()"))
        end_function_header (lexer, words);
      else if (skip (lexer, "("))
        read_list (lexer, ')', is_array);
      else if (strchr ("\n;|)", *lexer->at) || (*lexer->at == '&' && lexer->at[1] != '>'))
        {
          char separator = *lexer->at++;

          if (words->len > 0)
            lexer->is_after_test = strchr ("&|", separator)
                                   && (is_word_at (words, 1, "]") || is_word_at (words, 1, "]]")
                                       || is_word_at (words, words->len, "test"));
          end_command (lexer, words, is_data, is_pattern);
          is_test = FALSE;
          if (separator == '\n')
            skip_here_documents (lexer);
          is_pattern = separator != ')' && (is_pattern || (separator == ';' && skip (lexer, ";")));
        }
      else
        {
          InfShellWord word = read_word (lexer, is_pattern ? '\0' : end);

          g_array_append_val (words, word);
          note_branches (lexer, words);
          is_test = is_word_at (words, 1, "[[") || (is_test && !is_word_at (words, 1, "]]"));
          if (is_word_at (words, 1, "esac"))
            is_pattern = FALSE;
          else if (is_word_at (words, 3, "case") && is_word_at (words, 1, "in"))
            is_pattern = TRUE;
        }
    }
  end_command (lexer, words, is_data, is_pattern);
  lexer->at += *lexer->at != '\0';
  lexer->nesting--;
}

/**
 * inf_shell_lex:
 * @script: untrusted
 * @funcs: called in script order, except that a command substitution is reported before the command
 *   that contains it
 */
void
inf_shell_lex (const char *script, const InfShellFuncs *funcs, gpointer user_data)
{
  g_autoptr (GPtrArray) delimiters = g_ptr_array_new_with_free_func (g_free);
  Lexer lexer = { script, script, funcs, user_data, delimiters, 0 };

  read_list (&lexer, '\0', FALSE);
}
