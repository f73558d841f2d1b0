#pragma once

#include "grid/software/inf-manifest.h"

/**
 * InfImageTree:
 *
 * The file tree of an image while its layers are applied. It exists only in memory, so no path or
 * link in an archive can reach the real file system. Paths are untrusted and relative to the
 * image's root; links in their parent directories are followed within the image.
 */
typedef struct _InfImageTree InfImageTree;

InfImageTree *inf_image_tree_new (void);
void inf_image_tree_free (InfImageTree *tree);

void inf_image_tree_start_layer (InfImageTree *tree);
gboolean inf_image_tree_add (InfImageTree *tree, const InfTreeEntry *entry, GError **error);
gboolean inf_image_tree_add_special (InfImageTree *tree, const char *path, GError **error);
gboolean inf_image_tree_add_hard_link (InfImageTree *tree, const char *path, const char *target,
                                       GError **error);
gboolean inf_image_tree_add_whiteout (InfImageTree *tree, const char *path, GError **error);
gboolean inf_image_path_is_whiteout (const char *path);

InfManifest *inf_image_tree_to_manifest (InfImageTree *tree, const char *arch, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfImageTree, inf_image_tree_free)
