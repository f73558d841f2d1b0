#pragma once

#include "grid/software/inf-manifest.h"

/**
 * InfJobLayout:
 *
 * Predicts the file tree that a job will see: its software environment, the shared paths of its
 * writable folder on top of that, and the environment's mount points on top of those. All paths are
 * absolute paths in the sandbox. Nothing here accesses the file system.
 */
typedef struct _InfJobLayout InfJobLayout;

InfJobLayout *inf_job_layout_new (const InfManifest *manifest);
void inf_job_layout_free (InfJobLayout *layout);

void inf_job_layout_set_link (InfJobLayout *layout, const char *path, const char *destination);
char *inf_job_layout_resolve (const InfJobLayout *layout, const char *path);

gboolean inf_job_layout_is_mount_point (const InfJobLayout *layout, const char *path);
gboolean inf_job_layout_is_shared (const InfJobLayout *layout, const char *path);
const InfTreeEntry *inf_job_layout_find_software (const InfJobLayout *layout, const char *path);
gboolean inf_job_layout_is_mounted_software (const InfJobLayout *layout, const char *path);

void inf_job_layout_share (InfJobLayout *layout, const char *path);
gboolean inf_job_layout_share_parent (InfJobLayout *layout, const char *path);
void inf_job_layout_share_scratch (InfJobLayout *layout, const char *working_dir);
char **inf_job_layout_list_shared (const InfJobLayout *layout);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobLayout, inf_job_layout_free)
