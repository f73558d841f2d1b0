#include "grid/sandbox/helper/inf-cgroup.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "grid/sandbox/helper/inf-systemd-scope.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ROOT "/sys/fs/cgroup"
#define DEFAULT_PROCESSES 1024
#define SWEEP_AGE_US G_TIME_SPAN_MINUTE

/* The cgroup of one sandbox. With cgroup v2 it is a systemd scope. With v1 it is a child of the
 * daemon's group in the memory and pids hierarchies. */
struct _InfCgroup
{
  char *unified; /* the cgroup v2 directory; NULL with cgroup v1 */
  char *dirs[2]; /* the cgroup v1 directories for memory and pids */
  gboolean memory;
};

static gboolean
write_value (const char *dir, const char *name, const char *value)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  int fd = open (path, O_WRONLY | O_CLOEXEC);
  gssize written;

  if (fd < 0)
    return FALSE;
  written = write (fd, value, strlen (value));
  close (fd);
  return written >= 0;
}

static gboolean
write_number (const char *dir, const char *name, guint64 value)
{
  g_autofree char *text = g_strdup_printf ("%" G_GUINT64_FORMAT, value);

  return write_value (dir, name, text);
}

/* Returns the job's process limit, plus an allowance for the sandbox's own processes. */
static guint
max_processes (const InfSandboxLimits *limits)
{
  return (limits->n_processes ? limits->n_processes : DEFAULT_PROCESSES) + 4;
}

/* Returns this process's cgroup path for @controller. Pass "" for the unified hierarchy. */
static char *
own_group (const char *controller)
{
  g_autofree char *text = NULL;

  if (!g_file_get_contents ("/proc/self/cgroup", &text, NULL, NULL))
    return NULL;
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  for (char **line = lines; *line; line++)
    {
      g_auto (GStrv) fields = g_strsplit (*line, ":", 3);
      if (g_strv_length (fields) != 3)
        continue;
      g_auto (GStrv) names = g_strsplit (fields[1], ",", -1);
      if (*controller ? g_strv_contains ((const char *const *)names, controller)
                      : g_str_equal (fields[0], "0"))
        return g_strdup (fields[2]);
    }
  return NULL;
}

/* Removes cgroups left behind by a killed infinity-sandbox process. rmdir() fails on a group
 * that is in use, and the age check protects a group that is being set up. A group's name ends
 * with "@" and its creation time on the boot clock. */
static void
sweep (const char *parent)
{
  g_autoptr (GDir) dir = g_dir_open (parent, 0, NULL);
  gint64 now_us = inf_clock_get_boottime_us ();
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (parent, name, NULL);
      const char *at = strrchr (name, '@');

      if (g_str_has_prefix (name, INF_CGROUP_PREFIX) && at
          && now_us - g_ascii_strtoll (at + 1, NULL, 10) > SWEEP_AGE_US)
        rmdir (path);
    }
}

static char *
make_dir (const char *hierarchy, const char *controller, const char *name)
{
  g_autofree char *group = own_group (controller);
  g_autofree char *parent = NULL;
  g_autofree char *dir = NULL;

  if (!group)
    return NULL;
  parent = g_build_filename (hierarchy, group, NULL);
  sweep (parent);
  dir = g_strdup_printf ("%s/%s@%" G_GINT64_FORMAT, parent, name, inf_clock_get_boottime_us ());
  return mkdir (dir, 0755) == 0 ? g_steal_pointer (&dir) : NULL;
}

/* Tries to enter a new cgroup v2 group. With cgroup v2, only systemd may create groups that
 * limit memory, and systemd also removes them. */
static gboolean
try_unified (InfCgroup *cgroup, const char *name, const InfSandboxLimits *limits, GError **error)
{
  g_autofree char *group = NULL;
  g_autofree char *limit = NULL;
  InfSandboxLimits bound = *limits;

  bound.n_processes = max_processes (limits);
  if (!g_file_test (ROOT "/cgroup.controllers", G_FILE_TEST_EXISTS)
      || !inf_systemd_scope_enter (name, &bound, error))
    return FALSE;
  group = own_group ("");
  if (!group)
    return FALSE;
  cgroup->unified = g_build_filename (ROOT, group, NULL);
  limit = g_build_filename (cgroup->unified, "memory.max", NULL);
  cgroup->memory = limits->memory_bytes > 0 && g_file_test (limit, G_FILE_TEST_EXISTS);
  return TRUE;
}

