#include "common/inf-tree.h"
#include "grid/runtime/gpu/inf-gpu-finder.h"

#include <stdlib.h>
#include <string.h>

/* A made-up Debian machine. Its minor numbers do not follow the bus, and it has a 32-bit libcuda
 * and the leftovers of an older driver. */
#define MACHINE                                                                                    \
  "put () { mkdir -p \"${1%/*}\"; printf \"$2\" >\"$1\"; }\n"                                      \
  "pci () { put $pci/$1/class $2; put $pci/$1/vendor $3; }\n"                                      \
  "pci=sys/bus/pci/devices proc=proc/driver/nvidia lib=usr/lib/x86_64-linux-gnu/nvidia/current\n"  \
  "pci 0000:00:02.0 0x030000 0x8086; pci 0000:01:00.0 0x030000 0x10de\n"                           \
  "pci 0000:01:00.1 0x040300 0x10de; pci 0000:02:00.0 0x030200 0x10de\n"                           \
  "put $pci/0000:01:00.0/drm/card1/card1-DP-1/status connected\n"                                  \
  "put $proc/version 'NVRM version: NVIDIA UNIX x86_64 Kernel Module  535.216.01  Tue Sep 17'\n"   \
  "put $proc/gpus/0000:01:00.0/information 'Device Minor: \\t 1'\n"                                \
  "put $proc/gpus/0000:02:00.0/information 'Device Minor: \\t 0'\n"                                \
  "for each in usr/lib/i386-linux-gnu/nvidia/current:1 $lib:2; do\n"                               \
  "  put ${each%:*}/libcuda.so.535.216.01 \"\\177ELF\\\\${each#*:}...........\"\n"                 \
  "  ln -s libcuda.so.535.216.01 ${each%:*}/libcuda.so.1\n"                                        \
  "done\n"                                                                                         \
  "cp $lib/libcuda.so.535.216.01 $lib/libnvidia-ml.so.470.1\n"

static GPtrArray *
find_after (const char *change)
{
  g_autofree char *root = g_dir_make_tmp ("infinity-gpu-finder-XXXXXX", NULL);
  g_autofree char *script = g_strconcat (MACHINE, change, NULL);
  const char *argv[] = { "/bin/sh", "-ec", script, NULL };
  int status;

  g_spawn_sync (root, (char **)argv, NULL, 0, NULL, NULL, NULL, NULL, &status, NULL);
  g_assert_cmpint (status, ==, 0);
  GPtrArray *cards = inf_gpu_find_cards_below (root);
  inf_tree_remove (root, NULL);
  g_assert_cmpuint (cards->len, ==, 3);
  return cards;
}

static void
assert_problem (GPtrArray *cards, guint index, const char *words)
{
  const InfGpuCard *card = cards->pdata[index];

  g_assert_nonnull (card->problem);
  g_assert_nonnull (strstr (card->problem, words));
}

static void
test_finds_nodes_and_driver (void)
{
  g_autoptr (GPtrArray) cards = find_after ("");
  const InfGpuCard *first = cards->pdata[1];
  const InfGpuCard *second = cards->pdata[2];

  g_assert_null (first->problem);
  g_assert_cmpstr (first->address, ==, "0000:01:00.0");
  g_assert_true (first->drives_screen);
  g_assert_false (second->drives_screen);
  const InfDeviceFile *node = first->device->nodes->pdata[0];
  g_assert_cmpstr (node->name, ==, "nvidia1");
  g_assert_cmpuint (first->device->files->len, ==, 3);
  const InfDeviceFile *library = first->device->files->pdata[0];
  g_assert_cmpstr (library->name, ==, "lib/libcuda.so.1");
  g_assert_nonnull (strstr (library->host_path, "x86_64"));
  assert_problem (cards, 0, "only NVIDIA");
}

static int
compare_names (const void *a, const void *b)
{
  return strcmp (*(char *const *)a, *(char *const *)b);
}

