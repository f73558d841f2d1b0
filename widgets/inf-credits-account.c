#include "widgets/inf-credits-account.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfCreditsAccount:
 *
 * The properties of `Credits1`, and their texts. infinityd updates them every second while a job
 * runs, so the apps need no timer.
 */
struct _InfCreditsAccount
{
  InfItem parent_instance;

  InfService *service;
};

G_DEFINE_FINAL_TYPE (InfCreditsAccount, inf_credits_account, INF_TYPE_ITEM)

#define DEFINE_TEXT(field)                                                                         \
  static GVariant *derive_##field (InfItem *self)                                                  \
  {                                                                                                \
    return g_variant_new_take_string (                                                             \
        inf_ui_format_balance (inf_item_get_integer (self, #field)));                              \
  }

DEFINE_TEXT (balance)
DEFINE_TEXT (available)
DEFINE_TEXT (escrowed)
DEFINE_TEXT (earned)
DEFINE_TEXT (paid)

static GVariant *
derive_has_rate (InfItem *self)
{
  return g_variant_new_boolean (inf_item_get_integer (self, "rate") != 0);
}

static GVariant *
derive_rate (InfItem *self)
{
  g_autofree char *change = inf_ui_format_change (inf_item_get_integer (self, "rate"));

  /* Translators: credits per second, in little space; %s is an amount such as “+3” */
  return g_variant_new_printf (_ ("%s/s"), change);
}

static GVariant *
derive_rate_classes (InfItem *self)
{
  return g_variant_new_parsed ("['numeric', 'caption-heading', %s]",
                               inf_item_get_integer (self, "rate") < 0 ? "error" : "success");
}

static GVariant *
derive_description (InfItem *self)
{
  const char *balance = inf_item_get_string (self, "balance-text");
  gint64 rate = inf_item_get_integer (self, "rate");
  g_autofree char *price = inf_ui_format_price (rate < 0 ? -(guint64)rate : (guint64)rate);

  if (rate == 0)
    return g_variant_new_printf (_ ("Balance: %s credits"), balance);
  /* Translators: an amount, and a price such as “3 credits per second” */
  return g_variant_new_printf (rate < 0 ? _ ("Balance: %s credits, spending %s")
                                        : _ ("Balance: %s credits, earning %s"),
                               balance, price);
}

static const InfItemField fields[] = {
  { "is-open", "b" }, /* whether the user is signed in to a grid */
  { "balance", "x" },
  { "rate", "x" },
  { "available", "x" },
  { "escrowed", "x" },
  { "earned", "x" },
  { "paid", "x" },
  { "balance-text", "s", NULL, derive_balance },
  { "available-text", "s", NULL, derive_available },
  { "escrowed-text", "s", NULL, derive_escrowed },
  { "earned-text", "s", NULL, derive_earned },
  { "paid-text", "s", NULL, derive_paid },
  { "has-rate", "b", NULL, derive_has_rate },
  { "rate-text", "s", NULL, derive_rate },
  { "rate-classes", "as", NULL, derive_rate_classes },
  { "description", "s", NULL, derive_description },
};

static void
update (InfCreditsAccount *self)
{
  static const char *const open_states[]
      = { "offline", "connecting", "connected", "disconnecting", NULL };
  InfDBusCredits1 *credits = inf_service_get_credits (self->service);
  InfDBusNode1 *node = inf_service_get_node (self->service);
  const char *state = node ? inf_dbus_node1_get_state (node) : NULL;

  if (!credits || !state || !g_strv_contains (open_states, state))
    {
      inf_item_set (self, "is-open", g_variant_new_boolean (FALSE));
      return;
    }
  inf_item_update (
      self, g_variant_new_parsed (
                "{'is-open': <true>, 'balance': <%x>, 'rate': <%x>, 'available': <%x>,"
                " 'escrowed': <%x>, 'earned': <%x>, 'paid': <%x>}",
                inf_dbus_credits1_get_balance (credits), inf_dbus_credits1_get_rate (credits),
                inf_dbus_credits1_get_available (credits), inf_dbus_credits1_get_escrowed (credits),
                inf_dbus_credits1_get_earned (credits), inf_dbus_credits1_get_paid (credits)));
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
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
