#include "grid/submit/inputs/inf-variable-choice.h"

#include "common/inf-fd.h"
#include "common/inf-parallel.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/views/inf-plan-view.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Decides about the variables in a new job's `withheld-env`, in three steps:
 *
 *   1. apply: those that the user has chosen to send join the job, and those that are left out
 *      leave it. All other values are erased, so nothing later can store or show them.
 *      "NAME=" remains, or "NAME" if it may be a secret;
 *   2. offer: each that the job's code reads becomes an offer, or a warning if it has no value;
 *   3. end: the names are erased too, so a release or a retry never asks.
 *
 * A host may have written the code. So a name there leads to a question, and never sends a value.
 */

#define MAX_FILES 5000
#define MAX_FILE_BYTES (8 << 20)
#define MAX_TOTAL_BYTES (64 << 20)
#define TIMEOUT_US (5 * G_TIME_SPAN_SECOND)
/* Only this much of a line is examined on each side of a name. */
#define MAX_CONTEXT_BYTES 256

static gboolean
is_listed (char **names, const char *name)
{
  return g_strv_contains ((const char *const *)names, name);
}

static char *
dup_name (const char *entry)
{
  return g_strndup (entry, strcspn (entry, "="));
}

/* Step 1. Call this before anything else reads the job's variables. Blocks. */
void
inf_variable_choice_apply (InfJobSpec *spec, const char *state_dir)
{
  g_autoptr (InfApprovals) approvals
      = inf_approvals_load (state_dir, inf_job_spec_get_answers_owner (spec));
  g_autoptr (GStrvBuilder) remaining = g_strv_builder_new ();

  for (char **name = approvals->left_out; *name; name++)
    if (!g_path_is_absolute (*name) && !strchr (*name, '='))
      spec->software_env = g_environ_unsetenv (spec->software_env, *name);
  for (char **entry = spec->withheld_env; *entry; entry++)
    {
      g_autofree char *name = dup_name (*entry);
      g_autofree char *erased = g_strconcat (name, "=", NULL);
      const char *equals = strchr (*entry, '=');
      gboolean may_be_sent = equals && inf_job_spec_may_ask (spec);

      if (!inf_environment_is_variable (erased))
        continue;
      if (may_be_sent && is_listed (approvals->sent, name)
          && !is_listed (approvals->left_out, name))
        spec->software_env = g_environ_setenv (spec->software_env, name, equals + 1, TRUE);
      g_strv_builder_add (remaining, may_be_sent ? erased : name);
    }
  inf_set_strv (&spec->withheld_env, g_strv_builder_end (remaining));
}

typedef struct
{
  char *name;
  gboolean has_value;
  char *source; /* the first file that reads it, "" for an argument, or NULL */
} Variable;

typedef struct
{
  GArray *variables;
  guint n_left; /* of those, without a source */
  guint n_files;
  gsize size_bytes;
  gint64 deadline_us;
} Search;

static void
variable_clear (gpointer data)
{
  Variable *variable = data;

  g_free (variable->name);
  g_free (variable->source);
}

static gboolean
is_over (const Search *search)
{
  return search->n_left == 0 || search->n_files >= MAX_FILES
         || search->size_bytes >= MAX_TOTAL_BYTES || g_get_monotonic_time () > search->deadline_us;
}

static gboolean
is_word_character (char c)
{
  return g_ascii_isalnum (c) || c == '_';
}

/* Returns: whether the text from @start to @end ends in the lowercase @suffix, in any case */
static gboolean
ends_in (const char *start, const char *end, const char *suffix)
{
  gsize length = strlen (suffix);

  return (gsize)(end - start) >= length && g_ascii_strncasecmp (end - length, suffix, length) == 0;
}

typedef enum
{
  USE_NONE,
  USE_ASSIGNMENT, /* NAME=1 */
  USE_EXPANSION,  /* $NAME, which may be the script's own variable */
  USE_LOOKUP,     /* getenv ("NAME") */
} Use;

