#pragma once

#include <gio/gio.h>

#define INF_TYPE_KEYED_LIST (inf_keyed_list_get_type ())
G_DECLARE_DERIVABLE_TYPE (InfKeyedList, inf_keyed_list, INF, KEYED_LIST, GObject)

/**
 * InfKeyedList:
 *
 * A #GListModel of items that infinityd describes as `a{sv}`, such as jobs, results, files,
 * transfers and peers. Items are looked up by key and updated in place.
 */
struct _InfKeyedListClass
{
  GObjectClass parent_class;
};

typedef gpointer (*InfItemNewFunc) (GVariant *info);
typedef void (*InfItemUpdateFunc) (gpointer item, GVariant *info);

typedef enum
{
  INF_LIST_FIRST,
  INF_LIST_LAST,
} InfListEnd;

InfKeyedList *inf_keyed_list_new (GType item_type, const char *key_name, InfItemNewFunc item_new,
                                  InfItemUpdateFunc item_update);
void inf_keyed_list_set_up (InfKeyedList *self, GType item_type, const char *key_name,
                            InfItemNewFunc item_new, InfItemUpdateFunc item_update);

gpointer inf_keyed_list_find (InfKeyedList *self, const char *key);
gpointer inf_keyed_list_find_item (InfKeyedList *self, GVariant *info);

gpointer inf_keyed_list_update (InfKeyedList *self, GVariant *info, InfListEnd end);
void inf_keyed_list_update_all (InfKeyedList *self, GVariant *all, InfListEnd end);
void inf_keyed_list_replace (InfKeyedList *self, GVariant *all);
void inf_keyed_list_remove (InfKeyedList *self, const char *key);
