#pragma once

#include <glib.h>

GStrv inf_scratch_list_files (void);
