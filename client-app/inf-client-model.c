#include "client-app/inf-client-model.h"

#include "common/inf-hint.h"

/**
 * InfClientModel:
 *
 * State shared by the pages of the client app: the node's jobs and chat rooms. The model survives
 * restarts of infinityd.
 *
 * Emits "changed" when the node, its identity or its available credits change, or when infinityd
 * starts or stops. Emits "toast" with a message for the window to show.
 */
struct _InfClientModel
{
  GObject parent_instance;

  InfService *service;
  InfJobList *jobs;
  InfConversationList *rooms;
  GCancellable *cancellable; /* cancels all pending calls when infinityd stops */
};

G_DEFINE_FINAL_TYPE (InfClientModel, inf_client_model, G_TYPE_OBJECT)

static void
emit_changed (InfClientModel *self)
{
  g_signal_emit_by_name (self, "changed");
}

static void
on_service_up (InfClientModel *self)
{
  self->cancellable = g_cancellable_new ();
  g_signal_connect_object (inf_service_get_credits (self->service), "notify::available",
                           G_CALLBACK (emit_changed), self, G_CONNECT_SWAPPED);
}

static void
on_service_state (InfService *service, GParamSpec *pspec, gpointer user_data)
{
  InfClientModel *self = user_data;
  gboolean is_up = inf_service_get_state (service) == INF_SERVICE_UP;

  if (is_up && !self->cancellable)
    on_service_up (self);
  if (!is_up && self->cancellable)
    {
      g_cancellable_cancel (self->cancellable);
      g_clear_object (&self->cancellable);
    }
}

static void
inf_client_model_dispose (GObject *object)
{
  InfClientModel *self = INF_CLIENT_MODEL (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->jobs);
  g_clear_object (&self->rooms);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_client_model_parent_class)->dispose (object);
}

static void
inf_client_model_class_init (InfClientModelClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_client_model_dispose;
  g_signal_new ("changed", INF_TYPE_CLIENT_MODEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("toast", INF_TYPE_CLIENT_MODEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, G_TYPE_STRING);
}

static void
inf_client_model_init (InfClientModel *self)
{
  self->jobs = g_object_new (INF_TYPE_JOB_LIST, NULL);
}

InfClientModel *
inf_client_model_new (InfService *service)
{
  InfClientModel *self = g_object_new (INF_TYPE_CLIENT_MODEL, NULL);

  self->service = g_object_ref (service);
  g_signal_connect (service, "notify::state", G_CALLBACK (on_service_state), self);
  g_signal_connect_swapped (service, "node-changed", G_CALLBACK (emit_changed), self);
  inf_job_list_follow (self->jobs, service);
  self->rooms = inf_conversation_list_new (service);
  on_service_state (service, NULL, self);
  return self;
}

InfService *
inf_client_model_get_service (InfClientModel *self)
{
  return self->service;
}

InfJobList *
inf_client_model_get_jobs (InfClientModel *self)
{
  return self->jobs;
}

InfConversationList *
inf_client_model_get_rooms (InfClientModel *self)
{
  return self->rooms;
}

gboolean
inf_client_model_is_up (InfClientModel *self)
{
  return self->cancellable != NULL;
}

/* Returns (transfer none) a cancellable that is cancelled when infinityd stops, or %NULL if it
 * is not running. */
GCancellable *
inf_client_model_get_cancellable (InfClientModel *self)
{
  return self->cancellable;
}

/* Returns whether the node is connected to its grid, so that jobs can start. */
gboolean
inf_client_model_can_submit (InfClientModel *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  return node && g_strcmp0 (inf_dbus_node1_get_state (node), "connected") == 0;
}

void
inf_client_model_show_toast (InfClientModel *self, const char *message)
{
  g_signal_emit_by_name (self, "toast", message);
}

/**
 * inf_client_model_show_error:
 *
 * Shows the error of a failed D-Bus call as a toast, unless the call was cancelled. Strips the
 * remote error name from @error.
 */
void
inf_client_model_show_error (InfClientModel *self, GError *error)
{
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  inf_hint_remove_from_error (error);
  inf_client_model_show_toast (self, error->message);
}

static void
on_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_node1_call_connect_finish (INF_DBUS_NODE1 (source), result, &error))
    inf_client_model_show_error (self, error);
}

/* Connects the node to its grid. */
void
inf_client_model_connect (InfClientModel *self)
{
  if (inf_client_model_is_up (self))
    inf_dbus_node1_call_connect (inf_service_get_node (self->service), self->cancellable,
                                 on_connected, g_object_ref (self));
}
