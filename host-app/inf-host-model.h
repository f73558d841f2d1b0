#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/client/inf-keyed-list.h"
#include "libinfinity/client/inf-service.h"
#include "libinfinity/views/host/inf-settings.h"
#include "widgets/chat/inf-conversation-list.h"

#include <gio/gio.h>

#define INF_TYPE_HOST_MODEL (inf_host_model_get_type ())

G_DECLARE_FINAL_TYPE (InfHostModel, inf_host_model, INF, HOST_MODEL, InfItem)

/**
 * InfHostModel:
 *
 * The node's state as a host, mirrored from infinityd, and the commands that the pages send. The
 * model survives restarts of infinityd. The public members are read-only properties.
 *
 * Signals:
 * - "changed": a field has changed
 * - "failed": a command failed; passes the error message
 * - "lease-ended": passes an #InfLeaseItem
 */
struct _InfHostModel
{
  InfItem parent_instance;

  char *title;
  char *description;
  char *offer;
  gboolean is_connected; /* or connecting */
  gboolean is_alone;     /* the only member of its grid */
  guint n_peers;
  gboolean is_snoozed; /* paused by the owner rather than by a rule */
  gboolean can_pause;
  gboolean is_sharing_off;
  InfSettings policy; /* Host1.Policy, with real amounts for slots, memory and disk */
  guint cores;
  guint64 memory_total_bytes;
  guint64 disk_total_bytes;
  guint n_leases;
  GPtrArray *guests; /* of InfGuestView: the submitters whose standby this node is */
  gboolean is_past_loaded;
  char *past_error; /* why the ended leases could not be loaded, or NULL */

  /*< private >*/
  InfService *service;
  GCancellable *cancellable; /* cancels all pending calls when infinityd stops */
  InfConversationList *rooms;
  InfKeyedList *leases;
  InfKeyedList *past_leases;
  gboolean wants_past;
  guint past_offset;
  GError *past_failure;
};

InfHostModel *inf_host_model_new (InfService *service);

InfService *inf_host_model_get_service (InfHostModel *self);
InfConversationList *inf_host_model_get_rooms (InfHostModel *self);
GListModel *inf_host_model_get_leases (InfHostModel *self);
GListModel *inf_host_model_get_past_leases (InfHostModel *self);

void inf_host_model_load_past_leases (InfHostModel *self);
void inf_host_model_report_error (InfHostModel *self, GError *error);

void inf_host_model_call (InfHostModel *self, gpointer proxy, const char *method,
                          GVariant *arguments);
