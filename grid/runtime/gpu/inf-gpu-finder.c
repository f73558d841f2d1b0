#include "grid/runtime/gpu/inf-gpu-finder.h"

#include "common/inf-fd.h"

#include <elf.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Finds cards in /sys and /proc. It loads no library of the driver, which could crash the node. */

#define DRIVER_DIR "proc/driver/nvidia"
#define PCI_DIR "sys/bus/pci/devices"
#define DISPLAY_CLASS_PREFIX "0x03"
#define NVIDIA_VENDOR "0x10de"

/* These follow NVIDIA's container toolkit, except for firmware and display modules. */
#define LIBRARIES_GLOB "usr/{lib/*-linux-gnu/nvidia/*,lib/*-linux-gnu,lib64,lib}{,/vdpau}/lib*.so*"
#define PROGRAMS_GLOB                                                                              \
  "usr/bin/nvidia-{smi,debugdump,persistenced,cuda-mps-control,cuda-mps-server,imex,imex-ctl}"
#define SETTINGS_GLOB                                                                              \
  "{etc,usr/share}/{OpenCL/vendors/nvidia.icd,glvnd/egl_vendor.d/10_nvidia.json,"                  \
  "vulkan/{icd.d,implicit_layer.d}/nvidia_{icd,icd.x86_64,icd.aarch64,layers}.json,"               \
  "nvidia/nvoptix.bin}"

/* Programs also load these without the number, but not every host has that link. */
static const char *const aliased_libraries[]
    = { "lib/libcuda.so.1", "lib/libnvidia-opticalflow.so.1", NULL };

InfGpuCard *
inf_gpu_card_new (const char *address)
{
  InfGpuCard *card = g_new0 (InfGpuCard, 1);

  card->address = g_strdup (address);
  card->device = inf_device_new ();
  return card;
}

void
inf_gpu_card_free (InfGpuCard *card)
{
  g_free (card->address);
  inf_record_unref (card->device);
  g_free (card->problem);
  g_free (card->model);
  g_free (card->details);
  g_free (card);
}

/* Returns: (transfer full): the text of the file, or "" if it cannot be read */
static char *
read_text (const char *dir, const char *name)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  char *text;

  return g_file_get_contents (path, &text, NULL, NULL) ? g_strstrip (text) : g_strdup ("");
}

/* Returns: (transfer full) (nullable): the first group of @pattern in the file */
static char *
read_match (const char *dir, const char *name, const char *pattern)
{
  g_autofree char *text = read_text (dir, name);
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  return g_regex_match (regex, text, 0, &match) ? g_match_info_fetch (match, 1) : NULL;
}

static char **
list_matches (const char *dir, const char *pattern)
{
  g_autofree char *path = g_build_filename (dir, pattern, NULL);
  glob_t found = { 0 };

  glob (path, GLOB_BRACE, NULL, &found);
  char **paths = found.gl_pathc > 0 ? g_strdupv (found.gl_pathv) : g_new0 (char *, 1);
  globfree (&found);
  return paths;
}

/* The kernel lists connectors only if it sets the modes. Otherwise, the card that showed the boot
 * messages is taken to drive a screen. */
static gboolean
drives_screen (const char *pci_dir)
{
  g_auto (GStrv) connectors = list_matches (pci_dir, "drm/card*/card*-*");
  g_autofree char *boot_vga = read_text (pci_dir, "boot_vga");

  for (char **connector = connectors; *connector; connector++)
    {
      g_autofree char *status = read_text (*connector, "status");

      if (g_str_equal (status, "connected"))
        return TRUE;
    }
  return !connectors[0] && g_str_equal (boot_vga, "1");
}

static gboolean
is_64_bit (const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);
  char identity[EI_NIDENT];

  return read (fd, identity, sizeof identity) == sizeof identity
         && identity[EI_CLASS] == ELFCLASS64;
}

/* The libraries that belong to the loaded kernel module have its version in their names. The
 * compiler for older cards has a version of its own, so it must be beside that libcuda. */
