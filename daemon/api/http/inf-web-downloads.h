#pragma once

#include "common/inf-object.h"
#include "daemon/api/http/inf-http-server.h"

/**
 * InfWebDownloads:
 *
 * The files that this node downloads from the grid for its HTTP clients.
 */
typedef struct _InfWebDownloads InfWebDownloads;

InfWebDownloads *inf_web_downloads_new (void);
void inf_web_downloads_unref (InfWebDownloads *downloads);

void inf_web_downloads_begin (InfWebDownloads *downloads, InfHttpCall *call, InfNode *node,
                              const InfObjectId *id, InfOpValueFunc send, GError **error);
