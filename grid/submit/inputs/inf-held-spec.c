#include "grid/submit/inputs/inf-held-spec.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-script-text.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* A job with dependencies is checked when it is submitted, and read when it is released. The disk
 * may not match its spec at either time: first, the outputs of the earlier jobs are missing, and
 * later, its job script may have changed. These functions adapt the spec for one such reading. */

/* It stands in for a program that has not been built yet, and needs no further files. */
#define STAND_IN_PROGRAM "/bin/true"
#define DEFAULT_SCRIPT_MODE 0644

/* Returns: whether the job reads its files when it is released. Uploads are gone by then */
gboolean
inf_held_spec_reads_later (const InfJobSpec *spec)
{
  gboolean is_upload = spec->never_asks && !spec->working_dir;

  return spec->after[0] && !is_upload;
}

/* Returns: whether the job is an array that gets its tasks when it is released */
gboolean
inf_held_spec_lists_tasks_later (const InfJobSpec *spec)
{
  return inf_held_spec_reads_later (spec) && (spec->each || inf_job_spec_get_list_file (spec));
}

static gboolean
is_missing (const char *path)
{
  struct stat info;

  return stat (path, &info) != 0 && errno == ENOENT;
}

static void
omit_missing_programs (InfJobSpec *spec)
{
  for (guint i = spec->commands->len; i-- > 0;)
    {
      const InfJobCommand *command = spec->commands->pdata[i];

      if (inf_job_spec_is_local_program (spec, command->program) && is_missing (command->program))
        g_ptr_array_remove_index (spec->commands, i);
    }
  if (spec->kind != INF_PROGRAM_OWN || !is_missing (spec->program))
    return;
  inf_set_string (&spec->program, g_strdup (STAND_IN_PROGRAM));
  if (spec->image)
    spec->kind = INF_PROGRAM_INSTALLED;
}

void
inf_held_spec_omit_missing_inputs (InfJobSpec *spec)
{
  for (guint i = spec->inputs->len; i-- > 0;)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (is_missing (input->path))
        g_ptr_array_remove_index (spec->inputs, i);
    }
}

/* Returns whether a program, or the files or lines of the tasks, don't exist yet. Blocks. */
gboolean
inf_held_spec_lacks_essentials (const InfJobSpec *spec)
{
  g_autoptr (InfJobSpec) existing = inf_held_spec_dup_existing (spec);

  return !g_str_equal (existing->program, spec->program)
         || existing->commands->len != spec->commands->len
         || inf_held_spec_lists_tasks_later (existing) != inf_held_spec_lists_tasks_later (spec);
}

/* Removes the programs, inputs and tasks that an earlier job may still create. Blocks. */
void
inf_held_spec_omit_missing (InfJobSpec *spec)
{
  omit_missing_programs (spec);
  inf_held_spec_omit_missing_inputs (spec);
  if (!inf_held_spec_lists_tasks_later (spec))
    return;
  g_autoptr (GPtrArray) values = inf_array_list_values (spec, NULL);
  if (values)
    return;
  g_clear_pointer (&spec->each, g_free);
  g_clear_pointer (&spec->each_line, g_free);
  g_clear_pointer (&spec->each_row, g_free);
  g_clear_pointer (&spec->array, g_free);
}

/* Returns: (transfer full): a copy of any job's @spec, with what can be checked now. Blocks */
InfJobSpec *
inf_held_spec_dup_existing (const InfJobSpec *spec)
{
  InfJobSpec *existing = inf_job_spec_copy (spec);

  if (inf_held_spec_reads_later (spec))
    inf_held_spec_omit_missing (existing);
  return existing;
}

static gboolean
has_content (const char *path, const char *content, gsize size_bytes)
{
  g_autofree char *current = NULL;
  gsize current_bytes;
  struct stat info;

  if (stat (path, &info) != 0 || !S_ISREG (info.st_mode) || (gsize)info.st_size != size_bytes)
    return FALSE;
  if (!g_file_get_contents (path, &current, &current_bytes, NULL))
    return FALSE;
  return current_bytes == size_bytes && memcmp (current, content, size_bytes) == 0;
}

/**
 * inf_held_spec_use_saved_script:
 * @saved: the snapshot from the job's submission
 * @ret_folder: (out): set if a temporary folder was created, even on failure. The caller removes it
 *
 * If the job script has changed since @saved, makes a copy of the saved version the job's program.
 * That copy is also an input under the script's name, so it has the same path in the job. Blocks.
 */
gboolean
inf_held_spec_use_saved_script (InfJobSpec *spec, const InfJobSnapshot *saved, InfStore *store,
                                char **ret_folder, GError **error)
{
  const InfObject *program = saved->programs->pdata[0];
  g_autofree char *content = NULL;
  gsize size_bytes;

  if (!spec->is_script || !inf_object_is_known (program))
    return TRUE;
  g_autofree char *stored = inf_store_get_path (store, &program->id);
  if (!g_file_get_contents (stored, &content, &size_bytes, error))
    return FALSE;
  /* A workflow's program may be compiled, and an earlier job may have rebuilt it. */
  g_autofree char *text = inf_script_text_read (stored);
  if (!text || has_content (spec->program, content, size_bytes))
    return TRUE;

  /* Files in the node's state directory are never sent. */
  *ret_folder = g_dir_make_tmp ("infinity-script-XXXXXX", error);
  if (!*ret_folder)
    return FALSE;
  g_autofree char *name = g_path_get_basename (spec->program);
  g_autofree char *path = g_build_filename (*ret_folder, name, NULL);
  if (!g_file_set_contents_full (path, content, (gssize)size_bytes, G_FILE_SET_CONTENTS_NONE, 0600,
                                 error))
    return FALSE;
  /* The script's mode decides whether files that only the user can read are sent. */
  if (chmod (path, saved->program_mode ?: DEFAULT_SCRIPT_MODE) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", path);

  g_autofree char *place = inf_job_spec_dup_sandbox_path (spec, spec->program);
  inf_job_spec_add_own_path (spec, path);
  inf_job_spec_add_input (spec, place, path);
  inf_set_string (&spec->program, g_steal_pointer (&path));
  return TRUE;
}
