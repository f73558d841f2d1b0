#pragma once

#include <glib.h>

G_BEGIN_DECLS

GStrv inf_scratch_list_files (void);

G_END_DECLS
