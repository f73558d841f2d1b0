#include "results/inf-failed-parts.h"

#include "results/inf-merge-journal.h"
#include "results/inf-result-file.h"

#include <errno.h>
#include <sys/sendfile.h>

/* A part is first reported by a batch, with its offsets in the batch's file. The merge translates
 * them to the result's file. The part is uncommitted until the merge journal has it. */

struct _InfFailedParts
{
  GHashTable *reported;   /* path in the sandbox → each untrusted #InfOutputPart of the batch */
  GPtrArray *uncommitted; /* #InfOutputPart */
  GHashTable *committed;  /* path in the result → each #InfOutputPart */
};

InfFailedParts *
inf_failed_parts_new (void)
{
  InfFailedParts *self = g_new0 (InfFailedParts, 1);

  self->reported
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
  self->uncommitted = inf_record_list_new ();
  self->committed = g_hash_table_new_similar (self->reported);
  return self;
}

void
inf_failed_parts_free (InfFailedParts *self)
{
  g_hash_table_unref (self->reported);
  g_ptr_array_unref (self->uncommitted);
  g_hash_table_unref (self->committed);
  g_free (self);
}

static void
add_by_path (GHashTable *by_path, InfOutputPart *part)
{
  GPtrArray *parts = g_hash_table_lookup (by_path, part->path);

  if (!parts)
    {
      parts = inf_record_list_new ();
      g_hash_table_insert (by_path, g_strdup (part->path), parts);
    }
  g_ptr_array_add (parts, inf_record_ref (part));
}

/* Replaces the report of the batch that is being merged with the untrusted @parts (nullable). */
void
inf_failed_parts_set_report (InfFailedParts *self, const GPtrArray *parts)
{
  g_hash_table_remove_all (self->reported);
  if (!parts)
    return;
  for (guint i = 0; i < parts->len; i++)
    add_by_path (self->reported, parts->pdata[i]);
}

static void
add_uncommitted (InfFailedParts *self, const char *path, InfResultMergeState *merge, guint64 start,
                 guint64 end)
{
  const InfOutputPart part
      = { .path = (char *)path, .index = merge->n_failed_parts, .start = start, .end = end };

  inf_record_list_add (self->uncommitted, &inf_output_part_type, &part);
  merge->n_failed_parts++;
}

/* Records that a failed task has changed the output @path in a way that a retry cannot undo. */
void
inf_failed_parts_add_permanent (InfFailedParts *self, const char *path, InfResultMergeState *merge)
{
  add_uncommitted (self, path, merge, 0, 0);
}

/* Returns whether the reported @part can be cut out of @file without damaging the other lines. */
static gboolean
is_whole_lines (const InfMergedFile *file, const InfOutputPart *part)
{
  if (file->updated_fd < 0)
    return TRUE;
  /* The task that created a file that others update has also written its header. */
  if (part->start == 0 || part->start >= part->end)
    return FALSE;
  return inf_result_file_is_line_start (file->updated_fd, part->start)
         && inf_result_file_is_line_start (file->updated_fd, part->end);
}

/* Returns whether the reported @part is a range within the lines that are being merged. */
static gboolean
is_in_new_lines (const InfMergedFile *file, const InfOutputPart *part)
{
  return file->lines_start <= part->start && part->start < part->end
         && part->end <= file->entry->object.size_bytes;
}

static void
add_reported_part (InfFailedParts *self, const InfMergedFile *file, const InfOutputPart *part,
                   InfResultMergeState *merge)
{
  gboolean is_lines = is_whole_lines (file, part);
  /* The range from 0 to 0 only says that a task that succeeded has written the file too. */
  gboolean is_failure = part->start + part->end > 0;
  gboolean is_permanent;

  if (is_lines && is_in_new_lines (file, part))
    {
      guint64 start = file->result_start + (part->start - file->lines_start);

      add_uncommitted (self, file->result_path, merge, start, start + (part->end - part->start));
      return;
    }
  if (!is_failure || file->entry->kind != INF_ENTRY_FILE)
    return;
  /* If the batch added no lines, the failure cannot be cut out. One permanent part records that. */
  if (file->lines_start == INF_NO_LINES)
    is_permanent = merge->n_failed_parts == 0;
  else
    is_permanent = !is_lines && file->lines_start <= part->start;
  if (is_permanent)
    inf_failed_parts_add_permanent (self, file->result_path, merge);
}

