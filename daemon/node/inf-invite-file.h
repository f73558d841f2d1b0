#pragma once

#include "daemon/node/inf-node.h"

/**
 * InfInviteFile:
 *
 * Joins a grid unattended, with the token that an administrator left in the file `invite` in the
 * state directory.
 */
typedef struct _InfInviteFile InfInviteFile;

InfInviteFile *inf_invite_file_new (InfNode *node);
void inf_invite_file_free (InfInviteFile *file);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInviteFile, inf_invite_file_free)
