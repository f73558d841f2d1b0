#pragma once

#include "common/record/inf-record.h"

#include <glib-object.h>

#define INF_TYPE_ITEM (inf_item_get_type ())
G_DECLARE_DERIVABLE_TYPE (InfItem, inf_item, INF, ITEM, GObject)

/**
 * InfItemField:
 * @name: the dictionary key and the name of the property
 * @type: a GVariant type string. The types `b i u x t d s` become the matching basic GTypes, `as`
 *   becomes #GStrv, and any other becomes #GVariant.
 * @initial: (nullable): the value until one is set, in GVariant text format; %NULL for zero or
 *   empty
 * @derive: (nullable): computes the value from earlier fields after every update, and returns a
 *   floating reference. A dictionary cannot set such a field.
 */
typedef struct
{
  const char *name;
  const char *type;
  const char *initial;
  GVariant *(*derive) (InfItem *item);
} InfItemField;

/**
 * InfItem:
 *
 * The base class of objects that mirror a record from infinityd as read-only properties, so that
 * `.ui` files can bind to them. A subclass embeds the record in its instance struct, where C code
 * reads it.
 *
 * Numbers, booleans and strings become the matching basic GTypes, an enum becomes its name, a list
 * of strings becomes #GStrv, and any other field becomes #GVariant.
 */
struct _InfItemClass
{
  GObjectClass parent_class;

  /*< private >*/
  const InfRecordType *record;
  gsize record_offset;
  const InfField *derived;
  guint n_derived;
  void (*derive) (gpointer item);

  const InfItemField *fields;
  GParamSpec **properties;
  GVariant **initial_values;
  guint n_fields;
};

/* A borrowed string as `(s)`, the parameter of a row's actions. Only for derived fields. */
#define INF_ACTION_TARGET(S, m)                                                                    \
  INF_MEMBER (S, m, inf_field_action_target, INF_IS (S, m, const char *))
extern const InfFieldType inf_field_action_target;

void inf_item_class_set_record (gpointer klass, const InfRecordType *type, gsize offset);
void inf_item_class_set_derived (gpointer klass, const InfField *fields, guint n_fields,
                                 void (*derive) (gpointer item));
void inf_item_class_set_fields (InfItemClass *klass, const InfItemField *fields, guint n_fields);
void inf_item_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec);

void inf_item_update (gpointer item, GVariant *changes);
void inf_item_set_record (gpointer item, gconstpointer record);
void inf_item_set (gpointer item, const char *name, GVariant *value);

GVariant *inf_item_get (gpointer item, const char *name);
const char *inf_item_get_string (gpointer item, const char *name);
gboolean inf_item_get_boolean (gpointer item, const char *name);
gint64 inf_item_get_integer (gpointer item, const char *name);
double inf_item_get_double (gpointer item, const char *name);