static gboolean
belongs_to_driver (const char *path, const char *version)
{
  g_autofree char *suffix = g_strconcat (".so.", version, NULL);

  if (!g_str_has_prefix (strrchr (path, '/'), "/libnvidia-nvvm70.so."))
    return g_str_has_suffix (path, suffix);
  g_autofree char *dir = g_path_get_dirname (path);
  g_autofree char *cuda = g_strconcat (dir, "/libcuda", suffix, NULL);
  return g_file_test (cuda, G_FILE_TEST_EXISTS);
}

/* Adds each library under the names of its links too. Returns whether libcuda is among them. */
static gboolean
add_libraries (InfDevice *driver, const char *root, const char *version)
{
  g_auto (GStrv) libraries = list_matches (root, LIBRARIES_GLOB);
  gboolean has_cuda = FALSE;

  for (char **path = libraries; *path; path++)
    {
      g_autofree char *target = realpath (*path, NULL);
      g_autofree char *name = g_strconcat ("lib", strrchr (*path, '/'), NULL);

      if (!target || !belongs_to_driver (target, version) || !is_64_bit (target))
        continue;
      inf_device_add_file (driver, target, name);
      has_cuda |= g_str_equal (name, "lib/libcuda.so.1");
      if (g_strv_contains (aliased_libraries, name))
        {
          g_autofree char *alias = g_strndup (name, strlen (name) - strlen (".1"));

          inf_device_add_file (driver, target, alias);
        }
    }
  return has_cuda;
}

static void
add_programs (InfDevice *driver, const char *root)
{
  g_auto (GStrv) programs = list_matches (root, PROGRAMS_GLOB);

  for (char **path = programs; *path; path++)
    {
      g_autofree char *name = g_strconcat ("bin", strrchr (*path, '/'), NULL);

      if (access (*path, X_OK) == 0)
        inf_device_add_file (driver, *path, name);
    }
}

/* The loaders of OpenCL, EGL and Vulkan find the driver through these files. */
static void
add_settings (InfDevice *driver, const char *root)
{
  g_auto (GStrv) settings = list_matches (root, SETTINGS_GLOB);

  for (char **path = settings; *path; path++)
    {
      const char *name = *path + strlen (root);

      if (g_file_test (*path, G_FILE_TEST_IS_REGULAR))
        inf_device_add_file (driver, *path, name + strspn (name, "/"));
    }
}

static void
add_node (InfGpuCard *card, const char *root, const char *name, gboolean is_shared)
{
  g_autofree char *path = g_build_filename (root, "dev", name, NULL);

  inf_device_add_node (card->device, path, name, is_shared);
}

/* Returns: (transfer full) (nullable): why the card cannot be used */
static char *
describe_nvidia_card (InfGpuCard *card, const char *root)
{
  g_autofree char *dir = g_build_filename (root, DRIVER_DIR, NULL);
  g_autofree char *information = g_build_filename ("gpus", card->address, "information", NULL);
  g_autofree char *minor = read_match (dir, information, "Device Minor:\\s*(\\d+)");
  g_autofree char *version = read_match (dir, "version", "\\s(\\d+\\.\\d+(\\.\\d+)?)\\s");

  if (!minor || !version)
    return g_strdup ("the card does not use NVIDIA's own driver, which CUDA needs");
  g_autofree char *instances_glob = g_strdup_printf ("capabilities/gpu%s/mig/gi*", minor);
  g_auto (GStrv) instances = list_matches (dir, instances_glob);
  if (instances[0])
    return g_strdup ("the card is divided with MIG, and only whole cards can be shared");
  if (!add_libraries (card->device, root, version))
    return g_strdup_printf ("libcuda.so.1 of the loaded driver %s is not installed; install it, or "
                            "reboot if the driver was upgraded",
                            version);
  add_programs (card->device, root);
  add_settings (card->device, root);
  g_autofree char *own_node = g_strconcat ("nvidia", minor, NULL);
  add_node (card, root, own_node, FALSE);
  add_node (card, root, "nvidiactl", TRUE);
  add_node (card, root, "nvidia-uvm", TRUE);
  add_node (card, root, "nvidia-uvm-tools", TRUE);
  /* CUDA then numbers the cards as nvidia-smi does. */
  inf_device_set_variable (card->device, "CUDA_DEVICE_ORDER", "PCI_BUS_ID");
  return NULL;
}

