#include "client-app/submit/inf-task-info.h"

static const char *
get_text (GVariant *dict, const char *key)
{
  const char *text = "";

  g_variant_lookup (dict, key, "&s", &text);
  return text;
}

static void
parse_parameter (InfTaskParameter *parameter, GVariant *dict)
{
  *parameter = (InfTaskParameter){
    .field = g_strconcat ("parameter:", get_text (dict, "name"), NULL),
    .name = get_text (dict, "name"),
    .title = get_text (dict, "title"),
    .description = get_text (dict, "description"),
    .type = get_text (dict, "type"),
    .initial = get_text (dict, "default"),
    .option = get_text (dict, "option"),
    .excludes = get_text (dict, "excludes"),
    .minimum = G_MININT64,
    .maximum = G_MAXINT64,
    .choices = g_variant_lookup_value (dict, "choices", G_VARIANT_TYPE ("a(ss)")),
  };
  g_variant_lookup (dict, "required", "b", &parameter->is_required);
  g_variant_lookup (dict, "minimum", "x", &parameter->minimum);
  g_variant_lookup (dict, "maximum", "x", &parameter->maximum);
}

static InfTaskInfo *
parse_task (GVariant *info)
{
  g_autoptr (GVariant) parameters
      = g_variant_lookup_value (info, "parameters", G_VARIANT_TYPE ("aa{sv}"));
  InfTaskInfo *task = g_new0 (InfTaskInfo, 1);

  task->info = g_variant_ref (info);
  task->id = g_strconcat ("builtin:", get_text (info, "name"), NULL);
  task->title = get_text (info, "title");
  task->description = get_text (info, "description");
  task->icon = get_text (info, "icon");
  g_variant_lookup (info, "internet", "b", &task->uses_internet);
  task->n_parameters = parameters ? g_variant_n_children (parameters) : 0;
  task->parameters = g_new (InfTaskParameter, task->n_parameters);
  for (guint i = 0; i < task->n_parameters; i++)
    {
      g_autoptr (GVariant) dict = g_variant_get_child_value (parameters, i);
      InfTaskParameter *parameter = &task->parameters[i];

      parse_parameter (parameter, dict);
      if (!task->input && g_str_equal (parameter->type, "file"))
        task->input = parameter;
      else if (task->input && !task->generator && *parameter->initial
               && g_str_equal (parameter->excludes, task->input->name))
        task->generator = parameter;
    }
  return task;
}

static void
task_free (gpointer data)
{
  InfTaskInfo *task = data;

  for (guint i = 0; i < task->n_parameters; i++)
    {
      g_free (task->parameters[i].field);
      g_clear_pointer (&task->parameters[i].choices, g_variant_unref);
    }
  g_free (task->parameters);
  g_free (task->id);
  g_variant_unref (task->info);
  g_free (task);
}

/* Returns (transfer full) an array of #InfTaskInfo for the reply of Jobs1.ListTasks. */
GPtrArray *
inf_task_info_parse_list (GVariant *tasks)
{
  GPtrArray *list = g_ptr_array_new_with_free_func (task_free);

  /* Strings borrowed from a variant stay valid only if it is not serialized later. */
  g_variant_get_data (tasks);
  for (gsize i = 0; i < g_variant_n_children (tasks); i++)
    {
      g_autoptr (GVariant) info = g_variant_get_child_value (tasks, i);

      g_ptr_array_add (list, parse_task (info));
    }
  return list;
}

/* Returns (transfer none) the task with this id, or %NULL. */
const InfTaskInfo *
inf_task_info_find (GPtrArray *tasks, const char *id)
{
  for (guint i = 0; i < tasks->len; i++)
    if (g_str_equal (((InfTaskInfo *)tasks->pdata[i])->id, id))
      return tasks->pdata[i];
  return NULL;
}
