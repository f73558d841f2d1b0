#pragma once

#include "discovery/files/inf-file-find-message.h"
#include "discovery/files/inf-transfer.h"
#include "discovery/link/inf-links.h"

/**
 * InfFileFinder:
 *
 * Looks for a file that is to be fetched, by asking peers whether they have its hash. Whom to ask
 * first is known from the supernodes, which also find files by name: ../registry/file-search/.
 */
typedef struct _InfFileFinder InfFileFinder;

/**
 * InfFileFinderFunc:
 * @holder: (transfer full) (nullable): a peer that says it has the file; %NULL for one that has
 *   not, or did not answer
 * @found: what @holder says of the file
 *
 * Called once for each peer that was asked. It may free the finder.
 */
typedef void (*InfFileFinderFunc) (InfTransferPeer *holder, const InfFileFound *found,
                                   gpointer user_data);

InfFileFinder *inf_file_finder_new (InfLinks *links, const InfObjectId *object,
                                    InfFileFinderFunc answered, gpointer user_data);
void inf_file_finder_free (InfFileFinder *finder);

void inf_file_finder_ask (InfFileFinder *finder, InfTransferPeer *peer);
gboolean inf_file_finder_is_asking (const InfFileFinder *finder);
