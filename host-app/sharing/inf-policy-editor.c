#include "host-app/sharing/inf-policy-editor.h"

#include "common/inf-credits.h"

#include <math.h>

#define MIB (1024.0 * 1024)
#define GIB (1024 * MIB)
/* Wait for a slider or spin button to stop moving before saving its value. */
#define SAVE_DELAY_MS 400
/* Spin buttons round to six decimals when they lose the focus, which is not an edit. */
#define ROUNDING_ERROR 6e-7

/**
 * InfPolicyEditor:
 *
 * The fields of #InfSettings as writable properties. A number is a double in the unit that controls
 * show, an enum is an index, and a string or a list is a #GVariant. An edit is saved after a short
 * delay, and reverted if infinityd rejects it.
 */
struct _InfPolicyEditor
{
  GObject parent_instance;

  InfHostModel *model;
  GVariantDict *values; /* the policy with all edits */
  GVariantDict *edits;  /* those that are not sent yet, or NULL */
  guint save_id;
  guint n_calls;
  gboolean is_notifying;
};

/* The limits that 0 turns off, and the value to offer while they are off. Each has a second
 * property, `KEY-enabled`. */
static const struct
{
  gsize offset;
  double suggestion;
} limits[] = {
  { offsetof (InfSettings, rules.idle_minutes), 10 },
  { offsetof (InfSettings, rules.busy_percent), 25 },
  { offsetof (InfSettings, rules.month_bytes), 100 },
  { offsetof (InfSettings, max_lease_s), 4 },
  { offsetof (InfSettings, upload_bytes_s), 10 },
  { offsetof (InfSettings, download_bytes_s), 10 },
};

/* Each field has two property ids: one for its value, and one for `KEY-enabled`. */
#define VALUE_ID(index) (2 * (index) + 1)
#define ENABLED_ID(index) (2 * (index) + 2)
#define FIELD_OF(id) (&inf_settings_type.fields[((id)-1) / 2])

G_DEFINE_FINAL_TYPE (InfPolicyEditor, inf_policy_editor, G_TYPE_OBJECT)

static double
get_suggestion (const InfField *field)
{
  for (guint i = 0; i < G_N_ELEMENTS (limits); i++)
    if (limits[i].offset == field->offset)
      return limits[i].suggestion;
  return 0;
}

/* Returns the amount that a control shows as 1, or 0 if @field is not a number. */
static double
get_scale (const InfField *field)
{
  if (field->unit == INF_UNIT_BYTES)
    return GIB;
  if (field->unit == INF_UNIT_BYTES_PER_SECOND)
    return MIB;
  if (field->unit == INF_UNIT_MICROCREDITS)
    return INF_UCREDITS_PER_CREDIT;
  if (field->offset == offsetof (InfSettings, max_lease_s))
    return 3600;
  return field->type == &inf_field_uint32 ? 1 : 0;
}

static GVariant *
lookup (InfPolicyEditor *self, const InfField *field)
{
  return g_variant_dict_lookup_value (self->values, field->name, NULL);
}

static double
get_number (InfPolicyEditor *self, const InfField *field)
{
  g_autoptr (GVariant) value = lookup (self, field);

  if (!value)
    return 0;
  return (field->type == &inf_field_uint32 ? g_variant_get_uint32 (value)
                                           : g_variant_get_uint64 (value))
         / get_scale (field);
}

static GVariant *
create_number (const InfField *field, double number)
{
  gint64 amount = llround (number * get_scale (field));

  return field->type == &inf_field_uint32 ? g_variant_new_uint32 (amount)
                                          : g_variant_new_uint64 (amount);
}

/* Stores @value, and notifies if it differs. */
static void
store (InfPolicyEditor *self, const InfField *field, GVariant *value)
{
  g_autoptr (GVariant) old = lookup (self, field);

  if (old && g_variant_equal (old, value))
    return;
  g_autofree char *enabled = g_strconcat (field->name, "-enabled", NULL);
  g_variant_dict_insert_value (self->values, field->name, value);
  self->is_notifying = TRUE;
  g_object_notify (G_OBJECT (self), field->name);
  if (get_suggestion (field))
    g_object_notify (G_OBJECT (self), enabled);
  self->is_notifying = FALSE;
}

static void
load (InfPolicyEditor *self)
{
  if (self->edits || self->n_calls
      || !inf_service_get_host (inf_host_model_get_service (self->model)))
    return;
  for (guint i = 0; i < inf_settings_type.n_fields; i++)
    {
      g_autoptr (GVariant) value
          = inf_field_get (&inf_settings_type.fields[i], &self->model->policy);

      store (self, &inf_settings_type.fields[i], value);
    }
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPolicyEditor) self = user_data;
  g_autoptr (GError) error = NULL;

  self->n_calls--;
  /* After a success, the model reports the new policy. */
  if (inf_dbus_host1_call_set_policy_finish (INF_DBUS_HOST1 (source), result, &error))
    return;
  inf_host_model_report_error (self->model, error);
  load (self);
}

static void
save (gpointer user_data)
{
  g_autoptr (InfPolicyEditor) self = user_data;
  g_autoptr (GVariantDict) edits = g_steal_pointer (&self->edits);
  InfDBusHost1 *host = inf_service_get_host (inf_host_model_get_service (self->model));

  self->save_id = 0;
  if (!host)
    return;
  self->n_calls++;
  inf_dbus_host1_call_set_policy (host, g_variant_dict_end (edits), NULL, on_saved,
                                  g_object_ref (self));
}