/* Returns: (transfer full): the sorted names of the first NVIDIA card's files, one on each line */
static char *
list_files_after (const char *change)
{
  g_autoptr (GPtrArray) cards = find_after (change);
  const InfGpuCard *card = cards->pdata[1];
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (guint i = 0; i < card->device->files->len; i++)
    g_strv_builder_add (builder, ((InfDeviceFile *)card->device->files->pdata[i])->name);
  g_auto (GStrv) names = g_strv_builder_end (builder);
  qsort (names, g_strv_length (names), sizeof *names, compare_names);
  return g_strjoinv ("\n", names);
}

static void
test_finds_files_of_container_toolkit (void)
{
  g_autofree char *names = list_files_after (
      "elf () { mkdir -p \"${1%/*}\"; cp $lib/libcuda.so.1 $1; }\n"
      "elf $lib/libnvidia-nvvm70.so.4; elf $lib/libnvidia-opticalflow.so.535.216.01\n"
      "ln -s libnvidia-opticalflow.so.535.216.01 $lib/libnvidia-opticalflow.so.1\n"
      "elf usr/lib/x86_64-linux-gnu/vdpau/libvdpau_nvidia.so.535.216.01\n"
      "for name in smi debugdump cuda-mps-control settings; do\n"
      "  put usr/bin/nvidia-$name ''; chmod +x usr/bin/nvidia-$name\n"
      "done\n"
      "put etc/OpenCL/vendors/nvidia.icd ''; put etc/OpenCL/vendors/other.icd ''\n"
      "put usr/share/glvnd/egl_vendor.d/10_nvidia.json ''; put usr/share/nvidia/nvoptix.bin ''\n"
      "put usr/share/vulkan/icd.d/nvidia_icd.json ''\n"
      "ln -s missing usr/share/vulkan/icd.d/nvidia_layers.json");

  g_assert_cmpstr (names, ==,
                   "bin/nvidia-cuda-mps-control\n"
                   "bin/nvidia-debugdump\n"
                   "bin/nvidia-smi\n"
                   "etc/OpenCL/vendors/nvidia.icd\n"
                   "lib/libcuda.so\n"
                   "lib/libcuda.so.1\n"
                   "lib/libcuda.so.535.216.01\n"
                   "lib/libnvidia-nvvm70.so.4\n"
                   "lib/libnvidia-opticalflow.so\n"
                   "lib/libnvidia-opticalflow.so.1\n"
                   "lib/libnvidia-opticalflow.so.535.216.01\n"
                   "lib/libvdpau_nvidia.so.535.216.01\n"
                   "usr/share/glvnd/egl_vendor.d/10_nvidia.json\n"
                   "usr/share/nvidia/nvoptix.bin\n"
                   "usr/share/vulkan/icd.d/nvidia_icd.json");
}

static void
test_skips_compiler_of_other_driver (void)
{
  g_autofree char *names = list_files_after (
      "mkdir $lib/../tesla; cp $lib/libcuda.so.1 $lib/../tesla/libnvidia-nvvm70.so.4");

  g_assert_null (strstr (names, "nvvm70"));
}

static void
test_refuses_mig (void)
{
  g_autoptr (GPtrArray) cards = find_after ("mkdir -p $proc/capabilities/gpu0/mig/gi1");

  assert_problem (cards, 2, "MIG");
}

static void
test_refuses_other_driver (void)
{
  g_autoptr (GPtrArray) cards = find_after ("rm -r $proc");

  assert_problem (cards, 1, "own driver");
}

static void
test_refuses_after_upgrade (void)
{
  g_autoptr (GPtrArray) cards = find_after ("sed -i s/535/525/ $proc/version");

  assert_problem (cards, 1, "reboot");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/gpu-finder/finds-nodes-and-driver", test_finds_nodes_and_driver);
  g_test_add_func ("/gpu-finder/finds-files-of-container-toolkit",
                   test_finds_files_of_container_toolkit);
  g_test_add_func ("/gpu-finder/skips-compiler-of-other-driver",
                   test_skips_compiler_of_other_driver);
  g_test_add_func ("/gpu-finder/refuses-mig", test_refuses_mig);
  g_test_add_func ("/gpu-finder/refuses-other-driver", test_refuses_other_driver);
  g_test_add_func ("/gpu-finder/refuses-after-upgrade", test_refuses_after_upgrade);
  return g_test_run ();
}
