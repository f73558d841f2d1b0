#include "libinfinity/views/inf-notices.h"

#include "common/inf-display.h"

/* Takes @notice, and adds it unless the list has an equal one. */
static void
take (GPtrArray *notices, InfCause *notice)
{
  if (g_ptr_array_find_with_equal_func (notices, notice, (GEqualFunc)inf_cause_equal, NULL))
    inf_record_unref (notice);
  else
    g_ptr_array_add (notices, notice);
}

/* Adds a copy of @notice, unless the list has an equal one. */
void
inf_notices_add (GPtrArray *notices, const InfCause *notice)
{
  InfCause *copy = inf_cause_copy (notice);

  g_assert (copy && copy->severity != INF_SEVERITY_NONE);
  take (notices, copy);
}

/* Adds @notice with @paths, which are in any encoding, unless there are none. */
void
inf_notices_add_with_paths (GPtrArray *notices, const InfCause *notice, const char *const *paths,
                            guint n_paths)
{
  g_autofree char **terminated = g_new0 (char *, n_paths + 1);
  InfCause complete = *notice;

  if (n_paths == 0)
    return;
  for (guint i = 0; i < n_paths; i++)
    terminated[i] = (char *)paths[i];
  complete.paths = terminated;
  inf_notices_add (notices, &complete);
}

/* @text: (nullable): messages that an earlier release has stored, one per line */
void
inf_notices_add_stored_text (GPtrArray *notices, const char *text, InfTopic topic,
                             InfSeverity severity)
{
  if (text && *text)
    inf_notices_add (notices, &(InfCause){ INF_CAUSE_STORED_TEXT, severity, topic, .text = text });
}

void
inf_notices_add_all (GPtrArray *notices, const GPtrArray *others)
{
  for (guint i = 0; i < others->len; i++)
    take (notices, inf_record_ref (others->pdata[i]));
}

/* Adds @others with only the paths that a message names. A job's record and its events have these,
 * because a result can have 200,000 files. */
void
inf_notices_add_abridged (GPtrArray *notices, const GPtrArray *others)
{
  for (guint i = 0; i < others->len; i++)
    {
      InfCause abridged = *(const InfCause *)others->pdata[i];
      char *first[INF_DISPLAY_MAX_NAMES + 1] = {};
      char *first_targets[INF_DISPLAY_MAX_NAMES + 1] = {};
      guint n_paths = g_strv_length (abridged.paths);
      guint n_kept = MIN (n_paths, INF_DISPLAY_MAX_NAMES);

      for (guint k = 0; k < n_kept; k++)
        first[k] = abridged.paths[k];
      for (guint k = 0; k < n_kept && abridged.targets[k]; k++)
        first_targets[k] = abridged.targets[k];
      abridged.paths = first;
      abridged.targets = first_targets;
      abridged.n_more_paths += n_paths - n_kept;
      inf_notices_add (notices, &abridged);
    }
}

/* Returns: (transfer none) (nullable): the first notice about @topic */
const InfCause *
inf_notices_find_topic (const GPtrArray *notices, InfTopic topic)
{
  for (guint i = 0; i < notices->len; i++)
    if (((const InfCause *)notices->pdata[i])->topic == topic)
      return notices->pdata[i];
  return NULL;
}

void
inf_notices_remove_topic (GPtrArray *notices, InfTopic topic)
{
  for (guint i = notices->len; i-- > 0;)
    if (((const InfCause *)notices->pdata[i])->topic == topic)
      g_ptr_array_remove_index (notices, i);
}

/* Returns: (transfer full): the notices about @topic, each on a new line; or "" */
char *
inf_notices_explain (const GPtrArray *notices, InfTopic topic, InfCauseStyle style)
{
  GString *text = g_string_new (NULL);

  for (guint i = 0; notices && i < notices->len; i++)
    {
      const InfCause *notice = notices->pdata[i];
      g_autofree char *line = notice->topic == topic ? inf_cause_explain (notice, style) : NULL;

      if (line && *line)
        g_string_append_printf (text, "%s%s", text->len > 0 ? "\n" : "", line);
    }
  return g_string_free (text, FALSE);
}

static GVariant *
pack_notices (const InfField *field, gconstpointer member)
{
  const GPtrArray *notices = *(GPtrArray *const *)member;
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; notices && i < notices->len; i++)
    g_variant_builder_add_value (&builder, inf_cause_to_variant (notices->pdata[i]));
  return g_variant_builder_end (&builder);
}

static void
init_notices (const InfField *field, gpointer member)
{
  *(GPtrArray **)member = inf_record_list_new ();
}

static gboolean
unpack_notices (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  init_notices (field, member);
  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      g_autoptr (GVariant) item = g_variant_get_child_value (value, i);
      g_autoptr (InfCause) notice = inf_cause_from_variant (item);

      if (notice && notice->severity != INF_SEVERITY_NONE)
        g_ptr_array_add (*(GPtrArray **)member, g_steal_pointer (&notice));
    }
  return TRUE;
}

static void
clear_notices (const InfField *field, gpointer member)
{
  g_clear_pointer ((GPtrArray **)member, g_ptr_array_unref);
}

const InfFieldType inf_field_notices
    = { "aa{sv}", pack_notices, unpack_notices, clear_notices, init_notices };
