#pragma once

#include "grid/software/inf-software.h"

#include <sys/stat.h>

/**
 * InfFileVersion:
 *
 * Identifies a file's content without reading it. Users can set the mtime, but not the ctime.
 */
typedef struct
{
  guint64 device;
  guint64 inode;
  guint64 size_bytes;
  gint64 mtime_unix_ns;
  gint64 ctime_unix_ns;
} InfFileVersion;

/* The reason that a search has included a file. */
typedef enum
{
  INF_CHOOSER_USER,
  INF_CHOOSER_RETRY,   /* a host has reported software as missing */
  INF_CHOOSER_UPGRADE, /* it is new in one of the job's packages */
} InfChooser;

/* How a file compares with its package's record. */
typedef enum
{
  INF_CHECKSUM_UNKNOWN,
  INF_CHECKSUM_MATCHES,
  INF_CHECKSUM_DIFFERS,
} InfChecksumState;

/**
 * InfFile:
 * @parent: (nullable): its directory; %NULL for "/"
 * @path: its absolute path, without links in the directories; "" for "/"
 * @name: the last component of @path
 * @target: (nullable): the target of a symbolic link
 * @mode: as in `struct stat`
 * @is_public: whether every user can read it
 * @is_secret: whether it is or lies in a store of credentials or a node's state
 * @is_installed: whether it is known to belong to the environment that it is in
 * @is_chosen_python: whether it is the standard library of a Python that the user chose
 * @is_unmodified: whether it is as an included package installed it
 * @is_stand_in: whether the job gets a link to its own `conda` or `module` instead
 * @part: (nullable): the part of the environment that includes it; %NULL if it is not sent
 * @id: a regular file's hash, once inf_hash_cache_hash() has set it
 *
 * A file, directory or symbolic link on this machine.
 */
typedef struct _InfFile InfFile;
struct _InfFile
{
  InfFile *parent;
  const char *path;
  const char *name;
  const char *target;
  mode_t mode;
  gboolean is_public;
  gboolean is_secret;
  gboolean is_installed;
  gboolean is_chosen_python;
  gboolean is_unmodified;
  gboolean is_stand_in;
  InfChooser chooser;
  InfChecksumState checksum;
  InfFileVersion version;
  InfSoftwarePart *part;
  InfObjectId id;
};

/**
 * InfFileTree:
 *
 * The local files that one search has examined, and the selection of them that is sent. It owns
 * each #InfFile, and calls lstat() only once for each path.
 */
typedef struct _InfFileTree InfFileTree;

InfFileTree *inf_file_tree_new (void);
void inf_file_tree_free (InfFileTree *self);
void inf_file_tree_omit_driver (InfFileTree *self);
gboolean inf_file_tree_is_omitted (InfFileTree *self, const char *name);

InfFile *inf_file_tree_get_child (InfFileTree *self, InfFile *dir, const char *name);
InfFile *inf_file_tree_lookup (InfFileTree *self, InfFile *dir, const char *path, GPtrArray *steps);
InfFile *inf_file_tree_resolve (InfFileTree *self, InfFile *dir, const char *path,
                                GPtrArray *steps);
GPtrArray *inf_file_tree_list (InfFileTree *self, InfFile *dir);

void inf_file_tree_set_chooser (InfFileTree *self, InfChooser chooser);
void inf_file_tree_include (InfFileTree *self, InfFile *file, InfSoftwarePart *part);
GPtrArray *inf_file_tree_get_included (InfFileTree *self);

gboolean inf_file_is_inside (const InfFile *file, const InfFile *top);
gboolean inf_file_is_below_path (const InfFile *file, const char *path);
gboolean inf_file_is_virtual (const InfFile *file);
InfFileVersion inf_file_version_from_stat (const struct stat *info);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileTree, inf_file_tree_free)
