#pragma once

#include <adwaita.h>

#define INF_TYPE_ADAPTIVE (inf_adaptive_get_type ())

G_DECLARE_FINAL_TYPE (InfAdaptive, inf_adaptive, INF, ADAPTIVE, AdwBin)

gboolean inf_adaptive_is_narrow (InfAdaptive *self);
