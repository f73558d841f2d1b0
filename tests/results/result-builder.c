#include "tests/results/result-builder.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static int
open_content (const InfObject *object, gboolean *ret_is_verified, gpointer builder, GError **error)
{
  const ResultBuilder *self = builder;
  int fd = memfd_create ("content", MFD_CLOEXEC);

  g_assert_cmpint (pwrite (fd, self->content, strlen (self->content), 0), ==,
                   strlen (self->content));
  if (ret_is_verified)
    *ret_is_verified = self->is_verified;
  return fd;
}

/* Creates the result of @manifest, which receives the outputs. The caller finishes the result. */
ResultBuilder *
result_builder_new (InfResults *results, InfResultManifest *manifest, GError **error)
{
  g_autoptr (ResultBuilder) self = g_new0 (ResultBuilder, 1);

  self->merger = inf_result_merger_new (results);
  self->manifest = manifest;
  self->spec = inf_job_spec_new (INF_PROGRAM_INSTALLED, manifest->program);
  self->findings = inf_record_new (&inf_job_findings_type);

  const InfMergeJob job = { .manifest = manifest,
                            .spec = self->spec,
                            .findings = self->findings,
                            .open_content = open_content,
                            .user_data = self };
  if (!inf_result_merger_open (self->merger, &job, error))
    return NULL;
  return g_steal_pointer (&self);
}

void
result_builder_free (ResultBuilder *self)
{
  inf_result_merger_free (self->merger);
  inf_job_spec_unref (self->spec);
  inf_job_findings_unref (self->findings);
  g_free (self);
}

/* @host: one of the manifest's
 * @content: (nullable): that of a regular @file
 * Returns: %FALSE if the result lists the file as missing */
gboolean
result_builder_add (ResultBuilder *self, const InfResultManifestHost *host,
                    const InfTreeEntry *file, const char *content)
{
  g_autoptr (InfFileList) files = inf_file_list_new ();
  g_autoptr (InfChange) change = inf_change_new (files);
  g_autoptr (GError) error = NULL;
  guint64 n_missing = self->manifest->n_missing;

  inf_tree_add (files->files, file);
  change->sequence = ++self->sequence;
  change->host = host->peer_id;
  inf_set_string (&change->host_name, g_strdup (host->name));
  change->is_first_host = host == self->manifest->hosts->pdata[0];
  self->content = content;
  inf_result_merger_merge (self->merger, change, &error);
  g_assert_no_error (error);
  return self->manifest->n_missing == n_missing;
}
