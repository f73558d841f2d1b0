#pragma once

#include "discovery/dht/inf-dht-context.h"
#include "discovery/dht/inf-dht-entry.h"

/* Carries out this node's gets, puts, deletes and watches. See inf-dht.c for their semantics. */
typedef struct _InfDhtCoordinator InfDhtCoordinator;

/**
 * InfDhtEntryFunc:
 * @entry: (nullable): %NULL if @error is set
 *
 * Called exactly once for each operation, possibly before the operation's function returns.
 */
typedef void (*InfDhtEntryFunc) (const InfDhtEntry *entry, const GError *error, gpointer user_data);

InfDhtCoordinator *inf_dht_coordinator_new (InfDhtContext *context);
void inf_dht_coordinator_free (InfDhtCoordinator *coordinator);

void inf_dht_coordinator_get (InfDhtCoordinator *coordinator, const char *key, InfDhtEntryFunc func,
                              gpointer user_data);
void inf_dht_coordinator_write (InfDhtCoordinator *coordinator, const InfDhtWrite *write,
                                InfDhtEntryFunc func, gpointer user_data);
void inf_dht_coordinator_watch (InfDhtCoordinator *coordinator, const char *key, guint64 version,
                                InfDhtEntryFunc func, gpointer user_data);
void inf_dht_coordinator_cancel_watch (InfDhtCoordinator *coordinator, gpointer user_data);
void inf_dht_coordinator_wake_watches (InfDhtCoordinator *coordinator, const char *key,
                                       gint64 delay_us);
guint64 inf_dht_coordinator_get_used_bytes (InfDhtCoordinator *coordinator, gboolean is_of_job);
