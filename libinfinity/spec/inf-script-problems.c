#include "libinfinity/spec/inf-script-problems.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"

#define MAX_PROBLEMS 20

InfScriptProblems *
inf_script_problems_new (void)
{
  return g_ptr_array_new_null_terminated (1, g_free, TRUE);
}

/* Adds a message, as for inf_error_set(), unless the list has it. */
void
inf_script_problems_add (InfScriptProblems *self, const char *format, ...)
{
  va_list args;

  if (self->len > MAX_PROBLEMS)
    return;
  va_start (args, format);
  g_autofree char *message = inf_hint_vformat (format, args);
  va_end (args);
  g_autofree char *valid = g_utf8_make_valid (message, -1);
  if (g_ptr_array_find_with_equal_func (self, valid, g_str_equal, NULL))
    return;
  g_ptr_array_add (self, self->len < MAX_PROBLEMS ? g_steal_pointer (&valid)
                                                  : g_strdup ("the script has more problems"));
}

/* Returns: (transfer full): a line for each problem, followed by its hint; "" if there is none */
char *
inf_script_problems_format (const InfScriptProblems *self)
{
  return g_strjoinv ("\n", (char **)self->pdata);
}

/* Returns: whether the list is empty. @error: %INF_ERROR_INVALID */
bool
inf_script_problems_check (const InfScriptProblems *self, GError **error)
{
  g_autofree char *text = inf_script_problems_format (self);

  if (self->len > 0)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, text);
  return self->len == 0;
}
