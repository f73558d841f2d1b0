#pragma once

#include "grid/detect/inf-script-scan-private.h"
#include "grid/software/inf-confined-root.h"

/* These functions fill the root of a tool that detection runs. The tool may be a host's code, and
 * its output may go to the hosts. So they add only what #InfTrust counts as the job's software, and
 * ignore any other path. All paths are absolute, and may be untrusted. */

InfConfinedRoot *inf_tool_root_new (InfScan *scan, const InfScanContext *context, char **ret_dir);

gboolean inf_tool_root_add (InfConfinedRoot *root, InfScan *scan, const char *path);
void inf_tool_root_add_chosen (InfConfinedRoot *root, InfScan *scan);
void inf_tool_root_add_program (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                                const char *program);
void inf_tool_root_add_settings (InfConfinedRoot *root, InfScan *scan, const char *path);

InfFile *inf_tool_root_add_way (InfConfinedRoot *root, InfScan *scan, const char *path);
