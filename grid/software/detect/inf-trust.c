#include "grid/software/detect/inf-trust.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-folder.h"

/* Administrators export proxy passwords and license keys in these files. */
#define LOGIN_FILES "^/etc/(profile|bash|z(sh|log|profile)|t?csh|m?ksh|fish/|skel/|login|pam\\.)"
#define SYSTEM_DIRS "^/(usr/)?(s?bin|lib\\w*|share|include)/"

/* @provenance: (nullable): must outlive @self */
void
inf_trust_init (InfTrust *self, InfProvenance *provenance)
{
  *self = (InfTrust){ provenance };
  self->outputs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->sent = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

void
inf_trust_clear (InfTrust *self)
{
  g_clear_pointer (&self->first_output, g_free);
  g_clear_pointer (&self->outputs, g_hash_table_unref);
  g_clear_pointer (&self->sent, g_hash_table_unref);
}

/**
 * inf_trust_may_read:
 * @self: (nullable): %NULL trusts every file
 *
 * Call this after reading the file, because an output can arrive at any time. Blocks.
 *
 * Returns: whether the search may act on the content of @path now
 */
gboolean
inf_trust_may_read (InfTrust *self, const char *path)
{
  g_auto (GStrv) sent = NULL;

  if (!self || self->reads_outputs)
    return TRUE;
  if (g_hash_table_contains (self->outputs, path))
    return FALSE;
  if (!inf_provenance_is_job_file (self->provenance, path, &sent))
    return TRUE;
  /* Any host can return a copy of /bin/sh. */
  g_autofree char *real = inf_path_resolve (path);
  if (g_regex_match_simple (SYSTEM_DIRS, real, G_REGEX_RAW, 0))
    return TRUE;
  for (char **each = sent; *each; each++)
    g_hash_table_add (self->sent, g_strdup (*each));
  g_hash_table_add (self->outputs, g_strdup (path));
  if (!self->first_output)
    self->first_output = g_strdup (path);
  return FALSE;
}

static gboolean
is_login_file (const InfFile *file)
{
  return S_ISREG (file->mode) && g_str_has_prefix (file->path, "/etc/")
         && g_regex_match_simple (LOGIN_FILES, file->path, G_REGEX_RAW, 0);
}

/* Returns: whether inf_trust_check() reads the `checksum` of the included @file */
gboolean
inf_trust_needs_checksum (const InfFile *file)
{
  return S_ISREG (file->mode) && file->part->kind == INF_SOFTWARE_PART_PACKAGE
         && (file->chooser != INF_CHOOSER_USER || is_login_file (file));
}

static gboolean
is_environment (const InfSoftwarePart *part)
{
  return part->kind == INF_SOFTWARE_PART_CONDA || part->kind == INF_SOFTWARE_PART_VENV;
}

/* Returns: whether anyone who installs the same packages has @file. A generated file in /etc does
 *   not count, because the administrator may have written it */
static gboolean
is_published (const InfFile *file)
{
  gboolean is_packaged = file->part->kind == INF_SOFTWARE_PART_PACKAGE;
  gboolean is_in_system = inf_path_is_in_system (file->path);

  if (!S_ISREG (file->mode))
    return is_packaged || is_in_system || inf_file_is_below_path (file, "/etc/alternatives");
  if (file->checksum == INF_CHECKSUM_UNKNOWN)
    return is_packaged && (is_in_system || inf_file_is_below_path (file, "/var"));
  return file->checksum == INF_CHECKSUM_MATCHES;
}

/* A Python that is in no package or prefix, such as pyenv's, is sent with only the imported part of
 * its site-packages. Other active environments are sent whole, so there is nothing to add. */
static gboolean
is_in_active_environment (const InfFile *file)
{
  for (; file->parent; file = file->parent)
    if (g_str_equal (file->name, "site-packages") && file->parent->is_chosen_python)
      return TRUE;
  return FALSE;
}

/**
 * inf_trust_check:
 * @file: an included file of a finished search
 *
 * The one rule for what leaves this node as software. It checks the result of a search and not the
 * steps, because packages, links and imports can lead anywhere. Does no I/O.
 */
InfSendVerdict
inf_trust_check (const InfTrust *self, const InfFile *file)
{
  if (file->is_secret)
    return INF_SEND_SECRET;
  if (is_login_file (file) && file->checksum != INF_CHECKSUM_MATCHES)
    return INF_SEND_LOGIN_FILE;
  if (file->chooser == INF_CHOOSER_USER || is_published (file))
    return INF_SEND_ALLOWED;
  if (file->chooser == INF_CHOOSER_RETRY)
    return is_in_active_environment (file) ? INF_SEND_ALLOWED : INF_SEND_NOT_CHOSEN;

  const char *place = is_environment (file->part) ? file->part->name : file->path;
  return g_hash_table_contains (self->sent, place) ? INF_SEND_ALLOWED : INF_SEND_NOT_CHOSEN;
}

/* Records what a job is sent besides published files, so that its outputs may use that. Blocks. */
gboolean
inf_trust_record_sent (InfProvenance *provenance, const char *job_id, const InfSoftware *software,
                       GError **error)
{
  g_autoptr (GPtrArray) places = g_ptr_array_new_null_terminated (1, NULL, TRUE);

  for (guint i = 0; i < software->parts->len; i++)
    if (is_environment (software->parts->pdata[i]))
      g_ptr_array_add (places, ((InfSoftwarePart *)software->parts->pdata[i])->name);
  for (guint i = 0; i < software->manifest->entries->len; i++)
    {
      const char *path = inf_tree_get (software->manifest->entries, i)->path;
      InfOrigin origin = inf_software_get_origin (software, i);

      if (origin == INF_ORIGIN_OWN
          || (origin == INF_ORIGIN_GENERATED && g_str_has_prefix (path, "/etc/")))
        g_ptr_array_add (places, (char *)path);
    }
  return inf_provenance_add_software (provenance, job_id, (const char *const *)places->pdata,
                                      error);
}
