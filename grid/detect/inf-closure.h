#pragma once

#include "common/inf-copy.h"
#include "grid/detect/inf-loader.h"
#include "grid/detect/inf-package-db.h"
#include "grid/detect/inf-places.h"
#include "grid/detect/inf-trust.h"

/**
 * InfUse:
 * @INF_USE_PROGRAM: the job starts it. If it is loose, it travels with the inputs
 * @INF_USE_BUILTIN: likewise, for a built-in task, which needs nothing else of its installation
 * @INF_USE_COMMAND: a script runs or imports it
 * @INF_USE_NAMED: the user named it
 * @INF_USE_SUPPORT: other software needs it
 *
 * The reason for adding a path.
 */
typedef enum
{
  INF_USE_PROGRAM,
  INF_USE_BUILTIN,
  INF_USE_COMMAND,
  INF_USE_NAMED,
  INF_USE_SUPPORT,
} InfUse;

/**
 * InfClosure:
 *
 * Turns paths into the packages, prefixes and loose files that they need, and includes those in an
 * #InfFileTree.
 */
typedef struct _InfClosure InfClosure;

InfClosure *inf_closure_new (const InfPackageDb *package_db, InfFileTree *tree, InfLoader *loader,
                             InfTrust *trust, InfJobPlaces *places, InfSoftware *software,
                             InfCopy *progress);
void inf_closure_free (InfClosure *self);

gboolean inf_closure_add_package (InfClosure *self, const char *name, InfUse use);
InfFile *inf_closure_add_path (InfClosure *self, const char *path, InfUse use);
void inf_closure_add_mentioned (InfClosure *self, const char *text, gboolean with_dirs);
void inf_closure_add_generated_file (InfClosure *self, const char *path, const char *package_name);
void inf_closure_add_environment (InfClosure *self, const char *path);
gboolean inf_closure_has_path (InfClosure *self, const char *path);
gboolean inf_closure_finish (InfClosure *self, GError **error);
gboolean inf_closure_add_registered_libraries (InfClosure *self, GError **error);
void inf_closure_add_libc_data (InfClosure *self, const char *path);
gboolean inf_closure_check (InfClosure *self, GError **error);
void inf_closure_warn (InfClosure *self, const InfCause *notice);
void inf_closure_warn_if_commands_differ (InfClosure *self, const char *search_path,
                                          const char *arguments, const GPtrArray *own_files);

InfFile *inf_closure_get_open_mpi (InfClosure *self);
InfFile *inf_closure_get_mpich (InfClosure *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfClosure, inf_closure_free)
