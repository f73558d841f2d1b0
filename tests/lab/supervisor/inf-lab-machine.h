#pragma once

#include <glib.h>

/**
 * InfLabMachine:
 * @index: the host number, starting at 1
 * @pid: the init process, or 0 while the host is down
 * @init_fd: a socket to the init process, or -1 while the host is down
 *
 * The supervisor's state for one host.
 */
typedef struct
{
  guint index;
  char *name;
  char *dir;
  GPid pid;
  int init_fd;
} InfLabMachine;

void inf_lab_machine_init (InfLabMachine *machine, const char *lab_dir, guint index);
gboolean inf_lab_machine_spawn (InfLabMachine *machine, GError **error);
gboolean inf_lab_machine_configure (InfLabMachine *machine, const char *lab_dir,
                                    const char *const *share, guint router,
                                    const char *const *outside, GError **error);
gboolean inf_lab_machine_await (InfLabMachine *machine, GError **error);
void inf_lab_machine_kill (InfLabMachine *machine);
void inf_lab_machine_mark_down (InfLabMachine *machine);
void inf_lab_machine_clear (InfLabMachine *machine);
