#include "libinfinity/inf-item.h"

#include <gio/gio.h>

/* Lower property ids are left for the subclass. */
#define FIRST_FIELD_ID 1000
#define FIRST_RECORD_ID 2000
#define FIRST_DERIVED_ID 3000

typedef struct
{
  GPtrArray *values;   /* a GVariant for each field; NULL until first use */
  GPtrArray *notified; /* for each derived field, the GVariant that was last notified */
} InfItemPrivate;

G_DEFINE_ABSTRACT_TYPE_WITH_PRIVATE (InfItem, inf_item, G_TYPE_OBJECT)

static guint changed_signal;

static GVariant *
pack_action_target (const InfField *field, gconstpointer member)
{
  const char *text = *(const char *const *)member;

  return g_variant_new ("(s)", text ? text : "");
}

const InfFieldType inf_field_action_target = { "(s)", pack_action_target };

static gpointer
get_record (gpointer item)
{
  return G_STRUCT_MEMBER_P (item, INF_ITEM_GET_CLASS (item)->record_offset);
}

/* Frees the derived members that own memory. */
static void
clear_derived (InfItem *self)
{
  InfItemClass *klass = INF_ITEM_GET_CLASS (self);

  for (const InfField *field = klass->derived; field < klass->derived + klass->n_derived; field++)
    if (field->type->clear)
      {
        field->type->clear (field, G_STRUCT_MEMBER_P (self, field->offset));
        memset (G_STRUCT_MEMBER_P (self, field->offset), 0, field->size);
      }
}

static void
inf_item_constructed (GObject *object)
{
  InfItemPrivate *priv = inf_item_get_instance_private (INF_ITEM (object));
  InfItemClass *klass = INF_ITEM_GET_CLASS (object);

  G_OBJECT_CLASS (inf_item_parent_class)->constructed (object);
  if (klass->record)
    inf_record_init (klass->record, get_record (object));
  priv->notified = g_ptr_array_new_full (klass->n_derived, (GDestroyNotify)g_variant_unref);
  for (guint i = 0; i < klass->n_derived; i++)
    {
      const InfField *field = &klass->derived[i];

      if (field->type->init)
        field->type->init (field, G_STRUCT_MEMBER_P (object, field->offset));
      g_ptr_array_add (priv->notified, inf_field_get (field, object));
    }
}

static void
inf_item_finalize (GObject *object)
{
  InfItemPrivate *priv = inf_item_get_instance_private (INF_ITEM (object));
  InfItemClass *klass = INF_ITEM_GET_CLASS (object);

  if (klass->record)
    inf_record_clear (klass->record, get_record (object));
  clear_derived (INF_ITEM (object));
  g_ptr_array_unref (priv->notified);
  g_clear_pointer (&priv->values, g_ptr_array_unref);
  G_OBJECT_CLASS (inf_item_parent_class)->finalize (object);
}

static void
inf_item_class_init (InfItemClass *klass)
{
  G_OBJECT_CLASS (klass)->constructed = inf_item_constructed;
  G_OBJECT_CLASS (klass)->finalize = inf_item_finalize;
  /* Emitted once for each update that changed a field, after the "notify" signals. */
  changed_signal = g_signal_new ("changed", INF_TYPE_ITEM, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                                 G_TYPE_NONE, 0);
}

static void
inf_item_init (InfItem *self)
{
}

static GPtrArray *
get_values (InfItem *self)
{
  InfItemPrivate *priv = inf_item_get_instance_private (self);
  InfItemClass *klass = INF_ITEM_GET_CLASS (self);

  if (!priv->values)
    {
      priv->values = g_ptr_array_new_full (klass->n_fields, (GDestroyNotify)g_variant_unref);
      for (guint i = 0; i < klass->n_fields; i++)
        g_ptr_array_add (priv->values, g_variant_ref (klass->initial_values[i]));
    }
  return priv->values;
}

