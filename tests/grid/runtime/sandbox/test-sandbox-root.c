#include "common/inf-tree.h"
#include "grid/runtime/folder/inf-placeholder.h"
#include "grid/runtime/sandbox/inf-sandbox-probe.h"
#include "tests/grid/runtime/sandbox/test-job.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* The directory of each test has these entries. It has mode 0700, so a lease's uid cannot enter it.
 *
 *   tree    the software
 *   job     the job's folder
 *   owner   stands for the owner's files, and contains only "secret" */
typedef struct
{
  char *dir;
  InfSandboxConfig *config; /* until the sandbox starts */
  InfSandbox *sandbox;
} Fixture;

static InfSandboxSupport *report;

/* Runs a script outside the sandbox, in the test's directory. */
static void
run_outside (Fixture *fixture, const char *script)
{
  const char *argv[] = { "/bin/sh", "-ec", script, NULL };
  g_autoptr (GError) error = NULL;
  int status;

  g_spawn_sync (fixture->dir, (char **)argv, NULL, 0, NULL, NULL, NULL, NULL, &status, &error);
  g_assert_no_error (error);
  if (status != 0)
    g_error ("failed outside the sandbox: %s", script);
}

static InfSandboxConfig *
new_config (Fixture *fixture, const char *job_name, guint index)
{
  g_autofree char *job_dir = g_build_filename (fixture->dir, job_name, NULL);
  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, index);

  /* Use normal priority, because other tests could starve a low-priority job. */
  config->limits = (InfSandboxLimits){ .memory_bytes = 1 << 30 };
  inf_sandbox_config_set_env (config, "OUTSIDE", fixture->dir);
  return config;
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-root-XXXXXX", NULL);
  run_outside (fixture, "mkdir tree job; mkdir -m 777 owner; echo secret >owner/secret");
  fixture->config = new_config (fixture, "job", INF_SANDBOX_FIRST_HOST_INDEX);
}

static void
store_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

static gboolean
has_result (gpointer data)
{
  return *(GAsyncResult **)data != NULL;
}

static void
stop (InfSandbox *sandbox)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_sandbox_stop_async (sandbox, store_result, &result);
  test_wait_until (has_result, &result, "the sandbox to stop");
  g_object_unref (sandbox);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_clear_pointer (&fixture->sandbox, stop);
  inf_record_unref (fixture->config);
  run_outside (fixture, "test \"$(ls -A owner) $(cat owner/secret)\" = 'secret secret'");
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

static gboolean
start_sandbox (InfSandbox *sandbox, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_sandbox_start_async (sandbox, NULL, store_result, &result);
  test_wait_until (has_result, &result, "the sandbox to start");
  return inf_sandbox_start_finish (sandbox, result, error);
}

static void
start (Fixture *fixture)
{
  g_autoptr (GError) error = NULL;

  fixture->sandbox = inf_sandbox_new (g_steal_pointer (&fixture->config));
  start_sandbox (fixture->sandbox, &error);
  g_assert_no_error (error);
}

static void
assert_start_fails (Fixture *fixture, const char *pattern)
{
  g_autoptr (GError) error = NULL;

  fixture->sandbox = inf_sandbox_new (g_steal_pointer (&fixture->config));
  g_assert_false (start_sandbox (fixture->sandbox, &error));
  if (!g_pattern_match_simple (pattern, error->message))
    g_error ("unexpected error: %s", error->message);
}