/* @word: an occurrence of @name in @text, which is followed by a NUL */
static Use
classify_use (const char *text, const char *word, const char *name)
{
  static const char *const expansions[] = { "$", "${", "$(", "${#", "${!" };
  static const char *const lookups[] = { "env.", "env:", "env(", "env{", "getenv " };
  const char *after = word + strlen (name);
  char before = word > text ? word[-1] : '\n';

  if (is_word_character (before) || is_word_character (*after))
    return USE_NONE;
  /* A string in a compiled program. */
  if (before == '\0' && *after == '\0')
    return USE_LOOKUP;
  const char *line = word - MIN (word - text, MAX_CONTEXT_BYTES);
  const char *newline = memrchr (line, '\n', (gsize)(word - line));
  if (newline)
    line = newline + 1;
  if (ends_in (line, line + MIN (word - line, 2), "# ") || memmem (line, word - line, " # ", 3))
    return USE_NONE;

  /* A notebook escapes its quotes. */
  if ((before == '"' || before == '\'') && (*after == before || *after == '\\'))
    return USE_LOOKUP;
  for (guint i = 0; i < G_N_ELEMENTS (lookups); i++)
    if (ends_in (line, word, lookups[i]))
      return USE_LOOKUP;
  for (guint i = 0; i < G_N_ELEMENTS (expansions); i++)
    if (ends_in (line, word, expansions[i]))
      return USE_EXPANSION;

  /* "N=${N:-1}" does not count, because it uses the user's value. */
  g_autofree char *value = *after == '=' ? g_strndup (after, MAX_CONTEXT_BYTES) : NULL;
  if (value && !g_strstr_len (value, (gssize)strcspn (value, ";\n"), name))
    return USE_ASSIGNMENT;
  return ends_in (line, word, "for ") ? USE_ASSIGNMENT : USE_NONE;
}

/* @text: untrusted. It may contain NULs, and is followed by one */
static gboolean
reads_variable (const char *text, gsize size_bytes, const char *name)
{
  const char *end = text + size_bytes;
  gsize length = strlen (name);
  gboolean is_assigned = FALSE;

  for (const char *word = memmem (text, size_bytes, name, length); word;
       word = memmem (word + length, (gsize)(end - word) - length, name, length))
    {
      Use use = classify_use (text, word, name);

      if (use == USE_LOOKUP || (use == USE_EXPANSION && !is_assigned))
        return TRUE;
      is_assigned |= use == USE_ASSIGNMENT;
    }
  return FALSE;
}

static void
search_text (Search *search, const char *text, gsize size_bytes, const char *source)
{
  for (guint i = 0; i < search->variables->len && !is_over (search); i++)
    {
      Variable *variable = &g_array_index (search->variables, Variable, i);

      if (variable->source || !reads_variable (text, size_bytes, variable->name))
        continue;
      variable->source = g_utf8_make_valid (source, -1);
      search->n_left--;
    }
}

static void
search_arguments (Search *search, char **args)
{
  for (; *args; args++)
    search_text (search, *args, strlen (*args), "");
}

/* The snapshot reports a file that cannot be read. */
static void
search_file (Search *search, const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0 || !S_ISREG (info.st_mode))
    return;
  gsize max_bytes = MIN (info.st_size, MAX_FILE_BYTES);
  g_autofree char *text = g_malloc (max_bytes + 1);
  gssize n_read = read (fd, text, max_bytes);
  if (n_read < 0)
    return;
  text[n_read] = '\0';
  search_text (search, text, (gsize)n_read, path);
  search->n_files++;
  search->size_bytes += (gsize)n_read;
}

static gboolean
is_code (gconstpointer item)
{
  const InfTreeEntry *file = item;

  if (file->kind != INF_ENTRY_FILE)
    return FALSE;
  /* On some file systems, all data is executable. */
  if (inf_tree_entry_is_executable (file) && !strchr (basename (file->path), '.'))
    return TRUE;
  return inf_tools_match (INF_TOOL_CODE, file->path)
         || inf_tools_match (INF_TOOL_SOURCES, file->path)
         || inf_tools_match (INF_TOOL_CONFIGURATIONS, file->path);
}

static guint
count_slashes (const char *path)
{
  guint n = 0;

  for (; *path; path++)
    n += *path == '/';
  return n;
}

