#include "client-app/credits/inf-client-credits.h"

#include "client-app/credits/inf-transaction-item.h"
#include "client-app/credits/inf-transaction-row.h"
#include "libinfinity/client/inf-keyed-list.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-credits-account.h"

#include <glib/gi18n.h>

#define PAGE_ROWS 30

/**
 * InfClientCredits:
 *
 * The Credits page: the account's totals, and a statement with one row for each job. The newest
 * transactions are reloaded when the account changes. Older ones are loaded when the user asks for
 * them or searches.
 */
struct _InfClientCredits
{
  AdwBin parent_instance;

  InfService *service;
  InfKeyedList *transactions;
  GCancellable *loading; /* set while a request is pending */
  guint loading_offset;
  gboolean is_stale; /* the newest transactions must be reloaded */
  gboolean has_older;

  InfCreditsAccount *account;
  GListModel *matches;
  GtkSliceListModel *shown;
  GtkScrolledWindow *scrolled;
  GtkFlowBox *totals;
  GtkWidget *search;
  GtkStack *stack;
  GtkLabel *problem;
  GtkListBox *list;
  GtkWidget *older;
};

G_DEFINE_FINAL_TYPE (InfClientCredits, inf_client_credits, ADW_TYPE_BIN)

static void load (InfClientCredits *self);

/* Returns whether more transactions match the search than are shown. */
static gboolean
has_hidden_matches (InfClientCredits *self)
{
  return g_list_model_get_n_items (self->matches) > gtk_slice_list_model_get_size (self->shown);
}

/* Adds or updates a transaction. A job moves to the top when it is paid for. */
static void
add_transaction (InfClientCredits *self, GVariant *info)
{
  g_autoptr (InfTransactionItem) top = g_list_model_get_item (G_LIST_MODEL (self->transactions), 0);
  g_autoptr (InfTransactionView) view = inf_reply_decode (&inf_transaction_view_type, info);

  if (view && !g_str_equal (view->id, top->view.id) && view->number > top->view.number)
    inf_keyed_list_remove (self->transactions, view->id);
  inf_keyed_list_update (self->transactions, info, INF_LIST_FIRST);
}

static void
add_newest (InfClientCredits *self, GVariant *page)
{
  gsize n_items = g_variant_n_children (page);
  g_autoptr (GVariant) last = n_items ? g_variant_get_child_value (page, n_items - 1) : NULL;

  /* Unless the page reaches the loaded transactions, there may be a gap between them. */
  if (!last || !inf_keyed_list_find_item (self->transactions, last))
    {
      inf_keyed_list_replace (self->transactions, page);
      self->has_older = n_items > PAGE_ROWS;
      return;
    }
  for (gsize i = n_items; i > 0; i--)
    {
      g_autoptr (GVariant) info = g_variant_get_child_value (page, i - 1);

      add_transaction (self, info);
    }
}

static void
on_history (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfClientCredits *self = user_data;
  g_autoptr (GVariant) page = NULL;
  g_autoptr (GError) error = NULL;

  inf_dbus_credits1_call_history_finish (INF_DBUS_CREDITS1 (source), &page, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->loading);
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      gtk_label_set_label (self->problem, error->message);
      gtk_stack_set_visible_child_name (self->stack, "problem");
      return;
    }
  if (self->loading_offset == 0)
    add_newest (self, page);
  else
    {
      inf_keyed_list_update_all (self->transactions, page, INF_LIST_LAST);
      self->has_older = g_variant_n_children (page) > PAGE_ROWS;
    }
  load (self);
}

static const char *
choose_state (InfClientCredits *self)
{
  if (g_list_model_get_n_items (self->matches) > 0)
    return "list";
  if (self->loading)
    return "loading";
  return g_list_model_get_n_items (G_LIST_MODEL (self->transactions)) ? "no-match" : "empty";
}

/* Requests the transactions that the page lacks, if any. A request is for one more than a page,
 * which tells whether there are older ones. */
static void
load (InfClientCredits *self)
{
  if (!self->service || !gtk_widget_get_mapped (GTK_WIDGET (self)) || !self->account->is_open)
    return;
  if (!self->loading && (self->is_stale || (self->has_older && !has_hidden_matches (self))))
    {
      self->loading = g_cancellable_new ();
      self->loading_offset
          = self->is_stale ? 0 : g_list_model_get_n_items (G_LIST_MODEL (self->transactions));
      self->is_stale = FALSE;
      inf_dbus_credits1_call_history (inf_service_get_credits (self->service), self->loading_offset,
                                      PAGE_ROWS + 1, self->loading, on_history, self);
    }
  gtk_stack_set_visible_child_name (self->stack, choose_state (self));
  gtk_widget_set_visible (self->older, has_hidden_matches (self));
}