/* Records what the batch's failed tasks have done to @file, and counts it in @merge. */
void
inf_failed_parts_add_reported (InfFailedParts *self, const InfMergedFile *file,
                               InfResultMergeState *merge)
{
  const GPtrArray *parts = g_hash_table_lookup (self->reported, file->sandbox_path);
  gboolean is_partial = FALSE;

  for (guint i = 0; parts && i < parts->len; i++)
    {
      const InfOutputPart *part = parts->pdata[i];

      /* The report may include tasks that ended after the checkpoint. */
      if (file->n_tasks != INF_MERGE_FINAL_OUTPUTS && part->index >= file->n_tasks)
        break;
      is_partial = part->is_partial;
      add_reported_part (self, file, part, merge);
    }
  if (!is_partial)
    merge->is_only_from_failed_tasks = FALSE;
}

/* @sandbox_path, @n_tasks: as in #InfMergedFile
 * Returns: (transfer none) (nullable): the value of the only task that wrote that picture */
const char *
inf_failed_parts_find_task (InfFailedParts *self, const char *sandbox_path, guint n_tasks)
{
  const GPtrArray *parts = g_hash_table_lookup (self->reported, sandbox_path);

  if (!parts || parts->len != 1)
    return NULL;
  const InfOutputPart *part = parts->pdata[0];
  gboolean is_merged = n_tasks == INF_MERGE_FINAL_OUTPUTS || part->index < n_tasks;
  return is_merged ? part->task : NULL;
}

/* Returns: (transfer none) (element-type InfOutputPart): the parts for the journal's next record */
GPtrArray *
inf_failed_parts_get_uncommitted (InfFailedParts *self)
{
  return self->uncommitted;
}

/* Adds the @parts of a record that was written to the journal, or read from it. */
void
inf_failed_parts_commit (InfFailedParts *self, const GPtrArray *parts)
{
  for (guint i = 0; i < parts->len; i++)
    {
      InfOutputPart *part = parts->pdata[i];

      /* The count starts again when a file is rewritten, and its earlier parts are then void. */
      if (part->index == 0)
        g_hash_table_remove (self->committed, part->path);
      add_by_path (self->committed, part);
    }
  g_ptr_array_set_size (self->uncommitted, 0);
}

/* Returns: how many changes to the output @path a retry cannot undo */
guint
inf_failed_parts_count_permanent (InfFailedParts *self, const char *path)
{
  const GPtrArray *parts = g_hash_table_lookup (self->committed, path);
  guint n_permanent = 0;

  for (guint i = 0; parts && i < parts->len; i++)
    {
      const InfOutputPart *part = parts->pdata[i];

      if (part->end == 0)
        n_permanent++;
    }
  return n_permanent;
}

/* Returns: whether the output @path has lines that a retry can remove */
gboolean
inf_failed_parts_has_lines (InfFailedParts *self, const char *path)
{
  const GPtrArray *parts = g_hash_table_lookup (self->committed, path);

  return parts && parts->len > inf_failed_parts_count_permanent (self, path);
}

/* Appends the bytes of @from_fd from *@offset up to @end to @to_fd, and advances @offset. */
static gboolean
copy_up_to (int from_fd, int to_fd, off_t *offset, guint64 end)
{
  while ((guint64)*offset < end)
    {
      gssize n = sendfile (to_fd, from_fd, offset, end - (guint64)*offset);

      if (n == 0)
        errno = ENODATA;
      if (n <= 0)
        return FALSE;
    }
  return TRUE;
}

/* Copies @from_fd, which has the content of @output, to @to_fd without the lines of failed tasks.
 * Sets errno on failure. */
gboolean
inf_failed_parts_copy_rest (InfFailedParts *self, const InfTreeEntry *output, int from_fd,
                            int to_fd)
{
  const GPtrArray *parts = g_hash_table_lookup (self->committed, output->path);
  off_t offset = 0;

  for (guint i = 0; parts && i < parts->len; i++)
    {
      const InfOutputPart *part = parts->pdata[i];

      if (!copy_up_to (from_fd, to_fd, &offset, part->start))
        return FALSE;
      offset = MAX (offset, (off_t)part->end);
    }
  return copy_up_to (from_fd, to_fd, &offset, output->object.size_bytes);
}