/* Returns the wait status. The output includes a trace of the script. */
static int
try_inside (InfSandbox *sandbox, const char *script, char **ret_output)
{
  g_autofree char *full = g_strconcat ("has() { read -r line <\"$1\"; test \"$line\" = \"$2\"; }\n"
                                       "read_only() { if (: >>\"$1\"); then exit 1; fi; }\n",
                                       script, NULL);
  const char *argv[] = { "/bin/sh", "-exc", full, NULL };
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;
  int fd = memfd_create ("output", MFD_CLOEXEC);
  g_autofree char *path = g_strdup_printf ("/proc/self/fd/%d", fd);
  int status = -1;

  inf_sandbox_exec_async (sandbox, argv, "/", (int[]){ -1, fd, fd }, NULL, store_result, &result);
  test_wait_until (has_result, &result, "a command to end");
  inf_sandbox_exec_finish (sandbox, result, &status, &error);
  g_assert_no_error (error);
  g_assert_true (g_file_get_contents (path, ret_output, NULL, NULL));
  close (fd);
  return status;
}

static void
run_inside (InfSandbox *sandbox, const char *script)
{
  g_autofree char *output = NULL;

  if (try_inside (sandbox, script, &output) != 0)
    g_error ("failed inside the sandbox: %s", output);
}

static void
set_software (Fixture *fixture, InfSandboxConfig *config, gboolean is_layer, gboolean overlays_usr)
{
  g_autofree char *tree = g_build_filename (fixture->dir, "tree", NULL);

  inf_sandbox_config_set_software (config, tree, is_layer, overlays_usr);
}

/* The root has a shell and no other programs. */
static void
use_whole_root (Fixture *fixture)
{
  run_outside (fixture, "cp -L --parents /bin/sh $(ldd /bin/sh | grep -o '/[^ ]*') tree");
  set_software (fixture, fixture->config, FALSE, FALSE);
}

static void
add_paths (InfSandboxConfig *config, const char *shared_paths, const char *software_mounts)
{
  g_auto (GStrv) shared = g_strsplit (shared_paths, " ", -1);
  g_auto (GStrv) mounts = g_strsplit (software_mounts, " ", -1);

  for (char **path = shared; *path; path++)
    inf_sandbox_config_add_shared_path (config, *path);
  for (char **path = mounts; *path; path++)
    inf_sandbox_config_add_software_mount (config, *path);
}

static gboolean
is_placeholder (Fixture *fixture, const char *name)
{
  g_autofree char *path = g_build_filename (fixture->dir, "job", name, NULL);
  struct stat info;

  g_assert_no_errno (lstat (path, &info));
  return inf_is_placeholder (&info);
}

static void
test_whole_root_hides_the_host (Fixture *fixture, gconstpointer data)
{
  use_whole_root (fixture);
  run_outside (fixture, "mkdir -p tree/etc tree/usr/share; echo own >tree/etc/setting");
  start (fixture);
  run_inside (fixture->sandbox,
              "has /etc/setting own; test ! -e /usr/bin; test ! -e /etc/ld.so.cache\n"
              "for f in /new /etc/new /etc/setting /usr/share/new; do read_only $f; done\n"
              "echo out >/job/out; echo scratch >/tmp/x; echo scratch >/dev/shm/x");
  run_outside (fixture, "test -s job/out");
}

static void
test_layer_overlays_usr (Fixture *fixture, gconstpointer data)
{
  if (!report->can_overlay)
    {
      g_test_skip ("overlayfs is not available");
      return;
    }
  run_outside (fixture, "mkdir -p tree/usr/bin tree/usr/local/own tree/opt/app\n"
                        "echo new >tree/usr/bin/new; echo other >tree/usr/bin/tac\n"
                        "echo data >tree/opt/app/data");
  set_software (fixture, fixture->config, TRUE, TRUE);
  start (fixture);
  run_inside (fixture->sandbox, "has /usr/bin/new new; has /usr/bin/tac other\n"
                                "has /opt/app/data data; read_only /usr/bin/new\n"
                                "test \"$(ls /usr/local)\" = own");
}

static void
test_layer_hides_host_modules (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "ls -d /usr/lib/python3/* /etc/python3* /usr/local/* >/dev/null\n"
                        "mkdir -p tree/usr/local/own");
  set_software (fixture, fixture->config, TRUE, FALSE);
  start (fixture);
  run_inside (fixture->sandbox,
              "test \"$(ls /usr/local)\" = own; test -z \"$(ls /usr/lib/python3)\"\n"
              "read_only /usr/lib/python3/new\n"
              "test \"$(echo $(ls -I ld.so.preload /etc))\" = 'group hosts nsswitch.conf passwd'");
}

