#pragma once

#include <gio/gio.h>

/**
 * InfAbsence:
 *
 * Tracks the time until which this node is away, either because the owner requested it or because
 * the machine is about to sleep.
 */
typedef struct _InfAbsence InfAbsence;

/**
 * InfAbsenceFunc:
 * @until_unix_us: when this node will be back, to be announced to the grid; 0 if it is not away
 */
typedef void (*InfAbsenceFunc) (gint64 until_unix_us, gpointer data);

InfAbsence *inf_absence_new (GDBusConnection *system_bus, InfAbsenceFunc func, gpointer data);
void inf_absence_free (InfAbsence *absence);

gint64 inf_absence_get_until_unix_us (const InfAbsence *absence);
gboolean inf_absence_set (InfAbsence *absence, gint64 until_unix_us, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfAbsence, inf_absence_free)
