#pragma once

/* Finds the directives in a job script, and the options in the words of a directive or a Slurm
 * command. The static infinity-step uses this file too, so it must not use GLib. */

#include <stdbool.h>
#include <stddef.h>

typedef enum
{
  INF_SLURM_FLAG,
  INF_SLURM_VALUE,          /* attached, or in the next word */
  INF_SLURM_OPTIONAL_VALUE, /* only attached, as in --nice=5 or -K1 */
} InfSlurmSyntax;

/* How an option is written. It is the first member of the rows of a table of options. */
typedef struct
{
  const char *name; /* without dashes */
  char letter;      /* 0 if it has none */
  InfSlurmSyntax syntax;
  const char *alias; /* a second name, or NULL */
} InfSlurmSpelling;

typedef enum
{
  INF_SLURM_WORD_OPTION,
  INF_SLURM_WORD_END,     /* the next word is not an option, or there is none */
  INF_SLURM_WORD_UNKNOWN, /* or an ambiguous abbreviation */
  INF_SLURM_WORD_LACKS_VALUE,
  INF_SLURM_WORD_UNWANTED_VALUE,
} InfSlurmWordResult;

/* A position in a NULL-terminated list of words. The caller sets the first two members. */
typedef struct
{
  const InfSlurmSpelling *const *known; /* NULL-terminated */
  char **next;                          /* the words that have not been read */
  const char *letters;                  /* the unread part of a group such as -Ov, or NULL */

  /* These describe the option that was read last. */
  const char *word;
  const InfSlurmSpelling *option;
  const char *value; /* NULL if it has none */
} InfSlurmWords;

InfSlurmWordResult inf_slurm_words_read_option (InfSlurmWords *words);

typedef enum
{
  INF_DIRECTIVE_END,
  INF_DIRECTIVE_SBATCH,
  INF_DIRECTIVE_INFINITY,
  INF_DIRECTIVE_LATE,       /* either kind after the first command, where Slurm ignores it */
  INF_DIRECTIVE_UNRUNNABLE, /* any line that a shell would misread, as with a carriage return */
  INF_DIRECTIVE_LOOK_ALIKE, /* it would be a directive, but for a character such as a pasted dash */
} InfDirectiveKind;

/* A position in a job script. The caller sets the first member. */
typedef struct
{
  const char *rest; /* NULL after the last line */
  bool has_seen_command;
  /* The first look-alike that makes a command of a line before the first real one, or NULL. */
  const char *false_command;
  unsigned false_command_line_number;

  /* These describe the line that was read last. */
  const char *line;
  size_t length;
  unsigned line_number;
  char problem[200]; /* for the last two kinds */
} InfDirectiveLines;

#define INF_DIRECTIVE_QUOTE_TEXT "a quote is not closed"

const char *inf_script_check_first_line (const char *text);
InfDirectiveKind inf_directive_lines_next (InfDirectiveLines *lines);
char **inf_directive_lines_split (const InfDirectiveLines *lines);
