#pragma once

#include "grid/image/inf-image-tar.h"

/**
 * InfImageLayer:
 * @file: the layer's archive
 * @sha256: the hash that the archive must have after decompression
 */
typedef struct
{
  const InfTreeEntry *file;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
} InfImageLayer;

/**
 * InfImageLayout:
 * @layers: (element-type InfImageLayer): lowest first
 * @arch: (nullable): as `uname -m` prints it
 * @env: NAME=VALUE entries
 *
 * The metadata of an archive from `docker save` or `podman save`.
 */
typedef struct
{
  GArray *layers;
  char *arch;
  char **env;
} InfImageLayout;

gboolean inf_image_has_layout (const InfManifest *archive);
InfImageLayout *inf_image_layout_read (const InfImageUnpacker *unpacker, const InfManifest *archive,
                                       GError **error);
void inf_image_layout_free (InfImageLayout *layout);

char *inf_image_dup_elf_arch (const char *path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfImageLayout, inf_image_layout_free)
