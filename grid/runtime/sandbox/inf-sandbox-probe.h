#pragma once

#include <glib.h>

/**
 * InfSandboxCapability:
 * @name: "user-namespaces", "job-network", "bubblewrap", "cgroups", "shared-folder",
 *   "direct-sockets" or "open-mpi"
 * @works: whether the test succeeded
 * @needed: whether hosting jobs requires the feature
 * @found: the one-line test result, such as "bubblewrap 0.8.0" or "unshare: Operation not
 *   permitted"
 * @purpose: a one-line description of what the feature is used for
 * @remedy: a command that fixes the problem; "" if the feature works or no fix is known
 *
 * The result of testing one system feature that sandboxes use.
 */
typedef struct
{
  char *name;
  gboolean works;
  gboolean needed;
  char *found;
  char *purpose;
  char *remedy;
} InfSandboxCapability;

/**
 * InfSandboxSupport:
 * @capabilities: (element-type InfSandboxCapability): the result of each test
 * @can_sandbox: whether this machine can run untrusted jobs
 * @can_share_folder: whether it can mount another host's /job
 * @can_overlay: whether it can lay a software environment over its /usr
 * @can_mount_inputs: whether a job's folder can be an overlay on cached inputs
 * @can_guard_sockets: whether it can give jobs direct sockets
 * @open_mpi_version: for example "4.1.4", or "" if not installed; see inf_open_mpi_probe()
 */
typedef struct
{
  GPtrArray *capabilities;
  gboolean can_sandbox;
  gboolean can_share_folder;
  gboolean can_overlay;
  gboolean can_mount_inputs;
  gboolean can_guard_sockets;
  char *open_mpi_version;
} InfSandboxSupport;

InfSandboxSupport *inf_sandbox_probe (const char *state_dir);
InfSandboxSupport *inf_sandbox_support_new (void);
void inf_sandbox_support_add (InfSandboxSupport *report, const char *name, gboolean works,
                              gboolean needed, const char *found, const char *purpose,
                              const char *remedy);
void inf_sandbox_support_free (InfSandboxSupport *report);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSandboxSupport, inf_sandbox_support_free)