/* Returns the index of a field, or -1. */
static int
find_field (InfItemClass *klass, const char *name)
{
  for (guint i = 0; i < klass->n_fields; i++)
    if (g_str_equal (klass->fields[i].name, name))
      return i;
  return -1;
}

static GParamSpec *
create_property (const char *name, const char *type)
{
  const GParamFlags flags = G_PARAM_READABLE | G_PARAM_STATIC_STRINGS;

  switch (*type)
    {
    case 'b':
      return g_param_spec_boolean (name, NULL, NULL, FALSE, flags);
    case 'i':
      return g_param_spec_int (name, NULL, NULL, G_MININT, G_MAXINT, 0, flags);
    case 'y':
    case 'q':
    case 'u':
      return g_param_spec_uint (name, NULL, NULL, 0, G_MAXUINT, 0, flags);
    case 'x':
      return g_param_spec_int64 (name, NULL, NULL, G_MININT64, G_MAXINT64, 0, flags);
    case 't':
      return g_param_spec_uint64 (name, NULL, NULL, 0, G_MAXUINT64, 0, flags);
    case 'd':
      return g_param_spec_double (name, NULL, NULL, -G_MAXDOUBLE, G_MAXDOUBLE, 0, flags);
    case 's':
      return g_param_spec_string (name, NULL, NULL, "", flags);
    default:
      if (g_str_equal (type, "as"))
        return g_param_spec_boxed (name, NULL, NULL, G_TYPE_STRV, flags);
      return g_param_spec_variant (name, NULL, NULL, G_VARIANT_TYPE (type), NULL, flags);
    }
}

static GVariant *
create_initial_value (const InfItemField *field)
{
  const GVariantType *type = G_VARIANT_TYPE (field->type);

  if (field->initial)
    return g_variant_parse (type, field->initial, NULL, NULL, NULL);

  /* Empty serialized data stands for the zero value of any type. */
  g_autoptr (GVariant) empty
      = g_variant_ref_sink (g_variant_new_from_data (type, "", 0, FALSE, NULL, NULL));
  return g_variant_get_normal_form (empty);
}

/**
 * inf_item_class_set_fields:
 * @fields: a static table
 *
 * Installs a property for each field. A subclass that has properties of its own sets its
 * `get_property` first, and passes unknown ids on to inf_item_get_property().
 */
void
inf_item_class_set_fields (InfItemClass *klass, const InfItemField *fields, guint n_fields)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  if (!object_class->get_property)
    object_class->get_property = inf_item_get_property;
  klass->fields = fields;
  klass->n_fields = n_fields;
  klass->properties = g_new (GParamSpec *, n_fields);
  klass->initial_values = g_new (GVariant *, n_fields);
  for (guint i = 0; i < n_fields; i++)
    {
      klass->initial_values[i] = create_initial_value (&fields[i]);
      g_assert (klass->initial_values[i]);
      klass->properties[i] = create_property (fields[i].name, fields[i].type);
      g_object_class_install_property (object_class, FIRST_FIELD_ID + i, klass->properties[i]);
    }
}

static void
install_properties (GObjectClass *klass, guint first_id, const InfField *fields, guint n_fields)
{
  if (!klass->get_property)
    klass->get_property = inf_item_get_property;
  for (guint i = 0; i < n_fields; i++)
    {
      g_autofree char *type = inf_field_dup_signature (&fields[i]);
      g_object_class_install_property (klass, first_id + i, create_property (fields[i].name, type));
    }
}

/**
 * inf_item_class_set_record:
 * @offset: the position of the record in the instance struct
 *
 * Installs a property for each field of @type. A subclass that installs other properties sets its
 * `get_property` first, and passes unknown ids on to inf_item_get_property().
 */
void
inf_item_class_set_record (gpointer klass, const InfRecordType *type, gsize offset)
{
  INF_ITEM_CLASS (klass)->record = type;
  INF_ITEM_CLASS (klass)->record_offset = offset;
  install_properties (klass, FIRST_RECORD_ID, type->fields, type->n_fields);
}

