#include "libinfinity/views/inf-software-view.h"

static const char *const kind_names[]
    = { "package", "conda", "venv", "directory", "file", "image", NULL };

static const InfField software_fields[] = {
  { "description", INF_STRING (InfSoftwareView, description),
    .help = "A summary, such as '163 packages'" },
  { "arch", INF_STRING (InfSoftwareView, arch), .help = "The architecture, such as 'x86_64'" },
  { "files", INF_UINT32 (InfSoftwareView, n_files), .help = "The number of files" },
  { "size-bytes", INF_UINT64 (InfSoftwareView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "Their size" },
  { "warnings", INF_STRV (InfSoftwareView, warnings),
    .help = "Problems that may keep it from working" },
};
const InfRecordType inf_software_view_type
    = { "software", INF_FIELDS (InfSoftwareView, software_fields), INF_RECORD_DICTIONARY };

static const InfField software_part_fields[] = {
  { "kind", INF_ENUM (InfSoftwarePartView, kind, kind_names) },
  { "name", INF_STRING (InfSoftwarePartView, name), .help = "A package or a path" },
  { "version", INF_STRING (InfSoftwarePartView, version) },
  { "files", INF_UINT32 (InfSoftwarePartView, n_files), .help = "The number of files" },
  { "size-bytes", INF_UINT64 (InfSoftwarePartView, size_bytes), .unit = INF_UNIT_BYTES,
    .help = "Their size" },
};
const InfRecordType inf_software_part_view_type
    = { "software part view", INF_FIELDS (InfSoftwarePartView, software_part_fields),
        INF_RECORD_DICTIONARY };