static void
test_mounts_are_nosuid_and_nodev (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "mkdir -p tree/usr tree/opt tree/home/u/env");
  set_software (fixture, fixture->config, TRUE, report->can_overlay);
  add_paths (fixture->config, "/home/u", "/home/u/env");
  start (fixture);
  run_inside (fixture->sandbox,
              "cut -d' ' -f5,6 /proc/self/mountinfo | grep -v '^/dev[ /]' >/tmp/mounts\n"
              "test -z \"$(grep -v nosuid,nodev /tmp/mounts)\"\n"
              "test \"$(echo $(grep ' rw,' /tmp/mounts | cut -d' ' -f1 | sort))\" = '/home/u "
              "/infinity/lookups /tmp'");
}

/* Mounts a file that contains "ours", as a host mounts its helper programs. */
static void
bind_own_file (Fixture *fixture, const char *sandbox_path)
{
  g_autofree char *path = g_build_filename (fixture->dir, "ours", NULL);

  run_outside (fixture, "echo ours >ours; chmod 644 ours");
  inf_sandbox_config_add_bind (fixture->config, path, sandbox_path);
}

static void
test_software_cannot_replace_own_files (Fixture *fixture, gconstpointer data)
{
  use_whole_root (fixture);
  run_outside (fixture, "cd tree; mkdir -p etc/hosts infinity/bin proc sys dev/shm tmp\n"
                        "for f in etc/passwd infinity/tool infinity/bin/x proc/x sys/x dev/null"
                        " dev/shm/x tmp/x; do echo evil >$f; done\n"
                        "ln -s /oldroot$PWD/../owner/secret etc/group");
  bind_own_file (fixture, "/infinity/tool");
  add_paths (fixture->config, "", "/etc/passwd /infinity /infinity/tool /proc/x /sys /dev /tmp");
  start (fixture);
  run_inside (fixture->sandbox,
              "has /infinity/tool ours; has /etc/group job:x:1000:; test -c /dev/null\n"
              "has /etc/hosts '127.0.0.1 localhost'\n"
              "has /etc/passwd job:x:1000:1000:job:/job:/bin/bash\n"
              "for f in /infinity/bin/x /proc/x /sys/x /dev/shm/x /tmp/x; do test ! -e $f; done");
}

/* Bubblewrap has the host's root at /oldroot while it creates mount points. */
static void
test_software_links_do_not_escape (Fixture *fixture, gconstpointer prefix)
{
  g_autofree char *script
      = g_strdup_printf ("for name in etc infinity proc dev sys tmp job app opt home; do\n"
                         "  ln -s %s$PWD/owner tree/$name\n"
                         "done",
                         (const char *)prefix);

  use_whole_root (fixture);
  run_outside (fixture, script);
  bind_own_file (fixture, "/app/task");
  add_paths (fixture->config, "/home/u /tmp/work", "/opt /opt/secret /tmp/secret");
  start (fixture);
  run_inside (fixture->sandbox,
              "has /app/task ours; echo a >/home/u/a; echo b >/tmp/work/b\n"
              "for dir in /etc /infinity /tmp /app /opt /home $OUTSIDE/owner; do\n"
              "  test ! -e $dir/secret\n"
              "done");
  run_outside (fixture, "test -s job/home/u/a; test -s job/tmp/work/b");
}

static void
test_layer_usr_must_be_a_directory (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "ln -s $PWD/owner tree/usr");
  set_software (fixture, fixture->config, TRUE, TRUE);
  assert_start_fails (fixture, "*/usr is not a directory");
}

