#pragma once

#include <sys/ioctl.h>

/* Each host has its own copy of a mapped file's pages, so two hosts that write to them would lose
 * data. A host therefore needs a lock on the first host for each writable shared mapping. */

/* A rank asks the shared folder's server for the lock with this ioctl(), which fails with EBUSY.
 * The lock lasts until the file is unmapped and closed. */
#define INF_MAPPING_IOCTL_LOCK _IO (0xf1, 0x71)
/* The rank has given up, so the job must fail. */
#define INF_MAPPING_IOCTL_FAIL _IO (0xf1, 0x72)

/* Identifies the first host's own ranks. */
#define INF_MAPPING_FIRST_HOST 0

int inf_mapping_lock_take (int fd, unsigned host);
void inf_mapping_lock_note_conflict (void);
