#pragma once

#include "common/inf-copy.h"
#include "common/inf-tree.h"

/* A result keeps the old version of each file or link that its export replaced or deleted. */

char *inf_result_backup_find (int result_fd, const InfTreeEntry *old);
gboolean inf_result_backup_save (int result_fd, const InfTreeEntry *old, gboolean is_original,
                                 int fd, InfCopy *copy, InfTree *unsynced, GError **error);
gboolean inf_result_backup_has_originals (int result_fd);
