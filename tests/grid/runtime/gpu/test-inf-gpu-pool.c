/* Claims stand-in cards, and uses them in real sandboxes.
 *
 * usage: test-inf-gpu-pool STAND-IN-LIBRARY LIST-CARDS */

#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "grid/runtime/gpu/inf-gpu-pool.h"
#include "grid/runtime/mpi/inf-launch.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>

#define GIB (G_GUINT64_CONSTANT (1) << 30)

typedef struct
{
  char *dir;
  InfGpuPool *pool;
  gboolean has_opened; /* in the last sandbox */
} Fixture;

static char *library;
static char *list_cards;

static void
store_result (GObject *source, GAsyncResult *result, gpointer slot)
{
  g_set_object ((GAsyncResult **)slot, result);
}

static void
await (GAsyncResult **result)
{
  g_clear_object (result);
  while (!*result)
    g_main_context_iteration (NULL, TRUE);
}

static void
shell (Fixture *fixture, const char *script)
{
  const char *argv[] = { "/bin/sh", "-ec", script, library, NULL };
  int status;

  g_spawn_sync (fixture->dir, (char **)argv, NULL, 0, NULL, NULL, NULL, NULL, &status, NULL);
  g_assert_cmpint (status, ==, 0);
}

/* Card N has 8 × (N + 1) GiB. The last of the three drives a screen. */
static void
set_up (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;

  fixture->dir = g_dir_make_tmp ("infinity-gpu-pool-XXXXXX", NULL);
  shell (fixture, "umask 0; mkdir job; : >nvidiactl; for n in 0 1 2; do\n"
                  "echo 0000:0$n:00.0 $((n + 1 << 33)) none Card $n >nvidia$n\n"
                  "printf '%s\\n' [0000:0$n:00.0] nodes=nvidia$n=$PWD/nvidia$n"
                  " shared-nodes=nvidiactl=$PWD/nvidiactl \"files=lib/libcuda.so.1=$0\""
                  " variables=STAND_IN_CARDS=$PWD\n"
                  "done >cards; echo drives-screen=true >>cards");
  g_autofree char *description = g_build_filename (fixture->dir, "cards", NULL);
  g_setenv ("INFINITY_GPUS", description, TRUE);
  fixture->pool = inf_gpu_pool_new ();
  inf_gpu_pool_set_enabled (fixture->pool, "all");
  inf_gpu_pool_scan_async (fixture->pool, store_result, &result);
  await (&result);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_object_unref (fixture->pool);
  inf_tree_remove (fixture->dir, NULL);
  g_free (fixture->dir);
}

static void
run_case (Fixture *fixture, gconstpointer func)
{
  const InfGpu *gpu = inf_gpu_pool_list_all (fixture->pool)->pdata[0];

  if (strstr (gpu->problem, "needs a cgroup"))
    {
      g_test_skip ("sandboxes get no cgroup here");
      return;
    }
  g_assert_cmpstr (gpu->problem, ==, "");
  ((void (*) (Fixture *))func) (fixture);
}

static InfDevice *
test_claim (InfGpuClaim *claim)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_gpu_claim_test_async (claim, NULL, store_result, &result);
  await (&result);
  return inf_gpu_claim_test_finish (result, NULL);
}

/* Runs @script in a sandbox. @device and @layer may be %NULL. */
static void
assert_output (Fixture *fixture, InfDevice *device, const char *layer, const char *script,
               const char *expected)
{
  g_autofree char *job_dir = g_build_filename (fixture->dir, "job", NULL);
  g_autofree char *path = g_build_filename (fixture->dir, "output", NULL);
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, INF_SANDBOX_FIRST_HOST_INDEX);
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;
  g_autofree char *output = NULL;

  inf_launch_configure_sandbox (config, NULL);
  inf_sandbox_config_add_bind (config, list_cards, "/infinity/list-cards");
  if (device)
    inf_sandbox_config_set_device (config, device);
  if (layer)
    inf_sandbox_config_set_software (config, layer, TRUE, FALSE);
  g_autoptr (InfSandbox) sandbox = inf_sandbox_new (config);
  inf_sandbox_start_async (sandbox, NULL, store_result, &result);
  await (&result);
  inf_sandbox_start_finish (sandbox, result, &error);
  g_assert_no_error (error);
  inf_sandbox_exec_async (sandbox, (const char *[]){ "sh", "-c", script, NULL }, NULL,
                          (int[]){ -1, fd, fd }, NULL, store_result, &result);
  await (&result);
  inf_sandbox_stop_async (sandbox, store_result, &result);
  await (&result);
  fixture->has_opened = inf_sandbox_has_opened_device (sandbox);
  g_file_get_contents (path, &output, NULL, NULL);
  g_assert_cmpstr (output, ==, expected);
}

static guint
count_free (InfGpuPool *pool, guint64 min_memory_bytes)
{
  InfGpuOffer offer = inf_gpu_pool_get_offer (pool);

  return inf_gpu_offer_count_free (&offer, min_memory_bytes);
}

