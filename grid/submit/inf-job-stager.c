#include "grid/submit/inf-job-stager.h"

#include "common/inf-error.h"
#include "grid/job/inf-job-name.h"
#include "grid/lease/inf-lease-prepare.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/job/inf-job-store.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* The submitter's half of staging: its files go into the store, from where hosts fetch them.
 *
 * A directory is what the program would see in it here. Links within it stay links; others would
 * lead nowhere, so what they lead to takes their place. Sockets, pipes and devices are of this
 * machine and stay here. */
typedef struct
{
  InfStore *store;
  InfJobSpec *spec;
  char *program_path;  /* NULL for an installed one */
  char *program_place; /* where an own program lies in /job; NULL for others */
  GPtrArray *earlier;  /* of InfJobPart; or NULL */
  InfCopy *copy;
  GCancellable *cancellable;
  InfJobObject program;
  InfStagedFiles *staged;
  GHashTable *places; /* path → InfListedFile, of those staged */
} Hashing;

void
inf_staged_files_free (InfStagedFiles *staged)
{
  if (!staged)
    return;
  inf_store_pins_free (staged->pins);
  inf_file_list_unref (staged->files);
  g_free (staged);
}

static void
hashing_free (Hashing *hashing)
{
  g_hash_table_unref (hashing->places);
  inf_staged_files_free (hashing->staged);
  inf_store_unref (hashing->store);
  inf_job_spec_unref (hashing->spec);
  inf_copy_unref (hashing->copy);
  g_clear_pointer (&hashing->earlier, g_ptr_array_unref);
  g_free (hashing->program_path);
  g_free (hashing->program_place);
  g_free (hashing);
}

static gboolean
hash_file (Hashing *hashing, const char *path, InfJobObject *ret_object, GError **error)
{
  InfObjectId id;

  if (!inf_store_add_file (hashing->store, path, hashing->copy, &id, &ret_object->size_bytes,
                           error))
    return FALSE;
  inf_store_pins_take (hashing->staged->pins, &id);
  memcpy (ret_object->sha256, id.bytes, sizeof ret_object->sha256);
  return TRUE;
}

/* Returns: (transfer none): what lies at @place. What was named later takes the place of what was
 * named before. */
static InfListedFile *
take_place (Hashing *hashing, const char *place, InfListedKind kind)
{
  InfListedFile *file = g_hash_table_lookup (hashing->places, place);

  if (!file)
    {
      file = inf_file_list_add (hashing->staged->files, place, kind);
      g_hash_table_insert (hashing->places, file->path, file);
    }
  g_clear_pointer (&file->target, g_free);
  file->kind = kind;
  file->mode = 0;
  file->object = (InfJobObject){ 0 };
  return file;
}

static gboolean
add_file (Hashing *hashing, const char *source, const char *place, guint mode, GError **error)
{
  InfJobObject object;

  if (!hash_file (hashing, source, &object, error))
    return FALSE;
  InfListedFile *file = take_place (hashing, place, INF_LISTED_FILE);
  file->mode = mode & 0777;
  file->object = object;
  return TRUE;
}

static gboolean add_entry (Hashing *hashing, const char *source, const char *place,
                           const char *below, GError **error);

/* @below: the path from the directory that was named to this one; "" for itself */
static gboolean
add_directory (Hashing *hashing, const char *source, const char *place, const char *below,
               GError **error)
{
  g_autoptr (GDir) dir = g_dir_open (source, 0, error);
  gboolean is_top = g_str_equal (place, INF_JOB_INPUT_TOP);
  gboolean is_empty = TRUE;
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *child = g_build_filename (source, name, NULL);
      g_autofree char *child_place
          = is_top ? g_strdup (name) : g_strconcat (place, "/", name, NULL);
      g_autofree char *child_below
          = *below ? g_strconcat (below, "/", name, NULL) : g_strdup (name);

      is_empty = FALSE;
      if (!add_entry (hashing, child, child_place, child_below, error))
        return FALSE;
    }
  if (dir && is_empty && !is_top)
    take_place (hashing, place, INF_LISTED_DIRECTORY);
  return dir != NULL;
}

/* Returns whether the link can stay one. */
static gboolean
add_link (Hashing *hashing, const char *source, const char *place, const char *below)
{
  g_autofree char *target = g_file_read_link (source, NULL);
  char *resolved = target && *target != '/' ? inf_link_target_resolve (below, target) : NULL;

  if (resolved)
    take_place (hashing, place, INF_LISTED_LINK)->target = resolved;
  return resolved != NULL;
}

static gboolean
add_entry (Hashing *hashing, const char *source, const char *place, const char *below,
           GError **error)
{
  gboolean is_named = *below == '\0';
  struct stat info;

  if (g_cancellable_set_error_if_cancelled (hashing->cancellable, error))
    return FALSE;
  if (!g_str_equal (place, INF_JOB_INPUT_TOP) && !inf_job_path_is_safe (place))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%s can't be sent: its name does not print, has a “\\”, begins with “-”, or it "
                   "lies too deep",
                   source);
      return FALSE;
    }
  if (hashing->staged->files->files->len >= INF_FILE_LIST_MAX_FILES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "more than %d files; pack some of them into one", INF_FILE_LIST_MAX_FILES);
      return FALSE;
    }
  if (g_strcmp0 (place, hashing->program_place) == 0)
    {
      if (g_str_equal (source, hashing->program_path))
        return TRUE;
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%s and %s would both be “%s” for the program; rename one of them", source,
                   hashing->program_path, place);
      return FALSE;
    }
  if (!is_named && g_file_test (source, G_FILE_TEST_IS_SYMLINK)
      && add_link (hashing, source, place, below))
    return TRUE;
  if (stat (source, &info) != 0)
    {
      /* a link to nothing is nothing to the program, here and there */
      if (!is_named && errno == ENOENT)
        return TRUE;
      g_set_error (error, INF_ERROR, errno == ENOENT ? INF_ERROR_NOT_FOUND : INF_ERROR_FAILED,
                   "%s: %s", source, g_strerror (errno));
      return FALSE;
    }
  if (S_ISDIR (info.st_mode))
    return add_directory (hashing, source, place, below, error);
  return (!is_named && !S_ISREG (info.st_mode))
         || add_file (hashing, source, place, info.st_mode, error);
}