static void
inf_policy_editor_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfPolicyEditor *self = INF_POLICY_EDITOR (object);
  const InfField *field = FIELD_OF (id);
  g_autoptr (GVariant) current = lookup (self, field);
  double number = get_scale (field) ? get_number (self, field) : 0;
  guint index;

  if (G_VALUE_HOLDS_DOUBLE (value))
    g_value_set_double (value, number > 0 ? number : get_suggestion (field));
  else if (get_scale (field))
    g_value_set_boolean (value, number > 0);
  else if (G_VALUE_HOLDS_VARIANT (value))
    g_value_set_variant (value, current);
  else if (G_VALUE_HOLDS_BOOLEAN (value))
    g_value_set_boolean (value, current && g_variant_get_boolean (current));
  else if (current
           && inf_enum_from_name (field->names, g_variant_get_string (current, NULL), &index))
    g_value_set_uint (value, index);
}

/* Returns (transfer floating) the policy's value for a property's @value, or %NULL if it is no
 * edit. */
static GVariant *
convert (InfPolicyEditor *self, const InfField *field, const GValue *value)
{
  if (G_VALUE_HOLDS_VARIANT (value))
    return g_value_get_variant (value);
  if (G_VALUE_HOLDS_UINT (value))
    return g_value_get_uint (value) < g_strv_length ((char **)field->names)
               ? g_variant_new_string (field->names[g_value_get_uint (value)])
               : NULL;
  if (!get_scale (field))
    return g_variant_new_boolean (g_value_get_boolean (value));

  double number = get_number (self, field), suggestion = get_suggestion (field);
  if (G_VALUE_HOLDS_BOOLEAN (value))
    return g_value_get_boolean (value) != (number > 0)
               ? create_number (field, number > 0 ? 0 : suggestion)
               : NULL;
  if (fabs (g_value_get_double (value) - number) < ROUNDING_ERROR || (suggestion && number == 0))
    return NULL;
  return create_number (field, g_value_get_double (value));
}

static void
inf_policy_editor_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  InfPolicyEditor *self = INF_POLICY_EDITOR (object);
  const InfField *field = FIELD_OF (id);
  GVariant *converted = convert (self, field, value);
  g_autoptr (GVariant) edited = converted ? g_variant_ref_sink (converted) : NULL;

  if (!edited || !self->model || self->is_notifying)
    return;
  if (!self->edits)
    {
      self->edits = g_variant_dict_new (NULL);
      g_object_ref (self); /* until save() */
    }
  g_variant_dict_insert_value (self->edits, field->name, edited);
  g_clear_handle_id (&self->save_id, g_source_remove);
  self->save_id = g_timeout_add_once (SAVE_DELAY_MS, save, self);
  store (self, field, edited);
}

static void
inf_policy_editor_finalize (GObject *object)
{
  g_clear_object (&INF_POLICY_EDITOR (object)->model);
  g_variant_dict_unref (INF_POLICY_EDITOR (object)->values);
  G_OBJECT_CLASS (inf_policy_editor_parent_class)->finalize (object);
}

static GParamSpec *
create_property (const InfField *field, GParamFlags flags)
{
  if (get_scale (field))
    return g_param_spec_double (field->name, NULL, NULL, 0, G_MAXDOUBLE, 0, flags);
  if (field->names)
    return g_param_spec_uint (field->name, NULL, NULL, 0, G_MAXUINT, 0, flags);
  if (field->type == &inf_field_boolean)
    return g_param_spec_boolean (field->name, NULL, NULL, FALSE, flags);
  return g_param_spec_variant (field->name, NULL, NULL, G_VARIANT_TYPE (field->type->signature),
                               NULL, flags);
}

static void
inf_policy_editor_class_init (InfPolicyEditorClass *klass)
{
  const GParamFlags flags = G_PARAM_READWRITE | G_PARAM_EXPLICIT_NOTIFY;
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->get_property = inf_policy_editor_get_property;
  object_class->set_property = inf_policy_editor_set_property;
  object_class->finalize = inf_policy_editor_finalize;
  for (guint i = 0; i < inf_settings_type.n_fields; i++)
    {
      const InfField *field = &inf_settings_type.fields[i];
      g_autofree char *enabled = g_strconcat (field->name, "-enabled", NULL);

      g_object_class_install_property (object_class, VALUE_ID (i), create_property (field, flags));
      if (get_suggestion (field))
        g_object_class_install_property (object_class, ENABLED_ID (i),
                                         g_param_spec_boolean (enabled, NULL, NULL, FALSE, flags));
    }
}

static void
inf_policy_editor_init (InfPolicyEditor *self)
{
  self->values = g_variant_dict_new (NULL);
}

void
inf_policy_editor_set_model (InfPolicyEditor *self, InfHostModel *model)
{
  self->model = g_object_ref (model);
  g_signal_connect_object (model, "changed", G_CALLBACK (load), self, G_CONNECT_SWAPPED);
  load (self);
}

/* Saves pending edits now, instead of after the delay. */
void
inf_policy_editor_flush (InfPolicyEditor *self)
{
  if (!self->save_id)
    return;
  g_source_remove (self->save_id);
  save (self);
}