static void
test_module_dir_link_does_not_escape (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "mkdir tree/usr; ln -s $PWD/owner tree/usr/local\n"
                        "ln -s /usr/lib tree/usr/lib");
  set_software (fixture, fixture->config, TRUE, FALSE);
  start (fixture);
  run_inside (fixture->sandbox, "test -L /usr/local; test ! -e /usr/local/secret\n"
                                "test -z \"$(ls /usr/lib/python3)\"");
}

static void
test_link_to_reserved_path_is_refused (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "ln -s ../../infinity tree/home");
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/bin", "");
  assert_start_fails (fixture, "*'/home/bin': the sandbox needs that path itself");
}

static void
test_link_loop_is_refused (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "ln -s home/x tree/home");
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/u", "");
  assert_start_fails (fixture, "*'/home/u': Too many levels*");
}

static void
test_huge_directory_is_refused (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "mkdir tree/etc; cd tree/etc; seq 5000 | xargs touch");
  set_software (fixture, fixture->config, FALSE, FALSE);
  assert_start_fails (fixture, "*'/etc': the directory has too many entries");
}

static void
test_input_link_above_shared_path (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "ln -s $PWD/owner job/home");
  add_paths (fixture->config, "/home/u", "");
  assert_start_fails (fixture, "*cannot put the job's folder at '/home/u'*");
}

static void
test_input_link_above_mount_point (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "mkdir -p job/home/u tree/home/u/opt/env; ln -s $PWD/owner job/home/u/opt");
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/u", "/home/u/opt/env");
  assert_start_fails (fixture, "*cannot mount '/home/u/opt': a file of another type*");
}

static void
test_job_links_do_not_affect_later_commands (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "mkdir -p tree/home/u/opt/env tree/tmp/a/env");
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/u", "/home/u/opt/env /tmp/a/env");
  start (fixture);
  run_inside (fixture->sandbox, "for dir in /home/u/opt /tmp/a; do\n"
                                "  mv $dir $dir.old; ln -s /oldroot$OUTSIDE/owner $dir\n"
                                "done");
  run_inside (fixture->sandbox, "test ! -e /home/u/opt/secret; read_only /home/u/opt.old/env/new");
}

static void
test_shared_paths (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, "mkdir -p job/usr/share/new/melt job/data job/home/u/a job/tmp/work\n"
                        "echo in >job/data/mesh; echo hidden >job/data/other");
  add_paths (fixture->config,
             "/usr/share/new/melt /data/mesh /home/u/a /home/u /tmp/work /dev/shm/work /usr/local",
             "");
  inf_set_string (&fixture->config->home, g_strdup ("/home/u"));
  start (fixture);
  run_inside (fixture->sandbox,
              "has /data/mesh in; echo changed >/data/mesh; test ! -e /data/other\n"
              "read_only /data/new; read_only /usr/share/new/x; test -d /usr/share/misc\n"
              "test ! -e /job; test $HOME = /home/u; test ~job = /home/u; test $TMPDIR = /tmp\n"
              "for dir in /usr/share/new/melt ~/a /tmp/work /dev/shm/work /usr/local /tmp; do\n"
              "  echo out >$dir/out\n"
              "done\n"
              "ln ~/a/out ~/linked");
  run_outside (fixture,
               "cd job; grep -q changed data/mesh; test ! -e tmp/out\n"
               "for dir in usr/share/new/melt home/u/a tmp/work dev/shm/work usr/local; do\n"
               "  test -s $dir/out\n"
               "done");
}

static void
test_tmpdir_is_private_if_tmp_is_shared (Fixture *fixture, gconstpointer data)
{
  add_paths (fixture->config, "/tmp", "");
  start (fixture);
  run_inside (fixture->sandbox, "echo out >/tmp/out; echo scratch >$TMPDIR/scratch");
  run_outside (fixture, "test \"$(find job -type f)\" = job/tmp/out");
}

