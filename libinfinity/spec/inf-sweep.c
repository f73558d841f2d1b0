#include "libinfinity/spec/inf-sweep.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-parameter-text.h"
#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-decimal-range.h"

#include <stdlib.h>
#include <string.h>

/* Expands the NAME=VALUES entries of --sweep into every combination. The last parameter changes
 * fastest, as in nested loops. */

#define NAME_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_-"

/* A word, a number or a range. */
typedef struct
{
  const char *word; /* or NULL */
  InfDecimalItem numbers;
  gint64 start; /* the index of its first value among those of its parameter */
  gint64 n_values;
} Item;

typedef struct
{
  char *name;
  char **texts; /* of the items */
  Item *items;
  guint n_items;
  gint64 n_values;
  gsize max_value_bytes;
} Parameter;

typedef struct
{
  Parameter parameters[INF_PARAMETER_TEXT_MAX_PARAMETERS];
  guint n_parameters;
  gint64 n_tasks;
} Sweep;

/* A table asks for the values of each task in turn, so each thread keeps the last sweep. */
typedef struct
{
  char **entries;
  Sweep sweep;
  bool is_valid;
} Cache;

static void
sweep_clear (Sweep *self)
{
  for (guint i = 0; i < self->n_parameters; i++)
    {
      g_free (self->parameters[i].name);
      g_strfreev (self->parameters[i].texts);
      g_free (self->parameters[i].items);
    }
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Sweep, sweep_clear)

static char *
dup_name (const char *entry)
{
  return g_strndup (entry, strcspn (entry, "="));
}

/* Returns: (transfer full): the name in each entry, which need not be valid */
char **
inf_sweep_list_names (char **sweep)
{
  char **names = g_new0 (char *, g_strv_length (sweep) + 1);

  for (guint i = 0; sweep[i]; i++)
    names[i] = dup_name (sweep[i]);
  return names;
}

static bool
is_valid_name (const char *name)
{
  bool starts_well = g_ascii_isalpha (*name) || *name == '_';

  return starts_well && strspn (name, NAME_CHARACTERS) == strlen (name);
}

static char *
format_item (const Item *item, gint64 index)
{
  return item->word ? g_strdup (item->word) : inf_decimal_item_format (&item->numbers, index);
}

/* Returns: (nullable): what is wrong with @text */
static const char *
read_item (const char *text, Item *item)
{
  if (!*text)
    return "a value is empty";
  if (strchr (text, '%'))
    return "a value cannot contain %" INF_HINT "to run at most 4 tasks at once, add --array %4";
  if (g_unichar_isalpha (g_utf8_get_char (text)))
    {
      *item = (Item){ .word = text, .n_values = 1 };
      return NULL;
    }
  const char *problem = inf_decimal_item_parse (&item->numbers, text);
  if (!problem)
    item->n_values = inf_decimal_item_count (&item->numbers);
  return problem;
}

static gboolean
refuse_size (GError **error)
{
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "the sweep has more than %d combinations, which is the limit for an array",
                        INF_JOB_SPEC_MAX_TASKS);
}

static gboolean
read_parameter (Parameter *self, const char *entry, GError **error)
{
  const char *equals = strchr (entry, '=');

  self->name = dup_name (entry);
  if (!equals || !equals[1] || !is_valid_name (self->name))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid sweep '%s': expected NAME=VALUES, such as mass=0.1,0.2; a name "
                          "has letters, digits, _ and -",
                          entry);
  self->texts = g_strsplit (equals + 1, ",", -1);
  self->n_items = g_strv_length (self->texts);
  self->items = g_new0 (Item, self->n_items);
  for (guint i = 0; i < self->n_items; i++)
    {
      Item *item = &self->items[i];
      const char *problem = read_item (g_strstrip (self->texts[i]), item);

      if (problem)
        return inf_error_set (error, INF_ERROR_INVALID, "invalid sweep '%s': %s", entry, problem);
      item->start = self->n_values;
      self->n_values += item->n_values;
      if (self->n_values > INF_JOB_SPEC_MAX_TASKS)
        return refuse_size (error);
      g_autofree char *first = format_item (item, 0);
      g_autofree char *last = format_item (item, item->n_values - 1);
      self->max_value_bytes = MAX (self->max_value_bytes, MAX (strlen (first), strlen (last)));
    }
  return TRUE;
}

