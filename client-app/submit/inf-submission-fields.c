#include "client-app/submit/inf-submission-private.h"

#include <string.h>

/* Gets and sets the form's fields by name, as text, so that all rows work alike. */

#define PARAMETER "parameter:"

static char **
find_text (InfSubmission *self, const char *field)
{
  const struct
  {
    const char *field;
    char **text;
  } texts[] = {
    { "program", &self->program },
    { "arguments", &self->arguments },
    { "memory", &self->memory },
    { "max-price", &self->max_price },
    { "outputs", &self->outputs },
    { "name", &self->name },
    { "to", &self->to },
    { "environment", &self->environment },
    { "hosts", &self->hosts },
    { "exclude", &self->exclude },
    { "checkpoint-files", &self->checkpoint_files },
    { "put", &self->puts },
    { "commands", &self->commands },
  };

  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    if (g_str_equal (texts[i].field, field))
      return texts[i].text;
  return NULL;
}

static guint *
find_number (InfSubmission *self, const char *field)
{
  if (g_str_equal (field, "ranks"))
    return &self->ranks;
  if (g_str_equal (field, "nodes"))
    return &self->nodes;
  if (g_str_equal (field, "slots"))
    return &self->slots;
  if (g_str_equal (field, "minutes"))
    return &self->minutes;
  return g_str_equal (field, "retries") ? &self->retries : NULL;
}

/* Returns: (transfer full) (nullable): what the field holds, %NULL for a parameter nobody typed */
char *
inf_submission_get_field (const InfSubmission *self, const char *field)
{
  char **text = find_text ((InfSubmission *)self, field);
  const guint *number = find_number ((InfSubmission *)self, field);

  if (text)
    return g_strdup (*text);
  if (number)
    return g_strdup_printf ("%u", *number);
  if (g_str_equal (field, "waits"))
    return g_strdup (self->waits ? "true" : "false");
  if (g_str_equal (field, "separate-folders"))
    return g_strdup (self->separate_folders ? "true" : "false");
  if (g_str_equal (field, "internet"))
    return g_strdup (*self->internet ? "true" : "false");
  if (g_str_has_prefix (field, PARAMETER))
    return g_strdup (g_hash_table_lookup (self->values, field + strlen (PARAMETER)));
  return NULL;
}

/* Names that came with a job stay until it is turned off. */
static void
set_internet (InfSubmission *self, gboolean is_wanted)
{
  if (is_wanted == (*self->internet != '\0'))
    return;
  g_free (self->internet);
  self->internet = g_strdup (is_wanted ? "*" : "");
}

/**
 * inf_submission_set_field:
 * @field: program, arguments, environment, ranks, commands, hosts, exclude, checkpoint-files, put,
 * nodes, slots, minutes, retries, waits, separate-folders, internet, memory, max-price, outputs,
 * name, to; or a parameter's name after "parameter:"
 * @text: as typed; "true" or "false" of a switch
 */
void
inf_submission_set_field (InfSubmission *self, const char *field, const char *text)
{
  char **texts = find_text (self, field);
  guint *number = find_number (self, field);

  if (texts)
    {
      char *old = *texts;
      *texts = g_strdup (text);
      g_free (old);
    }
  else if (number)
    *number = (guint)g_ascii_strtoull (text, NULL, 10);
  else if (g_str_equal (field, "waits"))
    self->waits = g_str_equal (text, "true");
  else if (g_str_equal (field, "separate-folders"))
    self->separate_folders = g_str_equal (text, "true");
  else if (g_str_equal (field, "internet"))
    set_internet (self, g_str_equal (text, "true"));
  else if (g_str_has_prefix (field, PARAMETER))
    inf_submission_set_value (self, field + strlen (PARAMETER), text);
}

/**
 * inf_submission_place_file:
 * @task: (nullable): the task it runs
 * @is_executable: of the file
 *
 * Returns: (transfer full) (nullable): the field that a file is most likely meant for, %NULL where
 *   it is one more input
 */
char *
inf_submission_place_file (const InfSubmission *self, const InfTaskInfo *task,
                           gboolean is_executable)
{
  if (self->kind == INF_SUBMISSION_OWN)
    return is_executable && !*self->program ? g_strdup ("program") : NULL;
  for (guint i = 0; task && i < task->parameters->len; i++)
    {
      const InfTaskParameter *parameter = task->parameters->pdata[i];

      if (parameter->type != INF_TASK_FILE)
        continue;
      /* Only the first file is the task's input; later ones have special meanings. */
      if (*inf_submission_get_value (self, parameter)
          || inf_submission_is_unused (self, task, parameter))
        return NULL;
      return g_strconcat (PARAMETER, parameter->name, NULL);
    }
  return NULL;
}
