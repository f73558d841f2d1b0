#pragma once

#include "grid/runtime/folder/inf-folder-handles.h"
#include "grid/runtime/folder/inf-folder-inputs.h"
#include "grid/runtime/folder/inf-folder-nodes.h"
#include "grid/runtime/folder/inf-folder-wait.h"

/**
 * InfFolderOperation:
 * @nodes: the FUSE node ids of the requesting client; @handles and @caching also belong to that
 *   client
 * @reply: an aligned buffer of %INF_FOLDER_MAX_DATA_BYTES for the reply
 * @blocker: (out): the lock or file lease that the request must wait for, if any; the caller then
 *   owns the blocker's descriptor
 *
 * The context for executing one request.
 */
typedef struct
{
  const InfFolderRequest *request;
  InfFolderNodes *nodes;
  InfFolderHandles *handles;
  InfFolderInputs *inputs;
  InfFolderCaching caching;
  void *reply;
  InfFolderBlocker blocker;
} InfFolderOperation;

int inf_folder_operation_perform (InfFolderOperation *operation);
