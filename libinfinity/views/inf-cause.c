#include "libinfinity/views/inf-cause-code.h"

#include "common/inf-sanitize.h"

#include <string.h>

/* Encodes causes, and finds their remedies. */

#define MAX_DEPTH 8
#define MAX_TEXT_BYTES 3000
/* These leave room for the causes in which other nodes wrap that of a host. */
#define MAX_HOST_DEPTH 3
#define MAX_HOST_NAME_BYTES 100

/* Returns: whether a member has its zero value, an empty string or an empty list */
static gboolean
is_unset (GVariant *value)
{
  if (g_variant_is_container (value))
    return g_variant_n_children (value) == 0;
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_STRING))
    return !*g_variant_get_string (value, NULL);
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_UINT32))
    return g_variant_get_uint32 (value) == 0;
  return g_variant_get_uint64 (value) == 0;
}

static bool
may_have_field (InfCauseCode code, InfCauseField field)
{
  return inf_cause_fields[field].flags & INF_FIELD_OPTIONAL
         || inf_cause_code_has_field (code, field);
}

/* Returns: (transfer floating): an `a{sv}`, which is empty if @cause is %NULL */
GVariant *
inf_cause_to_variant (const InfCause *cause)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_VARDICT);

  for (InfCauseField i = CODE; cause && i < N_FIELDS; i++)
    {
      if (i != CODE && !may_have_field (cause->code, i))
        continue;
      g_autoptr (GVariant) value = inf_field_get (&inf_cause_fields[i], cause);

      if (inf_cause_code_has_field (cause->code, i) || !is_unset (value))
        g_variant_builder_add (&builder, "{sv}", inf_cause_fields[i].name, value);
    }
  return g_variant_builder_end (&builder);
}

static guint
get_depth (const InfCause *cause)
{
  if (!cause)
    return 0;
  guint first = get_depth (cause->first);
  guint then = get_depth (cause->then);
  guint because = get_depth (cause->because);

  return 1 + MAX (first, MAX (then, because));
}

/* Returns whether @dictionary lacks @field, or has a valid value for it. */
static bool
read_field (InfCause *cause, InfCauseField field, GVariant *dictionary)
{
  const InfField *row = &inf_cause_fields[field];
  g_autoptr (GVariant) value = g_variant_lookup_value (dictionary, row->name, NULL);

  return !value || inf_field_set (row, cause, value, NULL);
}

/* A host sets only the fields that its code lists. So it cannot add a remedy.
 * @host_depth: how many levels of a host's cause to keep, or 0 if it is not from a host */
static InfCause *
decode (GVariant *value, guint host_depth)
{
  bool is_from_host = host_depth > 0;

  if (!value || g_variant_n_children (value) == 0)
    return NULL;
  g_autoptr (InfCause) cause = inf_record_new (&inf_cause_type);
  if (!read_field (cause, CODE, value) || cause->code == INF_CAUSE_NONE)
    return NULL;
  const InfCauseRow *row = &inf_cause_rows[cause->code];
  if (is_from_host && !row->may_come_from_host)
    return NULL;

  for (InfCauseField i = CODE + 1; i < N_FIELDS; i++)
    {
      bool is_allowed = is_from_host ? inf_cause_code_has_field (cause->code, i)
                                     : may_have_field (cause->code, i);

      if (is_allowed && is_from_host && i == BECAUSE)
        {
          g_autoptr (GVariant) inner
              = g_variant_lookup_value (value, "because", G_VARIANT_TYPE_VARDICT);

          cause->because = host_depth > 1 ? decode (inner, host_depth - 1) : NULL;
          continue;
        }
      /* An unknown remedy does not affect the explanation. */
      if (is_allowed && !read_field (cause, i, value) && i != REMEDY)
        return NULL;
    }
  if (is_from_host)
    inf_set_string ((char **)&cause->other,
                    inf_sanitize_line (cause->other, -1, MAX_HOST_NAME_BYTES));
  cause->severity = cause->severity ?: row->severity;
  cause->topic = cause->topic ?: row->topic;
  return get_depth (cause) <= MAX_DEPTH ? g_steal_pointer (&cause) : NULL;
}

/**
 * inf_cause_from_variant:
 * @value: (nullable): an `a{sv}`
 *
 * Returns: (transfer full) (nullable): the cause, or %NULL if @value is empty, is invalid or has an
 *   unknown code. Release it with inf_record_unref()
 */
