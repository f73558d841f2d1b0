#include "common/inf-slurm-words.h"

#include <stdlib.h>
#include <string.h>

/* The syntax is that of sbatch(1) in Slurm 24.05. */

static const InfSlurmSpelling *
find_by_letter (const InfSlurmSpelling *const *known, char letter)
{
  for (; *known; known++)
    if ((*known)->letter == letter)
      return *known;
  return NULL;
}

/* Returns whether @name starts with the first @length bytes of @written. */
static bool
is_abbreviation (const char *written, size_t length, const char *name)
{
  return name && strncmp (name, written, length) == 0;
}

static bool
is_full_name (const char *written, size_t length, const char *name)
{
  return is_abbreviation (written, length, name) && name[length] == '\0';
}

/* Like getopt_long(), this accepts an abbreviation that matches only one option. */
static const InfSlurmSpelling *
find_by_name (const InfSlurmSpelling *const *known, const char *written, size_t length)
{
  const InfSlurmSpelling *abbreviated = NULL;
  unsigned n_abbreviated = 0;

  for (; *known; known++)
    {
      const char *name = (*known)->name;
      const char *alias = (*known)->alias;

      if (is_full_name (written, length, name) || is_full_name (written, length, alias))
        return *known;
      if (is_abbreviation (written, length, name) || is_abbreviation (written, length, alias))
        {
          abbreviated = *known;
          n_abbreviated++;
        }
    }
  return n_abbreviated == 1 ? abbreviated : NULL;
}

/* @text: NAME or NAME=VALUE */
static void
read_long_option (InfSlurmWords *words, const char *text)
{
  size_t length = strcspn (text, "=");

  words->option = find_by_name (words->known, text, length);
  if (text[length] == '=')
    words->value = text + length + 1;
}

/* The text after a letter is further options if the letter is a flag, and otherwise its value. */
static void
read_letter (InfSlurmWords *words, const char *letters)
{
  const char *rest = letters + 1;

  words->option = find_by_letter (words->known, *letters);
  words->letters = NULL;
  if (!words->option || *rest == '\0')
    return;
  if (words->option->syntax == INF_SLURM_FLAG)
    words->letters = rest;
  else
    words->value = rest;
}

static bool
is_option (const char *word)
{
  return word && word[0] == '-' && strcmp (word, "-") != 0 && strcmp (word, "--") != 0;
}

/* Reads the next option and its value. It stops before "--", and leaves that to the caller. */
InfSlurmWordResult
inf_slurm_words_read_option (InfSlurmWords *words)
{
  words->value = NULL;
  if (words->letters)
    read_letter (words, words->letters);
  else if (is_option (*words->next))
    {
      words->word = *words->next;
      words->next++;
      if (words->word[1] == '-')
        read_long_option (words, words->word + 2);
      else
        read_letter (words, words->word + 1);
    }
  else
    return INF_SLURM_WORD_END;

  if (!words->option)
    return INF_SLURM_WORD_UNKNOWN;
  if (words->option->syntax == INF_SLURM_FLAG && words->value)
    return INF_SLURM_WORD_UNWANTED_VALUE;
  if (words->option->syntax == INF_SLURM_VALUE && !words->value)
    {
      if (!*words->next)
        return INF_SLURM_WORD_LACKS_VALUE;
      words->value = *words->next;
      words->next++;
    }
  return INF_SLURM_WORD_OPTION;
}

static bool
is_blank (char character)
{
  return character == ' ' || character == '\t';
}

static bool
starts_with_word (const char *line, const char *word)
{
  size_t length = strlen (word);

  return strncmp (line, word, length) == 0 && is_blank (line[length]);
}

static bool
is_command (const char *line)
{
  char first = line[strspn (line, " \t")];

  return first != '#' && first != '\n' && first != '\0';
}

static void
advance_line (InfDirectiveLines *lines)
{
  const char *end = strchrnul (lines->rest, '\n');

  lines->line = lines->rest;
  lines->length = (size_t)(end - lines->line);
  lines->line_number++;
  lines->rest = *end == '\n' ? end + 1 : NULL;
}

/* Advances to the next line that a reader of directives must know about. */
InfDirectiveKind
inf_directive_lines_next (InfDirectiveLines *lines)
{
  while (lines->rest)
    {
      advance_line (lines);
      bool is_sbatch = starts_with_word (lines->line, "#SBATCH");
      bool is_infinity = starts_with_word (lines->line, "#INFINITY");

      if (lines->length > 0 && lines->line[lines->length - 1] == '\r')
        return INF_DIRECTIVE_WINDOWS_LINE;
      if (is_command (lines->line))
        lines->has_seen_command = true;
      if (!is_sbatch && !is_infinity)
        continue;
      if (lines->has_seen_command)
        return INF_DIRECTIVE_LATE;
      return is_sbatch ? INF_DIRECTIVE_SBATCH : INF_DIRECTIVE_INFINITY;
    }
  return INF_DIRECTIVE_END;
}

/* Copies the word at @at to @word, without its quotes and backslashes. Returns the end of the word,
 * or NULL if a quote is still open at @end. */
static const char *
copy_word (const char *at, const char *end, char *word)
{
  char quote = '\0';

  for (; at < end; at++)
    {
      bool is_quoted = quote != '\0';

      if (!is_quoted && (is_blank (*at) || *at == '#'))
        break;
      if (*at == '\\' && at + 1 < end)
        {
          at++;
          *word++ = *at;
        }
      else if (is_quoted && *at == quote)
        quote = '\0';
      else if (!is_quoted && (*at == '"' || *at == '\''))
        quote = *at;
      else
        *word++ = *at;
    }
  *word = '\0';
  return quote == '\0' ? at : NULL;
}

/**
 * inf_directive_lines_split:
 * @lines: at a directive
 *
 * Splits the directive into words. Unlike in a shell, nothing is expanded, and a "#" starts a
 * comment even within a word.
 *
 * Returns: (transfer full) (nullable): the words after "#SBATCH" or "#INFINITY", in one allocation
 *   for free(); NULL if a quote is not closed
 */
char **
inf_directive_lines_split (const InfDirectiveLines *lines)
{
  const char *end = lines->line + lines->length;
  const char *at = lines->line + strcspn (lines->line, " \t");
  /* Each word follows a blank, so this leaves space for the final NULL. */
  size_t max_words = lines->length / 2 + 1;
  char **words = calloc (1, max_words * sizeof *words + lines->length + 1);

  if (!words)
    abort ();
  char *text = (char *)(words + max_words);
  for (char **word = words;; word++)
    {
      at += strspn (at, " \t");
      if (at == end || *at == '#')
        return words;
      at = copy_word (at, end, text);
      if (!at)
        {
          free (words);
          return NULL;
        }
      *word = text;
      text += strlen (text) + 1;
    }
}