static gboolean
try_version_1 (InfCgroup *cgroup, const char *name, const InfSandboxLimits *limits)
{
  cgroup->dirs[0] = make_dir (ROOT "/memory", "memory", name);
  cgroup->dirs[1] = make_dir (ROOT "/pids", "pids", name);
  if (cgroup->dirs[0] && limits->memory_bytes > 0)
    cgroup->memory = write_number (cgroup->dirs[0], "memory.limit_in_bytes", limits->memory_bytes);
  if (cgroup->memory)
    write_number (cgroup->dirs[0], "memory.memsw.limit_in_bytes", limits->memory_bytes);
  if (cgroup->dirs[1])
    write_number (cgroup->dirs[1], "pids.max", max_processes (limits));
  return cgroup->dirs[0] || cgroup->dirs[1];
}

/**
 * inf_cgroup_new:
 * @name: must be unique among the group's siblings
 * @error: #INF_ERROR_UNSUPPORTED if this process cannot create a group
 *
 * Creates a cgroup with the memory and process limits that its controllers support. With cgroup v2,
 * this also moves the calling process into it.
 *
 * Returns: (transfer full) (nullable): the group
 */
InfCgroup *
inf_cgroup_new (const char *name, const InfSandboxLimits *limits, GError **error)
{
  g_autoptr (InfCgroup) cgroup = g_new0 (InfCgroup, 1);
  g_autoptr (GError) cause = NULL;

  if (try_unified (cgroup, name, limits, &cause) || try_version_1 (cgroup, name, limits))
    return g_steal_pointer (&cgroup);
  g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "cannot create a control group%s%s",
               cause ? ": " : "", cause ? cause->message : "");
  return NULL;
}

/**
 * inf_cgroup_enter:
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Moves this process, and thereby its future children, into the group in every hierarchy.
 */
gboolean
inf_cgroup_enter (InfCgroup *cgroup, GError **error)
{
  for (guint i = 0; i < G_N_ELEMENTS (cgroup->dirs); i++)
    if (cgroup->dirs[i] && !write_value (cgroup->dirs[i], "cgroup.procs", "0"))
      return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot enter control group '%s'",
                                  cgroup->dirs[i]);
  return TRUE;
}

/**
 * inf_cgroup_limits_memory:
 *
 * Returns: whether the kernel enforces the memory limit; %FALSE if @cgroup is %NULL
 */
gboolean
inf_cgroup_limits_memory (InfCgroup *cgroup)
{
  return cgroup && cgroup->memory;
}

/**
 * inf_cgroup_open_events:
 * @cgroup: (nullable): a group
 *
 * Opens a descriptor for inf_cgroup_events_show_oom(). It stays usable in namespaces where the
 * group is not visible.
 *
 * Returns: (transfer full): the descriptor, or -1 if the group does not limit memory
 */
int
inf_cgroup_open_events (InfCgroup *cgroup)
{
  g_autofree char *path = NULL;

  if (!inf_cgroup_limits_memory (cgroup))
    return -1;
  path = cgroup->unified ? g_build_filename (cgroup->unified, "memory.events", NULL)
                         : g_build_filename (cgroup->dirs[0], "memory.oom_control", NULL);
  return open (path, O_RDONLY | O_CLOEXEC);
}

/**
 * inf_cgroup_events_show_oom:
 * @events_fd: from inf_cgroup_open_events()
 *
 * Returns: whether the OOM killer has killed a process in the group
 */
gboolean
inf_cgroup_events_show_oom (int events_fd)
{
  char text[512];
  gssize size = events_fd >= 0 ? pread (events_fd, text, sizeof text - 1, 0) : 0;
  const char *found;

  if (size <= 0)
    return FALSE;
  text[size] = '\0';
  found = strstr (text, "oom_kill ");
  return found && strtoull (found + strlen ("oom_kill "), NULL, 10) > 0;
}

/**
 * inf_cgroup_describe:
 *
 * Returns: (transfer full): a human-readable description of the cgroup version and limits
 */
char *
inf_cgroup_describe (InfCgroup *cgroup)
{
  return g_strdup_printf ("control groups %s: %s", cgroup->unified ? "v2" : "v1",
                          cgroup->memory ? "memory and processes limited" : "memory not limited");
}

/**
 * inf_cgroup_remove:
 *
 * Removes and frees @cgroup, which must be empty. Accepts %NULL.
 */
void
inf_cgroup_remove (InfCgroup *cgroup)
{
  if (!cgroup)
    return;
  for (guint i = 0; i < G_N_ELEMENTS (cgroup->dirs); i++)
    {
      if (cgroup->dirs[i])
        rmdir (cgroup->dirs[i]);
      g_free (cgroup->dirs[i]);
    }
  g_free (cgroup->unified);
  g_free (cgroup);
}
