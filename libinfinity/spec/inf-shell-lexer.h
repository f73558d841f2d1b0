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

/**
 * InfShellFuncs:
 * @command: called for each simple command, which has at least one word. Reserved words such as
 *   "then" and redirections are among the words
 * @comment: called for each comment that starts a line, including its "#"
 * @function: (nullable): called for each definition of the form `name ()`
 * @array: (nullable): called for each line of elements in `name=(…)`
 * @skipped: (nullable): called for text in which a shell would substitute commands, but the lexer
 *   doesn't: `${…}`, arithmetic, and each line of a here-document
 * @subshell: (nullable): called before and after the commands in brackets or backquotes
 */
typedef struct
{
  void (*command) (const InfShellWord *words, guint n_words, gpointer user_data);
  void (*comment) (const char *line, gpointer user_data);
  void (*function) (const char *name, gpointer user_data);
  void (*array) (const InfShellWord *words, guint n_words, gpointer user_data);
  void (*skipped) (const char *text, gpointer user_data);
  void (*subshell) (gboolean is_start, gpointer user_data);
} InfShellFuncs;

void inf_shell_lex (const char *script, const InfShellFuncs *funcs, gpointer user_data);
