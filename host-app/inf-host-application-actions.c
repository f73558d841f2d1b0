#include "host-app/inf-host-application-private.h"

static void
do_respond_to_request (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  const char *id;
  const char *response;

  g_variant_get (parameter, "(&s&s)", &id, &response);
  inf_host_model_respond (inf_host_application_get_model (user_data), id, response);
}

static const GActionEntry entries[] = {
  { "respond-to-request", do_respond_to_request, "(ss)" },
};

void
inf_host_application_add_actions (InfHostApplication *self)
{
  g_action_map_add_action_entries (G_ACTION_MAP (self), entries, G_N_ELEMENTS (entries), self);
}
