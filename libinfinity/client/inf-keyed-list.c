#include "libinfinity/client/inf-keyed-list.h"

#include "libinfinity/client/inf-reply.h"

typedef struct
{
  GType item_type;
  const char *key_name;
  InfItemNewFunc item_new;
  InfItemUpdateFunc item_update;
  GPtrArray *items;
  GHashTable *by_key;
} InfKeyedListPrivate;

static void list_model_init (GListModelInterface *iface);

G_DEFINE_TYPE_WITH_CODE (InfKeyedList, inf_keyed_list, G_TYPE_OBJECT,
                         G_ADD_PRIVATE (InfKeyedList)
                             G_IMPLEMENT_INTERFACE (G_TYPE_LIST_MODEL, list_model_init))

static InfKeyedListPrivate *
get_private (gpointer self)
{
  return inf_keyed_list_get_instance_private (self);
}

static GType
get_item_type (GListModel *model)
{
  return get_private (model)->item_type;
}

static guint
get_n_items (GListModel *model)
{
  return get_private (model)->items->len;
}

static gpointer
get_item (GListModel *model, guint position)
{
  GPtrArray *items = get_private (model)->items;

  return position < items->len ? g_object_ref (items->pdata[position]) : NULL;
}

static void
list_model_init (GListModelInterface *iface)
{
  iface->get_item_type = get_item_type;
  iface->get_n_items = get_n_items;
  iface->get_item = get_item;
}

static void
inf_keyed_list_finalize (GObject *object)
{
  g_hash_table_unref (get_private (object)->by_key);
  g_ptr_array_unref (get_private (object)->items);
  G_OBJECT_CLASS (inf_keyed_list_parent_class)->finalize (object);
}

static void
inf_keyed_list_class_init (InfKeyedListClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_keyed_list_finalize;
}

static void
inf_keyed_list_init (InfKeyedList *self)
{
  get_private (self)->items = g_ptr_array_new_with_free_func (g_object_unref);
  get_private (self)->by_key = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

/**
 * inf_keyed_list_set_up:
 * @key_name: a static string: the dictionary key whose string value identifies an item
 * @item_new: creates an item from a dictionary
 * @item_update: (nullable): updates an existing item from a dictionary
 *
 * Initializes a new list of a derived type.
 */
void
inf_keyed_list_set_up (InfKeyedList *self, GType item_type, const char *key_name,
                       InfItemNewFunc item_new, InfItemUpdateFunc item_update)
{
  InfKeyedListPrivate *priv = get_private (self);

  priv->item_type = item_type;
  priv->key_name = key_name;
  priv->item_new = item_new;
  priv->item_update = item_update;
}

/* Returns: (transfer full): an empty list; see inf_keyed_list_set_up() */
InfKeyedList *
inf_keyed_list_new (GType item_type, const char *key_name, InfItemNewFunc item_new,
                    InfItemUpdateFunc item_update)
{
  InfKeyedList *self = g_object_new (INF_TYPE_KEYED_LIST, NULL);

  inf_keyed_list_set_up (self, item_type, key_name, item_new, item_update);
  return self;
}

/* Returns: (transfer none) (nullable): the item with that key */
gpointer
inf_keyed_list_find (InfKeyedList *self, const char *key)
{
  return g_hash_table_lookup (get_private (self)->by_key, key);
}

/* Returns: (transfer none) (nullable): the item with the key that the `a{sv}` @info has */
gpointer
inf_keyed_list_find_item (InfKeyedList *self, GVariant *info)
{
  const char *key;

  return g_variant_lookup (info, get_private (self)->key_name, "&s", &key)
             ? inf_keyed_list_find (self, key)
             : NULL;
}

/* Updates or creates the item for @info and returns it. A new item is also appended to @added. */
static gpointer
update_item (InfKeyedListPrivate *priv, GVariant *info, GPtrArray *added)
{
  const char *key;

  if (!g_variant_lookup (info, priv->key_name, "&s", &key))
    {
      g_autoptr (GError) error = NULL;

      inf_field_reject (&error, "a list item has no '%s'", priv->key_name);
      inf_reply_report (error);
      return NULL;
    }
  gpointer item = g_hash_table_lookup (priv->by_key, key);
  if (!item)
    {
      item = priv->item_new (info);
      g_hash_table_insert (priv->by_key, g_strdup (key), item);
      g_ptr_array_add (added, item);
    }
  else if (priv->item_update)
    priv->item_update (item, info);
  return item;
}

static void
splice_added (InfKeyedList *self, GPtrArray *added, InfListEnd end, guint n_removed)
{
  GPtrArray *items = get_private (self)->items;
  guint position = end == INF_LIST_FIRST ? 0 : items->len;

  g_ptr_array_remove_range (items, position, n_removed);
  for (guint i = 0; i < added->len; i++)
    g_ptr_array_insert (items, (int)(position + i), added->pdata[i]);
  if (n_removed > 0 || added->len > 0)
    g_list_model_items_changed (G_LIST_MODEL (self), position, n_removed, added->len);
}

static void
splice_all (InfKeyedList *self, GVariant *all, InfListEnd end, guint n_removed)
{
  g_autoptr (GPtrArray) added = g_ptr_array_new ();

  for (gsize i = 0; all && i < g_variant_n_children (all); i++)
    {
      g_autoptr (GVariant) info = g_variant_get_child_value (all, i);
      update_item (get_private (self), info, added);
    }
  splice_added (self, added, end, n_removed);
}

/**
 * inf_keyed_list_update:
 * @info: an `a{sv}` that describes an item
 * @end: where to insert a new item
 *
 * Adds or updates an item.
 *
 * Returns: (transfer none) (nullable): the item, or %NULL if @info has no key
 */
gpointer
inf_keyed_list_update (InfKeyedList *self, GVariant *info, InfListEnd end)
{
  g_autoptr (GPtrArray) added = g_ptr_array_new ();
  gpointer item = update_item (get_private (self), info, added);

  splice_added (self, added, end, 0);
  return item;
}

/* Adds or updates the items of an `aa{sv}`. New items keep their order and are announced in one
 * signal. */
void
inf_keyed_list_update_all (InfKeyedList *self, GVariant *all, InfListEnd end)
{
  splice_all (self, all, end, 0);
}

/* @all: (nullable): an `aa{sv}` that replaces all items */
void
inf_keyed_list_replace (InfKeyedList *self, GVariant *all)
{
  g_hash_table_remove_all (get_private (self)->by_key);
  splice_all (self, all, INF_LIST_FIRST, get_private (self)->items->len);
}

/* Removes an item. Does nothing if the key is unknown. */
void
inf_keyed_list_remove (InfKeyedList *self, const char *key)
{
  InfKeyedListPrivate *priv = get_private (self);
  gpointer item = inf_keyed_list_find (self, key);
  guint position;

  if (!item || !g_ptr_array_find (priv->items, item, &position))
    return;
  g_hash_table_remove (priv->by_key, key);
  g_ptr_array_remove_index (priv->items, position);
  g_list_model_items_changed (G_LIST_MODEL (self), position, 1, 0);
}
