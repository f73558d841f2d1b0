#include "widgets/inf-row-numbers.h"

/**
 * InfRowNumbers:
 *
 * A list model for a table whose cells find their text by position. Its items are empty objects,
 * which are created on demand, so that a long table costs nothing.
 */
struct _InfRowNumbers
{
  GObject parent_instance;

  guint n_rows;
  GHashTable *items; /* position -> item; a model must return the same one each time */
};

static GType
get_item_type (GListModel *model)
{
  return G_TYPE_OBJECT;
}

static guint
get_n_items (GListModel *model)
{
  return INF_ROW_NUMBERS (model)->n_rows;
}

static gpointer
get_item (GListModel *model, guint position)
{
  InfRowNumbers *self = INF_ROW_NUMBERS (model);
  gpointer key = GUINT_TO_POINTER (position);

  if (position >= self->n_rows)
    return NULL;
  if (!g_hash_table_contains (self->items, key))
    g_hash_table_insert (self->items, key, g_object_new (G_TYPE_OBJECT, NULL));
  return g_object_ref (g_hash_table_lookup (self->items, key));
}

static void
list_model_init (GListModelInterface *iface)
{
  iface->get_item_type = get_item_type;
  iface->get_n_items = get_n_items;
  iface->get_item = get_item;
}

G_DEFINE_FINAL_TYPE_WITH_CODE (InfRowNumbers, inf_row_numbers, G_TYPE_OBJECT,
                               G_IMPLEMENT_INTERFACE (G_TYPE_LIST_MODEL, list_model_init))

static void
inf_row_numbers_finalize (GObject *object)
{
  g_hash_table_unref (INF_ROW_NUMBERS (object)->items);
  G_OBJECT_CLASS (inf_row_numbers_parent_class)->finalize (object);
}

static void
inf_row_numbers_class_init (InfRowNumbersClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_row_numbers_finalize;
}

static void
inf_row_numbers_init (InfRowNumbers *self)
{
  self->items = g_hash_table_new_full (NULL, NULL, NULL, g_object_unref);
}

InfRowNumbers *
inf_row_numbers_new (void)
{
  return g_object_new (INF_TYPE_ROW_NUMBERS, NULL);
}

/* Adds or removes rows at the end. */
void
inf_row_numbers_set_size (InfRowNumbers *self, guint n_rows)
{
  guint n_old = self->n_rows;
  guint n_kept = MIN (n_old, n_rows);

  self->n_rows = n_rows;
  if (n_rows != n_old)
    g_list_model_items_changed (G_LIST_MODEL (self), n_kept, n_old - n_kept, n_rows - n_kept);
}