#define SOFTWARE_IN_HOME                                                                           \
  "mkdir -p tree/home/u/env/run tree/home/u/opt/lib tree/tmp; cd tree\n"                           \
  "echo module >home/u/env/module; echo library >home/u/opt/lib/libx.so.1; echo tool >tmp/tool\n"  \
  "ln -s libx.so.1 home/u/opt/lib/libx.so"
#define SOFTWARE_MOUNTS "/home/u/env /home/u/opt/lib/libx.so.1 /home/u/opt/lib/libx.so /tmp/tool"
#define CHECK_SOFTWARE                                                                             \
  "cd /home/u; has env/module module; has opt/lib/libx.so library; has /tmp/tool tool\n"           \
  "read_only env/module; read_only env/new; read_only opt/lib/libx.so\n"

static void
test_software_is_mounted_on_placeholders (Fixture *fixture, gconstpointer data)
{
  const char *placeholders[] = { "home/u/env", "home/u/opt", "home/u/opt/lib/libx.so.1",
                                 "home/u/opt/lib/libx.so", "home/u/opt/lib" };
  g_autoptr (GAsyncResult) result = NULL;

  run_outside (fixture, "mkdir -p job/home/u; touch -d @1000 job/home/u\n" SOFTWARE_IN_HOME);
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/u", SOFTWARE_MOUNTS);
  start (fixture);
  run_inside (fixture->sandbox, CHECK_SOFTWARE);
  for (guint i = 0; i < G_N_ELEMENTS (placeholders); i++)
    g_assert_true (is_placeholder (fixture, placeholders[i]));
  run_outside (fixture, "test $(stat -c %Y job/home/u) = 1000");

  run_inside (fixture->sandbox, ": >/home/u/opt/out");
  g_assert_false (is_placeholder (fixture, "home/u/opt"));
  g_assert_false (is_placeholder (fixture, "home/u/opt/out"));
  inf_sandbox_stop_async (fixture->sandbox, store_result, &result);
  test_wait_until (has_result, &result, "the sandbox to stop");
  g_assert_null (inf_sandbox_get_discarded (fixture->sandbox));
}

static void
test_shared_path_inside_software (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, SOFTWARE_IN_HOME);
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/u /home/u/env/run /home/u/env/missing", SOFTWARE_MOUNTS);
  start (fixture);
  run_inside (fixture->sandbox, CHECK_SOFTWARE "echo a >env/run/a; echo b >env/missing/b");
  run_outside (fixture, "cd job/home/u/env; test -s run/a; test -s missing/b");
}

static void
test_shared_path_is_software_mount (Fixture *fixture, gconstpointer data)
{
  run_outside (fixture, SOFTWARE_IN_HOME);
  set_software (fixture, fixture->config, TRUE, FALSE);
  add_paths (fixture->config, "/home/u/env /tmp/tool", SOFTWARE_MOUNTS);
  start (fixture);
  run_inside (fixture->sandbox, "cd /home/u/env; has module module; read_only module\n"
                                "has /tmp/tool tool; echo out >out");
  run_outside (fixture, "test -s job/home/u/env/out");
}

