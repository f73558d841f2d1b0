#pragma once

#include <glib.h>

/**
 * InfGridPicture:
 *
 * The whole picture of a grid as one node knows it: every peer, and an edge for every two of which
 * at least one told that it exchanges probes with the other, or that this node measured itself.
 */
typedef struct _InfGridPicture InfGridPicture;

InfGridPicture *inf_grid_picture_new (GVariant *peers);
void inf_grid_picture_free (InfGridPicture *graph);

char *inf_grid_picture_to_dot (const InfGridPicture *graph);
char *inf_grid_picture_to_json (const InfGridPicture *graph);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGridPicture, inf_grid_picture_free)
