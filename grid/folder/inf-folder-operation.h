#pragma once

#include "grid/folder/inf-folder-handles.h"
#include "grid/folder/inf-folder-inputs.h"
#include "grid/folder/inf-folder-nodes.h"
#include "grid/folder/inf-folder-wait.h"

/**
 * InfFolderOperation:
 * @nodes: belongs to the requesting client, as do @handles and @caching
 * @reply: an aligned buffer of %INF_FOLDER_MAX_DATA_BYTES
 * @blocker: (out): set if the request must wait; the caller then owns its descriptor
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
