#include "grid/software/inf-missing.h"

#include "common/inf-slurm-options.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* Recognizes the messages with which shells, interpreters and the dynamic loader report missing
 * software. This is the only place where a decision depends on messages meant for people.
 *
 * The preloaded library does not see imports and the loader's searches. It sees missing commands,
 * but only a message shows that a job with status 0 could not do without one. */

/* A command, which a message may give with its standard directory. */
#define COMMAND "(?:(?:/usr)?/s?bin/)?([A-Za-z0-9_.+-]++)"
#define PROGRAM_PATH "([A-Za-z0-9_.+@/ -]+/bin/[A-Za-z0-9_.+-]++)"
#define SYSTEM_FILE "/(?:usr|lib|lib64)/[A-Za-z0-9_.+@/-]+"
#define OPEN_QUOTE "(?:['\"`]|\xe2\x80\x98)"
#define CLOSE_QUOTE "(?:['\"]|\xe2\x80\x99)"
#define SUBPROCESS_FRAME ", in _execute_child"

static const struct
{
  const char *id;
  const char *label;
} kinds[] = {
  [INF_MISSING_COMMAND] = { "command", "command" },
  [INF_MISSING_LIBRARY] = { "library", "library" },
  [INF_MISSING_PYTHON_MODULE] = { "python", "Python module" },
  [INF_MISSING_PERL_MODULE] = { "perl", "Perl module" },
  [INF_MISSING_COPY] = { "copy" },
  [INF_MISSING_PATH] = { "path", "program" },
  [INF_MISSING_FILE] = { "file", "file" },
};

/* The first match counts. Nearly every line is rejected by the keyword, which is much faster than
 * the pattern. */
static const struct
{
  InfMissingKind kind;
  gboolean is_error;
  const char *keyword;
  const char *pattern;
} messages[] = {
  { INF_MISSING_COMMAND, TRUE, "not found", ": " COMMAND ": command not found$" },
  { INF_MISSING_COMMAND, TRUE, "not found",
    ": (?:line )?\\d++: (?:exec: |eval: |[^:/]*+/[^:]*+: )?" COMMAND ": not found$" },
  { INF_MISSING_COMMAND, TRUE, "No such file",
    "(?:\\b(?:env|nice|xargs|find|execvp):|failed to run command|cannot run|Can't exec)"
    " " OPEN_QUOTE "?" COMMAND CLOSE_QUOTE "?: No such file" },
  { INF_MISSING_COMMAND, TRUE, "No such file",
    ": line \\d++: (?:/usr)?/s?bin/([A-Za-z0-9_.+-]++): No such file" },
  { INF_MISSING_PATH, TRUE, "No such file",
    "(?:: |" OPEN_QUOTE ")" PROGRAM_PATH CLOSE_QUOTE "?: No such file" },
  { INF_MISSING_PATH, TRUE, "not found", ": " PROGRAM_PATH ": not found$" },
  { INF_MISSING_LIBRARY, TRUE, "cannot open shared",
    "error while loading shared libraries: ([A-Za-z0-9_.+-]++): cannot open shared" },
  { INF_MISSING_LIBRARY, FALSE, "cannot open shared",
    "(?:^|[ '\"(])([A-Za-z0-9_.+-]++): cannot open shared object file" },
  { INF_MISSING_PYTHON_MODULE, TRUE, "No module named",
    "(?:^ModuleNotFoundError|python[\\d.]*+): No module named '?([A-Za-z0-9_.]++)" },
  { INF_MISSING_PYTHON_MODULE, FALSE, "No module named", "No module named '([A-Za-z0-9_.]++)'" },
  { INF_MISSING_PERL_MODULE, TRUE, "in @INC",
    "Can't locate ([A-Za-z_][A-Za-z0-9_/]*+)\\.pm in @INC" },
  { INF_MISSING_COPY, TRUE, "-device link", "[Cc]ross-(device) link" },
};

static gboolean
has_phrase (const char *text, gsize size_bytes, const char *const *phrases)
{
  for (; *phrases; phrases++)
    if (memmem (text, size_bytes, *phrases, strlen (*phrases)))
      return TRUE;
  return FALSE;
}

