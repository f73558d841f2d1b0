#pragma once

#include "grid/folder/inf-folder-fd.h"

#include <fcntl.h>

typedef enum
{
  INF_FOLDER_AWAITS_LEASES, /* to be given up, so that the file can be opened for writing */
  INF_FOLDER_AWAITS_RANGE,  /* a lock by fcntl() */
  INF_FOLDER_AWAITS_FLOCK,
} InfFolderAwaited;

/* What a request can't go on without. */
typedef struct
{
  InfFolderAwaited awaited;
  InfFolderFd fd;
  struct flock range;
  int flock_operation;
} InfFolderObstacle;

/* A thread that sleeps in the kernel until an obstacle is gone. */
typedef struct _InfFolderWait InfFolderWait;

InfFolderWait *inf_folder_wait_new (const InfFolderObstacle *obstacle, int event_fd);
void inf_folder_wait_free (InfFolderWait *wait);
gboolean inf_folder_wait_is_over (InfFolderWait *wait);
