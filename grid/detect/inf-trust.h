#pragma once

#include "grid/detect/inf-file-tree.h"
#include "grid/detect/inf-input-names.h"
#include "grid/detect/inf-package-db.h"
#include "grid/detect/inf-prefix.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfTrust:
 *
 * Limits a search for software to the job's places, and notes the questions that anything else
 * needs. A host may have written any file, so the content of a file, a variable and the reply of a
 * tool can only lead to a question. The gate checks the result again.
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
  INF_PLACE_SOFTWARE,        /* the system's, in one of the job's places, or the shell's tools */
} InfPlace;

typedef enum
{
  INF_SEND_ALLOWED,
  INF_SEND_SECRET,
  INF_SEND_LOGIN_FILE, /* it was edited locally */
  INF_SEND_NOT_CHOSEN,
} InfSendVerdict;

typedef enum
{
  INF_TRUST_UNAPPROVED,    /* software that the job would use */
  INF_TRUST_IGNORED,       /* likewise, but an ignore file lists it, so it is not offered */
  INF_TRUST_PRIVATE,       /* private and startup files that it would get, unless they are sent */
  INF_TRUST_HIDDEN_INPUTS, /* software in its folders that they are sent without */
  INF_TRUST_N_LISTS,
} InfTrustList;

InfTrust *inf_trust_new (const InfJobSpec *spec, const InfJobFindings *findings,
                         const InfPackageDb *package_db);
void inf_trust_free (InfTrust *self);
InfFileTree *inf_trust_get_tree (InfTrust *self);
const InfInputNames *inf_trust_get_names (InfTrust *self);

InfPlace inf_trust_classify (InfTrust *self, const char *path);
gboolean inf_trust_is_software (InfTrust *self, const char *path);
gboolean inf_trust_is_registered (InfTrust *self, const InfFile *file);
gboolean inf_trust_is_users_tool (InfTrust *self, const char *program);
gboolean inf_trust_may_read (InfTrust *self, const char *path);
gboolean inf_trust_may_read_manifest (InfTrust *self, const char *path);
gboolean inf_trust_admit (InfTrust *self, const char *path);
gboolean inf_trust_admit_environment (InfTrust *self, const InfPrefix *prefix);
gboolean inf_trust_admit_named (InfTrust *self, const char *path);
gboolean inf_trust_admit_startup_file (InfTrust *self, const char *path);
gboolean inf_trust_admit_included (InfTrust *self, InfFile *file);
gboolean inf_trust_leaves_out (InfTrust *self, InfFile *file);
void inf_trust_add_tool (InfTrust *self, const char *path);
void inf_trust_set_asking (InfTrust *self, gboolean is_asking);
gboolean inf_trust_awaits_answer (InfTrust *self);
char **inf_trust_list (InfTrust *self, InfTrustList kind);

InfFile *inf_trust_find_installation (InfTrust *self, InfFile *file);
const GPtrArray *inf_trust_list_left_out (InfTrust *self, InfFile *dir);
GPtrArray *inf_trust_list_users_files_in_usr (InfTrust *self);

gboolean inf_trust_needs_checksum (const InfFile *file);
InfSendVerdict inf_trust_check (const InfFile *file);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTrust, inf_trust_free)