static void
reload (InfClientCredits *self)
{
  self->is_stale = TRUE;
  load (self);
}

/* Another sign-in may be to another account. */
static void
clear (InfClientCredits *self)
{
  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  self->has_older = FALSE;
  inf_keyed_list_replace (self->transactions, NULL);
}

static void
show_older (InfClientCredits *self)
{
  gtk_slice_list_model_set_size (self->shown,
                                 gtk_slice_list_model_get_size (self->shown) + PAGE_ROWS);
  load (self);
}

static void
inf_client_credits_map (GtkWidget *widget)
{
  InfClientCredits *self = INF_CLIENT_CREDITS (widget);

  GTK_WIDGET_CLASS (inf_client_credits_parent_class)->map (widget);
  gtk_adjustment_set_value (gtk_scrolled_window_get_vadjustment (self->scrolled), 0);
  inf_credits_account_load_usual_price (self->account);
  reload (self);
}

static void
inf_client_credits_dispose (GObject *object)
{
  InfClientCredits *self = INF_CLIENT_CREDITS (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->account, self);
  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  g_clear_object (&self->service);
  g_clear_object (&self->transactions);
  G_OBJECT_CLASS (inf_client_credits_parent_class)->dispose (object);
}

static void
on_row_activated (GtkListBox *list, InfTransactionRow *row)
{
  inf_transaction_row_toggle (row);
}

static void
inf_client_credits_class_init (InfClientCreditsClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_client_credits_dispose;
  widget_class->map = inf_client_credits_map;
  g_type_ensure (INF_TYPE_CREDITS_ACCOUNT);
  g_type_ensure (INF_TYPE_TRANSACTION_ITEM);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-client-credits.ui");
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, account);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, matches);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, shown);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, scrolled);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, totals);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, search);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, stack);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, problem);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, list);
  gtk_widget_class_bind_template_child (widget_class, InfClientCredits, older);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, clear);
  gtk_widget_class_bind_template_callback (widget_class, load);
  gtk_widget_class_bind_template_callback (widget_class, on_row_activated);
  gtk_widget_class_bind_template_callback (widget_class, reload);
  gtk_widget_class_bind_template_callback (widget_class, show_older);
}

/* Shows a property of the account below the balance. */
static void
add_total (InfClientCredits *self, const char *title, const char *property)
{
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);
  GtkWidget *caption = gtk_label_new (title);
  GtkWidget *amount = gtk_label_new (NULL);

  gtk_widget_add_css_class (caption, "caption");
  gtk_widget_add_css_class (caption, "dim-label");
  gtk_widget_add_css_class (amount, "numeric");
  g_object_bind_property (self->account, property, amount, "label", G_BINDING_SYNC_CREATE);
  gtk_box_append (GTK_BOX (box), caption);
  gtk_box_append (GTK_BOX (box), amount);
  gtk_flow_box_append (
      self->totals, g_object_new (GTK_TYPE_FLOW_BOX_CHILD, "focusable", FALSE, "child", box, NULL));
}

static void
inf_client_credits_init (InfClientCredits *self)
{
  self->transactions = inf_keyed_list_new (INF_TYPE_TRANSACTION_ITEM, "id",
                                           inf_transaction_item_new, inf_item_update);
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  add_total (self, _ ("Available"), "available-text");
  add_total (self, _ ("Reserved for Jobs"), "escrowed-text");
  add_total (self, _ ("Total Spent"), "paid-text");
  add_total (self, _ ("Total Earned"), "earned-text");
  gtk_slice_list_model_set_size (self->shown, PAGE_ROWS);
  gtk_filter_list_model_set_model (GTK_FILTER_LIST_MODEL (self->matches),
                                   G_LIST_MODEL (self->transactions));
  gtk_list_box_bind_model (self->list, G_LIST_MODEL (self->shown), inf_transaction_row_new, NULL,
                           NULL);
}

void
inf_client_credits_set_service (InfClientCredits *self, InfService *service)
{
  self->service = g_object_ref (service);
  inf_credits_account_follow (self->account, service);
}

void
inf_client_credits_search (InfClientCredits *self)
{
  gtk_widget_grab_focus (self->search);
}
