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
  { "notices", INF_NOTICES (InfSoftwareView, notices),
    .help = "What may keep it from working, as for a job" },
  { "warnings", INF_STRV (InfSoftwareView, warnings), .help = "The same in English" },
};

/* A job stores only the notices. Until 0.12.0, it stored only the warnings. */
static gboolean
complete_software (gpointer record, GError **error)
{
  InfSoftwareView *software = record;
  bool has_only_text = software->notices->len == 0;

  for (char **warning = software->warnings; has_only_text && *warning; warning++)
    {
      g_autofree char *text = g_strconcat ("Warning: ", *warning, NULL);

      inf_notices_add_stored_text (software->notices, text, INF_TOPIC_SOFTWARE,
                                   INF_SEVERITY_WARNING);
    }
  if (software->warnings[0])
    return TRUE;

  inf_set_strv (&software->warnings, g_new0 (char *, software->notices->len + 1));
  for (guint i = 0; i < software->notices->len; i++)
    {
      const InfCause *notice = software->notices->pdata[i];
      g_autofree char *text = inf_cause_explain (notice, INF_CAUSE_STYLE_MESSAGE);
      g_autofree char *remedy = inf_cause_format_shell_remedy (notice);

      software->warnings[i] = g_strconcat (text, remedy, NULL);
    }
  return TRUE;
}

const InfRecordType inf_software_view_type
    = { "software", INF_FIELDS (InfSoftwareView, software_fields), INF_RECORD_DICTIONARY,
        .check = complete_software };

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
