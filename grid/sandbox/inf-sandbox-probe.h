#pragma once

#include <glib.h>

/**
 * InfSandboxCapability:
 * @name: "user-namespaces", "job-network", "bubblewrap", "cgroups", "shared-folder" or "open-mpi"
 * @works: whether it was tried and worked
 * @needed: whether a machine without it can't host
 * @found: what was found, one line ("bubblewrap 0.8.0", "unshare: Operation not permitted")
 * @why: what it is for, one line
 * @remedy: the command that mends it; "" when it works, or none is known
 */
typedef struct
{
  char *name;
  gboolean works;
  gboolean needed;
  char *found;
  char *why;
  char *remedy;
} InfSandboxCapability;

/**
 * InfSandboxReport:
 * @capabilities: (element-type InfSandboxCapability): all that was tried
 * @can_contain: whether this machine can run a job without trusting it
 * @can_share_folder: whether it can mount the /job of another host
 * @open_mpi_version: "4.1.4", "" when there is none; see inf_open_mpi_probe()
 */
typedef struct
{
  GPtrArray *capabilities;
  gboolean can_contain;
  gboolean can_share_folder;
  char *open_mpi_version;
} InfSandboxReport;

InfSandboxReport *inf_sandbox_probe (void);
InfSandboxReport *inf_sandbox_report_new (void);
void inf_sandbox_report_add (InfSandboxReport *report, const char *name, gboolean works,
                             gboolean needed, const char *found, const char *why,
                             const char *remedy);
void inf_sandbox_report_free (InfSandboxReport *report);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSandboxReport, inf_sandbox_report_free)
