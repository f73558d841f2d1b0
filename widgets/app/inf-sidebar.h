#pragma once

#include <adwaita.h>

#define INF_TYPE_SIDEBAR (inf_sidebar_get_type ())

G_DECLARE_FINAL_TYPE (InfSidebar, inf_sidebar, INF, SIDEBAR, AdwBin)