InfCause *
inf_cause_from_variant (GVariant *value)
{
  return decode (value, 0);
}

/* Returns: (transfer full) (nullable): a sanitized copy of @cause, or %NULL if that is %NULL */
InfCause *
inf_cause_copy (const InfCause *cause)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_cause_to_variant (cause));

  return inf_cause_from_variant (value);
}

/* Replaces *@member with a copy of @cause, which may be %NULL or refer to the old one. */
void
inf_cause_set (InfCause **member, const InfCause *cause)
{
  g_autoptr (InfCause) old = *member;

  *member = inf_cause_copy (cause);
}

/* Returns: (transfer full): @cause in the text format of GVariant, or "" if it is %NULL */
char *
inf_cause_to_text (const InfCause *cause)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_cause_to_variant (cause));

  return cause ? g_variant_print (value, FALSE) : g_strdup ("");
}

/**
 * inf_cause_from_host_text:
 * @text: (nullable): untrusted; from inf_cause_to_text(), or a sentence of an earlier release
 *
 * Returns: (transfer full) (nullable): a cause that a host may report; %NULL only if @text is empty
 */
InfCause *
inf_cause_from_host_text (const char *text)
{
  if (!text || !*text)
    return NULL;
  g_autoptr (GVariant) value
      = strlen (text) <= MAX_TEXT_BYTES
            ? g_variant_parse (G_VARIANT_TYPE_VARDICT, text, NULL, NULL, NULL)
            : NULL;
  if (!value)
    return inf_cause_copy (&(InfCause){ INF_CAUSE_SYSTEM_MESSAGE, .detail = text });
  g_autoptr (InfCause) cause = decode (value, MAX_HOST_DEPTH);
  /* Escapes can make the text grow, and it must still fit in the messages that pass it on. */
  g_autofree char *passed_on = inf_cause_to_text (cause);
  if (cause && strlen (passed_on) <= MAX_TEXT_BYTES)
    return g_steal_pointer (&cause);
  return inf_cause_copy (&(InfCause){ INF_CAUSE_NO_CAUSE_GIVEN });
}

/* Returns: the English text of a @code without fields */
const char *
inf_cause_code_get_text (InfCauseCode code)
{
  return inf_cause_rows[code].text;
}

/* Returns whether two causes, which may be %NULL, say the same. */
gboolean
inf_cause_equal (const InfCause *one, const InfCause *other)
{
  if (!one || !other || one->code != other->code)
    return one == other;
  g_autoptr (GVariant) one_value = g_variant_ref_sink (inf_cause_to_variant (one));
  g_autoptr (GVariant) other_value = g_variant_ref_sink (inf_cause_to_variant (other));

  return g_variant_equal (one_value, other_value);
}

/* @cause may be %NULL. */
gboolean
inf_cause_is (const InfCause *cause, InfCauseCode code)
{
  return cause && cause->code == code;
}

/* Returns whether @cause (nullable) says that a job, or a part of an array, is suspended. */
gboolean
inf_cause_is_suspension (const InfCause *cause)
{
  return inf_cause_is (cause, INF_CAUSE_SUSPENDED)
         || inf_cause_is (cause, INF_CAUSE_SLOTS_SUSPENDED);
}

/* Returns: (transfer none) (nullable): the start of the chain of events that @cause (nullable)
 *   ends. For an array that has failed because of its tasks, that is their most common error */
const InfCause *
inf_cause_get_root (const InfCause *cause)
{
  if (cause && inf_cause_is (cause->then, INF_CAUSE_TASK_FAILED))
    return inf_cause_get_root (cause->then);
  return cause && cause->first ? inf_cause_get_root (cause->first) : cause;
}

/* Returns: (nullable): the part of @cause (nullable) that has a remedy. What still stands in the
 *   job's way comes before what has happened to it. */
static const InfCause *
find_remediable (const InfCause *cause)
{
  if (!cause || cause->remedy != INF_REMEDY_NONE)
    return cause;
  /* No other host would help if the first cause has its own remedy. */
  if (cause->first && cause->first->remedy != INF_REMEDY_NONE)
    return cause->first;
  gboolean has_obstacle = cause->code == INF_CAUSE_NO_OTHER_HOSTS
                          || inf_cause_is (cause->then, INF_CAUSE_TASK_FAILED);
  const InfCause *inner = has_obstacle ? find_remediable (cause->then) : NULL;

  if (!inner)
    inner = find_remediable (cause->first);
  if (inner)
    return inner;
  return inf_cause_rows[cause->code].remedy != INF_REMEDY_NONE ? cause : NULL;
}

