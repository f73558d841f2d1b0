#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-manifest.h"

/**
 * InfHostUsr:
 *
 * The public part of this machine's /usr: world-readable files in world-searchable directories,
 * reached without following links. Thread-safe; all functions block.
 */
typedef struct _InfHostUsr InfHostUsr;

/**
 * InfTreePlan:
 * @is_included: for each entry of the manifest, whether the tree contains it
 * @is_layer: whether the tree relies on the host's /usr
 * @overlays_usr: whether the layer differs from the host's /usr outside the module directories
 */
typedef struct
{
  guint8 *is_included;
  gboolean is_layer;
  gboolean overlays_usr;
} InfTreePlan;

InfHostUsr *inf_host_usr_new (const char *dir, const char *release);
void inf_host_usr_free (InfHostUsr *usr);

gboolean inf_host_usr_plan (InfHostUsr *usr, const InfManifest *manifest, gboolean can_overlay,
                            InfTreePlan *ret_plan, InfCopy *copy, GError **error);
int inf_host_usr_open (InfHostUsr *usr, const InfTreeEntry *entry);
