#pragma once

#include "common/inf-tree.h"

#define INF_MANIFEST_MAX_ENTRIES 1000000
#define INF_MANIFEST_MAX_SIZE_BYTES (256 * 1024 * 1024) /* of the encoded manifest */
#define INF_MANIFEST_MAX_CONTENT_BYTES ((guint64)1 << 40)
#define INF_MANIFEST_MAX_DEPTH 64
#define INF_MANIFEST_MAX_MOUNT_POINTS 1024

/**
 * InfManifest:
 * @entries: after inf_manifest_finish(), sorted, with a directory entry for every parent except
 *   "/". Paths are absolute and need not be UTF-8. Files have mode 0644 or 0755, and times in whole
 *   seconds. Links can point anywhere, so code outside the sandbox must never follow them
 * @arch: the architecture of the programs, as `uname -m` prints it
 * @release: the distribution that the files in /usr belong to, such as "debian-12". A host of the
 *   same release may lay the files over its own /usr. Empty if they must be the whole root, as for
 *   an image
 * @mount_points: (element-type filename): the entries that must stay visible when the job's
 *   writable folder covers one of their parents: the top of each prefix, and each loose file or
 *   link
 * @content_bytes: the total size of the files; set by inf_manifest_finish()
 *
 * Describes a software environment: a read-only file tree that a job sees at the paths that it has
 * on the submitter. An environment is named by the SHA-256 of its encoded manifest. A finished
 * manifest does not change, so threads can share it.
 */
typedef struct
{
  InfTree *entries;
  char *arch;
  char *release;
  GPtrArray *mount_points;
  guint64 content_bytes;

  /*< private >*/
  GBytes *shared_id; /* set by inf_manifest_decode_shared() */
  gatomicrefcount ref_count;
} InfManifest;

InfManifest *inf_manifest_new (const char *arch, const char *release);
InfManifest *inf_manifest_ref (InfManifest *manifest);
void inf_manifest_unref (InfManifest *manifest);

void inf_manifest_add (InfManifest *manifest, const InfTreeEntry *entry);
void inf_manifest_add_mount_point (InfManifest *manifest, const char *path);
gboolean inf_manifest_finish (InfManifest *manifest, GError **error);

const InfTreeEntry *inf_manifest_resolve (const InfManifest *manifest, const char *path);
gboolean inf_manifest_path_is_valid (const char *path);
char *inf_manifest_dup_local_release (void);

GBytes *inf_manifest_encode (const InfManifest *manifest);
InfManifest *inf_manifest_decode (GBytes *bytes, GError **error);
InfManifest *inf_manifest_decode_shared (GBytes *bytes, const guint8 id[INF_SHA256_SIZE_BYTES],
                                         GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfManifest, inf_manifest_unref)