/**
 * inf_cause_dup_remedy:
 * @cause: (nullable): from inf_cause_copy() or inf_cause_from_variant()
 *
 * Returns: (transfer full): the one remedy of @cause, whose code may be %INF_REMEDY_NONE. A limit
 *   that was exceeded is doubled
 */
InfRemedy *
inf_cause_dup_remedy (const InfCause *cause)
{
  const InfCause *part = find_remediable (cause);
  InfRemedy remedy = { INF_REMEDY_NONE };

  if (!part)
    return inf_record_new (&inf_remedy_type);
  char *names[] = { *part->program ? (char *)part->program : NULL, NULL };

  if (part->remedy != INF_REMEDY_NONE)
    remedy = (InfRemedy){ part->remedy, part->value, names, .settings = part->settings };
  else
    remedy.code = inf_cause_rows[part->code].remedy;
  if (part->code == INF_CAUSE_OUT_OF_MEMORY)
    remedy.value = MAX (2 * MIN (part->memory_bytes, G_MAXINT64 / 2), 1 << 20);
  if (part->code == INF_CAUSE_TIME_LIMIT)
    remedy.value = MAX (2 * MIN (part->limit_us, G_MAXINT64 / 2), G_TIME_SPAN_SECOND);
  return inf_record_copy (&inf_remedy_type, &remedy);
}

static GVariant *
pack_cause (const InfField *field, gconstpointer member)
{
  return inf_cause_to_variant (*(InfCause *const *)member);
}

/* @cause: (nullable): a copy that nothing else refers to */
static void
add_texts (InfCause *cause)
{
  if (!cause)
    return;
  if (cause->because)
    inf_set_string ((char **)&cause->detail,
                    inf_cause_explain (cause->because, INF_CAUSE_STYLE_MESSAGE));
  if (cause->then && cause->then->topic == INF_TOPIC_SOFTWARE)
    inf_set_string ((char **)&cause->advice,
                    inf_cause_explain (cause->then, INF_CAUSE_STYLE_MESSAGE));
  add_texts (cause->first);
  add_texts (cause->then);
}

/* Returns: (transfer full) (nullable): a copy of @cause (nullable) as #INF_SHOWN_CAUSE encodes it
 */
InfCause *
inf_cause_copy_for_view (const InfCause *cause)
{
  InfCause *copy = inf_cause_copy (cause);

  add_texts (copy);
  return copy;
}

static GVariant *
pack_shown_cause (const InfField *field, gconstpointer member)
{
  g_autoptr (InfCause) cause = inf_cause_copy_for_view (*(InfCause *const *)member);

  return inf_cause_to_variant (cause);
}

/* An unknown cause is treated as no cause, unless the field has a minimum size. */
static gboolean
unpack_cause (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(InfCause **)member = inf_cause_from_variant (value);
  if (*(InfCause **)member || !field->min || g_variant_n_children (value) == 0)
    return TRUE;
  return inf_field_reject (error, "must be a known cause");
}

static gboolean
unpack_host_cause (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(InfCause **)member = decode (value, MAX_HOST_DEPTH);
  if (*(InfCause **)member || g_variant_n_children (value) == 0)
    return TRUE;
  return inf_field_reject (error, "must be a cause that a host may report");
}

static GVariant *
pack_cause_text (const InfField *field, gconstpointer member)
{
  return g_variant_new_take_string (inf_cause_to_text (*(InfCause *const *)member));
}

static gboolean
unpack_cause_text (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(InfCause **)member = inf_cause_from_host_text (g_variant_get_string (value, NULL));
  return TRUE;
}

static void
clear_cause (const InfField *field, gpointer member)
{
  inf_record_unref (*(InfCause **)member);
}

const InfFieldType inf_field_cause = { "a{sv}", pack_cause, unpack_cause, clear_cause };
const InfFieldType inf_field_host_cause = { "a{sv}", pack_cause, unpack_host_cause, clear_cause };
const InfFieldType inf_field_shown_cause = { "a{sv}", pack_shown_cause, unpack_cause, clear_cause };
const InfFieldType inf_field_host_cause_text
    = { "s", pack_cause_text, unpack_cause_text, clear_cause };
