#pragma once

#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-transfer.h"
#include "discovery/link/inf-links.h"

/**
 * InfFileFinder:
 *
 * Finds sources for a file by querying peers for its hash. The registry (../registry/file-search/)
 * suggests which peers to query first, and also searches by name.
 */
typedef struct _InfFileFinder InfFileFinder;

/**
 * InfFileFinderFunc:
 * @seeder: (transfer full) (nullable): the peer, or %NULL if it lacks the file or did not reply
 * @found: the peer's reply, if @seeder is set
 *
 * Called once for each queried peer. The callback may free the finder.
 */
typedef void (*InfFileFinderFunc) (InfTransferPeer *seeder, const InfFileFound *found,
                                   gpointer user_data);

InfFileFinder *inf_file_finder_new (InfLinks *links, const InfObjectId *object,
                                    InfFileFinderFunc on_result, gpointer user_data);
void inf_file_finder_free (InfFileFinder *finder);

void inf_file_finder_query (InfFileFinder *finder, InfTransferPeer *peer);
gboolean inf_file_finder_is_busy (const InfFileFinder *finder);
char *inf_file_finder_explain_failure (const InfFileFinder *finder);
