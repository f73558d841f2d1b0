#pragma once

#include "client-app/jobs/inf-job-list.h"
#include "libinfinity/client/inf-service.h"
#include "widgets/chat/inf-conversation-list.h"

#include <gio/gio.h>

#define INF_TYPE_CLIENT_MODEL (inf_client_model_get_type ())

G_DECLARE_FINAL_TYPE (InfClientModel, inf_client_model, INF, CLIENT_MODEL, GObject)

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

InfClientModel *inf_client_model_new (InfService *service);

gboolean inf_client_model_is_up (InfClientModel *self);
gboolean inf_client_model_can_submit (InfClientModel *self);

void inf_client_model_connect (InfClientModel *self);
void inf_client_model_show_toast (InfClientModel *self, const char *message);
void inf_client_model_show_error (InfClientModel *self, GError *error);
