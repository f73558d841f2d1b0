#include "common/inf-paths.h"

#include "config.h"

#include <errno.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#define MACHINE_ID_PATH "/etc/machine-id"

/* Returns: the type of the file system that has @path, or would have it if it were created */
static guint32
get_file_system_type (const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);
  struct statfs info;

  if (statfs (path, &info) == 0)
    return (guint32)info.f_type;
  return g_str_equal (parent, path) ? 0 : get_file_system_type (parent);
}

static gboolean
is_on_network (const char *path)
{
  static const guint32 types[] = {
    NFS_SUPER_MAGIC,   SMB_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
    AFS_SUPER_MAGIC,   AFS_FS_MAGIC,    CEPH_SUPER_MAGIC, CODA_SUPER_MAGIC,
    OCFS2_SUPER_MAGIC, V9FS_MAGIC,      FUSE_SUPER_MAGIC, /* SSHFS, GlusterFS, virtiofs */
    0x0bd00bd0,                                           /* Lustre */
    0x47504653,                                           /* GPFS */
    0x19830326,                                           /* BeeGFS */
    0xaad7aaea,                                           /* PanFS */
    0x01161970,                                           /* GFS2 */
    0x20030528,                                           /* OrangeFS */
    0x18031977,                                           /* WekaFS */
  };
  guint32 type = get_file_system_type (path);

  for (guint i = 0; i < G_N_ELEMENTS (types); i++)
    if (type == types[i])
      return TRUE;
  return FALSE;
}

/* Returns a name for this machine's subdirectory in a state directory that is shared over the
 * network.
 *
 * The name combines the machine ID and the host name, because clones share an ID and unrelated
 * machines can share a name. An ID on tmpfs is ignored, because diskless machines generate a new
 * one at each boot. The result is short because a socket path is limited to 107 bytes. */
static char *
make_machine_name (void)
{
  guint32 id_type = get_file_system_type (MACHINE_ID_PATH);
  g_autofree char *id = NULL;
  struct utsname system = { 0 };

  uname (&system);
  if (id_type != TMPFS_MAGIC && id_type != RAMFS_MAGIC)
    g_file_get_contents (MACHINE_ID_PATH, &id, NULL, NULL);
  g_autofree char *both = g_strconcat (system.nodename, "\n", id, NULL);
  g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA256, both, -1);
  int length = (int)strspn (system.nodename, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "-");
  return g_strdup_printf ("%.*s-%.8s", MIN (length, 12), system.nodename, hash);
}

static char *
get_default_dir (void)
{
  return g_build_filename (g_get_user_state_dir (), "infinity", NULL);
}

/* Returns: (transfer full) (nullable): this machine's entry in a default state directory that is
 *   shared over the network. After `infinity daemon adopt`, it is a link to another entry. */
char *
inf_paths_machine_dir (void)
{
  const char *home = g_getenv ("INFINITY_HOME");
  g_autofree char *dir = get_default_dir ();

  if ((home && *home) || !is_on_network (dir))
    return NULL;
  g_autofree char *machine = make_machine_name ();
  return g_build_filename (dir, machine, NULL);
}

/**
 * inf_paths_state_dir:
 *
 * Returns: (transfer full): the directory that holds all state of this user's node:
 *   `$INFINITY_HOME`, else `$XDG_STATE_HOME/infinity`. If the latter is on a network file system,
 *   each machine has its own subdirectory, `HOST-HASH`, or the one that it has adopted. It may not
 *   exist yet.
 */
char *
inf_paths_state_dir (void)
{
  const char *home = g_getenv ("INFINITY_HOME");

  if (home && *home)
    return g_canonicalize_filename (home, NULL);
  g_autofree char *dir = get_default_dir ();
  g_autofree char *machine_dir = inf_paths_machine_dir ();
  if (!machine_dir)
    return g_steal_pointer (&dir);
  g_autofree char *adopted = g_file_read_link (machine_dir, NULL);
  if (adopted && !strchr (adopted, '/'))
    return g_build_filename (dir, adopted, NULL);
  return g_steal_pointer (&machine_dir);
}

/* Returns: whether @state_dir is on a network file system, and %INF_PATHS_LOCAL_DISK is a disk */
gboolean
inf_paths_should_use_local_disk (const char *state_dir)
{
  return is_on_network (state_dir) && !is_on_network (INF_PATHS_LOCAL_DISK)
         && get_file_system_type (INF_PATHS_LOCAL_DISK) != TMPFS_MAGIC;
}

/* Returns: (transfer full) (nullable): where the cache and job folders are, if not in @state_dir */
char *
inf_paths_local_dir (const char *state_dir)
{
  g_autofree char *link = g_build_filename (state_dir, INF_PATHS_LOCAL_LINK, NULL);

  return g_file_read_link (link, NULL);
}

/**
 * inf_paths_is_system_node:
 *
 * Returns: whether the state directory belongs to the system service, `infinity.service`. This is
 *   %FALSE in a container, which uses the same directory without systemd.
 */
gboolean
inf_paths_is_system_node (void)
{
  g_autofree char *state_dir = inf_paths_state_dir ();

  return g_str_equal (state_dir, INF_PATHS_SYSTEM_STATE_DIR)
         && g_file_test ("/run/systemd/system", G_FILE_TEST_IS_DIR);
}

/**
 * inf_paths_socket:
 *
 * Returns: (transfer full): the path of the node's D-Bus socket
 */
char *
inf_paths_socket (const char *state_dir)
{
  return g_build_filename (state_dir, "bus", NULL);
}

