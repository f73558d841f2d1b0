#include "grid/runtime/sandbox/helper/inf-staging.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-portable.h"
#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/runtime/preload/inf-write-mark.h"
#include "grid/runtime/sandbox/helper/inf-input-overlay.h"
#include "grid/runtime/sandbox/helper/inf-job-network.h"
#include "grid/runtime/sandbox/helper/inf-meminfo.h"
#include "grid/runtime/sandbox/helper/inf-seccomp.h"
#include "grid/runtime/sandbox/inf-job-clock.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/seal/inf-seal-protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Collects the sandbox's files in the helper's own mount namespace:
 *
 *   /tmp/job         the job directory, or its overlay on the inputs
 *   /tmp/cache       the job's cache, if it is on the disk
 *   /tmp/folder      infinity-folder, if /job is shared
 *   /tmp/helpers     the portable archive's bubblewrap and libraries, if any
 *   /tmp/shared      the mount point for the first host's job directory
 *   /tmp/system      the cache entry, if any; see inf-system-tree.c
 *   /tmp/usr         the mount point for the overlay of a layer and the host's /usr
 *   /tmp/root        the mount point for the job's root; see inf-sandbox-root.c
 *   /tmp/bind-N      the N-th read-only bind mount
 *   /tmp/node-N      the N-th node of the device, if any
 *   /tmp/sys, loader with a device: the mount point for a new sysfs, and the loader's cache
 *   /tmp/etc         passwd, group, hosts, nsswitch.conf, ld.so.preload
 *   /tmp/tmp, shm    the job's tmpfs mounts
 *   /tmp/empty       an empty file, mounted over files that must be hidden
 *   /tmp/lookups     the #InfLookupTable
 *   /tmp/clock       the #InfJobClock
 *   /tmp/meminfo     the job's /proc/meminfo
 *   /tmp/seccomp     the seccomp filter
 *
 * The job directory may be in a home directory that the lease's uid cannot enter, so the sources
 * are mounted here before the uid changes. They are opened before /tmp is covered, because they
 * may be under /tmp. They are opened in this mount namespace, because the kernel cannot bind a
 * descriptor from another one. */

/* A job that fills a tmpfs should end with "over its memory limit", not with SIGBUS. */
#define SCRATCH_MARGIN_BYTES (G_GUINT64_CONSTANT (256) << 20)
/* The approximate kernel memory per tmpfs file. */
#define INODE_BYTES 1024

static const char *const scratch_dirs[] = { INF_STAGING_DIR "/tmp", INF_STAGING_DIR "/shm" };

typedef struct
{
  int fd;
  char target[32];
} Source;