static void
test_counts_free_cards (Fixture *fixture)
{
  InfGpuPool *pool = fixture->pool;

  g_assert_cmpuint (inf_gpu_pool_list_offered (pool)->len, ==, 3);
  g_assert_cmpuint (count_free (pool, 0), ==, 2);
  g_assert_cmpuint (count_free (pool, 9 * GIB), ==, 1);
  g_assert_null (inf_gpu_pool_claim (pool, 3, 0));
  InfGpuClaim *claim = inf_gpu_pool_claim (pool, 1, 0);
  g_assert_cmpuint (count_free (pool, 9 * GIB), ==, 0);
  inf_gpu_claim_free (claim);
  g_assert_cmpuint (count_free (pool, 0), ==, 2);
}

static void
test_owner_revokes (Fixture *fixture)
{
  inf_gpu_pool_set_owner_idle (fixture->pool, TRUE);
  g_autoptr (InfGpuClaim) screen = inf_gpu_pool_claim (fixture->pool, 1, 20 * GIB);
  g_autoptr (InfGpuClaim) other = inf_gpu_pool_claim (fixture->pool, 1, 0);

  g_assert_false (inf_gpu_claim_is_revoked (screen));
  inf_gpu_pool_set_owner_idle (fixture->pool, FALSE);
  g_assert_true (inf_gpu_claim_is_revoked (screen));
  g_assert_false (inf_gpu_claim_is_revoked (other));
  inf_gpu_pool_set_enabled (fixture->pool, "");
  g_assert_true (inf_gpu_claim_is_revoked (other));
}

static void
test_enabled_again_while_taken (Fixture *fixture)
{
  InfGpuClaim *claim = inf_gpu_pool_claim (fixture->pool, 1, 0);
  gint64 deadline_us = g_get_monotonic_time () + G_TIME_SPAN_MINUTE;

  inf_gpu_pool_set_enabled (fixture->pool, "");
  inf_gpu_pool_set_enabled (fixture->pool, "all");
  inf_gpu_claim_free (claim);
  while (inf_gpu_pool_list_offered (fixture->pool)->len < 3)
    {
      g_assert_cmpint (g_get_monotonic_time (), <, deadline_us);
      if (!g_main_context_iteration (NULL, FALSE))
        g_usleep (1000);
    }
}

static void
test_failure_withdraws (Fixture *fixture)
{
  g_autoptr (InfGpuClaim) claim = inf_gpu_pool_claim (fixture->pool, 2, 0);

  shell (fixture, "sed -i s/none/wrong/ nvidia1");
  g_assert_null (test_claim (claim));
  g_assert_cmpuint (inf_gpu_pool_list_offered (fixture->pool)->len, ==, 2);
}

static void
test_only_busy_card_is_tested_again (Fixture *fixture)
{
  const InfGpu *busy = inf_gpu_pool_list_all (fixture->pool)->pdata[0];
  const InfGpu *broken = inf_gpu_pool_list_all (fixture->pool)->pdata[1];
  InfGpuClaim *claim = inf_gpu_pool_claim (fixture->pool, 2, 0);

  shell (fixture, "sed -i s/none/full/ nvidia0; sed -i s/none/wrong/ nvidia1");
  g_assert_null (test_claim (claim));
  inf_gpu_claim_free (claim);
  g_assert_nonnull (strstr (busy->problem, "the card is busy"));
  g_assert_cmpuint (count_free (fixture->pool, 0), ==, 0);

  shell (fixture, "sed -i s/full/exclusive/ nvidia0; sed -i s/wrong/none/ nvidia1");
  while (!strstr (busy->problem, "returned 46"))
    g_main_context_iteration (NULL, TRUE);
  shell (fixture, "sed -i s/exclusive/none/ nvidia0");
  while (!inf_gpu_is_free (fixture->pool, busy))
    g_main_context_iteration (NULL, TRUE);
  g_assert_cmpstr (busy->problem, ==, "");
  g_assert_false (broken->has_passed);
}

static void
test_cancelling_withdraws_nothing (Fixture *fixture)
{
  InfGpuClaim *claim = inf_gpu_pool_claim (fixture->pool, 1, 0);
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  shell (fixture, "sed -i s/none/hang/ nvidia1");
  inf_gpu_claim_test_async (claim, cancellable, store_result, &result);
  g_cancellable_cancel (cancellable);
  inf_gpu_claim_free (claim);
  await (&result);
  g_assert_null (inf_gpu_claim_test_finish (result, &error));
  g_assert_error (error, G_IO_ERROR, G_IO_ERROR_CANCELLED);
  g_assert_cmpuint (count_free (fixture->pool, 0), ==, 2);
}

