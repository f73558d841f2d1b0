#pragma once

#include <glib.h>

/**
 * InfSuspendInhibitor:
 *
 * Prevents the machine from suspending, using a logind inhibitor lock. Does nothing without logind.
 */
typedef struct _InfSuspendInhibitor InfSuspendInhibitor;

InfSuspendInhibitor *inf_suspend_inhibitor_new (void (*on_refused) (gpointer user_data),
                                                gpointer user_data);
gboolean inf_suspend_inhibitor_is_refused (const InfSuspendInhibitor *inhibitor);
void inf_suspend_inhibitor_free (InfSuspendInhibitor *inhibitor);
void inf_suspend_inhibitor_set (InfSuspendInhibitor *inhibitor, gboolean inhibits);
