#include "cli/inf-signal-trap.h"

#include "common/inf-signal.h"

#include <signal.h>

static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };

typedef struct
{
  int number;
  InfSignalFunc func;
  gpointer user_data;
  guint source;
} Handler;

struct _InfSignalTrap
{
  Handler handlers[G_N_ELEMENTS (numbers)];
};

static gboolean
on_signal (gpointer user_data)
{
  Handler *handler = user_data;

  handler->func (handler->number, handler->user_data);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_signal_trap_new:
 * @traps_hang_up: whether SIGHUP calls @func too
 *
 * Makes SIGINT and SIGTERM call @func from the main loop. Ignored signals stay ignored.
 */
InfSignalTrap *
inf_signal_trap_new (gboolean traps_hang_up, InfSignalFunc func, gpointer user_data)
{
  InfSignalTrap *trap = g_new (InfSignalTrap, 1);

  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    {
      trap->handlers[i] = (Handler){ numbers[i], func, user_data };
      if (numbers[i] != SIGHUP || traps_hang_up)
        trap->handlers[i].source
            = inf_signal_add_unless_ignored (numbers[i], on_signal, &trap->handlers[i]);
    }
  return trap;
}

void
inf_signal_trap_free (InfSignalTrap *trap)
{
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    g_clear_handle_id (&trap->handlers[i].source, g_source_remove);
  g_free (trap);
}
