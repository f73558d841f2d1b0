#pragma once

#include "grid/detect/inf-file-tree.h"
#include "grid/detect/inf-package-db.h"

/**
 * InfPackageSet:
 *
 * The Debian packages of one environment. It includes their files in an #InfFileTree.
 */
typedef struct _InfPackageSet InfPackageSet;

InfPackageSet *inf_package_set_new (const InfPackageDb *package_db, InfFileTree *tree,
                                    InfSoftware *software);
void inf_package_set_free (InfPackageSet *self);

InfSoftwarePart *inf_package_set_add (InfPackageSet *self, const InfPackage *package);
void inf_package_set_add_companions (InfPackageSet *self, const InfPackage *package);
void inf_package_set_add_generated_files (InfPackageSet *self);

gboolean inf_system_file_is_shareable (const InfFile *file);
gboolean inf_system_dir_can_be_owned (const InfFile *dir);
