#pragma once

#include "common/record/inf-message.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/software/inf-manifest.h"
#include "libinfinity/views/inf-notice-list-view.h"
#include "libinfinity/views/inf-software-view.h"

/**
 * InfSoftwarePart:
 * @name: a package's name, or an absolute path
 * @version: a package's version; otherwise empty
 * @has_program: whether this is the package of the job's program; not saved
 *
 * One origin of an environment's files, as shown to the user.
 */
typedef struct
{
  InfSoftwarePartKind kind;
  char *name;
  char *version;
  gboolean has_program;
  guint n_files;
  guint64 size_bytes;
} InfSoftwarePart;

/**
 * InfOrigin:
 * @INF_ORIGIN_PACKAGE: a package's unmodified file
 * @INF_ORIGIN_GENERATED: any other file that goes with the packages, such as /etc/ld.so.cache
 * @INF_ORIGIN_OWN: the user's own software
 * @INF_ORIGIN_ENVIRONMENT: part of a conda environment, a venv or an image
 *
 * Decides what happens if a file changes after submission. Generated and own files are saved in the
 * store. After an upgrade, the packages and the generated files are replaced together.
 */
typedef enum
{
  INF_ORIGIN_PACKAGE,
  INF_ORIGIN_GENERATED,
  INF_ORIGIN_OWN,
  INF_ORIGIN_ENVIRONMENT,
} InfOrigin;

/**
 * InfSoftware:
 * @manifest: the finished manifest
 * @parts: (element-type InfSoftwarePart): where the files come from
 * @origins: (nullable): one byte for each entry of @manifest, with its #InfOrigin
 * @content_dir: (nullable): for an image, the directory of the store that holds its files. %NULL if
 *   each file is at its own path
 * @image_id: for an image, the id whose pin keeps it in the cache; not saved
 * @env: (array zero-terminated=1): NAME=VALUE entries that activate the environment in the job
 * @functions: (nullable): a shell script that defines the job's `conda` and `module`
 * @activated_env: (array zero-terminated=1): the NAME=VALUE entries that those functions set
 * @launcher: (nullable): the absolute path of Open MPI's `mpiexec` or MPICH's `mpiexec.hydra`
 * @uses_mpi: whether the program is known to load an MPI library
 * @notices: what may keep it from working
 * @unapproved: (nullable): the places of software that the job's files select, and that is left out
 * @private_files: (nullable): the private and startup files that are left out of it
 * @unhashed: (nullable) (element-type InfFile): the files whose entries have no hash yet
 * @named_files: (nullable): the other paths that the job's scripts use
 * @guessed_files: (nullable): the folders that they may use
 *
 * The submitter's view of a job's software environment. Hosts get only @manifest. It is a record,
 * whose encoding leaves out the manifest and the last five lists.
 */
typedef struct
{
  InfManifest *manifest;
  GPtrArray *parts;
  GBytes *origins;
  char *content_dir;
  InfObjectId image_id;
  char **env;
  char *functions;
  char **activated_env;
  char *launcher;
  gboolean uses_mpi;
  GPtrArray *notices;
  char **unapproved;
  char **private_files;
  GPtrArray *unhashed;
  char **named_files;
  char **guessed_files;

  /*< private >*/
  InfStorePins *pins;
  char **old_warnings; /* of release 0.12.0, whose jobs have them in their findings too */
  GPtrArray *old_lists;
} InfSoftware;

extern const InfRecordType inf_software_type;

InfSoftware *inf_software_new (InfManifest *manifest);

InfSoftwarePart *inf_software_add_part (InfSoftware *software, InfSoftwarePartKind kind,
                                        const char *name, const char *version);
char *inf_software_dup_source (const InfSoftware *software, const InfTreeEntry *entry);
gboolean inf_software_has_hydra (const InfSoftware *software);

InfOrigin inf_software_get_origin (const InfSoftware *software, guint index);
gboolean inf_software_is_saved (const InfSoftware *software, guint index);
gboolean inf_software_is_from_system (const InfSoftware *software, guint index);
gboolean inf_software_restore_user_files (InfSoftware *software, const InfSoftware *old,
                                          GError **error);

GVariant *inf_software_summarize (const InfSoftware *software);
InfSoftware *inf_software_decode (GBytes *bytes, InfManifest *manifest, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSoftware, inf_record_unref)
