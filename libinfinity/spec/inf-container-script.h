#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfContainerUse:
 * @is_used: whether the job calls Apptainer or Singularity
 * @image: (nullable): the absolute path of the image that it names
 * @programs: the set of the basic commands and wrappers that it runs outside the image
 * @startup_files: the set of the absolute paths of the shells' startup files that it reads
 * @problem: (nullable): the first reason why the job cannot run with that image as its root
 */
typedef struct
{
  gboolean is_used;
  gboolean calls_mpirun;
  gboolean calls_srun;
  char *image;
  GHashTable *programs;
  GHashTable *startup_files;
  GError *problem;
} InfContainerUse;

/* Returns: whether the job gets the file at @path */
typedef gboolean (*InfSentFileFunc) (const char *path, gpointer user_data);

void inf_container_script_scan (const InfJobSpec *spec, char **env, InfSentFileFunc is_sent,
                                gpointer user_data, InfContainerUse *use);
void inf_container_use_clear (InfContainerUse *use);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfContainerUse, inf_container_use_clear)
