#pragma once

#include <gio/gio.h>

/* Each job has a virtual network, whose participants are its sandboxes. Participant 1 is the
 * node that launches the job, and the hosts follow. A participant's index is
 * the host part of its address in 10.77.0.0/16. */
#define INF_SANDBOX_SUBMITTER_INDEX 1
#define INF_SANDBOX_FIRST_HOST_INDEX 2
#define INF_SANDBOX_MAX_INDEX 65533
#define INF_SANDBOX_JOB_DIR "/job"
/* The address and port of the internet proxy in a job's virtual network. The address is the
 * first one above all sandbox addresses. */
#define INF_SANDBOX_PROXY_ADDRESS "10.77.255.254"
#define INF_SANDBOX_PROXY_PORT 3128
#define INF_SANDBOX_AGENT_DIR "/run/infinity/agent"
#define INF_SANDBOX_AGENT_PATH "/run/infinity/infinity-agent"

/**
 * InfSandboxLimits:
 * @memory_bytes: the limit for all processes together; 0 is unlimited
 * @scratch_bytes: the size of each of `/tmp` and `/dev/shm`, which count toward @memory_bytes; 0
 *   means @memory_bytes, or 256 MiB if that is also 0
 * @n_processes: the limit for processes and threads; 0 means 1024
 * @file_bytes: the maximum file size; 0 is unlimited
 * @lowest_priority: whether the job gets only idle CPU time
 */
typedef struct
{
  guint64 memory_bytes;
  guint64 scratch_bytes;
  guint n_processes;
  guint64 file_bytes;
  gboolean lowest_priority;
} InfSandboxLimits;

typedef struct _InfSandboxConfig InfSandboxConfig;

gboolean inf_sandbox_index_is_valid (guint index);
guint32 inf_sandbox_address (guint index);
char *inf_sandbox_address_text (guint index);
gboolean inf_sandbox_index_from_address (guint32 address, guint *ret_index);

InfSandboxConfig *inf_sandbox_config_new (const char *job_dir, guint own_index);
void inf_sandbox_config_free (InfSandboxConfig *config);

void inf_sandbox_config_add_participant (InfSandboxConfig *config, guint index);
void inf_sandbox_config_set_name (InfSandboxConfig *config, guint index, const char *name);
void inf_sandbox_config_add_bind (InfSandboxConfig *config, const char *host_path,
                                  const char *sandbox_path);
void inf_sandbox_config_set_env (InfSandboxConfig *config, const char *name, const char *value);
void inf_sandbox_config_set_limits (InfSandboxConfig *config, const InfSandboxLimits *limits);
void inf_sandbox_config_set_agent_dir (InfSandboxConfig *config, const char *host_dir);
void inf_sandbox_config_share_folder (InfSandboxConfig *config, gboolean has_one_slot);

void inf_sandbox_config_set_software (InfSandboxConfig *config, const char *tree, gboolean is_layer,
                                      gboolean overlays_usr);
void inf_sandbox_config_add_software_mount (InfSandboxConfig *config, const char *path);
void inf_sandbox_config_add_shared_path (InfSandboxConfig *config, const char *path);
void inf_sandbox_config_set_home (InfSandboxConfig *config, const char *path);

GVariant *inf_sandbox_config_to_variant (InfSandboxConfig *config);
InfSandboxConfig *inf_sandbox_config_from_variant (GVariant *variant, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSandboxConfig, inf_sandbox_config_free)
