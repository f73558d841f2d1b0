#pragma once

#include "daemon/inf-node.h"

/**
 * InfInviteFile:
 *
 * An invite that whoever has set this machine up left in the node's state directory, as `invite`:
 * the node joins by it, with nobody there.
 */
typedef struct _InfInviteFile InfInviteFile;

InfInviteFile *inf_invite_file_new (InfNode *node);
void inf_invite_file_free (InfInviteFile *file);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInviteFile, inf_invite_file_free)
