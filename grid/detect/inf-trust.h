#pragma once

#include "grid/detect/inf-file-tree.h"
#include "grid/detect/inf-input-names.h"
#include "grid/detect/inf-package-db.h"
#include "grid/detect/inf-prefix.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfTrust:
 *
 * Decides by their places which files a search for software may read, run and send. Only the user's
 * shell, command line and approvals select software. A host may have written any file, so the
 * content of a file and the reply of a tool can only suggest other places to the user.
 *
 * All paths are absolute, and all functions block.
 */
typedef struct _InfTrust InfTrust;

typedef enum
{
  INF_PLACE_OTHER,           /* needs the user's approval */
  INF_PLACE_SECRET,          /* a store of credentials or a node's state, with its job results */
  INF_PLACE_JOB,             /* an input or the working directory */
  INF_PLACE_JOB_ENVIRONMENT, /* a venv or conda environment there */
  INF_PLACE_SOFTWARE,        /* the system's, or selected by the user's command line or shell */
} InfPlace;

typedef enum
{
  INF_SEND_ALLOWED,
  INF_SEND_SECRET,
  INF_SEND_LOGIN_FILE, /* it was edited locally */
  INF_SEND_NOT_CHOSEN,
} InfSendVerdict;

InfTrust *inf_trust_new (const InfJobSpec *spec, const InfJobFindings *findings,
                         const InfPackageDb *package_db);
void inf_trust_free (InfTrust *self);
InfFileTree *inf_trust_get_tree (InfTrust *self);
const InfInputNames *inf_trust_get_names (InfTrust *self);

InfPlace inf_trust_classify (InfTrust *self, const char *path);
gboolean inf_trust_is_software (InfTrust *self, const char *path);
gboolean inf_trust_is_users_choice (InfTrust *self, const char *path);
gboolean inf_trust_may_read (InfTrust *self, const char *path);
gboolean inf_trust_may_read_manifest (InfTrust *self, const char *path);
gboolean inf_trust_admit (InfTrust *self, const char *path);
gboolean inf_trust_admit_environment (InfTrust *self, const InfPrefix *prefix);
gboolean inf_trust_admit_named (InfTrust *self, const char *path);
void inf_trust_select (InfTrust *self, const char *path);
char **inf_trust_list_unapproved (InfTrust *self);

InfFile *inf_trust_find_installation (InfTrust *self, InfFile *file);
const GPtrArray *inf_trust_list_left_out (InfTrust *self, InfFile *dir);
GPtrArray *inf_trust_list_users_files_in_usr (InfTrust *self);

char **inf_trust_list_users_variables (const InfJobSpec *spec, char **env);
gboolean inf_trust_needs_checksum (const InfFile *file);
InfSendVerdict inf_trust_check (const InfFile *file);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTrust, inf_trust_free)
