/* An archive may be compressed and may list its layers last. So it is first unpacked like a root
 * file system, and the layers are then read from the stored files. */

#include "grid/image/inf-image-unpack.h"

#include "common/inf-error.h"
#include "grid/image/inf-image-layout.h"
#include "grid/image/inf-image-sif.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Real images expand about fourfold, and count twice because the layers are stored too. */
#define MAX_EXPANSION 100
#define MIN_LIMIT_BYTES ((guint64)256 << 20)
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static gboolean
apply_layer (InfImageUnpacker *unpacker, const InfImageLayer *layer, InfImageTree *tree,
             GError **error)
{
  g_autofree char *path = inf_image_unpacker_dup_path (unpacker, layer->file);
  gboolean is_verified
      = memcmp (layer->file->object.id.bytes, layer->sha256, sizeof layer->sha256) == 0;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  int fd = open (path, O_RDONLY | O_CLOEXEC);

  if (fd < 0)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, g_strerror (errno));
      return FALSE;
    }
  gboolean is_ok
      = inf_image_unpack_tar (unpacker, fd, tree, TRUE, is_verified ? NULL : sha256, error);
  close (fd);
  if (!is_ok || is_verified || memcmp (sha256, layer->sha256, sizeof sha256) == 0)
    return is_ok;
  g_autofree char *escaped = g_strescape (layer->file->path + 1, NULL);
  return inf_error_set (error, INF_ERROR_CORRUPT, "its layer '%.200s' does not match its digest",
                        escaped);
}

static InfManifest *
apply_layers (InfImageUnpacker *unpacker, const InfImageLayout *layout, GError **error)
{
  g_autoptr (InfImageTree) tree = inf_image_tree_new ();
  const InfImageLayer *layers = (const InfImageLayer *)layout->layers->data;

  for (guint i = 0; i < layout->layers->len; i++)
    inf_copy_expect (unpacker->copy, layers[i].file->object.size_bytes);
  for (guint i = 0; i < layout->layers->len; i++)
    if (!apply_layer (unpacker, &layers[i], tree, error))
      return NULL;
  return inf_image_tree_to_manifest (tree, layout->arch ? layout->arch : "unknown", error);
}

static char *
dup_arch_of (const InfImageUnpacker *unpacker, const InfTreeEntry *file)
{
  if (!file || !inf_tree_entry_is_executable (file))
    return NULL;
  g_autofree char *path = inf_image_unpacker_dup_path (unpacker, file);
  return inf_image_dup_elf_arch (path);
}

/* The shell comes first because an image may contain programs for other machines too. */
static gboolean
detect_arch (const InfImageUnpacker *unpacker, InfManifest *manifest, GError **error)
{
  char *arch = dup_arch_of (unpacker, inf_manifest_resolve (manifest, "/bin/sh"));

  for (guint i = 0; !arch && i < manifest->entries->len; i++)
    arch = dup_arch_of (unpacker, manifest->entries->pdata[i]);
  if (!arch)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "it contains no programs; use an archive from 'docker save' or 'podman "
                          "save', or a root file system as a tar file");
  inf_set_string (&manifest->arch, arch);
  return TRUE;
}

/* HOME is left out because a job has the submitter's. */
static void
set_env (InfSoftware *software, char **image_env)
{
  software->env = g_environ_setenv (software->env, "PATH", DEFAULT_PATH, TRUE);
  for (char **variable = image_env; variable && *variable; variable++)
    {
      gsize length = strspn (*variable, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_");
      g_autofree char *name = g_strndup (*variable, length);

      if (length > 0 && (*variable)[length] == '=' && !g_ascii_isdigit (*name)
          && !g_str_equal (name, "HOME"))
        software->env = g_environ_setenv (software->env, name, *variable + length + 1, TRUE);
    }
}

/* Returns: (transfer none) (nullable): the executable file that @name leads to in @dir */
const InfTreeEntry *
inf_image_find_program (const InfManifest *manifest, const char *dir, const char *name)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  const InfTreeEntry *file = *dir == '/' ? inf_manifest_resolve (manifest, path) : NULL;

  return file && inf_tree_entry_is_executable (file) ? file : NULL;
}

/* The first mpiexec in PATH belongs to the MPI that the image's programs were built with. */
static void
find_launcher (InfSoftware *software)
{
  g_auto (GStrv) dirs = g_strsplit (g_environ_getenv (software->env, "PATH"), ":", -1);

  for (char **dir = dirs; *dir; dir++)
    {
      const InfTreeEntry *file = inf_image_find_program (software->manifest, *dir, "mpiexec");

      if (!file)
        continue;
      if (g_str_has_suffix (file->path, "/orterun")
          || (!strstr (file->path, "hydra")
              && inf_image_find_program (software->manifest, *dir, "ompi_info")))
        software->launcher = g_build_filename (*dir, "mpiexec", NULL);
      return;
    }
}

/* Adds the NAME=VALUE entries of @image_env, which may be %NULL, and finds the launcher. */
void
inf_image_set_variables (InfSoftware *software, char **image_env)
{
  set_env (software, image_env);
  g_clear_pointer (&software->launcher, g_free);
  find_launcher (software);
}

static gboolean
unpack_file (InfImageUnpacker *unpacker, int fd, guint64 size_bytes, InfImageTree *tree,
             GError **error)
{
  if (inf_image_is_sif (fd))
    return inf_image_unpack_sif (unpacker, fd, tree, error);
  inf_copy_expect (unpacker->copy, size_bytes);
  return inf_image_unpack_tar (unpacker, fd, tree, FALSE, NULL, error);
}

/**
 * inf_image_unpack:
 * @fd: the archive, of @size_bytes
 * @entry: a pinned entry, which receives all files, including the layers
 * @error: as for inf_image_read()
 *
 * Returns: (transfer full) (nullable): the environment, without parts or a content directory
 */
InfSoftware *
inf_image_unpack (int fd, guint64 size_bytes, InfFileCache *cache, InfCacheEntry *entry,
                  InfCopy *copy, GError **error)
{
  InfImageUnpacker unpacker = {
    .cache = cache,
    .entry = entry,
    .copy = copy,
    .max_bytes = CLAMP (MIN (size_bytes, INF_MANIFEST_MAX_CONTENT_BYTES) * MAX_EXPANSION,
                        MIN_LIMIT_BYTES, INF_MANIFEST_MAX_CONTENT_BYTES),
  };
  g_autoptr (InfImageTree) tree = inf_image_tree_new ();
  g_autoptr (InfManifest) archive = NULL, manifest = NULL;
  g_autoptr (InfImageLayout) layout = NULL;

  if (!unpack_file (&unpacker, fd, size_bytes, tree, error))
    return NULL;
  archive = inf_image_tree_to_manifest (tree, "unknown", error);
  if (!archive)
    return NULL;
  if (!inf_image_has_layout (archive))
    manifest = inf_manifest_ref (archive);
  else
    {
      layout = inf_image_layout_read (&unpacker, archive, error);
      if (!layout)
        return NULL;
      manifest = apply_layers (&unpacker, layout, error);
      if (!manifest)
        return NULL;
    }
  if (!(layout && layout->arch) && !detect_arch (&unpacker, manifest, error))
    return NULL;

  InfSoftware *software = inf_software_new (manifest);
  inf_image_set_variables (software, layout ? layout->env : NULL);
  return software;
}
