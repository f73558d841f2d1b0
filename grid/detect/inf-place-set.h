#pragma once

#include "grid/detect/inf-input-names.h"
#include "grid/detect/inf-place-filter.h"

/**
 * InfPlaceSet:
 *
 * The places of one job: what the user has named on the command line, the active environment, and
 * the saved answers. It reads no script and no search path, so nothing that a host has written can
 * add a place. All paths are absolute and without symbolic links, and all functions block.
 */
typedef struct _InfPlaceSet InfPlaceSet;

#define INF_PLACE_KINDS_SOFTWARE (INF_PLACE_KIND_SOFTWARE | INF_PLACE_KIND_INSTALLATION)
/* The kinds of places whose files may leave this machine. */
#define INF_PLACE_KINDS_SENT (INF_PLACE_KIND_DATA | INF_PLACE_KINDS_SOFTWARE)

InfPlaceSet *inf_place_set_new (const InfJobSpec *spec, const InfJobFindings *findings,
                                const InfInputNames *names);
void inf_place_set_free (InfPlaceSet *self);

void inf_place_set_add_project_environment (InfPlaceSet *self, const char *top);
void inf_place_set_add_tool (InfPlaceSet *self, const char *real);

InfPlaceFilter *inf_place_set_get_filter (InfPlaceSet *self);
InfVerdict inf_place_set_check (InfPlaceSet *self, InfPlaceKind kinds, const char *real,
                                mode_t mode, char **ret_cause);
gboolean inf_place_set_has (InfPlaceSet *self, InfPlaceKind kinds, const char *real);
InfVerdict inf_place_set_check_usr (InfPlaceSet *self, const char *real, mode_t mode,
                                    char **ret_cause);
gboolean inf_place_set_is_public (InfPlaceSet *self, const char *real, mode_t mode);
gboolean inf_place_set_is_registered (InfPlaceSet *self, const char *real, mode_t mode);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPlaceSet, inf_place_set_free)
