#pragma once

#include "views/host/inf-settings.h"
#include "daemon/owner/inf-request-queue.h"
#include "grid/host/inf-host-service.h"

#include <glib.h>

/**
 * InfApproval:
 *
 * Holds lease requests that need the owner's approval. The reply is delayed until the owner
 * decides, or until the submitter's call is about to time out. In that case the submitter is told
 * to retry.
 */
typedef struct _InfApproval InfApproval;

/**
 * InfApprovalFuncs:
 * @added: a new request needs the owner's decision
 * @removed: a request was closed as "accepted", "declined", "withdrawn" or "expired"
 */
typedef struct
{
  void (*added) (const InfRequest *request, gpointer user_data);
  void (*removed) (const InfRequest *request, const char *outcome, gpointer user_data);
} InfApprovalFuncs;

InfApproval *inf_approval_new (const InfSettings *settings);
void inf_approval_free (InfApproval *requests);
void inf_approval_set_funcs (InfApproval *requests, const InfApprovalFuncs *funcs,
                             gpointer user_data);
void inf_approval_set_host (InfApproval *requests, InfHostService *host);
GPtrArray *inf_approval_list (InfApproval *requests);
gboolean inf_approval_decide (InfApproval *requests, guint64 id, gboolean accepts, GError **error);
const InfRequest *inf_approval_get (InfApproval *requests, guint64 id);