static gboolean
read_sweep (Sweep *self, char **entries, GError **error)
{
  gsize task_bytes = 0;

  if (g_strv_length (entries) > INF_PARAMETER_TEXT_MAX_PARAMETERS)
    return inf_error_set (error, INF_ERROR_INVALID, "a sweep can have at most %d parameters",
                          INF_PARAMETER_TEXT_MAX_PARAMETERS);
  self->n_tasks = 1;
  for (guint i = 0; entries[i]; i++)
    {
      Parameter *parameter = &self->parameters[i];

      self->n_parameters++;
      if (!read_parameter (parameter, entries[i], error))
        return FALSE;
      for (guint earlier = 0; earlier < i; earlier++)
        if (g_str_equal (self->parameters[earlier].name, parameter->name))
          return inf_error_set (error, INF_ERROR_INVALID,
                                "the sweep has '%s' twice; list all its values once, with commas",
                                parameter->name);
      self->n_tasks *= parameter->n_values;
      if (self->n_tasks > INF_JOB_SPEC_MAX_TASKS)
        return refuse_size (error);
      task_bytes += strlen (parameter->name) + strlen ("= ") + parameter->max_value_bytes;
    }
  if (task_bytes > INF_ARRAY_MAX_VALUE_BYTES
      || task_bytes * (gsize)self->n_tasks > (gsize)INF_ARRAY_MAX_LIST_MIB << 20)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "the names and values of a sweep can have at most %d bytes for each "
                          "task, and %d MiB for all tasks",
                          INF_ARRAY_MAX_VALUE_BYTES, INF_ARRAY_MAX_LIST_MIB);
  return TRUE;
}

static int
compare_index_to_item (const void *key, const void *element)
{
  gint64 index = *(const gint64 *)key;
  const Item *item = element;

  if (index < item->start)
    return -1;
  return index < item->start + item->n_values ? 0 : 1;
}

static char *
format_value (const Parameter *parameter, gint64 index)
{
  const Item *item
      = bsearch (&index, parameter->items, parameter->n_items, sizeof *item, compare_index_to_item);

  g_assert (item != NULL);
  return format_item (item, index - item->start);
}

static char *
format_task (const Sweep *self, gint64 index)
{
  InfParameters parameters = { .n_items = self->n_parameters };
  g_auto (GStrv) values = g_new0 (char *, self->n_parameters + 1);

  for (guint i = self->n_parameters; i-- > 0;)
    {
      const Parameter *parameter = &self->parameters[i];

      values[i] = format_value (parameter, index % parameter->n_values);
      parameters.items[i] = (InfParameter){ parameter->name, values[i] };
      index /= parameter->n_values;
    }
  return inf_parameter_text_join (&parameters);
}

/* Checks the syntax and the limits, without expanding @sweep. Fails with #INF_ERROR_INVALID or
 * #INF_ERROR_TOO_LARGE. */
gboolean
inf_sweep_check (char **sweep, GError **error)
{
  g_auto (Sweep) self = { 0 };

  return read_sweep (&self, sweep, error);
}

/* Adds the value of each task, as from inf_parameter_text_join(). Fails like inf_sweep_check(). */
gboolean
inf_sweep_add_values (char **sweep, GPtrArray *values, GError **error)
{
  g_auto (Sweep) self = { 0 };

  if (!read_sweep (&self, sweep, error))
    return FALSE;
  for (gint64 i = 0; i < self.n_tasks; i++)
    g_ptr_array_add (values, format_task (&self, i));
  return TRUE;
}

static void
cache_free (gpointer data)
{
  Cache *cache = data;

  sweep_clear (&cache->sweep);
  g_strfreev (cache->entries);
  g_free (cache);
}

/* Returns: (transfer full) (nullable): the value of the task at @index, from 0, if there is one */
char *
inf_sweep_dup_value (char **sweep, guint index)
{
  static GPrivate last_cache = G_PRIVATE_INIT (cache_free);
  Cache *cache = g_private_get (&last_cache);

  if (!cache || !g_strv_equal ((const char *const *)cache->entries, (const char *const *)sweep))
    {
      cache = g_new0 (Cache, 1);
      cache->entries = g_strdupv (sweep);
      cache->is_valid = read_sweep (&cache->sweep, sweep, NULL);
      g_private_replace (&last_cache, cache);
    }
  if (!cache->is_valid || index >= cache->sweep.n_tasks)
    return NULL;
  return format_task (&cache->sweep, index);
}
