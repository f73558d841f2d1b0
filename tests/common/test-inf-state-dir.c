#include "common/inf-paths.h"

#include <errno.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <sys/vfs.h>

/* This program replaces statfs() and uname(). Only / and the home directory exist. */

#define HOME "/nfs/home/physics/a.long.user.name"
#define DEFAULT_DIR HOME "/.local/state/infinity"

static guint32 home_type;
static guint32 machine_id_type = EXT4_SUPER_MAGIC;
static const char *host_name;

int
statfs (const char *path, struct statfs *info)
{
  if (g_str_equal (path, HOME))
    info->f_type = home_type;
  else if (g_str_equal (path, "/etc/machine-id"))
    info->f_type = machine_id_type;
  else if (g_str_equal (path, "/"))
    info->f_type = EXT4_SUPER_MAGIC;
  else
    {
      errno = ENOENT;
      return -1;
    }
  return 0;
}

int
uname (struct utsname *system)
{
  memset (system, 0, sizeof *system);
  g_strlcpy (system->nodename, host_name ? host_name : "", sizeof system->nodename);
  return 0;
}

static char *
get_state_dir (const char *host, guint32 type)
{
  host_name = host;
  home_type = type;
  return inf_paths_state_dir ();
}

static void
test_local (void)
{
  g_autofree char *dir = get_state_dir ("oak", EXT4_SUPER_MAGIC);

  g_assert_cmpstr (dir, ==, DEFAULT_DIR);
}

static void
test_each_machine_has_its_own (void)
{
  const guint32 types[] = { NFS_SUPER_MAGIC, CIFS_SUPER_MAGIC, 0x0bd00bd0 };

  for (guint i = 0; i < G_N_ELEMENTS (types); i++)
    {
      g_autofree char *oak = get_state_dir ("oak.example.org", types[i]);
      g_autofree char *elm = get_state_dir ("elm.example.org", types[i]);
      g_autofree char *oak_again = get_state_dir ("oak.example.org", types[i]);

      g_assert_true (g_str_has_prefix (oak, DEFAULT_DIR "/oak-"));
      g_assert_true (g_str_has_prefix (elm, DEFAULT_DIR "/elm-"));
      g_assert_cmpstr (oak, ==, oak_again);
    }
}

static void
test_long_host_names (void)
{
  g_autofree char *one = get_state_dir (
      "compute-node-of-the-department-of-theoretical-physics-number-01", NFS_SUPER_MAGIC);
  g_autofree char *other = get_state_dir (
      "compute-node-of-the-department-of-theoretical-physics-number-02", NFS_SUPER_MAGIC);
  g_autofree char *socket = inf_paths_socket (one);

  g_assert_cmpstr (one, !=, other);
  g_assert_cmpuint (strlen (socket), <, sizeof ((struct sockaddr_un *)0)->sun_path);
}

static void
test_transient_machine_id (void)
{
  g_autofree char *persistent = get_state_dir ("oak", NFS_SUPER_MAGIC);
  g_autofree char *id = NULL;

  machine_id_type = TMPFS_MAGIC;
  g_autofree char *transient = get_state_dir ("oak", NFS_SUPER_MAGIC);
  machine_id_type = EXT4_SUPER_MAGIC;
  g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA256, "oak\n", -1);
  g_autofree char *expected = g_strdup_printf (DEFAULT_DIR "/oak-%.8s", hash);
  g_assert_cmpstr (transient, ==, expected);
  if (g_file_get_contents ("/etc/machine-id", &id, NULL, NULL) && *id)
    g_assert_cmpstr (persistent, !=, transient);
}

static void
test_explicit (void)
{
  g_setenv ("INFINITY_HOME", HOME "/node", TRUE);
  g_autofree char *dir = get_state_dir ("oak", NFS_SUPER_MAGIC);
  g_unsetenv ("INFINITY_HOME");
  g_assert_cmpstr (dir, ==, HOME "/node");
}

int
main (int argc, char **argv)
{
  g_unsetenv ("INFINITY_HOME");
  g_setenv ("XDG_STATE_HOME", HOME "/.local/state", TRUE);
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/state-dir/local", test_local);
  g_test_add_func ("/state-dir/each-machine-has-its-own", test_each_machine_has_its_own);
  g_test_add_func ("/state-dir/long-host-names", test_long_host_names);
  g_test_add_func ("/state-dir/transient-machine-id", test_transient_machine_id);
  g_test_add_func ("/state-dir/explicit", test_explicit);
  return g_test_run ();
}
