#pragma once

#include "daemon/node/inf-account.h"
#include "daemon/node/inf-session.h"

#define INF_TYPE_CONNECTOR (inf_connector_get_type ())
G_DECLARE_FINAL_TYPE (InfConnector, inf_connector, INF, CONNECTOR, GObject)

/**
 * InfConnector:
 *
 * Opens and closes the session, and reports the connection state. See inf-connection.c for the
 * state diagram.
 *
 * Signals:
 * `session-opened` (InfSession *session): emitted before `grid-changed`
 * `grid-changed`: the session or the account's membership has changed
 * `state-changed`: the connection state may have changed
 */

InfConnector *inf_connector_new (InfAccount *account, const InfSessionParts *parts);

gboolean inf_connector_resume (InfConnector *connector, gboolean connects, GError **error);
gboolean inf_connector_connect (InfConnector *connector, GError **error);
gboolean inf_connector_check_mode (InfConnector *connector, const char *mode, GError **error);
void inf_connector_disconnect_async (InfConnector *connector, const char *mode,
                                     GAsyncReadyCallback callback, gpointer user_data);
void inf_connector_lock_async (InfConnector *connector, const char *mode,
                               GAsyncReadyCallback callback, gpointer user_data);
void inf_connector_leave_async (InfConnector *connector, GAsyncReadyCallback callback,
                                gpointer user_data);
gboolean inf_connector_finish (GAsyncResult *result, GError **error);
guint inf_connector_get_n_unsaved_keys (InfConnector *connector);
void inf_connector_drop_membership (InfConnector *connector);
void inf_connector_close (InfConnector *connector);

InfSession *inf_connector_get_session (InfConnector *connector);
gboolean inf_connector_require_session (InfConnector *connector, GError **error);
const char *inf_connector_get_state (InfConnector *connector);
GVariant *inf_connector_describe_state (InfConnector *connector);
