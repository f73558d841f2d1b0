#pragma once

#include "libinfinity/views/inf-notices.h"

typedef enum
{
  INF_SOFTWARE_PART_PACKAGE,
  INF_SOFTWARE_PART_CONDA,
  INF_SOFTWARE_PART_VENV,
  INF_SOFTWARE_PART_DIRECTORY,
  INF_SOFTWARE_PART_FILE,
  INF_SOFTWARE_PART_IMAGE,
} InfSoftwarePartKind;

/* The software that is sent with a job. */
typedef struct
{
  const char *description;
  const char *arch;
  guint n_files;
  guint64 size_bytes;
  GPtrArray *notices;
  char **warnings;
} InfSoftwareView;

typedef struct
{
  InfSoftwarePartKind kind;
  const char *name;
  const char *version;
  guint n_files;
  guint64 size_bytes;
} InfSoftwarePartView;

extern const InfRecordType inf_software_view_type, inf_software_part_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSoftwareView, inf_record_unref)