static void
test_job_reaches_only_its_cards (Fixture *fixture)
{
  g_autoptr (InfGpuClaim) claim = inf_gpu_pool_claim (fixture->pool, 1, 0);
  g_autoptr (InfDevice) device = test_claim (claim);

  assert_output (fixture, device, NULL, "/infinity/list-cards", "1\nCard 1\n");
  g_assert_true (fixture->has_opened);
  assert_output (fixture, device, NULL,
                 "echo /dev/nvidia*; : <>/dev/nvidiactl; ls /sys/class/net | grep -cvx lo;"
                 "awk '$2 == \"/proc\" || $2 == \"/sys\" { print substr($4, 1, 2) }' /proc/mounts |"
                 "sort -u",
                 "/dev/nvidia1 /dev/nvidiactl\n1\nro\n");
  g_assert_false (fixture->has_opened);
  /* The stand-in's nodes are regular files, so try a character device too. */
  inf_device_add_node (device, "/dev/full", "real", FALSE);
  assert_output (fixture, device, NULL, "head -c 3 <>/dev/real | wc -c", "3\n");
  g_assert_true (fixture->has_opened);
  assert_output (fixture, NULL, NULL, "echo /dev/nvidia* /infinity/dev* /sys/bu*",
                 "/dev/nvidia* /infinity/dev* /sys/bu*\n");
}

static void
test_extends_loader_cache (Fixture *fixture)
{
  g_autoptr (InfGpuClaim) claim = inf_gpu_pool_claim (fixture->pool, 2, 0);
  g_autoptr (InfDevice) device = test_claim (claim);
  g_autofree char *layer = g_build_filename (fixture->dir, "layer", NULL);

  shell (fixture,
         "umask 022; mkdir -p layer/etc layer/opt/glibc-hwcaps/level; cd layer\n"
         "echo 'int x;' | cc -shared -xc -Wl,-soname,libown.so.1 -o opt/libown.so.1 -\n"
         "cp opt/libown.so.1 opt/glibc-hwcaps/level; cp \"$0\" opt/libcuda.so.1\n"
         "echo /opt >etc/ld.so.conf; /sbin/ldconfig -r . || unshare -r /sbin/ldconfig -r .");
  assert_output (fixture, device, layer,
                 "/sbin/ldconfig -p | sed -n 's/ (.*hwcap: \\(.*\\))/ \\1/; s/ (.*)//; s/^\\t//p'",
                 "libown.so.1 \"level\" => /opt/glibc-hwcaps/level/libown.so.1\n"
                 "libown.so.1 => /opt/libown.so.1\n"
                 "libcuda.so.1 => /infinity/device/lib/libcuda.so.1\n");
  shell (fixture, "truncate -s 60 layer/etc/ld.so.cache");
  assert_output (fixture, device, layer, "/infinity/list-cards", "2\nCard 0\nCard 1\n");
  shell (fixture, "ln -sf /etc/shadow layer/etc/ld.so.cache");
  assert_output (fixture, device, layer, "ls /infinity/device", "add-driver\nlib\n");
}

static void
test_driver_settings_have_usual_paths (Fixture *fixture)
{
  shell (fixture, "umask 022; echo libnvidia-opencl.so.1 >icd; echo {} >json\n"
                  "sed -i \"s,^files=.*,&;etc/OpenCL/vendors/nvidia.icd=$PWD/icd;"
                  "etc/vulkan/icd.d/nvidia_icd.json=$PWD/json;"
                  "usr/share/vulkan/icd.d/nvidia_icd.json=$PWD/json,\" cards");
  g_autoptr (InfGpuClaim) claim = inf_gpu_pool_claim (fixture->pool, 1, 0);
  g_autoptr (InfDevice) device = test_claim (claim);

  assert_output (fixture, device, NULL,
                 "cat /etc/OpenCL/vendors/nvidia.icd /usr/share/vulkan/icd.d/nvidia_icd.json",
                 "libnvidia-opencl.so.1\n{}\n");
  /* Two of the files have the same name, which must not disturb the test outside the sandbox. */
  shell (fixture, "sed -i s/none/sandbox/ nvidia1");
  g_assert_null (test_claim (claim));
  const InfGpu *gpu = inf_gpu_pool_list_all (fixture->pool)->pdata[1];
  g_assert_nonnull (strstr (gpu->problem, "passes outside the sandbox"));
}

static void
add_case (const char *path, void (*func) (Fixture *))
{
  g_test_add (path, Fixture, (gconstpointer)func, set_up, run_case, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_assert_cmpint (argc, ==, 3);
  g_setenv ("INFINITY_TIMEOUT_SCALE", "0.01", TRUE);
  library = g_canonicalize_filename (argv[1], NULL);
  list_cards = g_canonicalize_filename (argv[2], NULL);
  add_case ("/gpu-pool/counts-free-cards", test_counts_free_cards);
  add_case ("/gpu-pool/owner-revokes", test_owner_revokes);
  add_case ("/gpu-pool/enabled-again-while-taken", test_enabled_again_while_taken);
  add_case ("/gpu-pool/failure-withdraws", test_failure_withdraws);
  add_case ("/gpu-pool/only-busy-card-is-tested-again", test_only_busy_card_is_tested_again);
  add_case ("/gpu-pool/cancelling-withdraws-nothing", test_cancelling_withdraws_nothing);
  add_case ("/gpu-pool/job-reaches-only-its-cards", test_job_reaches_only_its_cards);
  add_case ("/gpu-pool/extends-loader-cache", test_extends_loader_cache);
  add_case ("/gpu-pool/driver-settings-have-usual-paths", test_driver_settings_have_usual_paths);
  return g_test_run ();
}