static void
test_mounts_work_on_the_shared_folder (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GPtrArray) sandboxes = g_ptr_array_new ();

  if (!report->can_share_folder)
    {
      g_test_skip ("FUSE is not available");
      return;
    }
  run_outside (fixture, "mkdir -p job/data; echo in >job/data/mesh\n"
                        "cp -a job job-3; cp -a job job-4\n" SOFTWARE_IN_HOME);
  InfSandboxConfig *configs[]
      = { g_steal_pointer (&fixture->config), new_config (fixture, "job-3", 3),
          new_config (fixture, "job-4", 4) };
  g_ptr_array_add (sandboxes, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (configs); i++)
    {
      set_software (fixture, configs[i], TRUE, FALSE);
      add_paths (configs[i], "/home/u /data/mesh", SOFTWARE_MOUNTS);
      inf_sandbox_config_share_folder (configs[i], FALSE);
      g_ptr_array_add (sandboxes, inf_sandbox_new (configs[i]));
      test_forward_connections (sandboxes->pdata[i + 1], sandboxes);
    }
  InfSandbox *server = sandboxes->pdata[1], *client = sandboxes->pdata[2];
  InfSandbox *late_client = sandboxes->pdata[3];
  g_assert_true (start_sandbox (client, NULL));
  g_assert_true (start_sandbox (late_client, NULL));
  g_assert_true (start_sandbox (server, NULL));

  run_inside (client, CHECK_SOFTWARE "has /data/mesh in; echo changed >/data/mesh; echo out >out");
  run_inside (server, CHECK_SOFTWARE "has /data/mesh changed; has out out");
  /* Listing a directory and a failed mkdir both make the kernel revalidate the mount points. */
  run_inside (client, "ls -lR /home/u; if mkdir /home/u/env; then exit 1; fi\n" CHECK_SOFTWARE);

  /* The last host has not mounted anything yet. */
  g_autofree char *output = NULL;
  run_inside (server, "mv /home/u/opt /home/u/old; ln -s $OUTSIDE/owner /home/u/opt");
  g_assert_cmpint (try_inside (late_client, "true", &output), ==, 125 << 8);
  g_assert_nonnull (strstr (output, "cannot mount '/home/u/opt'"));
  stop (late_client);
  stop (client);
  stop (server);
}

static void
test_probe_tests_the_cache_file_system (void)
{
  g_autoptr (InfSandboxSupport) other = inf_sandbox_probe ("/proc");

  g_assert_true (other->can_sandbox);
  g_assert_false (other->can_overlay);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  umask (022);
  report = inf_sandbox_probe (g_get_tmp_dir ());
#define ADD_WITH(name, func, data)                                                                 \
  g_test_add ("/root/" name, Fixture, data, set_up, func, tear_down)
#define ADD(name, func) ADD_WITH (name, func, NULL)
  ADD ("whole-root-hides-the-host", test_whole_root_hides_the_host);
  ADD ("layer-overlays-usr", test_layer_overlays_usr);
  ADD ("layer-hides-host-modules", test_layer_hides_host_modules);
  ADD ("mounts-are-nosuid-and-nodev", test_mounts_are_nosuid_and_nodev);
  ADD ("software-cannot-replace-own-files", test_software_cannot_replace_own_files);
  ADD_WITH ("software-links-to-oldroot", test_software_links_do_not_escape, "/oldroot");
  ADD_WITH ("software-links-to-parent", test_software_links_do_not_escape, "../../..");
  ADD ("layer-usr-must-be-a-directory", test_layer_usr_must_be_a_directory);
  ADD ("module-dir-link-does-not-escape", test_module_dir_link_does_not_escape);
  ADD ("link-to-reserved-path-is-refused", test_link_to_reserved_path_is_refused);
  ADD ("link-loop-is-refused", test_link_loop_is_refused);
  ADD ("huge-directory-is-refused", test_huge_directory_is_refused);
  ADD ("input-link-above-shared-path", test_input_link_above_shared_path);
  ADD ("input-link-above-mount-point", test_input_link_above_mount_point);
  ADD ("job-links-do-not-affect-later-commands", test_job_links_do_not_affect_later_commands);
  ADD ("shared-paths", test_shared_paths);
  ADD ("tmpdir-is-private-if-tmp-is-shared", test_tmpdir_is_private_if_tmp_is_shared);
  ADD ("software-is-mounted-on-placeholders", test_software_is_mounted_on_placeholders);
  ADD ("shared-path-inside-software", test_shared_path_inside_software);
  ADD ("shared-path-is-software-mount", test_shared_path_is_software_mount);
  ADD ("mounts-work-on-the-shared-folder", test_mounts_work_on_the_shared_folder);
  g_test_add_func ("/root/probe-tests-the-cache-file-system",
                   test_probe_tests_the_cache_file_system);
  int status = g_test_run ();
  inf_sandbox_support_free (report);
  return status;
}
