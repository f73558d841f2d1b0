#include "grid/submit/task/inf-code-label.h"

#include "libinfinity/views/inf-sheet.h"

#include <string.h>

/* Names the code of each job in a table:
 *
 *   c545b4f          the files of that commit
 *   c545b4f+edits    with changes; further versions are +edits2, +edits3
 *   c545b4f?         it is not known whether there were changes
 *   v1, v2           the versions of code that is not in Git
 */

#define MIN_COMMIT_DIGITS 7

/* A spreadsheet would read "1234e56" as a number. */
static char *
abbreviate (const char *commit)
{
  gsize length = MIN (MIN_COMMIT_DIGITS, strlen (commit));
  char *text = g_strndup (commit, length);

  while (commit[length] && inf_sheet_is_number (text))
    {
      length++;
      inf_set_string (&text, g_strndup (commit, length));
    }
  return text;
}

/* @numbers: has the count of versions for each commit, and the number of each version
 * Returns: the number of the job's code among the versions of its commit, from 1 */
static guint
number_version (GHashTable *numbers, const InfJobFindings *findings)
{
  const char *commit = findings->git_head ? findings->git_head : "";
  g_autofree char *version = g_strconcat (commit, "+", findings->code_id, NULL);
  guint number = GPOINTER_TO_UINT (g_hash_table_lookup (numbers, version));

  if (number > 0)
    return number;
  number = GPOINTER_TO_UINT (g_hash_table_lookup (numbers, commit)) + 1;
  g_hash_table_insert (numbers, g_strdup (commit), GUINT_TO_POINTER (number));
  g_hash_table_insert (numbers, g_steal_pointer (&version), GUINT_TO_POINTER (number));
  return number;
}

static char *
label_job (GHashTable *numbers, const InfJobFindings *findings)
{
  if (!findings->git_head && !findings->code_id)
    return NULL;
  if (!findings->git_head)
    return g_strdup_printf ("v%u", number_version (numbers, findings));

  g_autofree char *commit = abbreviate (findings->git_head);
  if (findings->code_state == INF_CODE_COMMITTED)
    return g_steal_pointer (&commit);
  if (findings->code_state == INF_CODE_UNKNOWN)
    return g_strconcat (commit, "?", NULL);
  guint number = number_version (numbers, findings);
  return number == 1 ? g_strconcat (commit, "+edits", NULL)
                     : g_strdup_printf ("%s+edits%u", commit, number);
}

/**
 * inf_code_label_jobs:
 * @findings: (element-type InfJobFindings): of each job, oldest first
 *
 * Returns: (transfer full): the label of each job, or %NULL for one whose code is unknown
 */
GPtrArray *
inf_code_label_jobs (const GPtrArray *findings)
{
  g_autoptr (GHashTable) numbers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  GPtrArray *labels = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < findings->len; i++)
    g_ptr_array_add (labels, label_job (numbers, findings->pdata[i]));
  return labels;
}
