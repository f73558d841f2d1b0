#pragma once

#include "grid/runtime/folder/inf-folder-fd.h"

#include <fcntl.h>

typedef enum
{
  INF_FOLDER_AWAITS_LEASES, /* file leases (F_SETLEASE) that block a writer */
  INF_FOLDER_AWAITS_RANGE,  /* an fcntl() lock */
  INF_FOLDER_AWAITS_FLOCK,
} InfFolderAwaited;

/* The lock or file lease (F_SETLEASE) that blocks a request. */
typedef struct
{
  InfFolderAwaited awaited;
  InfFolderFd fd;
  struct flock range;
  int flock_operation;
} InfFolderBlocker;

/* A thread that sleeps in the kernel until the lock or file lease that blocks a request is
 * released. */
typedef struct _InfFolderWait InfFolderWait;

InfFolderWait *inf_folder_wait_new (const InfFolderBlocker *blocker, int event_fd);
void inf_folder_wait_free (InfFolderWait *wait);
gboolean inf_folder_wait_is_over (InfFolderWait *wait);
