#pragma once

#include "grid/detect/script/inf-shell-variables.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfShell:
 *
 * Evaluates shell scripts as far as their text and the job's variables allow, and reports each
 * command that may run. It does no I/O, and its time is limited.
 */
typedef struct _InfShell InfShell;

typedef enum
{
  INF_SHELL_PROGRAM,  /* or any other command that the evaluator does not carry out */
  INF_SHELL_FUNCTION, /* a call; the function's commands are reported next */
  INF_SHELL_BUILTIN,  /* such as `cd` or `export`, or only assignments */
  INF_SHELL_WORDS,    /* no command, but the list of a `for`, an array or a here-document */
} InfShellCommandKind;

/**
 * InfShellCommand:
 * @words: the assignments, followed by @argv
 * @argv: points into @words, and may be empty
 * @files: the targets of its redirections
 * @computed: those of @words and @files that have a variable after their start
 * @patterns: those of @words and @files that a shell would match with files, if they are known
 * @input: (nullable): the one of @files after "<"
 * @dir: its absolute working directory, unless that is not known
 * @file: (nullable): the script that contains it; %NULL for the job's command line
 * @is_conditional: whether the job may never run it
 * @is_alternative: whether the job may run it with other values instead
 * @is_exact: whether it has no other form, and no condition or unread code can affect its variables
 * @has_literal_name: whether the script spells out the first word of @argv
 * @is_repeated: whether it was reported with the same words already, in a loop or another folder
 *
 * A part of a word that is not known stays as it was written, with its "$". A command whose
 * variables have several values is reported once for each combination.
 */
typedef struct
{
  InfShellCommandKind kind;
  char **words;
  char **argv;
  char **files;
  char **computed;
  char **patterns;
  const char *input;
  const char *dir;
  const char *file;
  bool is_conditional;
  bool is_alternative;
  bool is_exact;
  bool has_literal_name;
  bool is_repeated;
} InfShellCommand;

/**
 * InfShellFilter:
 * @command: may call any function of the shell
 * @refine: (nullable): may change an expanded word that is not fully known
 */
typedef struct
{
  void (*command) (InfShell *shell, const InfShellCommand *command, gpointer user_data);
  void (*refine) (GString *word, gpointer user_data);
} InfShellFilter;

InfShell *inf_shell_new (const InfJobSpec *spec, char **env, const char *dir,
                         const InfShellFilter *filter, gpointer user_data);
void inf_shell_free (InfShell *self);

void inf_shell_run (InfShell *self, const char *path, const char *code, char **args,
                    char **assignments);
void inf_shell_source (InfShell *self, const char *path, const char *code, char **args);
void inf_shell_skip_code (InfShell *self);
void inf_shell_keep_variables (InfShell *self);
void inf_shell_print (InfShell *self, const char *text);

InfShellVariables *inf_shell_get_variables (InfShell *self);
char **inf_shell_dup_args (InfShell *self);
bool inf_shell_has_function (const InfShell *self, const char *name);
bool inf_shell_has_skipped_code (const InfShell *self);
bool inf_shell_is_incomplete (const InfShell *self);

bool inf_shell_word_is_known (const char *word);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfShell, inf_shell_free)
