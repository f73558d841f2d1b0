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
 * The keys of Host1.Policy as writable properties, in the units that controls show. An edit is
 * saved after a short delay, and reverted if infinityd rejects it.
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

/**
 * Setting:
 * @type: the GVariant type. Unless @unit or @choices is set, the property has a matching type.
 * @unit: makes the property a double that counts in this unit
 * @suggestion: marks a limit that 0 turns off. The property `KEY-enabled` says whether it is on,
 * and this is the value to offer while it is off.
 * @choices: makes the property an index into these strings
 */
typedef struct
{
  const char *key;
  const char *type;
  double unit;
  double suggestion;
  const char *choices[4];
} Setting;

static const Setting settings[] = {
  { "price", "t", INF_UCREDITS_PER_CREDIT },
  { "hosting", "b" },
  { "slots", "u", 1 },
  { "memory-bytes", "t", GIB },
  { "disk-bytes", "t", GIB },
  { "idle-minutes", "u", 1, 10 },
  { "mains-only", "b" },
  { "hours", "a(uuu)" },
  { "busy-percent", "u", 1, 25 },
  { "submitters", "s", .choices = { "all", "listed", "ask" } },
  { "allowed", "as" },
  { "when-paused", "s", .choices = { "finish", "stop" } },
  { "grace-seconds", "u", 1 },
  { "inhibit-suspend", "b" },
  { "internet", "s" },
  { "max-seconds", "u", 3600, 4 },
  { "upload-rate", "t", MIB, 10 },
  { "download-rate", "t", MIB, 10 },
  { "monthly-bytes", "t", GIB, 100 },
};

/* Each setting has two property ids: one for its value, and one for `KEY-enabled`. */
#define VALUE_ID(index) (2 * (index) + 1)
#define ENABLED_ID(index) (2 * (index) + 2)
#define INDEX_OF(id) (((id)-1) / 2)

static GParamSpec *properties[ENABLED_ID (G_N_ELEMENTS (settings))];

G_DEFINE_FINAL_TYPE (InfPolicyEditor, inf_policy_editor, G_TYPE_OBJECT)

static GVariant *
lookup (GVariantDict *values, const Setting *setting)
{
  return g_variant_dict_lookup_value (values, setting->key, G_VARIANT_TYPE (setting->type));
}

static double
get_number (InfPolicyEditor *self, const Setting *setting)
{
  g_autoptr (GVariant) value = lookup (self->values, setting);

  if (!value)
    return 0;
  return (*setting->type == 'u' ? g_variant_get_uint32 (value) : g_variant_get_uint64 (value))
         / setting->unit;
}

static GVariant *
create_number (const Setting *setting, double number)
{
  gint64 amount = llround (number * setting->unit);

  return *setting->type == 'u' ? g_variant_new_uint32 (amount) : g_variant_new_uint64 (amount);
}

/* Stores @value, and notifies if it differs. */
static void
store (InfPolicyEditor *self, guint index, GVariant *value)
{
  g_autoptr (GVariant) old = lookup (self->values, &settings[index]);

  if (old && g_variant_equal (old, value))
    return;
  g_variant_dict_insert_value (self->values, settings[index].key, value);
  self->is_notifying = TRUE;
  g_object_notify_by_pspec (G_OBJECT (self), properties[VALUE_ID (index)]);
  if (properties[ENABLED_ID (index)])
    g_object_notify_by_pspec (G_OBJECT (self), properties[ENABLED_ID (index)]);
  self->is_notifying = FALSE;
}

static void
load (InfPolicyEditor *self)
{
  if (self->edits || self->n_calls)
    return;
  for (guint i = 0; i < G_N_ELEMENTS (settings); i++)
    {
      g_autoptr (GVariant) value = g_variant_lookup_value (
          inf_item_get (self->model, "policy"), settings[i].key, G_VARIANT_TYPE (settings[i].type));

      if (value)
        store (self, i, value);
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
    {
      load (self);
      return;
    }
  self->n_calls++;
  inf_dbus_host1_call_set_policy (host, g_variant_dict_end (edits), NULL, on_saved,
                                  g_object_ref (self));
}

static void
inf_policy_editor_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfPolicyEditor *self = INF_POLICY_EDITOR (object);
  const Setting *setting = &settings[INDEX_OF (id)];
  g_autoptr (GVariant) current = lookup (self->values, setting);

  if (setting->unit)
    {
      double number = get_number (self, setting);

      if (G_VALUE_HOLDS_BOOLEAN (value))
        g_value_set_boolean (value, number > 0);
      else
        g_value_set_double (value, number > 0 ? number : setting->suggestion);
    }
  else if (G_VALUE_HOLDS_VARIANT (value))
    g_value_set_variant (value, current);
  else if (G_VALUE_HOLDS_BOOLEAN (value))
    g_value_set_boolean (value, current && g_variant_get_boolean (current));
  else
    for (guint i = 0; current && setting->choices[i]; i++)
      if (g_str_equal (setting->choices[i], g_variant_get_string (current, NULL)))
        g_value_set_uint (value, i);
}

