#pragma once

#include "daemon/inf-settings.h"
#include "daemon/owner/inf-request-book.h"
#include "grid/host/inf-lender.h"

#include <glib.h>

/**
 * InfApproval:
 *
 * Asks the owner about leases, where the owner wants that: keeps a client waiting for as long as
 * its link does, and then tells it to come back.
 */
typedef struct _InfApproval InfApproval;

/**
 * InfApprovalFuncs:
 * @added: the owner is asked something new
 * @removed: a question is answered or gone: "accepted", "declined", "withdrawn" or "expired"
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
void inf_approval_set_host (InfApproval *requests, InfLender *host);
GPtrArray *inf_approval_list (InfApproval *requests);
gboolean inf_approval_answer (InfApproval *requests, guint64 id, gboolean accepts, GError **error);
const InfRequest *inf_approval_get (InfApproval *requests, guint64 id);
