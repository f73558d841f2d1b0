#pragma once

#include "daemon/api/ops/inf-op.h"

/**
 * InfBusSubscribers:
 *
 * The D-Bus clients that have subscribed to optional signals. A client is removed when its
 * connection closes.
 */
typedef struct _InfBusSubscribers InfBusSubscribers;

InfBusSubscribers *inf_bus_subscribers_new (GFunc changed, gpointer user_data);
void inf_bus_subscribers_free (InfBusSubscribers *subscribers);

guint inf_bus_subscribers_get_length (InfBusSubscribers *subscribers);

void inf_bus_handle_subscribe (InfOp *op, GError **error);
void inf_bus_handle_unsubscribe (InfOp *op, GError **error);
void inf_bus_subscribers_emit (InfBusSubscribers *subscribers, const char *interface,
                               const char *signal, GVariant *arguments);
