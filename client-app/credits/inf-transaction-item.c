#include "client-app/credits/inf-transaction-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* One row of `Credits1.History`: a submitted job, a hosted job or the welcome grant. */
struct _InfTransactionItem
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfTransactionItem, inf_transaction_item, INF_TYPE_ITEM)

static char *
join_node_names (InfItem *self)
{
  GVariant *nodes = inf_item_get (self, "nodes");
  GString *text = g_string_new (NULL);

  for (gsize i = 0; i < g_variant_n_children (nodes); i++)
    {
      g_autoptr (GVariant) node = g_variant_get_child_value (nodes, i);
      const char *name;

      if (g_variant_lookup (node, "name", "&s", &name))
        g_string_append_printf (text, "%s%s", text->len ? ", " : "", name);
    }
  return g_string_free (text, FALSE);
}

static GVariant *
derive_title (InfItem *self)
{
  const char *kind = inf_item_get_string (self, "kind");
  const char *name = inf_item_get_string (self, "name");

  if (g_str_equal (kind, "grant"))
    return g_variant_new_string (_ ("Welcome Grant"));
  if (!*name)
    name = _ ("Job");
  if (!g_str_equal (kind, "hosted"))
    return g_variant_new_string (name);

  g_autofree char *submitter = join_node_names (self);
  /* Translators: a job that this node hosted: a program and the name of its submitter */
  return g_variant_new_printf (_ ("%s for %s"), name, submitter);
}

static GVariant *
derive_amount (InfItem *self)
{
  return g_variant_new_take_string (inf_ui_format_change (inf_item_get_integer (self, "amount")));
}

static GVariant *
derive_amount_classes (InfItem *self)
{
  return g_variant_new_parsed (inf_item_get_integer (self, "amount") > 0
                                   ? "['numeric', 'heading', 'success']"
                                   : "['numeric', 'heading']");
}

static GVariant *
derive_balance (InfItem *self)
{
  if (inf_item_get_boolean (self, "pending"))
    return g_variant_new_string (_ ("In progress"));
  return g_variant_new_take_string (inf_ui_format_balance (inf_item_get_integer (self, "balance")));
}

static GVariant *
derive_search_text (InfItem *self)
{
  g_autofree char *nodes = join_node_names (self);

  return g_variant_new_printf ("%s\n%s", inf_item_get_string (self, "title"), nodes);
}

static const InfItemField fields[] = {
  { "number", "t" },
  { "kind", "s" },
  { "name", "s" },
  { "amount", "x" },
  { "balance", "x" },
  { "pending", "b" },
  { "reserved", "x" },
  { "nodes", "aa{sv}" },
  { "time-unix", "x" },
  { "title", "s", NULL, derive_title },
  { "amount-text", "s", NULL, derive_amount },
  { "amount-classes", "as", NULL, derive_amount_classes },
  { "balance-text", "s", NULL, derive_balance },
  { "search-text", "s", NULL, derive_search_text },
};

static void
inf_transaction_item_class_init (InfTransactionItemClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_transaction_item_init (InfTransactionItem *self)
{
}

gpointer
inf_transaction_item_new (GVariant *info)
{
  gpointer self = g_object_new (INF_TYPE_TRANSACTION_ITEM, NULL);

  inf_item_update (self, info);
  return self;
}
