#pragma once

#include <glib.h>

/**
 * InfShellWord:
 * @text: the word with its quotes removed; expansions such as $HOME are left as they are
 * @source: the word exactly as written in the script
 * @is_conditional: whether it is in a branch of `if` or `case`, or follows `[ … ] &&`
 */
typedef struct
{
  char *text;
  char *source;
  gboolean is_conditional;
} InfShellWord;

/* What the lexer reports besides commands and comments. */
typedef enum
{
  INF_SHELL_MARK_FUNCTION, /* the text is its name. Its body comes next */
  INF_SHELL_MARK_SUBSHELL,
  INF_SHELL_MARK_SUBSHELL_END,
  INF_SHELL_MARK_AND,
  INF_SHELL_MARK_OR,
  INF_SHELL_MARK_PATTERN,    /* of `case`; the commands of its branch come next */
  INF_SHELL_MARK_ELEMENT,    /* the text is the source of a word in `name=(…)` */
  INF_SHELL_MARK_ARITHMETIC, /* the text is that in `((…))` */
  INF_SHELL_MARK_DOCUMENT,   /* the text is a here-document */
  INF_SHELL_MARK_QUOTED_DOCUMENT,
} InfShellMark;

/**
 * InfShellFuncs:
 * @command: called for each simple command, which has at least one word. Redirections are among the
 *   words. A reserved word that can precede a command, such as "then", is a command of its own
 * @comment: called for each comment that starts a line, including its "#"
 * @mark: (nullable): called for the script's structure. With it, the commands in substitutions are
 *   not reported, because their result matters only to the word that contains them
 */
typedef struct
{
  void (*command) (const InfShellWord *words, guint n_words, gpointer user_data);
  void (*comment) (const char *line, gpointer user_data);
  void (*mark) (InfShellMark mark, const char *text, gpointer user_data);
} InfShellFuncs;

void inf_shell_lex (const char *script, const InfShellFuncs *funcs, gpointer user_data);
gsize inf_shell_measure_expansion (const char *text);
