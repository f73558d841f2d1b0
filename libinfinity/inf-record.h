#pragma once

#include <glib-object.h>

#define INF_TYPE_RECORD (inf_record_get_type ())
G_DECLARE_DERIVABLE_TYPE (InfRecord, inf_record, INF, RECORD, GObject)

/**
 * InfRecordField:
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
  GVariant *(*derive) (InfRecord *record);
} InfRecordField;

/**
 * InfRecord:
 *
 * The base class of objects that mirror an `a{sv}` from infinityd as read-only properties, so that
 * `.ui` files can bind to them. A subclass lists its fields in one table.
 */
struct _InfRecordClass
{
  GObjectClass parent_class;

  /*< private >*/
  const InfRecordField *fields;
  GParamSpec **properties;
  GVariant **initial_values;
  guint n_fields;
};

void inf_record_class_set_fields (InfRecordClass *klass, const InfRecordField *fields,
                                  guint n_fields);
void inf_record_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec);

void inf_record_update (gpointer record, GVariant *changes);
void inf_record_set (gpointer record, const char *name, GVariant *value);

GVariant *inf_record_get (gpointer record, const char *name);
const char *inf_record_get_string (gpointer record, const char *name);
gboolean inf_record_get_boolean (gpointer record, const char *name);
gint64 inf_record_get_integer (gpointer record, const char *name);
double inf_record_get_double (gpointer record, const char *name);