/* Returns whether @path is safe to execute: only root, this user or the owner of the running
 * executable (@self) can have put it there. The last case is needed inside a user namespace,
 * where root's files appear to have another owner. */
static gboolean
is_trusted (const char *path, const struct stat *self)
{
  g_autofree char *dir = g_path_get_dirname (path);
  struct stat file, dir_info;

  if (stat (path, &file) != 0 || stat (dir, &dir_info) != 0 || !S_ISREG (file.st_mode))
    return FALSE;
  if (access (path, X_OK) != 0 || ((file.st_mode | dir_info.st_mode) & S_IWOTH))
    return FALSE;
  return (file.st_uid == 0 || file.st_uid == geteuid () || file.st_uid == self->st_uid)
         && (dir_info.st_uid == 0 || dir_info.st_uid == geteuid ()
             || dir_info.st_uid == self->st_uid);
}

static char *
find_trusted (const char *base, const char *const *dirs, const char *program,
              const struct stat *self)
{
  for (guint i = 0; dirs[i]; i++)
    {
      g_autofree char *path = g_build_filename (base, dirs[i], program, NULL);
      g_autofree char *canonical = g_canonicalize_filename (path, NULL);

      if (is_trusted (canonical, self))
        return g_steal_pointer (&canonical);
    }
  return NULL;
}

/**
 * inf_paths_helper:
 * @program: one of the project's programs, such as "infinity-sandbox"
 *
 * Finds a helper program. `$INFINITY_LIBEXEC_DIR` overrides the search. Otherwise it tries
 * directories relative to the running program, which supports a relocated prefix, then the build
 * tree, then the installed location. Files that an untrusted user could have written are skipped.
 *
 * Returns: (transfer full): the program's path, whether or not it exists
 */
char *
inf_paths_helper (const char *program)
{
  static const char *const installed[] = { ".", "../libexec/infinity", NULL };
  static const char *const from_libexec[] = { "../../bin", NULL };
  static const char *const built[]
      = { "../daemon", "../grid", "../cli", "../tasks", "../tests/lab", NULL };
  g_autofree char *self = g_file_read_link ("/proc/self/exe", NULL);
  const char *override = g_getenv ("INFINITY_LIBEXEC_DIR");
  struct stat info;
  char *path = NULL;

  if (override && *override)
    return g_build_filename (override, program, NULL);
  if (self && stat ("/proc/self/exe", &info) == 0)
    {
      g_autofree char *dir = g_path_get_dirname (self);
      g_autofree char *mark = g_build_filename (dir, "..", "build.ninja", NULL);

      path = find_trusted (dir, installed, program, &info);
      /* From bin/, this would lead out of the prefix, to where a job may have written. */
      if (!path && !g_str_has_suffix (dir, "/bin"))
        path = find_trusted (dir, from_libexec, program, &info);
      if (!path && g_file_test (mark, G_FILE_TEST_IS_REGULAR))
        path = find_trusted (dir, built, program, &info);
    }
  return path ? path : g_build_filename (INF_LIBEXEC_DIR, program, NULL);
}

/**
 * inf_paths_unresolve:
 * @program: the path of this program, or of one in the same directory
 *
 * Returns: (transfer full): an absolute path to @program. If possible, it has the symbolic links
 *   through which this process was started, which the owner may switch to a new release.
 */
char *
inf_paths_unresolve (const char *program)
{
  g_autofree char *name = g_path_get_basename (program);
  g_autofree char *started = g_find_program_in_path (program_invocation_name);
  struct stat real, found;

  for (guint i = 0; started && i < _POSIX_SYMLOOP_MAX && stat (program, &real) == 0; i++)
    {
      g_autofree char *absolute = g_canonicalize_filename (started, NULL);
      g_autofree char *dir = g_path_get_dirname (absolute);
      g_autofree char *path = g_build_filename (dir, name, NULL);
      g_autofree char *target = g_file_read_link (started, NULL);

      if (is_trusted (path, &real) && stat (path, &found) == 0 && found.st_dev == real.st_dev
          && found.st_ino == real.st_ino)
        return g_steal_pointer (&path);
      g_free (started);
      started = target ? g_canonicalize_filename (target, dir) : NULL;
    }
  return g_canonicalize_filename (program, NULL);
}

/**
 * inf_paths_data:
 * @name: an installed data directory, such as "tasks"
 *
 * Finds a data directory. `$INFINITY_DATA_DIR` overrides the search. Otherwise it tries the
 * directory relative to the running program, which supports a relocated prefix, then the build
 * tree, then the installed location.
 *
 * Returns: (transfer full): the directory's path, whether or not it exists
 */
char *
inf_paths_data (const char *name)
{
  g_autofree char *self = g_file_read_link ("/proc/self/exe", NULL);
  const char *override = g_getenv ("INFINITY_DATA_DIR");

  if (override && *override)
    return g_build_filename (override, name, NULL);
  if (self)
    {
      g_autofree char *dir = g_path_get_dirname (self);
      g_autofree char *mark = g_build_filename (dir, "..", "build.ninja", NULL);
      g_autofree char *moved = g_build_filename (dir, "..", "share", "infinity", name, NULL);
      g_autofree char *built = g_build_filename (dir, "..", name, NULL);

      if (g_file_test (moved, G_FILE_TEST_IS_DIR))
        return g_canonicalize_filename (moved, NULL);
      if (g_file_test (mark, G_FILE_TEST_IS_REGULAR) && g_file_test (built, G_FILE_TEST_IS_DIR))
        return g_canonicalize_filename (built, NULL);
    }
  return g_build_filename (INF_DATA_DIR, name, NULL);
}
