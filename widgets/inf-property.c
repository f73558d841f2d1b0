/* GObject properties that are stored in a member of the instance struct. */
#include "widgets/inf-property.h"

typedef struct
{
  GType type;
  gsize offset;
  InfPropertyChanged changed;
} Property;

/* A class's array of Property. The id of a property is its index plus one. */
#define PROPERTIES g_quark_from_static_string ("inf-properties")

static const Property *
find_property (GParamSpec *pspec, guint id)
{
  return &g_array_index ((GArray *)g_type_get_qdata (pspec->owner_type, PROPERTIES), Property,
                         id - 1);
}

static void
get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  const Property *property = find_property (pspec, id);
  gpointer member = G_STRUCT_MEMBER_P (object, property->offset);

  if (property->type == G_TYPE_BOOLEAN)
    g_value_set_boolean (value, *(gboolean *)member);
  else if (property->type == G_TYPE_UINT)
    g_value_set_uint (value, *(guint *)member);
  else if (property->type == G_TYPE_INT64)
    g_value_set_int64 (value, *(gint64 *)member);
  else if (property->type == G_TYPE_DOUBLE)
    g_value_set_double (value, *(double *)member);
  else if (property->type == G_TYPE_STRING)
    g_value_set_string (value, *(char **)member);
  else
    g_value_set_object (value, *(GObject **)member);
}

static void
set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  const Property *property = find_property (pspec, id);
  gpointer member = G_STRUCT_MEMBER_P (object, property->offset);

  if (property->type == G_TYPE_BOOLEAN)
    *(gboolean *)member = g_value_get_boolean (value);
  else if (property->type == G_TYPE_UINT)
    *(guint *)member = g_value_get_uint (value);
  else if (property->type == G_TYPE_INT64)
    *(gint64 *)member = g_value_get_int64 (value);
  else if (property->type == G_TYPE_DOUBLE)
    *(double *)member = g_value_get_double (value);
  else if (property->type == G_TYPE_STRING)
    {
      g_free (*(char **)member);
      *(char **)member = g_value_dup_string (value);
    }
  else
    g_set_object ((GObject **)member, g_value_get_object (value));
  if (property->changed)
    property->changed (object);
}

/**
 * inf_property_install:
 * @klass: a final class that installs no properties in any other way
 * @pspec: of type boolean, uint, int64, double, string or object
 * @offset: the position of the member, which owns its string or object
 * @changed: (nullable): called each time that the property has been set
 */
void
inf_property_install (gpointer klass, GParamSpec *pspec, gsize offset, InfPropertyChanged changed)
{
  GArray *properties = g_type_get_qdata (G_TYPE_FROM_CLASS (klass), PROPERTIES)
                           ?: g_array_new (FALSE, FALSE, sizeof (Property));
  Property property = { G_TYPE_FUNDAMENTAL (pspec->value_type), offset, changed };

  g_array_append_val (properties, property);
  g_type_set_qdata (G_TYPE_FROM_CLASS (klass), PROPERTIES, properties);
  G_OBJECT_CLASS (klass)->get_property = get_property;
  G_OBJECT_CLASS (klass)->set_property = set_property;
  g_object_class_install_property (klass, properties->len, pspec);
}

/* Installs a readable and writable property for an object that a template binds to. */
void
inf_property_install_object (gpointer klass, const char *name, GType type, gsize offset)
{
  inf_property_install (klass, g_param_spec_object (name, NULL, NULL, type, G_PARAM_READWRITE),
                        offset, NULL);
}

/* Releases the strings and objects of all properties, and chains up. Use it as the `dispose`
 * method, or call it at the end of that method. */
void
inf_property_dispose (GObject *object)
{
  GArray *properties = g_type_get_qdata (G_OBJECT_TYPE (object), PROPERTIES);

  for (guint i = 0; i < properties->len; i++)
    {
      const Property *property = &g_array_index (properties, Property, i);
      gpointer *member = G_STRUCT_MEMBER_P (object, property->offset);

      if (property->type == G_TYPE_STRING)
        g_clear_pointer (member, g_free);
      else if (property->type == G_TYPE_OBJECT)
        g_clear_pointer (member, g_object_unref);
    }
  G_OBJECT_CLASS (g_type_class_peek_parent (G_OBJECT_GET_CLASS (object)))->dispose (object);
}
