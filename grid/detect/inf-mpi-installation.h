#pragma once

#include "grid/detect/inf-loader.h"

gboolean inf_library_is_open_mpi (const char *name);
gboolean inf_library_is_mpich (const char *name);

char *inf_find_launcher_of_library (InfFileTree *tree, InfLoader *loader, InfFile *library);
char *inf_find_hydra_of_library (InfFileTree *tree, InfFile *library);
char *inf_find_launcher_in_path (InfFileTree *tree, InfLoader *loader, const char *search_path,
                                 gboolean allows_hydra);
