#pragma once

#include "common/record/inf-record.h"

#include <glib-object.h>

#define INF_TYPE_ITEM (inf_item_get_type ())
G_DECLARE_DERIVABLE_TYPE (InfItem, inf_item, INF, ITEM, GObject)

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
};

/* A borrowed string as `(s)`, the parameter of a row's actions. Only for derived fields. */
#define INF_ACTION_TARGET(S, m)                                                                    \
  INF_MEMBER (S, m, inf_field_action_target, INF_IS (S, m, const char *))
extern const InfFieldType inf_field_action_target;

void inf_item_class_set_record (gpointer klass, const InfRecordType *type, gsize offset);
void inf_item_class_set_derived (gpointer klass, const InfField *fields, guint n_fields,
                                 void (*derive) (gpointer item));
void inf_item_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec);

void inf_item_update (gpointer item, GVariant *changes);
void inf_item_set_record (gpointer item, gconstpointer record);
