#pragma once

#include "client-app/submit/inf-draft.h"

#include <gtk/gtk.h>

#define INF_TYPE_BUILTIN_TILES (inf_builtin_tiles_get_type ())
G_DECLARE_FINAL_TYPE (InfBuiltinTiles, inf_builtin_tiles, INF, BUILTIN_TILES, GtkBox)

void inf_builtin_tiles_set_draft (InfBuiltinTiles *self, InfJobDraft *draft);
void inf_builtin_tiles_set_builtins (InfBuiltinTiles *self, GPtrArray *tasks);
void inf_builtin_tiles_set_hosts (InfBuiltinTiles *self, const GPtrArray *hosts);
