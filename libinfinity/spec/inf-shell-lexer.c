#include "libinfinity/spec/inf-shell-lexer.h"

#include <string.h>

/* Splits a shell script into commands, following POSIX.1-2017, XCU 2.3 "Token Recognition". It
 * evaluates nothing and accepts any text. Patterns and the operators in `[[ … ]]` are skipped. */

#define MAX_NESTING 32

typedef struct
{
  const char *start;
  const char *at;
  const InfShellFuncs *funcs;
  gpointer user_data;
  GPtrArray *delimiters; /* end markers of pending here-documents */
  gboolean is_expanded;  /* whether one of those has no quotes */
  guint nesting;
  guint n_silenced;       /* the substitutions that have not ended, if they are not reported */
  guint n_branches;       /* the `if` and `case` commands that have not ended */
  gboolean is_after_test; /* whether the last command was `[` or `test`, followed by && or || */
} Lexer;

/* The state of one list of commands: a script, a subshell or a command substitution. */
typedef struct
{
  GArray *words;       /* the InfShellWord items of the current command */
  char end;            /* the character that ends the list */
  gboolean is_data;    /* the words are the elements of a shell array, and not commands */
  gboolean is_pattern; /* the lexer is in a pattern of `case`, where ")" does not end the list */
  gboolean is_test;    /* the lexer is inside `[[ … ]]` */
} List;

static void read_list (Lexer *lexer, char end, gboolean is_data);

static void
word_clear (gpointer data)
{
  InfShellWord *word = data;

  g_free (word->text);
  g_free (word->source);
}

static void
report_mark (Lexer *lexer, InfShellMark mark, const char *text)
{
  if (lexer->funcs->mark && lexer->n_silenced == 0)
    lexer->funcs->mark (mark, text, lexer->user_data);
}

/* Unlike strchr(), does not find the NUL. */
static gboolean
is_one_of (char c, const char *characters)
{
  return c != '\0' && strchr (characters, c);
}

/* Advances past @text, if that comes next. */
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
    {
      if (*lexer->at == open)
        depth++;
      else if (*lexer->at == close)
        depth--;
    }
}

static void
read_arithmetic (Lexer *lexer)
{
  const char *start = lexer->at;

  skip_brackets (lexer, '(', ')', 2);
  g_autofree char *text = g_strndup (start, (gsize)(lexer->at - start));
  report_mark (lexer, INF_SHELL_MARK_ARITHMETIC, text);
}

static void
read_substitution (Lexer *lexer, char end)
{
  guint n_silenced = lexer->n_silenced;

  if (lexer->funcs->mark)
    lexer->n_silenced++;
  read_list (lexer, end, FALSE);
  lexer->n_silenced = n_silenced;
}

/* Advances past the character that closes a quote or a list, unless the script lacks it. */
static void
skip_closing (Lexer *lexer)
{
  if (*lexer->at)
    lexer->at++;
}

/* Moves one character to @text. With @has_escapes, a backslash before it is dropped. */
static void
read_character (Lexer *lexer, gboolean has_escapes, GString *text)
{
  if (has_escapes && *lexer->at == '\\' && lexer->at[1])
    lexer->at++;
  g_string_append_c (text, *lexer->at);
  lexer->at++;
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
    read_substitution (lexer, ')');
  else if (skip (lexer, "`"))
    read_substitution (lexer, '`');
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
      read_character (lexer, has_escapes, text);
    }
  skip_closing (lexer);
}

static gboolean
is_word_end (const Lexer *lexer, const GString *text, char end)
{
  const char *at = lexer->at;

  if (*at == '\0')
    return TRUE;
  /* The "&" of a redirection, as in "&>log" and "2>&1", belongs to the word. */
  if (*at == '&' && at[1] == '>')
    return FALSE;
  if (*at == '&' && text->len > 0 && is_one_of (at[-1], "<>"))
    return FALSE;
  if (at[0] == '<' && at[1] == '<')
    return TRUE;
  return *at == end || is_one_of (*at, " \t\r\n;&|()");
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
      read_character (lexer, TRUE, text);
  return (InfShellWord){ .text = g_string_free (text, FALSE),
                         .source = g_strndup (start, (gsize)(lexer->at - start)) };
}

/* Returns: (transfer full): the rest of the line, without the newline */
static char *
read_line (Lexer *lexer)
{
  gsize length = strcspn (lexer->at, "\n");

  char *line = g_strndup (lexer->at, length);
  lexer->at += length;
  return line;
}

