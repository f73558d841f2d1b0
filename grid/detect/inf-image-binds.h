#pragma once

#include "grid/detect/script/inf-container-script.h"
#include "grid/software/inf-manifest.h"

/* Applies the binds of a script that calls Apptainer to its image, for the whole job. */

void inf_image_binds_check (const InfManifest *image, const InfContainerUse *use,
                            InfScriptProblems *problems);
void inf_image_binds_add_links (InfManifest *manifest, const InfContainerUse *use);
