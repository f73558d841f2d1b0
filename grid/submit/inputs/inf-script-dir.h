#pragma once

#include "libinfinity/spec/inf-file-list.h"

gboolean inf_script_dir_check (const InfJobSpec *spec, const InfFileList *inputs, GError **error);
