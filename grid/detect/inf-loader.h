#pragma once

#include "grid/detect/inf-file-tree.h"
#include "grid/software/inf-executable.h"

/**
 * InfLoader:
 *
 * Finds shared libraries as glibc's dynamic loader does (see ld.so(8)), without running anything.
 */
typedef struct _InfLoader InfLoader;

InfLoader *inf_loader_new (InfFileTree *tree, InfFile *working_dir, const char *library_path,
                           const char *preload);
void inf_loader_free (InfLoader *self);

void inf_loader_set_library_path (InfLoader *self, const char *library_path);

char *inf_loader_find_library (InfLoader *self, InfFile *program, const char *name);
const InfExecutable *inf_loader_read (InfLoader *self, InfFile *file);
GPtrArray *inf_loader_list_libraries (InfLoader *self, InfFile *file, const char *path,
                                      gboolean is_complete, GPtrArray *missing);

GHashTable *inf_loader_list_registered (void);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLoader, inf_loader_free)