/**
 * inf_gpu_find_cards_below:
 * @root: "/", except in tests
 *
 * Returns: (transfer full) (element-type InfGpuCard): the cards of all vendors, by address
 */
GPtrArray *
inf_gpu_find_cards_below (const char *root)
{
  GPtrArray *cards = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_gpu_card_free);
  g_auto (GStrv) dirs = list_matches (root, PCI_DIR "/*");

  for (char **dir = dirs; *dir; dir++)
    {
      g_autofree char *class = read_text (*dir, "class");
      g_autofree char *vendor = read_text (*dir, "vendor");

      if (!g_str_has_prefix (class, DISPLAY_CLASS_PREFIX))
        continue;
      InfGpuCard *card = inf_gpu_card_new (strrchr (*dir, '/') + 1);
      card->drives_screen = drives_screen (*dir);
      if (g_str_equal (vendor, NVIDIA_VENDOR))
        card->problem = describe_nvidia_card (card, root);
      else
        card->problem
            = g_strdup_printf ("only NVIDIA cards are supported, and its vendor is %s", vendor);
      g_ptr_array_add (cards, card);
    }
  return cards;
}

/* A group of the description has these keys. Each value but the last is a list of NAME=VALUE.
 *
 *   [0000:01:00.0]
 *   nodes=nvidia0=/PATH
 *   shared-nodes=nvidiactl=/PATH
 *   files=lib/libcuda.so.1=/PATH;bin/nvidia-smi=/PATH
 *   variables=NAME=VALUE
 *   drives-screen=false */
static InfGpuCard *
read_described_card (GKeyFile *file, const char *address)
{
  static const char *const keys[] = { "nodes", "shared-nodes", "files", "variables", NULL };
  InfGpuCard *card = inf_gpu_card_new (address);

  card->drives_screen = g_key_file_get_boolean (file, address, "drives-screen", NULL);
  for (const char *const *key = keys; *key; key++)
    {
      g_auto (GStrv) items = g_key_file_get_string_list (file, address, *key, NULL, NULL);

      for (char **item = items; item && *item; item++)
        {
          g_auto (GStrv) parts = g_strsplit (*item, "=", 2);

          if (g_strv_length (parts) != 2)
            inf_set_string (&card->problem, g_strdup_printf ("'%s' is not NAME=VALUE", *item));
          else if (g_str_equal (*key, "variables"))
            inf_device_set_variable (card->device, parts[0], parts[1]);
          else if (g_str_equal (*key, "files"))
            inf_device_add_file (card->device, parts[1], parts[0]);
          else
            inf_device_add_node (card->device, parts[1], parts[0], !g_str_equal (*key, "nodes"));
        }
    }
  return card;
}

/**
 * inf_gpu_find_cards:
 *
 * Blocks. Tests can set `$INFINITY_GPUS` to a file that describes cards in place of the real ones.
 *
 * Returns: (transfer full) (element-type InfGpuCard): this machine's cards
 */
GPtrArray *
inf_gpu_find_cards (void)
{
  const char *description = g_getenv ("INFINITY_GPUS");
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (GError) error = NULL;

  if (!description)
    return inf_gpu_find_cards_below ("/");
  if (!g_key_file_load_from_file (file, description, G_KEY_FILE_NONE, &error))
    g_message ("cannot read '%s': %s", description, error->message);
  GPtrArray *cards = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_gpu_card_free);
  g_auto (GStrv) addresses = g_key_file_get_groups (file, NULL);
  for (char **address = addresses; *address; address++)
    g_ptr_array_add (cards, read_described_card (file, *address));
  return cards;
}