static void
read_here_documents (Lexer *lexer)
{
  const char *start = lexer->at;

  for (guint i = 0; i < lexer->delimiters->len && *lexer->at;)
    {
      g_autofree char *line = read_line (lexer);

      skip (lexer, "\n");
      g_strstrip (line);
      if (g_str_equal (line, lexer->delimiters->pdata[i]))
        i++;
    }
  g_autofree char *text = g_strndup (start, (gsize)(lexer->at - start));
  if (*text)
    report_mark (
        lexer, lexer->is_expanded ? INF_SHELL_MARK_DOCUMENT : INF_SHELL_MARK_QUOTED_DOCUMENT, text);
  g_ptr_array_set_size (lexer->delimiters, 0);
  lexer->is_expanded = FALSE;
}

static void
read_delimiter (Lexer *lexer, char end)
{
  skip (lexer, "-");
  lexer->at += strspn (lexer->at, " \t");
  InfShellWord word = read_word (lexer, end);
  g_ptr_array_add (lexer->delimiters, word.text);
  lexer->is_expanded |= g_str_equal (word.text, word.source);
  g_free (word.source);
}

static void
read_comment (Lexer *lexer)
{
  gboolean starts_line = lexer->at == lexer->start || lexer->at[-1] == '\n';
  g_autofree char *line = read_line (lexer);

  if (starts_line && lexer->n_silenced == 0)
    lexer->funcs->comment (line, lexer->user_data);
}

/* @from_end: 1 for the last word */
static gboolean
is_word_at (GArray *words, guint from_end, const char *source)
{
  return words->len >= from_end
         && g_str_equal (g_array_index (words, InfShellWord, words->len - from_end).source, source);
}

/* Counts the `if` and `case` commands that the last word starts or ends. */
static void
count_branches (Lexer *lexer, GArray *words)
{
  gboolean opens = is_word_at (words, 1, "if") || is_word_at (words, 1, "case");
  gboolean closes = is_word_at (words, 1, "fi") || is_word_at (words, 1, "esac");

  if (words->len > 1)
    return;
  if (opens)
    lexer->n_branches++;
  else if (closes && lexer->n_branches > 0)
    lexer->n_branches--;
}

/* Reports the words that have been read, and forgets them. */
static void
end_command (Lexer *lexer, List *list)
{
  const InfShellWord *words = (const InfShellWord *)list->words->data;
  guint n_words = list->words->len;

  if (n_words == 0)
    return;
  for (guint i = 0; list->is_data && i < n_words; i++)
    report_mark (lexer, INF_SHELL_MARK_ELEMENT, words[i].source);
  if (!list->is_data && !list->is_pattern && lexer->n_silenced == 0)
    lexer->funcs->command (words, n_words, lexer->user_data);
  g_array_set_size (list->words, 0);
}

static void
end_function_header (Lexer *lexer, GArray *words)
{
  if (words->len > 0)
    report_mark (lexer, INF_SHELL_MARK_FUNCTION,
                 g_array_index (words, InfShellWord, words->len - 1).text);
  g_array_set_size (words, 0);
}

/* Returns: whether the last word is a reserved one after which a command starts */
static gboolean
precedes_command (GArray *words)
{
  static const char *const openers[]
      = { "if", "then", "elif", "else", "while", "until", "do", "{", "!", NULL };

  /* Without "in", the body of a loop needs no semicolon before it. */
  if (words->len <= 3 && is_word_at (words, words->len, "for"))
    return is_word_at (words, 1, "do");
  return words->len == 1
         && g_strv_contains (openers, g_array_index (words, InfShellWord, 0).source);
}

static void
add_word (Lexer *lexer, List *list)
{
  static const char *const compounds[] = { "for", "while", "until", "if", "case", "{", NULL };
  GArray *words = list->words;
  InfShellWord word = read_word (lexer, list->is_pattern ? '\0' : list->end);

  word.is_conditional = lexer->n_branches > 0 || lexer->is_after_test;
  /* The `time` of bash can precede a compound command. */
  if (words->len == 1 && is_word_at (words, 1, "time") && g_strv_contains (compounds, word.source))
    g_array_set_size (words, 0);
  g_array_append_val (words, word);
  count_branches (lexer, words);

  if (is_word_at (words, 1, "[["))
    list->is_test = TRUE;
  else if (is_word_at (words, 1, "]]"))
    list->is_test = FALSE;

  if (is_word_at (words, 1, "esac"))
    list->is_pattern = FALSE;
  else if (list->is_data || list->is_pattern)
    return;
  else if (is_word_at (words, 3, "case") && is_word_at (words, 1, "in"))
    {
      end_command (lexer, list);
      list->is_pattern = TRUE;
    }
  else if (words->len == 2 && is_word_at (words, 2, "function"))
    end_function_header (lexer, words);
  else if (precedes_command (words))
    end_command (lexer, list);
}

static gboolean
is_test_command (GArray *words)
{
  return is_word_at (words, 1, "]") || is_word_at (words, 1, "]]")
         || is_word_at (words, words->len, "test");
}

static gboolean
is_at_separator (const Lexer *lexer)
{
  if (*lexer->at == '&')
    return lexer->at[1] != '>';
  return is_one_of (*lexer->at, "\n;|)");
}

