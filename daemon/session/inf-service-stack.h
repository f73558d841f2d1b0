#pragma once

#include <gio/gio.h>

/**
 * InfSessionService:
 * @name: the name for inf_service_stack_find()
 * @start: creates and starts the service, and may look up earlier services. Returns %NULL with an
 *   error on failure, or %NULL without an error if the service is not needed
 * @stop_async: (nullable): ends the service's work for peers. `cause` tells peers why, as a phrase
 *   that follows the node's name ("is shutting down"). Peers have `timeout_ms` to download their
 *   files
 * @unref: releases the service and aborts anything that is still running
 *
 * Describes how to start and stop one service of an #InfServiceStack.
 */
typedef struct
{
  const char *name;
  gpointer (*start) (gpointer owner, GError **error);
  void (*stop_async) (gpointer service, const char *cause, guint timeout_ms,
                      GAsyncReadyCallback callback, gpointer user_data);
  void (*unref) (gpointer service);
} InfSessionService;

/**
 * InfServiceStack:
 *
 * A list of services that are started in order, and stopped and released in reverse order. Each
 * service can therefore use the earlier ones for its whole lifetime.
 */
typedef struct _InfServiceStack InfServiceStack;

InfServiceStack *inf_service_stack_new (const InfSessionService *list, guint n, gpointer owner);
InfServiceStack *inf_service_stack_ref (InfServiceStack *services);
void inf_service_stack_unref (InfServiceStack *services);

gboolean inf_service_stack_start (InfServiceStack *services, GError **error);
void inf_service_stack_stop_async (InfServiceStack *services, const char *cause, guint timeout_ms,
                                   GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_service_stack_stop_finish (GAsyncResult *result, GError **error);
void inf_service_stack_drop (InfServiceStack *services);

gpointer inf_service_stack_find (InfServiceStack *services, const char *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfServiceStack, inf_service_stack_unref)
