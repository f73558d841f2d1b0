#pragma once

#include "discovery/gossip/message/inf-peer-info.h"
#include "grid/runtime/sandbox/inf-sandbox-probe.h"

#include <gio/gio.h>

/**
 * InfMachine:
 * @cores: the processors that this process may run on
 * @memory_bytes: physical memory, or the container's limit
 * @arch: for example "x86_64"
 * @os: the distribution's name and version
 * @report: which sandbox and MPI features work; %NULL before inf_machine_probe()
 * @blocked_reason: (nullable): why this machine cannot host jobs
 * @probe_dir: where the probes create their files
 *
 * Properties of this machine. Only the overlay features in @report change while the node runs.
 */
typedef struct
{
  guint cores;
  InfProcessor processor; /* unknown before inf_machine_probe() */
  guint64 memory_bytes;
  char *arch;
  char *os;
  InfSandboxSupport *report;
  char *blocked_reason;
  char *probe_dir;
} InfMachine;

void inf_machine_init (InfMachine *machine);
void inf_machine_confine (InfMachine *machine, const char *cgroup_dir);
void inf_machine_probe (InfMachine *machine, const char *local_dir);
void inf_machine_probe_again_async (const InfMachine *machine, GCancellable *cancellable,
                                    GAsyncReadyCallback callback, gpointer user_data);
InfSandboxSupport *inf_machine_probe_again_finish (GAsyncResult *result);
void inf_machine_clear (InfMachine *machine);

InfProcessor inf_machine_measure_processor (const InfMachine *machine);
guint inf_machine_load_milli (void);
char **inf_machine_list_offers (const char *names);