/**
 * inf_item_class_set_derived:
 * @fields: a static table of members of the instance struct
 * @derive: sets these members after every update. Those that own memory have just been freed; the
 *   others keep their values, so other code may also set them before an update.
 *
 * Installs a property for each of @fields.
 */
void
inf_item_class_set_derived (gpointer klass, const InfField *fields, guint n_fields,
                            void (*derive) (gpointer item))
{
  INF_ITEM_CLASS (klass)->derived = fields;
  INF_ITEM_CLASS (klass)->n_derived = n_fields;
  INF_ITEM_CLASS (klass)->derive = derive;
  install_properties (klass, FIRST_DERIVED_ID, fields, n_fields);
}

void
inf_item_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfItemClass *klass = INF_ITEM_GET_CLASS (object);
  g_autoptr (GVariant) current = NULL;
  g_auto (GValue) converted = G_VALUE_INIT;

  if (id >= FIRST_DERIVED_ID)
    current = inf_field_get (&klass->derived[id - FIRST_DERIVED_ID], object);
  else if (id >= FIRST_RECORD_ID)
    current = inf_field_get (&klass->record->fields[id - FIRST_RECORD_ID], get_record (object));
  else
    current = g_variant_ref (get_values (INF_ITEM (object))->pdata[id - FIRST_FIELD_ID]);

  if (G_VALUE_HOLDS_VARIANT (value))
    g_value_set_variant (value, current);
  else
    {
      g_dbus_gvariant_to_gvalue (current, &converted);
      g_value_transform (&converted, value);
    }
}

/* Returns whether the record changed. */
static gboolean
update_field (InfItem *self, const char *key, GVariant *value)
{
  const InfRecordType *type = INF_ITEM_GET_CLASS (self)->record;
  const InfField *field = type ? inf_record_find_field (type, key) : NULL;
  g_autoptr (GVariant) old = field ? inf_field_get (field, get_record (self)) : NULL;

  if (!field || (g_variant_equal (old, value) && !field->presence)
      || !inf_field_set (field, get_record (self), value, NULL) || g_variant_equal (old, value))
    return FALSE;
  g_object_notify (G_OBJECT (self), key);
  return TRUE;
}

/* Returns whether a derived field changed. */
static gboolean
update_derived (InfItem *self)
{
  InfItemPrivate *priv = inf_item_get_instance_private (self);
  InfItemClass *klass = INF_ITEM_GET_CLASS (self);
  gboolean has_changed = FALSE;

  clear_derived (self);
  if (klass->derive)
    klass->derive (self);
  for (guint i = 0; i < klass->n_derived; i++)
    {
      g_autoptr (GVariant) old = priv->notified->pdata[i];

      priv->notified->pdata[i] = inf_field_get (&klass->derived[i], self);
      if (g_variant_equal (old, priv->notified->pdata[i]))
        continue;
      g_object_notify (G_OBJECT (self), klass->derived[i].name);
      has_changed = TRUE;
    }
  return has_changed;
}

/* Returns whether the field changed. */
static gboolean
store_value (InfItem *self, guint index, GVariant *value)
{
  GPtrArray *values = get_values (self);

  if (g_variant_equal (values->pdata[index], value))
    return FALSE;
  g_variant_unref (values->pdata[index]);
  /* A child of a large reply would keep the whole reply in memory, so store a copy. */
  g_autoptr (GBytes) copy = g_bytes_new (g_variant_get_data (value), g_variant_get_size (value));
  values->pdata[index]
      = g_variant_ref_sink (g_variant_new_from_bytes (g_variant_get_type (value), copy, FALSE));
  g_object_notify_by_pspec (G_OBJECT (self), INF_ITEM_GET_CLASS (self)->properties[index]);
  return TRUE;
}

/**
 * inf_item_update:
 * @changes: (nullable) (transfer floating): an `a{sv}` with some or all fields; unknown keys and
 *   invalid values are ignored. %NULL only recomputes the derived fields.
 *
 * Notifies the properties that changed, once all of them have their new values.
 */
