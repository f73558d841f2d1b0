#pragma once

#include "grid/detect/inf-file-tree.h"
#include "grid/software/inf-launch-paths.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfJobPlaces:
 * @cache: (nullable): the user's `XDG_CACHE_HOME`
 * @home_path: the user's home directory, whose links are not resolved
 * @home: (nullable): the user's home directory
 * @working_dir: (nullable): the job's working directory
 * @user_dirs: (element-type InfFile): those of the two that exist
 * @inputs: (element-type InfFile): the inputs and the loose programs
 *
 * The places that a job's writable folder covers.
 */
typedef struct
{
  const char *home_path;
  InfFile *home;
  InfFile *working_dir;
  InfFile *cache;
  GPtrArray *user_dirs;
  GHashTable *inputs;
} InfJobPlaces;

InfJobPlaces *inf_job_places_new (InfFileTree *tree, const InfJobSpec *spec,
                                  const InfJobFindings *findings);
void inf_job_places_free (InfJobPlaces *self);

gboolean inf_job_places_is_input (const InfJobPlaces *self, const InfFile *file);
gboolean inf_job_places_has_dir (const InfJobPlaces *self, const InfFile *dir);
gboolean inf_job_places_is_above_user_dir (const InfJobPlaces *self, const InfFile *dir);
InfFile *inf_job_places_find_own_tree (const InfJobPlaces *self, InfFile *program);

void inf_job_places_fill_manifest (const InfJobPlaces *self, InfFileTree *tree,
                                   InfManifest *manifest);
char **inf_job_places_filter_env (const InfJobPlaces *self, InfFileTree *tree,
                                  const InfManifest *manifest, char **env);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobPlaces, inf_job_places_free)
