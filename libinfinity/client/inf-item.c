#include "libinfinity/client/inf-item.h"

#include "libinfinity/client/inf-reply.h"

#include <gio/gio.h>

/* Lower property ids are left for the subclass. */
#define FIRST_RECORD_ID 2000
#define FIRST_DERIVED_ID 3000

typedef struct
{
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
  gboolean is_derived = id >= FIRST_DERIVED_ID;
  const InfField *field = is_derived ? &klass->derived[id - FIRST_DERIVED_ID]
                                     : &klass->record->fields[id - FIRST_RECORD_ID];
  g_autoptr (GVariant) current = inf_field_get (field, is_derived ? object : get_record (object));
  g_auto (GValue) converted = G_VALUE_INIT;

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
      || !inf_reply_decode_field (type, field, get_record (self), value)
      || g_variant_equal (old, value))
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

/**
 * inf_item_update:
 * @changes: (nullable) (transfer floating): an `a{sv}` with some or all fields; unknown keys are
 *   ignored, and invalid values are reported and skipped. %NULL only recomputes the derived fields.
 *
 * Notifies the properties that changed, once all of them have their new values.
 */
void
inf_item_update (gpointer item, GVariant *changes)
{
  InfItem *self = item;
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
        has_changed |= update_field (self, key, value);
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
