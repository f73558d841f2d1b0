#include "grid/runtime/sandbox/inf-device.h"

#include "common/record/inf-field-filename.h"

#include <string.h>

static gboolean
is_inside (const char *name)
{
  return *name && !g_path_is_absolute (name) && !strstr (name, "..");
}

static const InfField file_fields[] = {
  { "host-path", INF_FILENAME (InfDeviceFile, host_path), .is_valid = g_path_is_absolute },
  { "name", INF_FILENAME (InfDeviceFile, name), .is_valid = is_inside },
  { "shared", INF_BOOLEAN (InfDeviceFile, is_shared) },
};
const InfRecordType inf_device_file_type
    = { "device file", INF_FIELDS (InfDeviceFile, file_fields) };

static const InfField fields[] = {
  { "nodes", INF_LIST (InfDevice, nodes, inf_device_file_type) },
  { "files", INF_LIST (InfDevice, files, inf_device_file_type) },
  { "variables", INF_FILENAMES (InfDevice, variables) },
};
const InfRecordType inf_device_type = { "device", INF_FIELDS (InfDevice, fields) };

/* Returns: (transfer full): an empty device, for inf_record_unref() */
InfDevice *
inf_device_new (void)
{
  return inf_record_new (&inf_device_type);
}

/* The first file of each name stays. */
static void
add_once (GPtrArray *list, const InfDeviceFile *file)
{
  for (guint i = 0; i < list->len; i++)
    {
      const InfDeviceFile *other = list->pdata[i];

      if (g_str_equal (other->name, file->name))
        return;
    }
  InfDeviceFile *copy = inf_record_new (&inf_device_file_type);
  inf_set_string (&copy->host_path, g_strdup (file->host_path));
  inf_set_string (&copy->name, g_strdup (file->name));
  copy->is_shared = file->is_shared;
  g_ptr_array_add (list, copy);
}

void
inf_device_add_node (InfDevice *device, const char *host_path, const char *name, gboolean is_shared)
{
  add_once (device->nodes, &(InfDeviceFile){ (char *)host_path, (char *)name, is_shared });
}

void
inf_device_add_file (InfDevice *device, const char *host_path, const char *name)
{
  add_once (device->files, &(InfDeviceFile){ (char *)host_path, (char *)name });
}

void
inf_device_set_variable (InfDevice *device, const char *name, const char *value)
{
  device->variables = g_environ_setenv (device->variables, name, value, TRUE);
}

/* Adds everything of @other that @device lacks. */
void
inf_device_merge (InfDevice *device, const InfDevice *other)
{
  for (guint i = 0; i < other->nodes->len; i++)
    add_once (device->nodes, other->nodes->pdata[i]);
  for (guint i = 0; i < other->files->len; i++)
    add_once (device->files, other->files->pdata[i]);
  for (char **variable = other->variables; *variable; variable++)
    {
      g_auto (GStrv) parts = g_strsplit (*variable, "=", 2);

      device->variables = g_environ_setenv (device->variables, parts[0], parts[1], FALSE);
    }
}
