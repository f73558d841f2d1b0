#pragma once

#include <glib.h>

/**
 * InfSignalTrap:
 *
 * While a trap exists, SIGINT and SIGTERM call a function from the main loop. This lets a command
 * cancel its request to infinityd first. The process dies of the signal when the command has
 * returned.
 */
typedef struct _InfSignalTrap InfSignalTrap;

typedef void (*InfSignalFunc) (int number, gpointer user_data);

InfSignalTrap *inf_signal_trap_new (gboolean traps_hang_up, InfSignalFunc func, gpointer user_data);
void inf_signal_trap_free (InfSignalTrap *trap);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSignalTrap, inf_signal_trap_free)