/* Recognizes the messages of getaddrinfo(), of curl and wget, and of tools in offline mode. */
static gboolean
has_failed_lookup (const char *text, gsize size_bytes)
{
  static const char *const phrases[]
      = { "failure in name resolution", "Name or service not known", " resolve host", NULL };

  return has_phrase (text, size_bytes, phrases)
         || has_phrase (text, size_bytes, inf_tools_get (INF_TOOL_OFFLINE_MESSAGES));
}

static gboolean
is_valid (InfMissingKind kind, const char *name)
{
  gsize length = strspn (name, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "_.+-:");

  if (strlen (name) > INF_MISSING_MAX_NAME_BYTES)
    return FALSE;
  if (kind == INF_MISSING_PATH)
    return g_regex_match_simple ("^" PROGRAM_PATH "\\z", name, G_REGEX_RAW, 0);
  if (kind == INF_MISSING_FILE)
    return g_regex_match_simple ("^" SYSTEM_FILE "\\z", name, G_REGEX_RAW, 0)
           && !strstr (name, "..");
  return length > 0 && !name[length] && (g_ascii_isalnum (*name) || *name == '_')
         && !strstr (name, "..") && (kind != INF_MISSING_LIBRARY || strstr (name, ".so"));
}

/**
 * inf_missing_from_text:
 * @text: untrusted; an item from inf_missing_messages_list(), such as "python numpy"
 *
 * Returns: whether @text is valid
 */
gboolean
inf_missing_from_text (const char *text, InfMissing *ret_missing)
{
  for (InfMissingKind kind = 0; kind < G_N_ELEMENTS (kinds); kind++)
    {
      gsize length = strlen (kinds[kind].id);

      if (g_str_has_prefix (text, kinds[kind].id) && text[length] == ' '
          && is_valid (kind, text + length + 1))
        {
          ret_missing->kind = kind;
          g_strlcpy (ret_missing->name, text + length + 1, sizeof ret_missing->name);
          return TRUE;
        }
    }
  return FALSE;
}

/* Returns: (transfer full) (nullable): the item for inf_missing_from_text(); NULL if @name is not
 *   valid for @kind */
char *
inf_missing_to_text (InfMissingKind kind, const char *name)
{
  return is_valid (kind, name) ? g_strconcat (kinds[kind].id, " ", name, NULL) : NULL;
}

/* Returns: (transfer full): a phrase such as "Python module 'numpy'" */
char *
inf_missing_describe (const InfMissing *missing)
{
  if (missing->kind == INF_MISSING_COPY)
    return g_strdup ("support for renaming input folders (on a copy of the inputs)");
  return g_strdup_printf ("%s '%s'", kinds[missing->kind].label, missing->name);
}

/* Returns: the subject of a message about @missing, from which it borrows */
InfCause
inf_missing_to_cause (const InfMissing *missing)
{
  static const InfCauseCode codes[] = {
    [INF_MISSING_COMMAND] = INF_CAUSE_A_COMMAND,
    [INF_MISSING_LIBRARY] = INF_CAUSE_A_LIBRARY,
    [INF_MISSING_PYTHON_MODULE] = INF_CAUSE_A_PYTHON_MODULE,
    [INF_MISSING_PERL_MODULE] = INF_CAUSE_A_PERL_MODULE,
    [INF_MISSING_FILE] = INF_CAUSE_A_FILE,
  };

  return (InfCause){ codes[missing->kind] ?: INF_CAUSE_A_FILE, .other = missing->name };
}

static void
add_report (InfMissingMessages *reports, InfMissingKind kind, const char *name, gboolean is_error)
{
  for (guint i = 0; i < reports->n_items; i++)
    if (reports->items[i].kind == kind && g_str_equal (reports->items[i].name, name))
      {
        reports->is_error[i] |= is_error;
        return;
      }
  /* Warnings leave space for the error that usually follows them. */
  if (!is_valid (kind, name) || reports->n_items >= INF_MISSING_MAX_MESSAGES / (is_error ? 1u : 2u))
    return;

  InfMissing *missing = &reports->items[reports->n_items];
  missing->kind = kind;
  g_strlcpy (missing->name, name, sizeof missing->name);
  reports->is_error[reports->n_items++] = is_error;
}