void
inf_item_update (gpointer item, GVariant *changes)
{
  InfItem *self = item;
  InfItemClass *klass = INF_ITEM_GET_CLASS (self);
  g_autoptr (GVariant) dictionary = changes ? g_variant_ref_sink (changes) : NULL;
  g_autoptr (InfItem) held = g_object_ref (self);
  gboolean has_changed = FALSE;

  g_object_freeze_notify (G_OBJECT (held));
  if (dictionary)
    {
      GVariantIter iter;
      const char *key;
      GVariant *value;

      g_variant_iter_init (&iter, dictionary);
      while (g_variant_iter_loop (&iter, "{&sv}", &key, &value))
        {
          int index = find_field (klass, key);

          has_changed |= update_field (self, key, value);
          if (index >= 0 && !klass->fields[index].derive
              && g_variant_is_of_type (value, G_VARIANT_TYPE (klass->fields[index].type)))
            has_changed |= store_value (self, index, value);
        }
    }
  for (guint i = 0; i < klass->n_fields; i++)
    if (klass->fields[i].derive)
      {
        g_autoptr (GVariant) value = g_variant_take_ref (klass->fields[i].derive (self));

        g_assert (g_variant_is_of_type (value, G_VARIANT_TYPE (klass->fields[i].type)));
        has_changed |= store_value (self, i, value);
      }
  has_changed |= update_derived (self);
  g_object_thaw_notify (G_OBJECT (held));
  if (has_changed)
    g_signal_emit (self, changed_signal, 0);
}

/* Like inf_item_update(), with the fields of @record, which may borrow from the item's own. */
void
inf_item_set_record (gpointer item, gconstpointer record)
{
  InfRecordType type = *INF_ITEM_GET_CLASS (item)->record;

  type.form = INF_RECORD_DICTIONARY;
  inf_item_update (item, inf_record_to_variant (&type, record));
}

/**
 * inf_item_set:
 * @value: (transfer floating): the new value, of the field's type
 */
void
inf_item_set (gpointer item, const char *name, GVariant *value)
{
  g_return_if_fail (g_variant_is_of_type (value, g_variant_get_type (inf_item_get (item, name))));

  inf_item_update (item, g_variant_new_parsed ("{%s: %v}", name, value));
}

/**
 * inf_item_get:
 * @name: a field of the item's class; any other name aborts
 *
 * Returns: (transfer none): the value, which is valid until the next update
 */
GVariant *
inf_item_get (gpointer item, const char *name)
{
  int index = find_field (INF_ITEM_GET_CLASS (item), name);

  if (index < 0)
    g_error ("%s has no field '%s'", G_OBJECT_TYPE_NAME (item), name);
  return get_values (item)->pdata[index];
}

/* Returns a string that is valid until the next update. */
const char *
inf_item_get_string (gpointer item, const char *name)
{
  return g_variant_get_string (inf_item_get (item, name), NULL);
}

gboolean
inf_item_get_boolean (gpointer item, const char *name)
{
  return g_variant_get_boolean (inf_item_get (item, name));
}

/* Reads a field of type `i`, `u`, `x` or `t`. Larger values are clamped to %G_MAXINT64. */
gint64
inf_item_get_integer (gpointer item, const char *name)
{
  GVariant *value = inf_item_get (item, name);

  switch (g_variant_classify (value))
    {
    case G_VARIANT_CLASS_INT32:
      return g_variant_get_int32 (value);
    case G_VARIANT_CLASS_UINT32:
      return g_variant_get_uint32 (value);
    case G_VARIANT_CLASS_UINT64:
      return MIN (g_variant_get_uint64 (value), (guint64)G_MAXINT64);
    default:
      return g_variant_get_int64 (value);
    }
}

double
inf_item_get_double (gpointer item, const char *name)
{
  return g_variant_get_double (inf_item_get (item, name));
}