static void
read_separator (Lexer *lexer, List *list)
{
  char separator = *lexer->at;

  lexer->at++;
  if (list->words->len > 0)
    lexer->is_after_test = is_one_of (separator, "&|") && is_test_command (list->words);
  end_command (lexer, list);
  list->is_test = FALSE;
  if (separator == '\n')
    read_here_documents (lexer);

  if (separator == '&' && skip (lexer, "&"))
    report_mark (lexer, INF_SHELL_MARK_AND, NULL);
  else if (separator == '|' && skip (lexer, "|"))
    report_mark (lexer, INF_SHELL_MARK_OR, NULL);

  /* In `case`, a pattern ends at ")", and the next one starts after ";;". */
  if (separator == ')' && list->is_pattern)
    report_mark (lexer, INF_SHELL_MARK_PATTERN, NULL);
  if (separator == ')')
    list->is_pattern = FALSE;
  else if (separator == ';' && !list->is_pattern)
    list->is_pattern = skip (lexer, ";");
}

/* Advances past one piece of text that has no meaning here. Returns whether there was one. */
static gboolean
skip_blank (Lexer *lexer, const List *list)
{
  static const char *const blanks[] = { " ", "\t", "\r", "\\\n", "<<<" };

  for (gsize i = 0; i < G_N_ELEMENTS (blanks); i++)
    if (skip (lexer, blanks[i]))
      return TRUE;
  /* A pattern of `case` may start with a bracket. */
  return list->is_pattern && skip (lexer, "(");
}

static void
read_subshell (Lexer *lexer)
{
  report_mark (lexer, INF_SHELL_MARK_SUBSHELL, NULL);
  read_list (lexer, ')', FALSE);
  report_mark (lexer, INF_SHELL_MARK_SUBSHELL_END, NULL);
}

static void
read_token (Lexer *lexer, List *list)
{
  /* A bracket after one of these has the elements of an array, or of a pattern such as @(a|b). */
  gboolean may_start_data = lexer->at > lexer->start && is_one_of (lexer->at[-1], "=@!?*+");

  if (skip_blank (lexer, list))
    return;
  if (list->is_test && is_one_of (*lexer->at, "&|()"))
    lexer->at++;
  else if (*lexer->at == '#')
    read_comment (lexer);
  else if (skip (lexer, "<<"))
    read_delimiter (lexer, list->end);
  else if (skip (lexer, "(("))
    read_arithmetic (lexer);
  else if (may_start_data && skip (lexer, "("))
    read_list (lexer, ')', TRUE);
  /* A script may source the output of these commands, so they don't count as a subshell's. */
  else if (lexer->at > lexer->start && lexer->at[-1] == '<' && skip (lexer, "("))
    read_list (lexer, ')', FALSE);
  else if (skip (lexer, "()") || skip (lexer, "( )"))
    end_function_header (lexer, list->words);
  else if (skip (lexer, "("))
    read_subshell (lexer);
  else if (is_at_separator (lexer))
    read_separator (lexer, list);
  else
    add_word (lexer, list);
}

static gboolean
is_at_list_end (const Lexer *lexer, const List *list)
{
  if (*lexer->at == '\0')
    return TRUE;
  if (list->is_pattern || (list->is_test && list->end == ')'))
    return FALSE;
  return *lexer->at == list->end;
}

/* Reads commands up to and including the character @end. For @is_data, see #List. */
static void
read_list (Lexer *lexer, char end, gboolean is_data)
{
  g_autoptr (GArray) words = g_array_new (FALSE, FALSE, sizeof (InfShellWord));
  List list = { .words = words, .end = end, .is_data = is_data };

  g_array_set_clear_func (words, word_clear);
  lexer->nesting++;
  /* An untrusted script must not exhaust the stack, so the rest of it is skipped. */
  if (lexer->nesting > MAX_NESTING)
    lexer->at += strlen (lexer->at);
  while (!is_at_list_end (lexer, &list))
    read_token (lexer, &list);
  end_command (lexer, &list);
  skip_closing (lexer);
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
  Lexer lexer = {
    .start = script, .at = script, .funcs = funcs, .user_data = user_data, .delimiters = delimiters
  };

  read_list (&lexer, '\0', FALSE);
}

static void
ignore_mark (InfShellMark mark, const char *text, gpointer user_data)
{
}

/* Returns: the length of the expansion with brackets or backquotes that starts @text, or 0 */
gsize
inf_shell_measure_expansion (const char *text)
{
  static const InfShellFuncs funcs = { .mark = ignore_mark };
  g_autoptr (GPtrArray) delimiters = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GString) expansion = g_string_new (NULL);
  Lexer lexer = { .start = text, .at = text, .funcs = &funcs, .delimiters = delimiters };

  read_expansion (&lexer, expansion);
  return expansion->len;
}