static char *
match_message (gsize index, const char *line)
{
  static GRegex *regexes[G_N_ELEMENTS (messages)];
  g_autoptr (GMatchInfo) match = NULL;

  if (g_once_init_enter (&regexes[index]))
    g_once_init_leave (&regexes[index],
                       g_regex_new (messages[index].pattern, G_REGEX_RAW, 0, NULL));
  return g_regex_match (regexes[index], line, 0, &match) ? g_match_info_fetch (match, 1) : NULL;
}

/* Python raises the same exception for a missing data file, so the traceback has to show that it
 * was starting a process. */
static gboolean
read_python_traceback (InfMissingMessages *reports, const char *line)
{
  static const char exception[] = "FileNotFoundError: [Errno 2] No such file or directory: ";

  if (strstr (line, SUBPROCESS_FRAME))
    reports->is_in_subprocess_traceback = TRUE;
  else if (reports->is_in_subprocess_traceback && g_str_has_prefix (line, exception)
           && strchr (line, '\''))
    {
      const char *start = strchr (line, '\'') + 1; /* it may follow "PosixPath(" */

      if (g_str_has_prefix (start, "/usr/bin/"))
        start += strlen ("/usr/bin/");
      g_autofree char *name = g_strndup (start, strcspn (start, "'"));
      add_report (reports, strchr (name, '/') ? INF_MISSING_PATH : INF_MISSING_COMMAND, name, TRUE);
      reports->is_in_subprocess_traceback = FALSE;
      return TRUE;
    }
  return FALSE;
}

/* Returns FALSE if inf_missing_messages_add_line() would ignore every line of @text. */
gboolean
inf_missing_has_keyword (const char *text, gsize size_bytes)
{
  for (gsize i = 0; i < G_N_ELEMENTS (messages); i++)
    if ((i == 0 || !g_str_equal (messages[i].keyword, messages[i - 1].keyword))
        && memmem (text, size_bytes, messages[i].keyword, strlen (messages[i].keyword)))
      return TRUE;
  return memmem (text, size_bytes, SUBPROCESS_FRAME, strlen (SUBPROCESS_FRAME))
         || memmem (text, size_bytes, INF_SLURM_NEEDS_WORKFLOW_TEXT,
                    strlen (INF_SLURM_NEEDS_WORKFLOW_TEXT))
         || has_failed_lookup (text, size_bytes);
}

/**
 * inf_missing_messages_add_line:
 * @line: an untrusted line of a job's output, without its newline
 *
 * Returns: whether @line reports missing software
 */
gboolean
inf_missing_messages_add_line (InfMissingMessages *reports, const char *line)
{
  gboolean is_report = read_python_traceback (reports, line);

  reports->needs_internet |= has_failed_lookup (line, strlen (line));
  reports->needs_workflow |= strstr (line, INF_SLURM_NEEDS_WORKFLOW_TEXT) != NULL;
  for (gsize i = 0; i < G_N_ELEMENTS (messages); i++)
    {
      g_autofree char *found = strstr (line, messages[i].keyword) ? match_message (i, line) : NULL;

      if (!found)
        continue;
      g_autoptr (GString) name = g_string_new (found);
      if (messages[i].kind == INF_MISSING_PERL_MODULE)
        g_string_replace (name, "/", "::", 0);
      add_report (reports, messages[i].kind, name->str, messages[i].is_error);
      return TRUE;
    }
  return is_report;
}

/**
 * inf_missing_messages_list:
 * @only_errors: whether to leave out messages that programs also print about optional features
 *
 * Returns: (transfer full): up to %INF_MISSING_MAX_MESSAGES items for inf_missing_from_text()
 */
char **
inf_missing_messages_list (const InfMissingMessages *reports, gboolean only_errors)
{
  char **texts = g_new0 (char *, reports->n_items + 1), **next = texts;

  for (guint i = 0; i < reports->n_items; i++)
    if (reports->is_error[i] || !only_errors)
      *next++ = inf_missing_to_text (reports->items[i].kind, reports->items[i].name);
  return texts;
}
