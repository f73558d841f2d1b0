#pragma once

#include "grid/folder/inf-folder-handles.h"
#include "grid/folder/inf-folder-inputs.h"
#include "grid/folder/inf-folder-nodes.h"
#include "grid/folder/inf-folder-wait.h"

/**
 * InfFolderOperation:
 * @request: what is asked
 * @nodes: those of the client that asks, as are @handles and @caching
 * @answer: room for %INF_FOLDER_MAX_DATA_BYTES, aligned
 * @obstacle: (out): set where it has to wait; the descriptor is the caller's then
 *
 * One request, as it is carried out on the folder.
 */
typedef struct
{
  const InfFolderRequest *request;
  InfFolderNodes *nodes;
  InfFolderHandles *handles;
  InfFolderInputs *inputs;
  InfFolderCaching caching;
  void *answer;
  InfFolderObstacle obstacle;
} InfFolderOperation;

int inf_folder_operation_perform (InfFolderOperation *operation);
