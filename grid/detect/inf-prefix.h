#pragma once

#include "grid/detect/inf-file-tree.h"

/**
 * InfPrefix:
 * @top: its directory
 * @kind: %INF_SOFTWARE_PART_CONDA, %INF_SOFTWARE_PART_VENV or %INF_SOFTWARE_PART_DIRECTORY
 * @omits_job_folder: whether the inputs and the working directory are left out
 *
 * A directory of software that is sent as a whole.
 */
typedef struct
{
  InfFile *top;
  InfSoftwarePartKind kind;
  gboolean omits_job_folder;
} InfPrefix;

gboolean inf_prefix_recognize (InfFileTree *tree, InfFile *dir, InfPrefix *ret_prefix);
gboolean inf_prefix_find (InfFileTree *tree, InfFile *file, InfPrefix *ret_prefix);
gboolean inf_prefix_omits (const InfPrefix *prefix, InfFile *file);
char *inf_prefix_dup_environment (const char *path);
char *inf_venv_dup_base_interpreter (const char *top);
gboolean inf_program_has_home_prefix (const char *path, const char *home);

GPtrArray *inf_list_companion_files (InfFileTree *tree, InfFile *file);
