#pragma once

#include "grid/software/detect/inf-file-tree.h"

/**
 * InfPackage:
 * @source: the name of its source package
 * @depends: its Pre-Depends and Depends fields
 *
 * An installed Debian package. All strings are owned by the #InfDpkg, and none is %NULL.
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

/**
 * InfDpkg:
 *
 * An index of dpkg's database. It does not change, so threads can share it.
 */
typedef struct _InfDpkg InfDpkg;

InfDpkg *inf_dpkg_read (const char *admin_dir);
InfDpkg *inf_dpkg_ref (InfDpkg *self);
void inf_dpkg_unref (InfDpkg *self);
gboolean inf_dpkg_is_current (const InfDpkg *self);
gboolean inf_dpkg_is_busy (const InfDpkg *self);

const InfPackage *inf_dpkg_lookup (const InfDpkg *self, const char *name);
const InfPackage *inf_dpkg_find_owner (const InfDpkg *self, const char *path);
GPtrArray *inf_dpkg_list_dir_owners (const InfDpkg *self, const char *path);
const InfPackage *inf_dpkg_find_diverter (const InfDpkg *self, const char *path,
                                          const char **ret_moved_to);
GPtrArray *inf_dpkg_list_related (const InfDpkg *self, const InfPackage *package,
                                  const char *relations);
GPtrArray *inf_dpkg_list_add_ons (const InfDpkg *self, const InfPackage *package);
char *inf_dpkg_read_file_list (const InfDpkg *self, const InfPackage *package);
gint64 inf_dpkg_read_install_time (const InfDpkg *self, const InfPackage *package);
void inf_dpkg_verify (const InfDpkg *self, const GPtrArray *files);
const GPtrArray *inf_dpkg_get_alternatives (const InfDpkg *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDpkg, inf_dpkg_unref)
