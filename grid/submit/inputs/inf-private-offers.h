#pragma once

#include "grid/detect/inf-place-set.h"

/* Turns the private files that a job would get into few offers. All functions block. */

void inf_private_offers_add (GPtrArray *offers, const GPtrArray *paths, const InfJobSpec *spec,
                             InfPlaceSet *places);
