#pragma once

#include "common/inf-copy.h"
#include "libinfinity/spec/inf-file-list.h"

/* Makes the content of the unchanged @input available like that of an output, if that is possible.
 */
typedef gboolean (*InfStoreInputFunc) (const InfTreeEntry *input, gpointer user_data);

gboolean inf_link_copies_make (InfFileList *outputs, const InfTree *inputs,
                               InfStoreInputFunc store_input, gpointer user_data, InfCopy *copy,
                               GError **error);