static int
compare_depths (gconstpointer a, gconstpointer b)
{
  const char *one = *(const char *const *)a, *other = *(const char *const *)b;
  int difference = (int)count_slashes (one) - (int)count_slashes (other);

  return difference != 0 ? difference : strcmp (one, other);
}

/* The programs come first, and then the files nearest to the top, in case a limit is reached. */
static void
search_inputs (Search *search, const InfInputScan *scan)
{
  g_autoptr (GPtrArray) paths = g_ptr_array_new ();

  if (is_over (search))
    return;
  g_autoptr (InfTree) code = inf_parallel_filter (scan->files->files, is_code);
  for (guint i = 0; i < code->len; i++)
    g_ptr_array_add (paths, (char *)inf_tree_get (code, i)->path);
  g_ptr_array_sort (paths, compare_depths);
  for (guint i = 0; i < scan->program_paths->len; i++)
    g_ptr_array_insert (paths, (int)i, scan->program_paths->pdata[i]);

  for (guint i = 0; i < paths->len && !is_over (search); i++)
    {
      const char *source = g_hash_table_lookup (scan->sources, paths->pdata[i]);

      if (source)
        search_file (search, source);
    }
}

/* Returns: (transfer full) (element-type Variable): those that the job does not set itself */
static GArray *
list_variables (const InfJobSpec *spec, const InfSoftware *software)
{
  GArray *variables = g_array_new (FALSE, FALSE, sizeof (Variable));

  g_array_set_clear_func (variables, variable_clear);
  for (char **entry = spec->withheld_env; *entry; entry++)
    {
      g_autofree char *name = dup_name (*entry);
      gboolean is_activated = software && g_environ_getenv (software->activated_env, name);

      if (is_activated || g_environ_getenv (spec->env, name))
        continue;
      const Variable variable = { g_steal_pointer (&name), strchr (*entry, '=') != NULL };
      g_array_append_val (variables, variable);
    }
  return variables;
}

/**
 * inf_variable_choice_offer:
 * @findings: receives `unsent_variables`
 * @software: (nullable): the job's
 * @offers: (element-type InfOfferView): receives the offers, also those that have an answer
 *
 * Step 2. Reads only files that the job gets. Blocks.
 */
void
inf_variable_choice_offer (const InfJobSpec *spec, InfJobFindings *findings,
                           const InfInputScan *scan, const InfSoftware *software,
                           const InfApprovals *approvals, GPtrArray *offers)
{
  g_autoptr (GArray) variables = list_variables (spec, software);
  g_autoptr (GStrvBuilder) unsent = g_strv_builder_new ();
  Search search
      = { variables, variables->len, .deadline_us = g_get_monotonic_time () + TIMEOUT_US };

  /* A release keeps the warning of the submission. */
  if (variables->len == 0)
    return;
  search_arguments (&search, spec->args);
  for (guint i = 0; i < spec->commands->len; i++)
    search_arguments (&search, ((InfJobCommand *)spec->commands->pdata[i])->args);
  search_inputs (&search, scan);

  for (guint i = 0; i < variables->len; i++)
    {
      const Variable *variable = &g_array_index (variables, Variable, i);
      gboolean is_left_out = is_listed (approvals->left_out, variable->name);
      /* An answer that came after step 1 has sent nothing, so it does not count. */
      gboolean is_sent = g_environ_getenv (spec->software_env, variable->name) != NULL;
      const InfOfferView offer
          = { variable->name, INF_OFFER_VARIABLE, variable->source,
              .is_approved = is_sent || is_left_out, .is_left_out = is_left_out && !is_sent };

      if (!variable->source)
        continue;
      if (variable->has_value)
        inf_record_list_add (offers, &inf_offer_view_type, &offer);
      else if (!is_left_out)
        g_strv_builder_add (unsent, variable->name);
    }
  inf_set_strv (&findings->unsent_variables, g_strv_builder_end (unsent));
}

/* Step 3. Call this before the job is saved. */
void
inf_variable_choice_end (InfJobSpec *spec)
{
  inf_set_strv (&spec->withheld_env, g_new0 (char *, 1));
}
