#pragma once

#include "common/record/inf-record.h"
#include "grid/runtime/sandbox/inf-device.h"

#include <gio/gio.h>

/* Each job has a virtual network, whose participants are its sandboxes. Participant 1 is the
 * node that launches the job, and the hosts follow. A participant's index is
 * the host part of its address in 10.77.0.0/16. */
#define INF_SANDBOX_SUBMITTER_INDEX 1
#define INF_SANDBOX_FIRST_HOST_INDEX 2
#define INF_SANDBOX_MAX_INDEX 65533
#define INF_SANDBOX_MAX_MESSAGE_BYTES (128 * 1024)
#define INF_SANDBOX_JOB_DIR "/job"
/* The address and port of the internet proxy in a job's virtual network. The address is the
 * first one above all sandbox addresses. */
#define INF_SANDBOX_PROXY_ADDRESS "10.77.255.254"
#define INF_SANDBOX_PROXY_PORT 3128

/**
 * InfSandboxLimits:
 * @memory_bytes: the limit for all processes together. The sandbox fails to start if it is 0
 * @scratch_bytes: the size of each of `/tmp` and `/dev/shm`, which count toward @memory_bytes; 0
 *   sets no separate limit
 * @n_processes: the limit for processes and threads; 0 means 1024
 * @n_cpus: the limit for CPU time, in cores, if a cgroup can enforce it; 0 is unlimited
 * @lowest_priority: whether the job gets only idle CPU time
 */
typedef struct
{
  guint64 memory_bytes;
  guint64 scratch_bytes;
  guint n_processes;
  guint n_cpus;
  gboolean lowest_priority;
} InfSandboxLimits;

typedef struct
{
  guint index;
  char *name; /* its hostname */
} InfSandboxHost;

typedef struct
{
  char *host_path;
  char *sandbox_path;
} InfSandboxBind;

typedef struct
{
  char *name;
  char *value;
} InfSandboxVariable;

/* A record. The functions below describe its fields. */
typedef struct _InfSandboxConfig
{
  char *job_dir;
  char *cache_dir;     /* the job's XDG_CACHE_HOME; "" to leave that in its /tmp */
  char **input_layers; /* if there are any, @job_dir is an overlay on them; the highest first */
  guint own_index;
  GPtrArray *hosts; /* of InfSandboxHost: the job's sandboxes, starting with this one */
  GPtrArray *binds; /* of InfSandboxBind */
  GPtrArray *env;   /* of InfSandboxVariable */
  InfSandboxLimits limits;
  char *folder_program; /* path of infinity-folder; "" if /job is not shared */
  gboolean has_one_slot;
  char *software_tree; /* "" if the job uses the host's software */
  gboolean is_layer;
  gboolean overlays_usr;
  char **software_mounts;
  char **shared_paths;
  char *home;              /* $HOME and the directory in /etc/passwd; /job by default */
  GPtrArray *device_nodes; /* of InfDeviceFile; empty without a device */
  gboolean guards_sockets; /* whether the job may get direct sockets */
  gboolean polls_memory;   /* not sent: the supervisor sets it if no cgroup limits memory */
  int cpu_group_fd;        /* not sent: from inf_cgroup_open_cpu_group() */
} InfSandboxConfig;

extern const InfRecordType inf_sandbox_config_type;

gboolean inf_sandbox_index_is_valid (guint index);
guint32 inf_sandbox_address (guint index);
char *inf_sandbox_address_text (guint index);
gboolean inf_sandbox_index_from_address (guint32 address, guint *ret_index);

InfSandboxConfig *inf_sandbox_config_new (const char *job_dir, guint own_index);

void inf_sandbox_config_add_participant (InfSandboxConfig *config, guint index);
void inf_sandbox_config_set_name (InfSandboxConfig *config, guint index, const char *name);
void inf_sandbox_config_add_bind (InfSandboxConfig *config, const char *host_path,
                                  const char *sandbox_path);
void inf_sandbox_config_set_env (InfSandboxConfig *config, const char *name, const char *value);
void inf_sandbox_config_set_device (InfSandboxConfig *config, const InfDevice *device);
void inf_sandbox_config_share_folder (InfSandboxConfig *config, gboolean has_one_slot);

void inf_sandbox_config_set_software (InfSandboxConfig *config, const char *tree, gboolean is_layer,
                                      gboolean overlays_usr);
void inf_sandbox_config_add_software_mount (InfSandboxConfig *config, const char *path);
void inf_sandbox_config_add_shared_path (InfSandboxConfig *config, const char *path);

const char *inf_sandbox_config_get_scratch_dir (InfSandboxConfig *config);
char *inf_sandbox_config_dup_cache_path (InfSandboxConfig *config);
gboolean inf_sandbox_config_has_device (const InfSandboxConfig *config);
gboolean inf_sandbox_config_mounts_folder (InfSandboxConfig *config);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSandboxConfig, inf_record_unref)
