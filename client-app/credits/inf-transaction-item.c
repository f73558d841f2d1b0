#include "client-app/credits/inf-transaction-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfTransactionItem, inf_transaction_item, INF_TYPE_ITEM)

static char *
format_title (const InfTransactionView *transaction, const char *nodes)
{
  const char *name = *transaction->name ? transaction->name : _ ("Job");

  if (transaction->kind == INF_TRANSACTION_GRANT)
    return g_strdup (transaction->number > 1 ? _ ("Grant") : _ ("Welcome Grant"));
  if (transaction->kind == INF_TRANSACTION_ALLOWANCE)
    return g_strdup (_ ("Daily Allowance"));
  if (transaction->kind == INF_TRANSACTION_CORRECTION)
    return g_strdup (_ ("Correction"));
  if (transaction->kind == INF_TRANSACTION_JOB)
    return g_strdup (name);
  /* Translators: a job that this node hosted: a program and the name of its submitter */
  return g_strdup_printf (_ ("%s for %s"), name, nodes);
}

static void
derive (gpointer item)
{
  InfTransactionItem *self = item;
  const InfTransactionView *view = &self->view;
  g_autofree char *nodes = inf_transaction_view_join_nodes (view);

  self->title = format_title (view, nodes);
  self->amount_text = inf_ui_format_change (view->amount);
  self->amount_classes
      = g_strsplit (view->amount > 0 ? "numeric heading success" : "numeric heading", " ", -1);
  self->balance_text
      = view->is_pending ? g_strdup (_ ("In progress")) : inf_ui_format_balance (view->balance);
  self->search_text = g_strjoin ("\n", self->title, nodes, NULL);
}

static const InfField derived[] = {
  { "title", INF_STRING (InfTransactionItem, title) },
  { "amount-text", INF_STRING (InfTransactionItem, amount_text) },
  { "amount-classes", INF_STRV (InfTransactionItem, amount_classes) },
  { "balance-text", INF_STRING (InfTransactionItem, balance_text) },
  { "search-text", INF_STRING (InfTransactionItem, search_text) },
};

static void
inf_transaction_item_class_init (InfTransactionItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_transaction_view_type,
                             offsetof (InfTransactionItem, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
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
