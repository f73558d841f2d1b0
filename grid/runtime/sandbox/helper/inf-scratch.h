#pragma once

#include <glib.h>

GStrv inf_scratch_list_files (const char *scratch_dir);
