#pragma once

#include <gio/gio.h>

/**
 * InfSessionService:
 * @name: what it is found by
 * @start: makes one that runs; may look up those that were started before it. Gives %NULL and sets
 *   an error where it can't, %NULL alone where this owner has no use for it
 * @stop_async: (nullable): ends what it does for others, and calls back when that is over. `why`
 *   tells them what happens here ("is shutting down"); they have `patience_ms` to take what is
 *   theirs. %NULL: there is nothing to wait for
 * @unref: gives it up: what of it still runs ends at once
 *
 * One of the things that run side by side for as long as their owner does.
 */
typedef struct
{
  const char *name;
  gpointer (*start) (gpointer owner, GError **error);
  void (*stop_async) (gpointer service, const char *why, guint patience_ms,
                      GAsyncReadyCallback callback, gpointer user_data);
  void (*unref) (gpointer service);
} InfSessionService;

/**
 * InfServiceStack:
 *
 * Services that run: started in the order of their list, stopped and given up in the reverse one,
 * so that each may use those above it all its life.
 */
typedef struct _InfServiceStack InfServiceStack;

InfServiceStack *inf_service_stack_new (const InfSessionService *list, guint n, gpointer owner);
InfServiceStack *inf_service_stack_ref (InfServiceStack *services);
void inf_service_stack_unref (InfServiceStack *services);

gboolean inf_service_stack_start (InfServiceStack *services, GError **error);
void inf_service_stack_stop_async (InfServiceStack *services, const char *why, guint patience_ms,
                                   GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_service_stack_stop_finish (GAsyncResult *result, GError **error);
void inf_service_stack_drop (InfServiceStack *services);

gpointer inf_service_stack_find (InfServiceStack *services, const char *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfServiceStack, inf_service_stack_unref)