/* An empty @path is skipped. */
static gboolean
add_source (GArray *sources, const char *path, const char *target, GError **error)
{
  if (!*path)
    return TRUE;
  Source source = { open (path, O_PATH | O_CLOEXEC) };
  if (source.fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open '%s'", path);
  g_strlcpy (source.target, target, sizeof source.target);
  g_array_append_val (sources, source);
  return TRUE;
}

static gboolean
open_sources (GArray *sources, InfSandboxConfig *config, GError **error)
{
  g_autofree char *portable = inf_portable_find (".");

  if (!add_source (sources, config->job_dir, INF_STAGING_JOB, error)
      || !add_source (sources, config->cache_dir, INF_STAGING_CACHE, error)
      || !add_source (sources, config->folder_program, INF_STAGING_FOLDER_PROGRAM, error)
      || !add_source (sources, config->software_tree, INF_STAGING_SYSTEM, error))
    return FALSE;
  for (guint i = 0; i < config->binds->len; i++)
    {
      InfSandboxBind *bind = g_ptr_array_index (config->binds, i);
      g_autofree char *target = g_strdup_printf (INF_STAGING_DIR "/bind-%u", i);
      if (!add_source (sources, bind->host_path, target, error))
        return FALSE;
    }
  for (guint i = 0; i < config->device_nodes->len; i++)
    {
      const InfDeviceFile *node = config->device_nodes->pdata[i];
      g_autofree char *target = g_strdup_printf (INF_STAGING_NODE_FORMAT, i);

      if (!add_source (sources, node->host_path, target, error))
        return FALSE;
    }
  return add_source (sources, portable ?: "", INF_STAGING_PORTABLE, error);
}

static gboolean
mount_one (int fd, const char *target, GError **error)
{
  g_autofree char *source = g_strdup_printf ("/proc/self/fd/%d", fd);
  struct stat info;

  if (fstat (fd, &info) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot stat '%s'", target);
  if ((S_ISDIR (info.st_mode) ? mkdir (target, 0755) : mknod (target, S_IFREG | 0644, 0)) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", target);
  if (mount (source, target, NULL, MS_BIND | MS_REC, NULL) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot bind '%s'", target);
  return TRUE;
}

static gboolean
write_text (const char *path, const char *text, GError **error)
{
  return g_file_set_contents_full (path, text, -1, G_FILE_SET_CONTENTS_NONE, 0644, error);
}

static char *
hosts_text (InfSandboxConfig *config)
{
  GString *text = g_string_new ("127.0.0.1 localhost\n");

  for (guint i = 0; i < config->hosts->len; i++)
    {
      const InfSandboxHost *host = config->hosts->pdata[i];
      g_autofree char *address = inf_sandbox_address_text (host->index);

      g_string_append_printf (text, "%s %s job-%u\n", address, host->name, host->index);
    }
  return g_string_free (text, FALSE);
}

static char *
list_preloaded (const InfSandboxConfig *config)
{
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < config->binds->len; i++)
    {
      const char *path = ((InfSandboxBind *)config->binds->pdata[i])->sandbox_path;

      if (g_str_equal (path, INF_MMAP_LIBRARY_PATH) || g_str_equal (path, INF_OPENS_LIBRARY_PATH)
          || g_str_equal (path, INF_SEAL_LIBRARY_PATH))
        g_string_append_printf (text, "%s\n", path);
    }
  return g_string_free (text, FALSE);
}

static const char *
get_user_name (const InfSandboxConfig *config)
{
  for (guint i = 0; i < config->env->len; i++)
    {
      const InfSandboxVariable *variable = config->env->pdata[i];

      if (g_str_equal (variable->name, "USER"))
        return variable->value;
    }
  return "job";
}

static gboolean
write_files (InfSandboxConfig *config, GError **error)
{
  g_autofree char *hosts = hosts_text (config);
  g_autofree char *preloaded = list_preloaded (config);
  /* The file's format cannot represent these characters. */
  const char *home = strpbrk (config->home, ":\n") ? "/" : config->home;
  g_autofree char *passwd
      = g_strdup_printf ("%s:x:1000:1000:job:%s:/bin/bash\n", get_user_name (config), home);

  /* UCX, which MPICH uses, takes the names of network interfaces from the links in /sys. */
  if (mkdir (INF_STAGING_INTERFACES, 0755) < 0
      || symlink ("../../devices/virtual/net/" INF_JOB_NETWORK_INTERFACE,
                  INF_STAGING_INTERFACES "/" INF_JOB_NETWORK_INTERFACE)
             < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'",
                                INF_STAGING_INTERFACES);
  return write_text (INF_STAGING_DIR "/etc/passwd", passwd, error)
         && write_text (INF_STAGING_DIR "/etc/group", "job:x:1000:\n", error)
         && write_text (INF_STAGING_DIR "/etc/nsswitch.conf",
                        "passwd: files\ngroup: files\nhosts: files\n", error)
         && write_text (INF_STAGING_DIR "/etc/hosts", hosts, error)
         && write_text (INF_STAGING_PRELOAD_LIST, preloaded, error)
         && write_text (INF_STAGING_EMPTY, "", error);
}

static gboolean
write_filter (gboolean polls_memory, GError **error)
{
  inf_autofd int fd = open (INF_STAGING_SECCOMP, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);

  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", INF_STAGING_SECCOMP);
  return inf_seccomp_write (fd, polls_memory, error);
}

/* The helper and the job may run as another user. A job can enlarge a file that is mounted writable
 * only until this small tmpfs is full, so the first page is allocated here. */
static gboolean
create_zeroed_file (const char *path, gsize size_bytes, GError **error)
{
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);

  if (fd < 0 || fchmod (fd, 0666) < 0 || ftruncate (fd, size_bytes) < 0 || write (fd, "", 1) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
  return TRUE;
}

/* The job can write to the loader's cache, so that file has a small tmpfs of its own. */
static gboolean
prepare_for_device (GError **error)
{
  g_autofree char *dir = g_path_get_dirname (INF_STAGING_LOADER_CACHE);

  if (mkdir (INF_STAGING_SYSFS, 0755) < 0 || mkdir (dir, 0755) < 0
      || mount ("loader", dir, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755,size=2m") < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount '%s'", dir);
  return create_zeroed_file (INF_STAGING_LOADER_CACHE, 0, error);
}

/* Mounts the job's /tmp and /dev/shm. They are mounted here instead of by bubblewrap, so that
 * their usage can be measured. */
static gboolean
mount_scratch (const InfSandboxLimits *limits, GError **error)
{
  guint64 size_bytes = limits->scratch_bytes ?: limits->memory_bytes + SCRATCH_MARGIN_BYTES;
  g_autofree char *options = g_strdup_printf ("mode=1777,size=%" G_GUINT64_FORMAT, size_bytes);

  for (guint i = 0; i < G_N_ELEMENTS (scratch_dirs); i++)
    if (mkdir (scratch_dirs[i], 0755) < 0
        || mount ("scratch", scratch_dirs[i], "tmpfs", MS_NOSUID | MS_NODEV, options) < 0)
      return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount '%s'", scratch_dirs[i]);
  return TRUE;
}

/**
 * inf_staging_count_scratch_bytes:
 *
 * Returns: the memory used by the job's `/tmp` and `/dev/shm`; call it in the namespace that
 *   mounted them
 */
guint64
inf_staging_count_scratch_bytes (void)
{
  guint64 size_bytes = 0;
  struct statvfs info;

  for (guint i = 0; i < G_N_ELEMENTS (scratch_dirs); i++)
    if (statvfs (scratch_dirs[i], &info) == 0)
      size_bytes += (guint64)(info.f_blocks - info.f_bfree) * info.f_frsize
                    + (guint64)(info.f_files - info.f_ffree) * INODE_BYTES;
  return size_bytes;
}

/**
 * inf_staging_mount:
 * @error: names the path
 *
 * Populates %INF_STAGING_DIR. The calling thread must have its own mount namespace, which this
 * function makes private.
 */
gboolean
inf_staging_mount (InfSandboxConfig *config, GError **error)
{
  static const char *const dirs[] = { INF_STAGING_SHARED, INF_STAGING_SYSTEM, INF_STAGING_USR,
                                      INF_STAGING_ROOT, INF_STAGING_DIR "/etc" };
  g_autoptr (GArray) sources = g_array_new (FALSE, FALSE, sizeof (Source));

  g_array_set_clear_func (sources, (GDestroyNotify)inf_fd_clear);
  if (mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot stop mount propagation for '/'");
  if (config->input_layers[0]
      && !inf_input_overlay_mount (config->job_dir, config->input_layers, error))
    return FALSE;
  if (!open_sources (sources, config, error))
    return FALSE;
  if (mount ("staging", INF_STAGING_DIR, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755,size=6m") < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount '%s'", INF_STAGING_DIR);
  for (guint i = 0; i < sources->len; i++)
    {
      const Source *source = &g_array_index (sources, Source, i);
      if (!mount_one (source->fd, source->target, error))
        return FALSE;
    }
  for (guint i = 0; i < G_N_ELEMENTS (dirs); i++)
    if (mkdir (dirs[i], 0755) < 0 && errno != EEXIST)
      return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", dirs[i]);
  if (inf_sandbox_config_has_device (config) && !prepare_for_device (error))
    return FALSE;
  return write_files (config, error)
         && create_zeroed_file (INF_STAGING_LOOKUPS, sizeof (InfLookupTable), error)
         && create_zeroed_file (INF_STAGING_CLOCK, sizeof (InfJobClock), error)
         && inf_meminfo_create (config->limits.memory_bytes, error)
         && mount_scratch (&config->limits, error) && write_filter (config->polls_memory, error);
}
