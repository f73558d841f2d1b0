#include "common/inf-slurm-words.h"

#include "common/inf-look-alike.h"
#include "common/inf-plain-text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The syntax is that of sbatch(1) in Slurm 24.05. */

#define WINDOWS_TEXT "has Windows line endings; convert it with dos2unix"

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

/* Returns: (nullable): why neither the kernel nor a shell can run the script that starts with
 *   @text, as the rest of a sentence about it */
const char *
inf_script_check_first_line (const char *text)
{
  size_t mark_bytes = inf_plain_text_measure_mark (text, strnlen (text, 3));
  const char *end = text + strcspn (text, "\r\n");

  if (mark_bytes == INF_PLAIN_TEXT_UTF16_MARK_BYTES)
    return "is saved as UTF-16; convert it with dos2unix -r";
  if (mark_bytes > 0)
    return "starts with a byte order mark; remove that with dos2unix -r";
  if (*end != '\r')
    return NULL;
  return end[1] == '\n' ? WINDOWS_TEXT : "has old Mac line endings; convert it with mac2unix";
}

/* Returns whether @line reads as @marker, a blank and a dash. A byte that is not UTF-8 may be
 * either of those two. */
static bool
looks_like_directive (const char *line, const char *marker)
{
  bool has_blank = false;

  for (InfLookAlike c;; line += c.size_bytes)
    {
      c = inf_look_alike_read (line);
      bool is_invalid = c.ascii == INF_LOOK_ALIKE_INVALID;
      bool is_false_indent = *marker == '#' && c.ascii == ' ' && c.code >= 0x80;

      if (c.ascii == INF_LOOK_ALIKE_INVISIBLE || is_false_indent)
        continue;
      if (*marker && c.ascii != *marker)
        return false;
      if (*marker)
        marker++;
      else if (has_blank && (c.ascii == '-' || is_invalid))
        return true;
      else if (is_blank (c.ascii) || is_invalid)
        has_blank = true;
      else
        return false;
    }
}

/* Returns: (nullable): the first look-alike in the syntax of the directive @line. Values may have
 *   any visible character, and quoted ones any at all */
static const char *
find_look_alike (const char *line)
{
  const char *word = line;
  bool is_in_value = false;
  char quote = '\0';
  InfLookAlike c;

  for (const char *at = line; *at && *at != '\n'; at += c.size_bytes)
    {
      c = inf_look_alike_read (at);
      bool is_unseen = c.ascii == ' ' || c.ascii == INF_LOOK_ALIKE_INVISIBLE;
      bool is_in_name = !is_in_value && (*word == '-' || at == word);
      bool may_be_dash = c.ascii == '-' || c.ascii == INF_LOOK_ALIKE_INVALID;
      bool opens_quote = (c.ascii == '"' || c.ascii == '\'') && (at == word || at[-1] == '=');
      bool is_syntax = word == line || is_unseen || opens_quote || (is_in_name && may_be_dash);

      if (quote)
        quote = *at == quote ? '\0' : quote;
      else if (c.code >= 0x80 && is_syntax)
        return at;
      else if (*at == '#' && at > line)
        return NULL;
      else if (*at == '"' || *at == '\'')
        quote = *at;
      else if (*at == '=')
        is_in_value = true;
      else if (is_blank (*at))
        {
          word = at + 1;
          is_in_value = false;
        }
    }
  return NULL;
}

/* Returns: (nullable): the look-alike that makes the command @line of an empty line or a comment */
static const char *
find_false_command (const char *line)
{
  const char *first = line + strspn (line, " \t");
  InfLookAlike c;

  for (const char *at = first;; at += c.size_bytes)
    {
      c = inf_look_alike_read (at);
      if (!is_blank (c.ascii) && c.ascii != INF_LOOK_ALIKE_INVISIBLE)
        return c.ascii == '#' || c.ascii == '\n' || c.ascii == '\0' ? first : NULL;
    }
}

static InfDirectiveKind
report_look_alike (InfDirectiveLines *lines, const char *at, unsigned line_number)
{
  InfLookAlike c = inf_look_alike_read (at);
  char *text = lines->problem;
  size_t size_bytes = sizeof lines->problem;

  if (c.ascii == INF_LOOK_ALIKE_INVALID)
    snprintf (text, size_bytes, "line %u has the byte 0x%02X, which is not UTF-8; retype the line",
              line_number, c.code);
  else if (c.ascii == INF_LOOK_ALIKE_INVISIBLE)
    snprintf (text, size_bytes, "line %u has the invisible character U+%04X; retype the line",
              line_number, c.code);
  else
    snprintf (text, size_bytes,
              "line %u has the character U+%04X, which only looks like '%c'; retype the line",
              line_number, c.code, c.ascii);
  return INF_DIRECTIVE_LOOK_ALIKE;
}

/* Returns: (nullable): as for inf_script_check_first_line(), for the current line */
static const char *
check_line (const InfDirectiveLines *lines)
{
  if (lines->line_number == 1)
    return inf_script_check_first_line (lines->line);
  return lines->length > 0 && lines->line[lines->length - 1] == '\r' ? WINDOWS_TEXT : NULL;
}

/* Advances to the next line that a reader of directives must know about. */
InfDirectiveKind
inf_directive_lines_next (InfDirectiveLines *lines)
{
  while (lines->rest)
    {
      advance_line (lines);
      const char *line = lines->line;
      const char *problem = check_line (lines);
      bool is_sbatch = starts_with_word (line, "#SBATCH");
      bool is_directive = is_sbatch || starts_with_word (line, "#INFINITY");

      if (problem)
        {
          snprintf (lines->problem, sizeof lines->problem, "the script %s", problem);
          return INF_DIRECTIVE_UNRUNNABLE;
        }
      if (lines->has_seen_command && is_directive)
        return INF_DIRECTIVE_LATE;
      if (lines->has_seen_command)
        continue;

      bool is_meant
          = looks_like_directive (line, "#SBATCH") || looks_like_directive (line, "#INFINITY");
      const char *look_alike = is_meant ? find_look_alike (line) : NULL;
      if (is_meant && lines->false_command)
        return report_look_alike (lines, lines->false_command, lines->false_command_line_number);
      if (look_alike)
        return report_look_alike (lines, look_alike, lines->line_number);
      if (is_directive)
        return is_sbatch ? INF_DIRECTIVE_SBATCH : INF_DIRECTIVE_INFINITY;
      if (!is_command (line))
        continue;
      const char *false_command = find_false_command (line);
      lines->has_seen_command = !false_command;
      if (false_command && !lines->false_command)
        {
          lines->false_command = false_command;
          lines->false_command_line_number = lines->line_number;
        }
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