static gboolean
add_further_program (Hashing *hashing, const char *path, GError **error)
{
  g_autofree char *place = inf_job_spec_find_place (hashing->spec, path);
  const InfListedFile *there = g_hash_table_lookup (hashing->places, place);
  InfJobObject object;

  if (g_str_equal (path, hashing->spec->program) || (there && there->kind == INF_LISTED_LINK))
    return TRUE;
  if (!there)
    return add_entry (hashing, path, place, "", error);
  if (!hash_file (hashing, path, &object, error))
    return FALSE;
  if (memcmp (object.sha256, there->object.sha256, sizeof object.sha256) == 0)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "%s and another file would both be “%s” for the program; rename one of them", path,
               place);
  return FALSE;
}

/* They are in the store until the job is over, and take the place of inputs. */
static gboolean
add_restart_files (Hashing *hashing, const InfJobPart *part, GError **error)
{
  g_autoptr (InfFileList) outputs = inf_file_list_decode (part->outputs, error);

  for (guint i = 0; outputs && i < outputs->files->len; i++)
    {
      const InfListedFile *left = outputs->files->pdata[i];

      if (!inf_job_spec_is_restart_file (hashing->spec, left->path)
          || g_strcmp0 (left->path, hashing->program_place) == 0)
        continue;
      InfListedFile *file = take_place (hashing, left->path, left->kind);
      file->mode = left->mode;
      file->target = g_strdup (left->target);
      file->object = left->object;
      /* hosts may fetch what is pinned here */
      if (left->kind == INF_LISTED_FILE)
        inf_store_pins_add (hashing->staged->pins, (const InfObjectId *)left->object.sha256);
    }
  return outputs != NULL;
}

static gboolean
hash_all (Hashing *hashing, GError **error)
{
  InfStagedFiles *staged = hashing->staged;

  if (hashing->program_path
      && !hash_file (hashing, hashing->program_path, &hashing->program, error))
    return FALSE;
  for (guint i = 0; i < hashing->spec->inputs->len; i++)
    {
      const InfJobInput *input = hashing->spec->inputs->pdata[i];
      if (!add_entry (hashing, input->path, input->name, "", error))
        return FALSE;
    }
  for (guint i = 0; i < hashing->spec->commands->len; i++)
    {
      const InfJobCommand *command = hashing->spec->commands->pdata[i];
      if (!add_further_program (hashing, command->program, error))
        return FALSE;
    }
  for (guint i = hashing->earlier ? hashing->earlier->len : 0; i > 0; i--)
    if (!add_restart_files (hashing, hashing->earlier->pdata[i - 1], error))
      return FALSE;
  return inf_file_list_fits_message (staged->files)
         || inf_stored_list_put (hashing->store, staged->pins, staged->files, &staged->list, error);
}

static void
hash_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  GError *error = NULL;

  if (hash_all (task_data, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/**
 * inf_job_stager_hash_async:
 * @store: where the files go
 * @spec: whose inputs are read, and whose program's object inf_job_stager_hash_finish() fills in
 * @program_path: (nullable): the program to be staged; %NULL for an installed one
 * @earlier: (nullable) (element-type InfJobPart): of inf_job_store_list_earlier_parts()
 * @copy: told how far it is
 * @cancellable: (nullable): gives up between two files
 * @callback: when all are in the store
 * @user_data: for @callback
 */
void
inf_job_stager_hash_async (InfStore *store, InfJobSpec *spec, const char *program_path,
                           GPtrArray *earlier, InfCopy *copy, GCancellable *cancellable,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);
  Hashing *hashing = g_new0 (Hashing, 1);

  hashing->store = inf_store_ref (store);
  hashing->spec = inf_job_spec_ref (spec);
  hashing->program_path = g_strdup (program_path);
  if (spec->kind == INF_PROGRAM_OWN)
    hashing->program_place = inf_job_spec_program_name (spec);
  hashing->earlier = earlier ? g_ptr_array_ref (earlier) : NULL;
  hashing->copy = inf_copy_ref (copy);
  hashing->cancellable = cancellable; /* the task's */
  hashing->staged = g_new0 (InfStagedFiles, 1);
  hashing->staged->pins = inf_store_pins_new (store);
  hashing->staged->files = inf_file_list_new ();
  hashing->places = g_hash_table_new (g_str_hash, g_str_equal);
  g_task_set_task_data (task, hashing, (GDestroyNotify)hashing_free);
  g_task_run_in_thread (task, hash_in_thread);
}

/**
 * inf_job_stager_hash_finish:
 * @result: what the callback was given
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_FAILED, or
 * that it was cancelled
 *
 * Returns: (transfer full) (nullable): what the store keeps for the hosts until this is freed
 */
InfStagedFiles *
inf_job_stager_hash_finish (GAsyncResult *result, GError **error)
{
  Hashing *hashing = g_task_get_task_data (G_TASK (result));

  if (!g_task_propagate_boolean (G_TASK (result), error))
    return NULL;
  if (hashing->program_path)
    hashing->spec->object = hashing->program;
  return g_steal_pointer (&hashing->staged);
}
