#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

#define INF_TYPE_PLACES_GROUP (inf_places_group_get_type ())
G_DECLARE_FINAL_TYPE (InfPlacesGroup, inf_places_group, INF, PLACES_GROUP, AdwPreferencesGroup)

AdwPreferencesGroup *inf_places_group_new (InfClientModel *model);
