#pragma once

#include "host-app/jobs/inf-lease-item.h"
#include "inf-dbus.h"

#include <gio/gio.h>

#define INF_TYPE_LEASE_LIST (inf_lease_list_get_type ())

G_DECLARE_FINAL_TYPE (InfLeaseList, inf_lease_list, INF, LEASE_LIST, GObject)

InfLeaseList *inf_lease_list_new (void);

GListModel *inf_lease_list_get_running (InfLeaseList *self);
GListModel *inf_lease_list_get_past (InfLeaseList *self);
guint64 inf_lease_list_get_rate (InfLeaseList *self);

void inf_lease_list_load (InfLeaseList *self, InfDBusHost1 *host, GCancellable *cancellable);
void inf_lease_list_take (InfLeaseList *self, GVariant *lease);
void inf_lease_list_forget_running (InfLeaseList *self);
