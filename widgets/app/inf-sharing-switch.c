#include "widgets/app/inf-sharing-switch.h"

#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-settings.h"
#include "widgets/app/inf-login-start.h"
#include "widgets/inf-toast.h"

#include <adwaita.h>

static InfDBusHost1 *
get_host (GtkSwitch *toggle)
{
  return inf_service_get_host (g_object_get_data (G_OBJECT (toggle), "service"));
}

static gboolean on_state_set (GtkSwitch *toggle, gboolean is_on, gpointer user_data);

static void
show_policy (GtkSwitch *toggle)
{
  InfDBusHost1 *host = get_host (toggle);
  GVariant *policy = host ? inf_dbus_host1_get_policy (host) : NULL;
  InfSettings settings;

  inf_reply_decode_policy (&settings, policy);
  gboolean is_hosting = policy && settings.hosting;
  g_signal_handlers_block_by_func (toggle, on_state_set, NULL);
  gtk_switch_set_active (toggle, is_hosting);
  gtk_switch_set_state (toggle, is_hosting);
  g_signal_handlers_unblock_by_func (toggle, on_state_set, NULL);
  gtk_widget_set_sensitive (GTK_WIDGET (toggle), host != NULL);
}

static void
on_policy_set (GObject *host, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GtkWidget) toggle = user_data;
  g_autoptr (GError) error = NULL;
  GtkWidget *toasts = gtk_widget_get_ancestor (toggle, ADW_TYPE_TOAST_OVERLAY);

  if (inf_dbus_host1_call_set_policy_finish (INF_DBUS_HOST1 (host), result, &error)
      && gtk_switch_get_active (GTK_SWITCH (toggle)))
    inf_login_start_offer (toggle);
  if (!error || !toasts)
    return;
  show_policy (GTK_SWITCH (toggle));
  inf_hint_remove_from_error (error);
  g_autofree char *message = g_markup_escape_text (error->message, -1);
  message[0] = g_ascii_toupper (message[0]);
  inf_toast_show (ADW_TOAST_OVERLAY (toasts), adw_toast_new (message));
}

static gboolean
on_state_set (GtkSwitch *toggle, gboolean is_on, gpointer user_data)
{
  InfDBusHost1 *host = get_host (toggle);

  if (host)
    inf_dbus_host1_call_set_policy (host, g_variant_new_parsed ("{'hosting': <%b>}", is_on), NULL,
                                    on_policy_set, g_object_ref (toggle));
  return GDK_EVENT_STOP;
}

static void
on_service_state (GtkSwitch *toggle)
{
  if (get_host (toggle))
    g_signal_connect_object (get_host (toggle), "notify::policy", G_CALLBACK (show_policy), toggle,
                             G_CONNECT_SWAPPED);
  show_policy (toggle);
}

/**
 * inf_sharing_switch_bind:
 * @toggle: a switch inside an #AdwToastOverlay, which shows errors
 *
 * Makes @toggle show and change whether this node accepts other nodes' jobs. The switch changes its
 * color only after infinityd has confirmed the change.
 */
void
inf_sharing_switch_bind (GtkSwitch *toggle, InfService *service)
{
  g_object_set_data_full (G_OBJECT (toggle), "service", g_object_ref (service), g_object_unref);
  g_signal_connect (toggle, "state-set", G_CALLBACK (on_state_set), NULL);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), toggle,
                           G_CONNECT_SWAPPED);
  on_service_state (toggle);
}