/* Returns (transfer full) the policy's value for a property's @value, or %NULL if it is no edit. */
static GVariant *
convert (InfPolicyEditor *self, const Setting *setting, const GValue *value)
{
  double number = setting->unit ? get_number (self, setting) : 0;

  if (G_VALUE_HOLDS_VARIANT (value))
    return g_value_dup_variant (value);
  if (G_VALUE_HOLDS_UINT (value))
    return g_value_get_uint (value) < g_strv_length ((char **)setting->choices)
               ? g_variant_ref_sink (
                   g_variant_new_string (setting->choices[g_value_get_uint (value)]))
               : NULL;
  if (!setting->unit)
    return g_variant_ref_sink (g_variant_new_boolean (g_value_get_boolean (value)));
  if (G_VALUE_HOLDS_BOOLEAN (value))
    return g_value_get_boolean (value) != (number > 0) ? g_variant_ref_sink (
               create_number (setting, g_value_get_boolean (value) ? setting->suggestion : 0))
                                                       : NULL;
  if (fabs (g_value_get_double (value) - number) < ROUNDING_ERROR
      || (setting->suggestion && number == 0))
    return NULL;
  return g_variant_ref_sink (create_number (setting, g_value_get_double (value)));
}

static void
inf_policy_editor_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  InfPolicyEditor *self = INF_POLICY_EDITOR (object);
  const Setting *setting = &settings[INDEX_OF (id)];
  g_autoptr (GVariant) edited = convert (self, setting, value);

  if (!edited || !self->model || self->is_notifying)
    return;
  if (!self->edits)
    {
      self->edits = g_variant_dict_new (NULL);
      g_object_ref (self); /* until save() */
    }
  g_variant_dict_insert_value (self->edits, setting->key, edited);
  g_clear_handle_id (&self->save_id, g_source_remove);
  self->save_id = g_timeout_add_once (SAVE_DELAY_MS, save, self);
  store (self, INDEX_OF (id), edited);
}

static void
inf_policy_editor_finalize (GObject *object)
{
  g_clear_object (&INF_POLICY_EDITOR (object)->model);
  g_variant_dict_unref (INF_POLICY_EDITOR (object)->values);
  G_OBJECT_CLASS (inf_policy_editor_parent_class)->finalize (object);
}

static GParamSpec *
create_property (const Setting *setting, GParamFlags flags)
{
  if (setting->unit)
    return g_param_spec_double (setting->key, NULL, NULL, 0, G_MAXDOUBLE, 0, flags);
  if (setting->choices[0])
    return g_param_spec_uint (setting->key, NULL, NULL, 0, G_MAXUINT, 0, flags);
  if (*setting->type == 'b')
    return g_param_spec_boolean (setting->key, NULL, NULL, FALSE, flags);
  return g_param_spec_variant (setting->key, NULL, NULL, G_VARIANT_TYPE (setting->type), NULL,
                               flags);
}

static void
inf_policy_editor_class_init (InfPolicyEditorClass *klass)
{
  const GParamFlags flags = G_PARAM_READWRITE | G_PARAM_EXPLICIT_NOTIFY;
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->get_property = inf_policy_editor_get_property;
  object_class->set_property = inf_policy_editor_set_property;
  object_class->finalize = inf_policy_editor_finalize;
  for (guint i = 0; i < G_N_ELEMENTS (settings); i++)
    {
      g_autofree char *enabled = g_strconcat (settings[i].key, "-enabled", NULL);

      properties[VALUE_ID (i)] = create_property (&settings[i], flags);
      g_object_class_install_property (object_class, VALUE_ID (i), properties[VALUE_ID (i)]);
      if (!settings[i].suggestion)
        continue;
      properties[ENABLED_ID (i)] = g_param_spec_boolean (enabled, NULL, NULL, FALSE, flags);
      g_object_class_install_property (object_class, ENABLED_ID (i), properties[ENABLED_ID (i)]);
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
