#pragma once

#include <glib.h>

/**
 * InfSignalTrap:
 *
 * While it exists, SIGINT and SIGTERM call a function in the main loop, so that a command can
 * cancel what it asked of infinityd before it ends.
 */
typedef struct _InfSignalTrap InfSignalTrap;

typedef void (*InfSignalFunc) (int number, gpointer user_data);

InfSignalTrap *inf_signal_trap_new (gboolean traps_hang_up, InfSignalFunc func, gpointer user_data);
void inf_signal_trap_free (InfSignalTrap *trap);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSignalTrap, inf_signal_trap_free)
