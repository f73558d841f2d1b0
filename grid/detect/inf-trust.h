#pragma once

#include "grid/detect/inf-file-tree.h"
#include "grid/detect/inf-package-db.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "results/inf-provenance.h"

/**
 * InfTrust:
 *
 * Decides by their places which files a search for software may read, run and send. A host may have
 * written any script or program of a job, so those can only suggest other places to the user.
 *
 * All paths are absolute, and all functions block.
 */
typedef struct _InfTrust InfTrust;

typedef enum
{
  INF_PLACE_OTHER,           /* needs the user's approval */
  INF_PLACE_SECRET,          /* a store of credentials or a node's state, with its job results */
  INF_PLACE_JOB,             /* an input or the working directory, where hosts can write */
  INF_PLACE_JOB_ENVIRONMENT, /* a venv or conda environment there, where they cannot */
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
                         const InfPackageDb *package_db, InfProvenance *provenance);
void inf_trust_free (InfTrust *self);

InfPlace inf_trust_classify (InfTrust *self, const char *path);
gboolean inf_trust_may_run (InfTrust *self, const char *path);
gboolean inf_trust_may_read (InfTrust *self, const char *path);
gboolean inf_trust_admit (InfTrust *self, const char *path);
void inf_trust_select (InfTrust *self, const char *path);
char **inf_trust_list_unapproved (const InfTrust *self);

char **inf_trust_list_users_variables (const InfJobSpec *spec);
gboolean inf_trust_needs_checksum (const InfFile *file);
InfSendVerdict inf_trust_check (const InfFile *file);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTrust, inf_trust_free)
