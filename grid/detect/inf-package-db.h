#pragma once

#include "grid/detect/inf-file-tree.h"

/**
 * InfPackage:
 * @source: the name of its source package
 * @depends: its Pre-Depends and Depends fields
 *
 * An installed package. All strings are owned by the #InfPackageDb, and none is %NULL.
 */
typedef struct
{
  const char *name;
  const char *version;
  const char *arch;
  const char *multi_arch;
  const char *source;
  const char *depends;
  const char *recommends;
  const char *suggests;

  /*< private >*/
  const char *conffiles;
  guint end_of_hashes;
} InfPackage;

gboolean inf_package_is_for_development (const InfPackage *package);

typedef enum
{
  INF_PACKAGE_MANAGER_NONE,
  INF_PACKAGE_MANAGER_DPKG,
  INF_PACKAGE_MANAGER_RPM,
} InfPackageManager;

/**
 * InfPackageDb:
 *
 * An index of the installed packages, whether dpkg's or RPM's: who owns a file, and each package's
 * files and dependencies. It does not change, so threads can share it.
 */
typedef struct _InfPackageDb InfPackageDb;

InfPackageDb *inf_package_db_read (const char *admin_dir, const char *cache_dir);
InfPackageDb *inf_package_db_ref (InfPackageDb *self);
void inf_package_db_unref (InfPackageDb *self);
InfPackageManager inf_package_db_get_manager (const InfPackageDb *self);
gboolean inf_package_db_is_current (const InfPackageDb *self);
gboolean inf_package_db_is_busy (const InfPackageDb *self);

const InfPackage *inf_package_db_lookup (const InfPackageDb *self, const char *name);
const InfPackage *inf_package_db_find_owner (const InfPackageDb *self, const char *path);
GPtrArray *inf_package_db_list_dir_owners (const InfPackageDb *self, const char *path);
const InfPackage *inf_package_db_find_diverter (const InfPackageDb *self, const char *path,
                                                const char **ret_moved_to);
GPtrArray *inf_package_db_list_related (const InfPackageDb *self, const InfPackage *package,
                                        const char *relations);
GPtrArray *inf_package_db_list_add_ons (const InfPackageDb *self, const InfPackage *package);
char *inf_package_db_read_file_list (const InfPackageDb *self, const InfPackage *package);
gint64 inf_package_db_read_install_time (const InfPackageDb *self, const InfPackage *package);
void inf_package_db_verify (const InfPackageDb *self, const GPtrArray *files);
const GPtrArray *inf_package_db_get_alternatives (const InfPackageDb *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPackageDb, inf_package_db_unref)
