#pragma once

#include "libinfinity/spec/inf-job-spec.h"

#include <sys/types.h>

/**
 * InfPlaceFilter:
 *
 * Decides which files of a place a job gets, as data or as software. It remembers the folders that
 * it has examined. All paths are absolute and canonical, and all functions block.
 */
typedef struct _InfPlaceFilter InfPlaceFilter;

typedef enum
{
  INF_PLACE_KIND_DATA = 1 << 0,
  INF_PLACE_KIND_SOFTWARE = 1 << 1,
  INF_PLACE_KIND_INSTALLATION = 1 << 2, /* software, and of a prefix only the standard folders */
  INF_PLACE_KIND_TOOL = 1 << 3, /* the shell's conda and modules, which only detection may read */
} InfPlaceKind;

/* If places disagree about a file, the first of these counts. */
typedef enum
{
  INF_VERDICT_SENT,
  INF_VERDICT_PRIVATE,  /* and the user has not answered */
  INF_VERDICT_DECLINED, /* the user has chosen to leave it out */
  INF_VERDICT_HIDDEN,
  INF_VERDICT_IGNORED,
  INF_VERDICT_EXCLUDED, /* by the table of tools, or as no part of its installation */
  INF_VERDICT_OUTSIDE,  /* of all places */
} InfVerdict;

InfPlaceFilter *inf_place_filter_new (const InfJobSpec *spec, const InfJobFindings *findings);
void inf_place_filter_free (InfPlaceFilter *self);

gboolean inf_place_filter_read_folder (InfPlaceFilter *self, const char *dir, GError **error);
InfVerdict inf_place_filter_check (InfPlaceFilter *self, const char *top, InfPlaceKind kind,
                                   const char *path, mode_t mode, char **ret_cause);
gboolean inf_place_filter_sends (InfPlaceFilter *self, const char *top, const char *path);
InfVerdict inf_place_filter_check_private (InfPlaceFilter *self, const char *path, mode_t mode);
InfVerdict inf_place_filter_get_answer (const InfPlaceFilter *self, const char *real);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPlaceFilter, inf_place_filter_free)
