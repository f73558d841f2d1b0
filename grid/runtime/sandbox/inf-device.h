#pragma once

#include "common/record/inf-record.h"

typedef struct
{
  char *host_path;
  char *name;
  gboolean is_shared; /* for a node: whether the jobs on other devices have it too */
} InfDeviceFile;

/**
 * InfDevice:
 * @nodes: (element-type InfDeviceFile): device nodes, which the job finds at /dev/NAME
 * @files: (element-type InfDeviceFile): the driver's files, named lib/NAME or bin/NAME. Its
 * settings are named etc/PATH or usr/PATH, and the job finds them at that path below the root
 * @variables: NAME=VALUE for the job's environment
 *
 * A record with what a job needs from its host to use some hardware, such as one or more GPUs.
 */
typedef struct _InfDevice
{
  GPtrArray *nodes;
  GPtrArray *files;
  char **variables;
} InfDevice;

extern const InfRecordType inf_device_file_type, inf_device_type;

InfDevice *inf_device_new (void);
void inf_device_add_node (InfDevice *device, const char *host_path, const char *name,
                          gboolean is_shared);
void inf_device_add_file (InfDevice *device, const char *host_path, const char *name);
void inf_device_set_variable (InfDevice *device, const char *name, const char *value);
void inf_device_merge (InfDevice *device, const InfDevice *other);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDevice, inf_record_unref)
