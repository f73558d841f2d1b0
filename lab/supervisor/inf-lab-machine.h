#pragma once

#include <glib.h>

/**
 * InfLabMachine:
 * @index: its number, from 1
 * @dir: its directory
 * @pid: its first process, 0 while it is down
 * @init_fd: the keeper's end of the socket pair with that process, -1 while it is down
 *
 * One host, as the keeper sees it.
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
void inf_lab_machine_forget (InfLabMachine *machine);
void inf_lab_machine_clear (InfLabMachine *machine);
