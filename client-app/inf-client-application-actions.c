#include "client-app/inf-client-application-private.h"

#include "client-app/inf-client-window.h"

/* Activated from a notification, so the window may not exist yet. */
static void
do_show_job (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_client_window_show_job (INF_CLIENT_WINDOW (inf_application_present (user_data)),
                              g_variant_get_string (parameter, NULL));
}

static const GActionEntry entries[] = {
  { "show-job", do_show_job, "s" },
};

static const InfApplicationKeys keys[] = {
  { "win.run", { "<Primary>Return", "<Primary>KP_Enter", NULL } },
  { "win.open-job-file", { "<Primary>o", NULL } },
  { "win.save-job-file", { "<Primary>s", NULL } },
  { "win.show-page::submit", { "<Primary>n", NULL } },
};

void
inf_client_application_add_actions (InfClientApplication *self)
{
  g_action_map_add_action_entries (G_ACTION_MAP (self), entries, G_N_ELEMENTS (entries), self);
  inf_application_set_keys (INF_APPLICATION (self), keys, G_N_ELEMENTS (keys));
}
