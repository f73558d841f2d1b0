#include "grid/host/collect/inf-write-modes.h"

#include "common/inf-parallel.h"
#include "grid/runtime/preload/inf-write-mark.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

/* @place: the file's path in the sandbox; @input: (nullable): what was staged there */
static InfWriteMode
read_mode (const char *job_dir, const char *place, const InfTreeEntry *input)
{
  g_autofree char *path = g_strconcat (job_dir, place, NULL);
  InfWriteMark mark;
  struct statx info;

  if (lgetxattr (path, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark) != sizeof mark
      || statx (AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BTIME, &info) != 0)
    return INF_WRITE_UNKNOWN;
  gboolean is_own = mark.birth_unix_ns == inf_write_mark_get_birth_unix_ns (&info);
  /* A copied mark does not say how the input was changed. But if it is newer than the input, the
   * job has copied one of its own files over that. */
  if (input && !is_own)
    {
      gboolean is_copy = mark.birth_unix_ns > (guint64)input->mtime_unix_ns;

      return is_copy && mark.kind != INF_MARK_UPDATED ? INF_WRITE_RESTARTED : INF_WRITE_UNKNOWN;
    }
  if (mark.kind == INF_MARK_REPLACED)
    return INF_WRITE_REPLACED;
  if (mark.kind == INF_MARK_RESTARTED)
    return INF_WRITE_RESTARTED;
  if (mark.kind != INF_MARK_APPENDED)
    return INF_WRITE_UPDATED;

  guint64 input_bytes = input ? input->object.size_bytes : 0;
  gboolean is_other_file = !is_own || mark.path_hash != inf_write_mark_hash_path (place);
  if (is_other_file || mark.start_bytes < input_bytes)
    return INF_WRITE_RESTARTED;
  return mark.start_bytes == input_bytes ? INF_WRITE_APPENDED : INF_WRITE_UPDATED;
}

typedef struct
{
  InfTree *outputs;
  const InfTree *inputs;
  const char *job_dir;
  const char *working_dir;
} Reading;

static gboolean
read_output (guint index, gpointer data, GError **error)
{
  const Reading *reading = data;
  InfTreeEntry *file = reading->outputs->pdata[index];
  g_autofree char *place = inf_job_path_to_absolute (reading->working_dir, file->path);

  if (file->kind == INF_ENTRY_FILE)
    file->write_mode
        = read_mode (reading->job_dir, place, inf_tree_lookup (reading->inputs, file->path));
  return TRUE;
}

/**
 * inf_write_modes_read:
 * @inputs: sorted
 * @job_dir: holds the outputs at their paths in the sandbox
 *
 * Sets the write mode of each regular file in @outputs from its #InfWriteMark. Blocks.
 */
void
inf_write_modes_read (InfTree *outputs, const InfTree *inputs, const char *job_dir,
                      const char *working_dir)
{
  Reading reading = { outputs, inputs, job_dir, working_dir };

  inf_parallel_for (outputs->len, read_output, &reading, NULL);
}

/* The reverse of inf_write_modes_read(), for @outputs that this node has just written. */
void
inf_write_modes_restore (const InfTree *outputs, const InfTree *inputs, const char *job_dir,
                         const char *working_dir)
{
  static const InfMarkKind kinds[] = { [INF_WRITE_REPLACED] = INF_MARK_REPLACED,
                                       [INF_WRITE_APPENDED] = INF_MARK_APPENDED,
                                       [INF_WRITE_UPDATED] = INF_MARK_UPDATED,
                                       [INF_WRITE_RESTARTED] = INF_MARK_RESTARTED };

  for (guint i = 0; i < outputs->len; i++)
    {
      const InfTreeEntry *file = outputs->pdata[i], *input = inf_tree_lookup (inputs, file->path);
      g_autofree char *place = inf_job_path_to_absolute (working_dir, file->path);
      g_autofree char *path = g_strconcat (job_dir, place, NULL);
      struct statx info;

      if (!file->write_mode || statx (AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BTIME, &info) != 0)
        continue;
      const InfWriteMark mark
          = { kinds[file->write_mode], inf_write_mark_get_birth_unix_ns (&info),
              inf_write_mark_hash_path (place), input ? input->object.size_bytes : 0 };
      lsetxattr (path, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark, 0);
    }
}
