#include "widgets/inf-credits-account.h"

#include "libinfinity/client/inf-client.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfCreditsAccount, inf_credits_account, INF_TYPE_ITEM)

static char *
format_description (const char *balance, gint64 rate)
{
  g_autofree char *price = inf_ui_format_price (rate < 0 ? -(guint64)rate : (guint64)rate);

  if (rate == 0)
    return g_strdup_printf (_ ("Balance: %s credits"), balance);
  /* Translators: an amount, and a price such as “3 credits per second” */
  return g_strdup_printf (rate < 0 ? _ ("Balance: %s credits, spending %s")
                                   : _ ("Balance: %s credits, earning %s"),
                          balance, price);
}

/* The date is absolute, because the text is not updated at midnight. */
static char *
format_allowance (const InfCreditsView *view)
{
  g_autofree char *amount = inf_ui_format_cost (view->allowance);
  g_autoptr (GDateTime) next
      = g_date_time_new_from_unix_local (view->next_allowance_unix / G_USEC_PER_SEC);
  g_autofree char *time = next ? g_date_time_format (next, _ ("%A at %H:%M")) : g_strdup ("");

  if (view->allowance <= 0)
    return g_strdup (
        _ ("You earn what you spend, by sharing this node. There is no daily allowance."));
  /* Translators: an amount such as “500 credits”, and a time such as “Monday at 06:00” */
  return g_strdup_printf (_ ("You compute freely. Next daily allowance: %s on %s."), amount, time);
}

static char *
format_worth (gint64 balance_ucredits, guint64 usual_price_ucredits)
{
  if (usual_price_ucredits == 0)
    return g_strdup ("");
  g_autofree char *time
      = inf_ui_format_hours ((double)MAX (balance_ucredits, 0) / (double)usual_price_ucredits);
  g_autofree char *price = inf_ui_format_price (usual_price_ucredits);

  /* Translators: an amount such as “41 hours”, and a price such as “3 credits per second” */
  return g_strdup_printf (_ ("Your balance buys %s on this grid’s usual node, at %s."), time,
                          price);
}

static void
derive (gpointer item)
{
  InfCreditsAccount *self = item;
  gint64 rate = self->view.rate;
  g_autofree char *number = inf_localize_number (inf_credits_format_rate (rate, 0));
  g_autofree char *change = g_strconcat (rate > 0 ? "+" : "", number, NULL);

  self->balance_text = inf_ui_format_balance (self->view.balance);
  self->available_text = inf_ui_format_balance (self->view.available);
  self->escrowed_text = inf_ui_format_balance (self->view.escrowed);
  self->earned_text = inf_ui_format_balance (self->view.earned);
  self->paid_text = inf_ui_format_balance (self->view.paid);
  self->allowance_text = format_allowance (&self->view);
  self->worth_text = format_worth (self->view.balance, self->usual_price_ucredits);
  self->has_rate = rate != 0;
  /* Translators: credits per second, in little space; %s is an amount such as “+3” */
  self->rate_text = g_strdup_printf (_ ("%s/s"), change);
  self->rate_classes = g_strsplit (
      rate < 0 ? "numeric caption-heading error" : "numeric caption-heading success", " ", -1);
  self->description = format_description (self->balance_text, rate);
}

static const InfField derived[] = {
  { "is-open", INF_BOOLEAN (InfCreditsAccount, is_open) },
  { "balance-text", INF_STRING (InfCreditsAccount, balance_text) },
  { "available-text", INF_STRING (InfCreditsAccount, available_text) },
  { "escrowed-text", INF_STRING (InfCreditsAccount, escrowed_text) },
  { "earned-text", INF_STRING (InfCreditsAccount, earned_text) },
  { "paid-text", INF_STRING (InfCreditsAccount, paid_text) },
  { "allowance-text", INF_STRING (InfCreditsAccount, allowance_text) },
  { "worth-text", INF_STRING (InfCreditsAccount, worth_text) },
  { "has-rate", INF_BOOLEAN (InfCreditsAccount, has_rate) },
  { "rate-text", INF_STRING (InfCreditsAccount, rate_text) },
  { "rate-classes", INF_STRV (InfCreditsAccount, rate_classes) },
  { "description", INF_STRING (InfCreditsAccount, description) },
};

static void
update (InfCreditsAccount *self)
{
  static const char *const open_states[]
      = { "offline", "connecting", "connected", "disconnecting", NULL };
  InfDBusCredits1 *credits = inf_service_get_credits (self->service);
  InfDBusNode1 *node = inf_service_get_node (self->service);
  const char *state = node ? inf_dbus_node1_get_state (node) : NULL;

  self->is_open = credits && state && g_strv_contains (open_states, state);
  InfCreditsView view = self->is_open ? inf_client_read_credits (credits) : self->view;
  inf_item_set_record (self, &view);
}

static void
on_service_state (InfCreditsAccount *self)
{
  if (inf_service_get_state (self->service) == INF_SERVICE_UP)
    {
      g_signal_connect_object (inf_service_get_credits (self->service), "g-properties-changed",
                               G_CALLBACK (update), self, G_CONNECT_SWAPPED);
      g_signal_connect_object (inf_service_get_node (self->service), "notify::state",
                               G_CALLBACK (update), self, G_CONNECT_SWAPPED);
    }
  update (self);
}

static void
inf_credits_account_finalize (GObject *object)
{
  g_clear_object (&INF_CREDITS_ACCOUNT (object)->service);
  G_OBJECT_CLASS (inf_credits_account_parent_class)->finalize (object);
}

static void
inf_credits_account_class_init (InfCreditsAccountClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_credits_account_finalize;
  inf_item_class_set_record (klass, &inf_credits_view_type, offsetof (InfCreditsAccount, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_credits_account_init (InfCreditsAccount *self)
{
}

/* Starts to mirror the account of @service. Call it once. */
void
inf_credits_account_follow (InfCreditsAccount *self, InfService *service)
{
  self->service = g_object_ref (service);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), self,
                           G_CONNECT_SWAPPED);
  on_service_state (self);
}

static void
on_usual_price (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfCreditsAccount) self = user_data;
  guint64 price_ucredits = 0;

  /* A disconnected node knows no prices, and then shows none. */
  inf_dbus_credits1_call_get_usual_price_finish (INF_DBUS_CREDITS1 (source), &price_ucredits,
                                                 result, NULL);
  self->usual_price_ucredits = price_ucredits;
  inf_item_update (self, NULL);
}

/* Updates "worth-text" from the hosts' current prices. A page calls this when it is shown. */
void
inf_credits_account_load_usual_price (InfCreditsAccount *self)
{
  InfDBusCredits1 *credits = self->service ? inf_service_get_credits (self->service) : NULL;

  if (credits)
    inf_dbus_credits1_call_get_usual_price (credits, NULL, on_usual_price, g_object_ref (self));
}
