#pragma once

#include "common/inf-copy.h"
#include "libinfinity/spec/inf-file-list.h"

gboolean inf_link_copies_make (InfFileList *outputs, const InfTree *inputs, InfCopy *copy,
                               GError **error);
