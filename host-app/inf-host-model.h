#pragma once

#include "libinfinity/inf-item.h"
#include "libinfinity/inf-service.h"
#include "widgets/chat/inf-conversation-list.h"

#include <gio/gio.h>

#define INF_TYPE_HOST_MODEL (inf_host_model_get_type ())

G_DECLARE_FINAL_TYPE (InfHostModel, inf_host_model, INF, HOST_MODEL, InfItem)

InfHostModel *inf_host_model_new (InfService *service);

InfService *inf_host_model_get_service (InfHostModel *self);
InfConversationList *inf_host_model_get_rooms (InfHostModel *self);
GListModel *inf_host_model_get_leases (InfHostModel *self);
GListModel *inf_host_model_get_past_leases (InfHostModel *self);
GListModel *inf_host_model_get_requests (InfHostModel *self);
guint inf_host_model_get_n_running (InfHostModel *self);

void inf_host_model_load_past_leases (InfHostModel *self);
void inf_host_model_report_error (InfHostModel *self, GError *error);

void inf_host_model_connect (InfHostModel *self);
void inf_host_model_disconnect (InfHostModel *self, const char *mode);
void inf_host_model_pause (InfHostModel *self, const char *until, guint seconds);
void inf_host_model_resume (InfHostModel *self);
void inf_host_model_start_sharing (InfHostModel *self);
void inf_host_model_stop_lease (InfHostModel *self, const char *id);
void inf_host_model_respond (InfHostModel *self, const char *request, const char *response);
void inf_host_model_sign_out (InfHostModel *self, const char *mode);
