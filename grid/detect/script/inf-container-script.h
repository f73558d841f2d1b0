#pragma once

#include "grid/detect/script/inf-job-calls.h"
#include "libinfinity/spec/inf-script-problems.h"

/**
 * InfContainerUse:
 * @is_used: whether the job calls Apptainer or Singularity. The rest matters only then
 * @n_calls: the number of those calls
 * @uses_home: whether a call lets Python see the packages in the user's home directory
 * @image: (nullable): the absolute path of the image that they name
 * @binds: maps each absolute path in the image to its #InfContainerBind
 * @programs: the set of the basic commands and wrappers that the job runs outside the image
 * @startup_files: the set of the absolute paths of the shells' startup files that it reads
 * @problems: why the job cannot run with that image as its root
 */
typedef struct
{
  bool is_used;
  bool calls_mpirun;
  bool calls_srun;
  bool uses_home;
  guint n_calls;
  char *image;
  GHashTable *binds;
  GHashTable *programs;
  GHashTable *startup_files;
  InfScriptProblems *problems;
} InfContainerUse;

/* @source: the absolute path outside the image
 * @n_calls: of the calls that have this bind */
typedef struct
{
  char *source;
  guint n_calls;
  guint last_call;
} InfContainerBind;

void inf_container_use_init (InfContainerUse *use);
void inf_container_use_clear (InfContainerUse *use);
void inf_container_use_add_call (InfContainerUse *use, const InfJobSpec *spec,
                                 const InfJobCall *call);
bool inf_container_use_renames (const InfContainerUse *use, const char *path);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfContainerUse, inf_container_use_clear)
