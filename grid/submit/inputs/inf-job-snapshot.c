#include "grid/submit/inputs/inf-job-snapshot.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/record/inf-field-filename.h"
#include "common/record/inf-message.h"
#include "discovery/files/inf-store-batch.h"
#include "grid/cache/inf-pack.h"
#include "grid/detect/inf-hash-cache.h"
#include "grid/detect/inf-script-survey.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inputs/inf-code-version.h"
#include "grid/submit/inputs/inf-git-stub.h"
#include "grid/submit/inputs/inf-stored-output.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-work-tree.h"
#include "results/inf-output-rule.h"
#include "results/inf-result-folder.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_SKIPPED 100
/* Their files are outside the quota of a standby. */
#define MAX_DETACHED_STUBS 1000
/* This many inputs are cached however small they are. */
#define MIN_CACHED_FILES 50

typedef struct
{
  char *path; /* in the job folder */
  char *source;
} LargeFile;

static const InfField large_file_fields[] = {
  { "path", INF_STRING (LargeFile, path) },
  { "source", INF_FILENAME (LargeFile, source) },
};

static const InfRecordType large_file_type
    = { "large file", INF_FIELDS (LargeFile, large_file_fields) };

static void
clear_software (gpointer record)
{
  inf_record_unref (((InfJobSnapshot *)record)->software);
}

static const InfField snapshot_fields[] = {
  { "files", INF_MEMBER (InfJobSnapshot, files, inf_field_file_list, TRUE) },
  { "programs", INF_LIST (InfJobSnapshot, programs, inf_object_type), .min = 1 },
  { "program-mtime-unix-ns", INF_INT64 (InfJobSnapshot, program_mtime_unix_ns) },
  { "program-path", INF_STRING (InfJobSnapshot, program_path) },
  { "shared-paths", INF_STRV (InfJobSnapshot, shared_paths) },
  { "skipped-folders", INF_STRV (InfJobSnapshot, unused.folders) },
  { "hidden-names", INF_STRV (InfJobSnapshot, hidden_names) },
  { "shell-scripts", INF_STRV (InfJobSnapshot, shell_scripts) },
  { "taken-unix-us", INF_INT64 (InfJobSnapshot, unused.time) },
  { "earlier-outputs", INF_BOOLEAN (InfJobSnapshot, unused.flag) },
  { "large-files", INF_LIST (InfJobSnapshot, large_files, large_file_type) },
  { "manifest", INF_RECORD (InfJobSnapshot, manifest, inf_object_type) },
  { "software", INF_BYTES (InfJobSnapshot, software_fields), .flags = INF_FIELD_NULLABLE },
  { "saved-software", INF_BYTES (InfJobSnapshot, saved_software), .flags = INF_FIELD_NULLABLE },
  { "warnings", INF_STRV (InfJobSnapshot, unused.warnings) },
  { "software-changes", INF_STRV (InfJobSnapshot, software_changes) },
  { "task-values", INF_BYTES (InfJobSnapshot, task_values), .flags = INF_FIELD_NULLABLE },
  { "task-paths", INF_STRV (InfJobSnapshot, task_paths) },
  { "sent-paths", INF_STRV (InfJobSnapshot, sent_paths), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
  { "needs-copy", INF_BOOLEAN (InfJobSnapshot, needs_copy), .flags = INF_FIELD_OPTIONAL },
  { "program-mode", INF_UINT32 (InfJobSnapshot, program_mode), .max = 0777,
    .flags = INF_FIELD_OPTIONAL },
  { "git-stubs", INF_LIST (InfJobSnapshot, git_stubs, inf_git_stub_type),
    .flags = INF_FIELD_OPTIONAL },
  { "folders", INF_LIST (InfJobSnapshot, folders, inf_result_folder_type), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
  { "first-attempt", INF_UINT32 (InfJobSnapshot, first_attempt), .flags = INF_FIELD_OPTIONAL },
  { "complete-checkpoint", INF_BOOLEAN (InfJobSnapshot, has_complete_checkpoint),
    .flags = INF_FIELD_OPTIONAL },
  { "lost-run", INF_BOOLEAN (InfJobSnapshot, has_lost_run), .flags = INF_FIELD_OPTIONAL },
  { "project-files", INF_BYTES (InfJobSnapshot, project_files), .max = INF_FILE_LIST_MAX_SIZE_BYTES,
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "notice-lists", INF_LIST (InfJobSnapshot, old_lists, inf_notice_list_view_type),
    .flags = INF_FIELD_OPTIONAL },
  { "notices", INF_NOTICES (InfJobSnapshot, notices), .flags = INF_FIELD_OPTIONAL },
  { "claim", INF_BYTES (InfJobSnapshot, claim), .max = INF_FILE_LIST_MAX_SIZE_BYTES,
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "claim-lease-id", INF_FIXED_BYTES (InfJobSnapshot, claim_lease_id),
    .flags = INF_FIELD_OPTIONAL },
};

static const InfRecordType snapshot_type
    = { "job snapshot", INF_FIELDS (InfJobSnapshot, snapshot_fields),
        .max_size_bytes = 3 * INF_FILE_LIST_MAX_SIZE_BYTES, .clear = clear_software };

/* Returns: (nullable): the local path of the file at job path @path, if it was too large to copy */
static const char *
find_large_file (const InfJobSnapshot *snapshot, const char *path)
{
  for (guint i = 0; i < snapshot->large_files->len; i++)
    {
      const LargeFile *file = snapshot->large_files->pdata[i];

      if (g_str_equal (file->path, path))
        return file->source;
    }
  return NULL;
}

typedef struct
{
  const InfJobContext *context;
  InfStorePins *pins;
  InfCopy *copy;
  InfHashCache *hashes; /* NULL if every file is read */
  GArray *stored;       /* InfObject of each file to cache, or NULL */
  GPtrArray **outputs;  /* from inf_stored_output_list(), on first use */
  gboolean needs_sync;
  InfStoreBatch *batch; /* NULL if each object gets its own file */
} Reader;

static gboolean
find_cached (Reader *reader, const InfObject *object)
{
  const InfJobContext *context = reader->context;

  return context->file_cache
         && inf_file_cache_holds (context->file_cache, object,
                                  inf_keypair_get_peer_id (context->keypair), reader->pins);
}

static void
keep_cached (const InfJobContext *context, const GArray *objects, const char *description)
{
  if (context->file_cache && objects->len > 0)
    inf_file_cache_keep_inputs (context->file_cache, (const InfObject *)objects->data, objects->len,
                                inf_keypair_get_peer_id (context->keypair), description,
                                G_MAXUINT64);
}

static gboolean
has_size_of_output (Reader *reader, guint64 size_bytes)
{
  if (size_bytes < INF_STORED_OUTPUT_MIN_BYTES || !reader->context->results)
    return FALSE;
  if (!*reader->outputs)
    *reader->outputs = inf_stored_output_list (reader->context->results);
  return inf_stored_output_has_size (*reader->outputs, size_bytes);
}

static gboolean
link_output (Reader *reader, const InfObject *object)
{
  return inf_stored_output_link (*reader->outputs, object, reader->context->store, reader->pins,
                                 reader->copy);
}

static gboolean
hash_file (Reader *reader, int fd, const struct stat *info, gboolean is_copied, InfObject *object,
           GError **error)
{
  const InfFileVersion version = inf_file_version_from_stat (info);
  gboolean saves_hash = reader->hashes && inf_hash_cache_check_ctime (fd) == INF_CTIME_RELIABLE;
  gboolean is_hashed;

  if (!is_copied)
    is_hashed = inf_sparse_copy (fd, -1, G_MAXUINT64, reader->copy, object->id.bytes,
                                 &object->size_bytes, error);
  else if (reader->batch && info->st_size <= INF_BUNDLE_MAX_OBJECT_BYTES)
    is_hashed = inf_store_batch_add_fd (reader->batch, fd, reader->copy, object, error);
  else
    is_hashed = inf_store_add_fd (reader->context->store, fd, reader->copy, &object->id,
                                  &object->size_bytes, error);
  if (!is_hashed)
    return FALSE;
  if (is_copied)
    inf_store_pins_take (reader->pins, &object->id);
  if (saves_hash && object->size_bytes == version.size_bytes)
    inf_hash_cache_add (reader->hashes, &version, &object->id);
  return TRUE;
}

/* @is_copied: whether the store receives a pinned copy; otherwise the file is only hashed
 * @file: receives the file's hash, size and modification time */
static gboolean
read_file (Reader *reader, const char *source, gboolean is_copied, InfTreeEntry *file,
           GError **error)
{
  inf_autofd int fd = open (source, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  InfObject *object = &file->object;
  gboolean is_read = FALSE;
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0)
    g_set_error_literal (error, INF_ERROR, inf_error_code_for_read (errno), g_strerror (errno));
  else if (!S_ISREG (info.st_mode))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "not a regular file");
  else
    is_read = hash_file (reader, fd, &info, is_copied, object, error);
  if (!is_read)
    {
      if (inf_copy_advance (reader->copy, 0, NULL))
        g_prefix_error (error, "cannot copy '%s' for the job: ", source);
      return FALSE;
    }
  file->mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
  return TRUE;
}

/* Gets an input into the store: from the cache, from a result, or else as a copy. An unchanged file
 * that is cached is not even opened.
 *
 * @large_files: (nullable): lists the file instead of copying it */
static gboolean
add_file (Reader *reader, const char *source, const InfFileVersion *version, GPtrArray *large_files,
          InfTreeEntry *file, GError **error)
{
  InfObject *object = &file->object;
  gboolean has_hash
      = reader->hashes && inf_hash_cache_lookup (reader->hashes, version, &object->id);

  object->size_bytes = version->size_bytes;
  file->mtime_unix_ns = inf_file_time_clamp (version->mtime_unix_ns);
  gboolean is_stored = has_hash && find_cached (reader, object);
  gboolean may_be_output = !is_stored && has_size_of_output (reader, object->size_bytes);
  /* Large files get into the cache without a sync. */
  reader->needs_sync |= !is_stored || large_files;

  gboolean hashes_first = !has_hash && (large_files || may_be_output);
  if (hashes_first && !read_file (reader, source, FALSE, file, error))
    return FALSE;
  is_stored = is_stored || (hashes_first && find_cached (reader, object))
              || (may_be_output && link_output (reader, object));
  if (!is_stored && !large_files)
    {
      inf_copy_expect (reader->copy, hashes_first ? object->size_bytes : 0);
      if (!read_file (reader, source, TRUE, file, error))
        return FALSE;
    }
  else if (has_hash && !inf_copy_advance (reader->copy, object->size_bytes, error))
    return FALSE;

  if (!is_stored && large_files)
    g_ptr_array_add (
        large_files,
        inf_record_copy (&large_file_type, &(LargeFile){ (char *)file->path, (char *)source }));
  else if (reader->hashes)
    g_array_append_val (reader->stored, *object);
  return TRUE;
}

/* Copies the programs that belong in the job folder. */
static gboolean
add_programs (InfJobSnapshot *snapshot, const InfInputScan *scan, Reader *reader, GError **error)
{
  for (guint i = 0; i < scan->program_paths->len; i++)
    {
      const char *source = g_hash_table_lookup (scan->sources, scan->program_paths->pdata[i]);
      InfTreeEntry program = { 0 };
      InfFileVersion version = { 0 };
      struct stat info = { 0 };

      if (source && stat (source, &info) == 0)
        version = inf_file_version_from_stat (&info);
      if (source && !add_file (reader, source, &version, NULL, &program, error))
        return FALSE;
      g_ptr_array_add (snapshot->programs, inf_record_copy (&inf_object_type, &program.object));
      if (i > 0)
        continue;
      snapshot->program_mtime_unix_ns = program.mtime_unix_ns;
      snapshot->program_mode = info.st_mode & 0777;
    }
  return TRUE;
}

static guint64
count_bytes (const InfInputScan *scan)
{
  guint64 size_bytes = inf_tree_count_bytes (scan->files->files);
  struct stat info;

  for (guint i = 0; i < scan->program_paths->len; i++)
    {
      const char *source = g_hash_table_lookup (scan->sources, scan->program_paths->pdata[i]);

      if (source && stat (source, &info) == 0)
        size_bytes += (guint64)info.st_size;
    }
  return size_bytes;
}

static void
add_hidden_components (GHashTable *names, const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (char **name = components; *name; name++)
    if (**name == '.' && !g_str_equal (*name, ".") && !g_str_equal (*name, ".."))
      g_hash_table_add (names, g_strdup (*name));
}

/* A host may have chosen a script's words or an argument, so only the job's folders count. */
static char **
list_hidden_names (const InfJobSpec *spec)
{
  g_autoptr (GHashTable) names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  add_hidden_components (names, inf_job_spec_get_start_folder (spec));
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (g_file_test (input->path, G_FILE_TEST_IS_DIR))
        add_hidden_components (names, input->name);
    }
  g_autofree gpointer *keys = g_hash_table_get_keys_as_array (names, NULL);
  return g_strdupv ((char **)keys);
}

static char **
list_shell_scripts (const InfJobSpec *spec, const InfJobFindings *findings)
{
  g_autoptr (InfScriptSurvey) survey = inf_script_survey_new (spec, findings);
  g_autofree gpointer *names = g_hash_table_get_keys_as_array (survey->shell_scripts, NULL);

  return g_strdupv ((char **)names);
}

/* Naming a data file also names its folder, unless that was skipped. The list is fixed at
 * submission, because outputs that become inputs later must not extend it. */
static char **
list_sent_paths (const InfInputScan *scan)
{
  g_autoptr (GHashTable) paths = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GList) scanned = g_hash_table_get_keys (scan->files->parent_times);

  for (GList *link = scanned; link; link = link->next)
    g_hash_table_add (paths, g_strdup (link->data));
  for (guint i = 0; i < scan->files->files->len; i++)
    {
      const InfTreeEntry *file = scan->files->files->pdata[i];
      g_autofree char *folder = g_path_get_dirname (file->path);
      gboolean is_alone = file->kind == INF_ENTRY_DIRECTORY;

      if (!is_alone && g_hash_table_contains (paths, folder))
        continue;
      is_alone |= inf_tree_entry_is_executable (file) || g_str_has_suffix (folder, "/bin");
      for (guint k = 0; k < scan->skipped_folders->len; k++)
        is_alone |= inf_path_is_within (folder, scan->skipped_folders->pdata[k]);
      g_hash_table_add (paths, g_strdup (is_alone ? file->path : folder));
    }
  g_autofree gpointer *keys = g_hash_table_get_keys_as_array (paths, NULL);
  return g_strdupv ((char **)keys);
}

/* Returns: whether the destination has each input that the job gets in its working directory */
static gboolean
reads_from_destination (const InfJobSpec *spec)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_autofree char *path = g_canonicalize_filename (input->name, spec->to);

      if (!g_str_equal (path, input->path))
        return FALSE;
    }
  return spec->inputs->len > 0;
}

/* Adds the input at @path if it is outside the project. Software was not scanned, so it is left
 * out. */
static void
add_input_folder (InfJobSnapshot *snapshot, const InfJobSpec *spec, const InfInputScan *scan,
                  const char *path)
{
  g_autofree char *real = inf_path_resolve (path);
  g_autofree char *parent = g_path_get_dirname (path);
  gboolean is_directory = g_file_test (path, G_FILE_TEST_IS_DIR);
  /* The job may reach an input through a link, such as that to the home directory. */
  const char *places[] = { path, real };

  /* An export would not follow a link to a file. */
  if (!is_directory && g_file_test (path, G_FILE_TEST_IS_SYMLINK))
    return;
  for (guint i = 0; i < G_N_ELEMENTS (places); i++)
    {
      g_autofree char *job_path = inf_job_spec_to_job_path (spec, places[i]);
      gboolean is_sent = is_directory
                             ? g_strv_contains ((const char **)snapshot->sent_paths, job_path)
                             : g_hash_table_contains (scan->sources, job_path);

      if (!is_sent || !inf_job_path_is_outside (job_path))
        continue;
      inf_result_folders_add (snapshot->folders, job_path, is_directory ? path : parent,
                              !is_directory);
      return;
    }
}

static void
list_folders (InfJobSnapshot *snapshot, const InfJobSpec *spec, const InfJobFindings *findings,
              const InfInputScan *scan)
{
  if (spec->working_dir)
    inf_result_folders_add (snapshot->folders, "", inf_job_spec_get_project_dir (spec), FALSE);
  else if (spec->to && reads_from_destination (spec))
    inf_result_folders_add (snapshot->folders, "", spec->to, FALSE);
  if (!spec->working_dir || snapshot->folders->len == 0)
    return;
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_autofree char *place = g_canonicalize_filename (input->name, spec->working_dir);

      /* A renamed input is a copy, which the job may change freely. */
      if (g_str_equal (place, input->path))
        add_input_folder (snapshot, spec, scan, input->path);
    }
  for (char **path = findings->chosen_inputs; path && *path; path++)
    add_input_folder (snapshot, spec, scan, *path);
}

static GBytes *
join_values (const GPtrArray *values)
{
  GString *all = g_string_new (NULL);

  for (guint i = 0; i < values->len; i++)
    g_string_append_c (g_string_append (all, values->pdata[i]), '\0');
  return g_string_free_to_bytes (all);
}

/**
 * inf_job_snapshot_take:
 * @spec: a valid job description
 * @findings: receives the commit, and the inputs that were skipped
 * @scan: from inf_file_choice_make(); loses its `task_paths`
 * @pins: keeps the copies in the store; it gains entries even on failure
 * @max_copy_bytes: the size of the largest input that is copied, or
 *   %INF_JOB_SNAPSHOT_NO_INPUTS; programs are always copied
 * @copy: (nullable): reports progress, and can cancel the operation
 * @error: from reading a file; #INF_ERROR_TOO_LARGE if the disk is full
 *
 * Copies the job's programs and inputs to the store, and caches them for later snapshots. Blocks
 * until the copies are on disk.
 *
 * Returns: (transfer full) (nullable): the snapshot
 */
InfJobSnapshot *
inf_job_snapshot_take (const InfJobSpec *spec, InfJobFindings *findings, InfInputScan *scan,
                       const InfJobContext *context, InfStorePins *pins, guint64 max_copy_bytes,
                       InfCopy *copy, GError **error)
{
  g_autoptr (InfJobSnapshot) snapshot = inf_record_new (&snapshot_type);
  inf_file_list_unref (snapshot->files);
  g_free (snapshot->program_path);
  g_strfreev (snapshot->shared_paths);
  snapshot->files = inf_file_list_ref (scan->files);
  snapshot->program_path = g_strdup (scan->program_paths->pdata[0]);
  snapshot->shared_paths = g_strdupv (scan->shared_paths);
  inf_set_strv (&snapshot->hidden_names, list_hidden_names (spec));
  inf_set_strv (&snapshot->shell_scripts, list_shell_scripts (spec, findings));
  inf_set_strv (&snapshot->sent_paths, list_sent_paths (scan));
  list_folders (snapshot, spec, findings, scan);
  if (scan->task_values)
    {
      snapshot->task_values = join_values (scan->task_values);
      snapshot->n_task_values = scan->task_values->len;
    }
  if (scan->task_paths)
    inf_set_strv (&snapshot->task_paths, g_steal_pointer (&scan->task_paths));

  if (max_copy_bytes == INF_JOB_SNAPSHOT_NO_INPUTS)
    g_ptr_array_set_size (scan->files->files, 0);

  guint64 size_bytes = count_bytes (scan);
  g_autofree char *hashes_path
      = (size_bytes >= INF_PACK_MIN_INPUT_BYTES || scan->files->files->len >= MIN_CACHED_FILES)
                && context->software_finder
            ? inf_software_finder_dup_hashes_path (context->software_finder)
            : NULL;
  g_autoptr (InfHashCache) hashes
      = hashes_path ? inf_hash_cache_open (hashes_path, g_get_real_time ()) : NULL;
  g_autoptr (GArray) stored = g_array_new (FALSE, FALSE, sizeof (InfObject));
  g_autoptr (GPtrArray) outputs = NULL;
  Reader reader = { context, pins, copy, hashes, stored, &outputs };
  g_autoptr (InfStoreBatch) batch = inf_store_batch_new (context->store);
  if (scan->files->files->len >= INF_STORE_BATCH_MIN_OBJECTS)
    reader.batch = batch;
  inf_copy_expect (copy, size_bytes);
  for (guint i = 0; i < scan->files->files->len; i++)
    {
      InfTreeEntry *file = scan->files->files->pdata[i];
      const char *source = g_hash_table_lookup (scan->sources, file->path);
      gboolean is_large = file->object.size_bytes > max_copy_bytes;

      if (file->kind == INF_ENTRY_FILE
          && !add_file (&reader, source, g_hash_table_lookup (scan->versions, file),
                        is_large ? snapshot->large_files : NULL, file, error))
        return NULL;
    }
  /* Programs are examined by their paths, so they need their own files. */
  reader.batch = NULL;
  if (!inf_store_batch_flush (batch, error) || !add_programs (snapshot, scan, &reader, error)
      || (reader.needs_sync && !inf_store_pins_sync (pins, error))
      || !inf_copy_advance (copy, 0, error))
    return NULL;
  g_autofree char *name = g_path_get_basename (spec->program);
  keep_cached (context, stored, name);
  inf_set_strv (&findings->skipped, inf_input_scan_dup_skipped (scan, MAX_SKIPPED));
  inf_notices_add_with_paths (snapshot->notices, &(InfCause){ INF_CAUSE_SKIPPED },
                              (const char *const *)scan->skipped->pdata, scan->skipped->len);
  inf_set_string (&findings->git_head,
                  inf_work_tree_read_head (inf_job_spec_get_working_dir (spec), NULL));
  inf_code_version_find (spec, scan, findings);
  inf_git_stubs_find (snapshot, spec, findings);
  findings->divided_bytes = scan->divided_bytes;
  findings->n_skipped = scan->skipped->len;
  findings->n_skipped_named = scan->n_skipped_named;
  return g_steal_pointer (&snapshot);
}

/* Copies the own and generated files that the store lacks, and caches them for later snapshots.
 *
 * Returns: (transfer full) (nullable): an #InfObject for each such file, copied or not, and for
 *   the image */
static GBytes *
save_software (const InfSoftware *software, const InfJobContext *context, InfStorePins *pins,
               InfCopy *copy, GError **error)
{
  g_autoptr (GArray) saved = g_array_new (FALSE, FALSE, sizeof (InfObject));
  g_autoptr (InfStorePins) synced = inf_store_pins_new (context->store);

  /* The manifest of a script that calls Apptainer is not the image's own. */
  if (software->content_dir)
    {
      const InfObject image = { .id = software->image_id };

      g_array_append_val (saved, image);
      inf_store_pins_add (pins, &image.id);
    }
  for (guint i = 0; i < software->manifest->entries->len; i++)
    {
      const InfTreeEntry *file = inf_tree_get (software->manifest->entries, i);
      InfTreeEntry current = { 0 };

      if (!inf_software_is_saved (software, i))
        continue;
      g_array_append_val (saved, file->object);
      inf_store_pins_add (pins, &file->object.id);
      if (inf_store_owns (context->store, &file->object.id)
          || find_cached (&(Reader){ context, pins }, &file->object))
        continue;
      inf_copy_expect (copy, file->object.size_bytes);
      /* Syncing many files is slow, and a generated one that a power cut loses can be replaced. */
      InfStorePins *holder = inf_software_is_from_system (software, i) ? pins : synced;
      if (!read_file (&(Reader){ context, holder, copy }, file->path, TRUE, &current, error))
        return NULL;
      if (!inf_object_id_equal (&current.object.id, &file->object.id))
        {
          g_autofree char *name = g_filename_display_name (file->path);

          g_set_error (error, INF_ERROR,
                       inf_software_is_from_system (software, i) ? INF_ERROR_BUSY
                                                                 : INF_ERROR_FAILED,
                       "cannot copy '%s' for the job: it is being changed; try again later", name);
          return NULL;
        }
    }
  if (!inf_store_pins_sync (synced, error))
    return NULL;
  keep_cached (context, saved, "saved software");
  return g_bytes_new (saved->data, saved->len * sizeof (InfObject));
}

/**
 * inf_job_snapshot_set_software:
 * @pins: keeps the manifest and the saved files in the store
 * @copy: (nullable): reports progress, and can cancel the operation
 * @error: #INF_ERROR_BUSY if a system file has changed since the search; an error from the store,
 *   or from reading a file
 *
 * Sets or replaces the job's software environment. Blocks until its manifest and its own
 * files are on disk.
 */
gboolean
inf_job_snapshot_set_software (InfJobSnapshot *snapshot, InfSoftware *software,
                               const InfJobContext *context, InfStorePins *pins, InfCopy *copy,
                               GError **error)
{
  g_autoptr (GBytes) saved = save_software (software, context, pins, copy, error);
  InfStore *store = context->store;
  InfObject manifest;

  if (!saved || !inf_stored_manifest_put (store, pins, software->manifest, &manifest, error)
      || !inf_store_sync (store, &manifest.id, error))
    return FALSE;
  inf_record_ref (software);
  inf_record_unref (snapshot->software);
  g_bytes_unref (snapshot->software_fields);
  g_bytes_unref (snapshot->saved_software);
  snapshot->saved_software = g_steal_pointer (&saved);
  snapshot->manifest = manifest;
  snapshot->software = software;
  snapshot->software_fields = inf_message_encode (&inf_software_type, software);
  return TRUE;
}

/**
 * inf_job_snapshot_load_software:
 * @error: an error from the store or from inf_manifest_decode()
 *
 * Sets the `software` field of a decoded snapshot, if the job has a software environment. Blocks.
 */
gboolean
inf_job_snapshot_load_software (InfJobSnapshot *snapshot, InfStore *store, GError **error)
{
  if (snapshot->software || !snapshot->software_fields)
    return TRUE;
  g_autoptr (InfManifest) manifest = inf_stored_manifest_get (store, &snapshot->manifest, error);
  if (!manifest)
    {
      g_prefix_error (error, "cannot read the list of the job's software: ");
      return FALSE;
    }
  snapshot->software = inf_software_decode (snapshot->software_fields, manifest, error);
  return snapshot->software != NULL;
}

/* Adds those about the job's inputs and software to @notices. */
void
inf_job_snapshot_add_notices (const InfJobSnapshot *snapshot, GPtrArray *notices)
{
  inf_notices_add_stored_lists (notices, snapshot->old_lists);
  inf_notices_add_all (notices, snapshot->notices);
  if (!snapshot->software_fields)
    return;

  g_autoptr (InfSoftware) software
      = inf_message_decode (&inf_software_type, snapshot->software_fields, NULL);
  if (!software)
    return;
  inf_notices_add_stored_lists (notices, software->old_lists);
  inf_notices_add_all (notices, software->notices);
}

/* Reserves the path of @entry and its parents, unless that clashes with an earlier call.
 * @is_dir: maps each reserved path to whether it is a directory */
static gboolean
claim_path (GHashTable *is_dir, const InfTreeEntry *entry)
{
  g_autofree char *known = g_strdup (entry->path);

  if (g_hash_table_contains (is_dir, known))
    return FALSE;
  do
    *(strrchr (known, '/') ?: known) = '\0';
  while (*known && !g_hash_table_contains (is_dir, known));
  if (*known && !g_hash_table_lookup (is_dir, known))
    return FALSE;
  for (const char *end = entry->path + strlen (known); (end = strchr (end + 1, '/'));)
    g_hash_table_insert (is_dir, g_strndup (entry->path, (gsize)(end - entry->path)),
                         GINT_TO_POINTER (TRUE));
  return g_hash_table_insert (is_dir, g_strdup (entry->path),
                              GINT_TO_POINTER (entry->kind == INF_ENTRY_DIRECTORY));
}

/* Returns: (transfer full) (nullable): the decoded claim */
InfFileList *
inf_job_snapshot_list_claim (const InfJobSnapshot *snapshot)
{
  return snapshot->claim ? inf_file_list_decode (snapshot->claim, NULL) : NULL;
}

/* Takes the paths that a run has @written or @removed, which are sets, out of the claim. */
static void
reduce_claim (InfJobSnapshot *snapshot, GHashTable *written, GHashTable *removed)
{
  g_autoptr (InfFileList) claim = inf_job_snapshot_list_claim (snapshot);

  if (!claim)
    return;
  g_autoptr (InfFileList) rest = inf_file_list_new ();
  for (guint i = 0; i < claim->files->len; i++)
    {
      const InfTreeEntry *file = claim->files->pdata[i];

      if (!g_hash_table_contains (written, file->path)
          && !g_hash_table_contains (removed, file->path))
        inf_tree_add (rest->files, file);
    }
  for (guint i = 0; i < claim->removed->len; i++)
    if (!g_hash_table_contains (written, claim->removed->pdata[i]))
      g_ptr_array_add (rest->removed, g_strdup (claim->removed->pdata[i]));
  g_bytes_unref (snapshot->claim);
  snapshot->claim = inf_file_list_encode (rest);
}

/**
 * inf_job_snapshot_add_outputs:
 * @outputs: files in the store; the caller pins them, for example with inf_job_snapshot_pin()
 *
 * Replaces the snapshot's list of files with a sorted one that has @outputs, and lacks the inputs
 * that they remove or that are in their way. The first program is never replaced. The caller must
 * check the new list against %INF_FILE_LIST_MAX_FILES.
 *
 * An output passes inf_output_rule_is_submitted() only if it replaces an input that does.
 */
void
inf_job_snapshot_add_outputs (InfJobSnapshot *snapshot, const InfFileList *outputs)
{
  g_autoptr (GHashTable) is_dir = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) dropped = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (InfFileList) inputs = snapshot->files;
  InfFileList *list = snapshot->files = inf_file_list_new ();

  if (!snapshot->project_files)
    snapshot->project_files = inf_file_list_encode (inputs);
  if (*snapshot->program_path)
    claim_path (is_dir, &(InfTreeEntry){ .path = snapshot->program_path });
  for (guint i = 0; i < outputs->files->len; i++)
    {
      InfTreeEntry output = *inf_tree_get (outputs->files, i);
      const InfTreeEntry *input = inf_tree_lookup (inputs->files, output.path);
      gboolean is_submitted = inf_output_rule_is_submitted (input) && input->kind == output.kind;

      output.write_mode = is_submitted ? INF_WRITE_UNKNOWN : INF_WRITE_UPDATED;
      if (claim_path (is_dir, &output))
        inf_tree_add (list->files, &output);
    }
  for (guint i = 0; i < outputs->removed->len; i++)
    g_hash_table_add (dropped, outputs->removed->pdata[i]);
  reduce_claim (snapshot, is_dir, dropped);
  for (guint i = 0; i < inputs->files->len; i++)
    {
      const InfTreeEntry *file = inputs->files->pdata[i];

      if (!g_hash_table_contains (dropped, file->path) && claim_path (is_dir, file))
        inf_tree_add (list->files, file);
      else
        g_hash_table_add (dropped, (char *)file->path);
    }
  inf_tree_sort (list->files);

  GHashTableIter iter;
  g_hash_table_iter_init (&iter, is_dir);
  for (gpointer path, value; g_hash_table_iter_next (&iter, &path, &value);)
    {
      const gint64 *mtime_unix_ns = g_hash_table_lookup (outputs->parent_times, path)
                                        ?: g_hash_table_lookup (inputs->parent_times, path);
      if (value && mtime_unix_ns)
        inf_file_list_set_parent_time (list, path, *mtime_unix_ns);
    }
  for (guint i = snapshot->large_files->len; i-- > 0;)
    if (g_hash_table_contains (dropped, ((LargeFile *)snapshot->large_files->pdata[i])->path))
      g_ptr_array_remove_index_fast (snapshot->large_files, i);
}

/* Gives @snapshot the files of the run whose first lease is @lease_id, and returns whether those
 * are a claim. No other run may then start from @snapshot, so don't save it as the job's. */
bool
inf_job_snapshot_apply_claim (InfJobSnapshot *snapshot, const guint8 *lease_id)
{
  if (memcmp (snapshot->claim_lease_id, lease_id, sizeof snapshot->claim_lease_id) != 0)
    return false;
  g_autoptr (InfFileList) claim = inf_job_snapshot_list_claim (snapshot);
  if (!claim)
    return false;
  g_clear_pointer (&snapshot->claim, g_bytes_unref);
  inf_job_snapshot_add_outputs (snapshot, claim);
  return true;
}

/* Returns: (transfer full): the files as they were read from the project, without any outputs */
InfFileList *
inf_job_snapshot_list_project (const InfJobSnapshot *snapshot)
{
  InfFileList *files
      = snapshot->project_files ? inf_file_list_decode (snapshot->project_files, NULL) : NULL;

  return files ?: inf_file_list_ref (snapshot->files);
}

/**
 * inf_job_snapshot_pin:
 *
 * Adds the snapshot's programs, input files and software to @pins, so that the store keeps them.
 * Large files, which have not been copied yet, are left out.
 */
void
inf_job_snapshot_pin (const InfJobSnapshot *snapshot, InfStorePins *pins)
{
  gsize size_bytes = 0;
  const guint8 *saved
      = snapshot->saved_software ? g_bytes_get_data (snapshot->saved_software, &size_bytes) : NULL;

  for (gsize i = 0; i + sizeof (InfObject) <= size_bytes; i += sizeof (InfObject))
    inf_store_pins_add (pins, (const InfObjectId *)(saved + i + offsetof (InfObject, id)));
  if (inf_object_is_known (&snapshot->manifest))
    inf_store_pins_add (pins, &snapshot->manifest.id);
  for (guint i = 0; i < snapshot->programs->len; i++)
    {
      const InfObject *program = snapshot->programs->pdata[i];
      if (inf_object_is_known (program))
        inf_store_pins_add (pins, &program->id);
    }
  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfTreeEntry *file = snapshot->files->files->pdata[i];
      if (file->kind == INF_ENTRY_FILE && !find_large_file (snapshot, file->path))
        inf_store_pins_add (pins, &file->object.id);
    }
  g_autoptr (InfFileList) claim = inf_job_snapshot_list_claim (snapshot);
  if (claim)
    inf_stored_tree_pin (pins, claim->files);
}

/**
 * inf_job_snapshot_copy_large_files:
 * @pins: keeps the copies in the store; it gains entries even on failure
 * @copy: (nullable): reports progress, and can cancel the operation
 * @error: #INF_ERROR_INVALID if a file has changed since the snapshot; #INF_ERROR_NOT_FOUND;
 *   #INF_ERROR_TOO_LARGE if the disk is full; #INF_ERROR_CANCELLED; #INF_ERROR_FAILED
 *
 * Copies the input files that were too large to copy at submission to the store, and caches them.
 * Uses only the store, the cache and the key pair of @context. Blocks until done.
 */
gboolean
inf_job_snapshot_copy_large_files (const InfJobSnapshot *snapshot, const InfJobContext *context,
                                   InfStorePins *pins, InfCopy *copy, GError **error)
{
  g_autoptr (GArray) stored = g_array_new (FALSE, FALSE, sizeof (InfObject));
  Reader reader = { context, pins, copy };

  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfTreeEntry *file = snapshot->files->files->pdata[i];
      const char *source = find_large_file (snapshot, file->path);
      InfTreeEntry current = { 0 };

      if (!source)
        continue;
      /* Skip the copy if the store already has this file from another job. */
      inf_store_pins_add (pins, &file->object.id);
      g_array_append_val (stored, file->object);
      if (find_cached (&reader, &file->object) || inf_store_owns (context->store, &file->object.id))
        continue;
      inf_copy_expect (copy, file->object.size_bytes);
      if (!read_file (&reader, source, TRUE, &current, error))
        return FALSE;
      if (inf_object_id_equal (&current.object.id, &file->object.id))
        continue;
      return inf_error_set (
          error, INF_ERROR_INVALID,
          "input '%s' changed after the job was submitted (large inputs are copied only "
          "when an attempt starts, and the job's own output may have replaced it); restore it and "
          "retry the job, or submit it again",
          source);
    }
  keep_cached (context, stored, "large inputs");
  return TRUE;
}

/**
 * inf_job_snapshot_detach:
 * @content_dir: (nullable): the directory of the store that has all of its software
 * @error: as for inf_message_decode()
 *
 * Removes all that refers to the submitter's disk, and all that only its result needs. A standby
 * does this again, so that a snapshot cannot make it read a file of its own.
 */
gboolean
inf_job_snapshot_detach (InfJobSnapshot *snapshot, const char *content_dir, GError **error)
{
  char ***lists[] = { &snapshot->sent_paths, &snapshot->hidden_names, &snapshot->shell_scripts,
                      &snapshot->software_changes };

  for (guint i = 0; i < G_N_ELEMENTS (lists); i++)
    inf_set_strv (lists[i], g_new0 (char *, 1));
  g_ptr_array_set_size (snapshot->git_stubs, MIN (snapshot->git_stubs->len, MAX_DETACHED_STUBS));
  g_ptr_array_set_size (snapshot->large_files, 0);
  g_ptr_array_set_size (snapshot->folders, 0);
  g_ptr_array_set_size (snapshot->old_lists, 0);
  g_ptr_array_set_size (snapshot->notices, 0);
  g_clear_pointer (&snapshot->project_files, g_bytes_unref);
  g_clear_pointer (&snapshot->claim, g_bytes_unref);
  g_clear_pointer (&snapshot->saved_software, g_bytes_unref);
  g_clear_pointer (&snapshot->task_values, g_bytes_unref);
  g_clear_pointer (&snapshot->software, inf_record_unref);
  if (!snapshot->software_fields)
    {
      snapshot->manifest = (InfObject){ 0 };
      return TRUE;
    }

  g_autoptr (InfSoftware) software
      = inf_message_decode (&inf_software_type, snapshot->software_fields, error);
  if (!software)
    return FALSE;
  g_clear_pointer (&software->origins, g_bytes_unref);
  g_ptr_array_set_size (software->notices, 0);
  inf_set_string (&software->content_dir, g_strdup (content_dir));
  g_bytes_unref (snapshot->software_fields);
  snapshot->software_fields = inf_message_encode (&inf_software_type, software);
  return TRUE;
}

/* Returns: (transfer full): the snapshot for this node's job store; it contains local paths */
GBytes *
inf_job_snapshot_encode (const InfJobSnapshot *snapshot)
{
  return inf_message_encode (&snapshot_type, snapshot);
}

/**
 * inf_job_snapshot_decode:
 * @bytes: from inf_job_snapshot_encode(), possibly damaged
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): the snapshot, with at least one entry in its programs
 */
InfJobSnapshot *
inf_job_snapshot_decode (GBytes *bytes, GError **error)
{
  InfJobSnapshot *snapshot = inf_message_decode (&snapshot_type, bytes, NULL);

  if (!snapshot)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                         "the list of the job's inputs is damaged; submit the job again");
  return snapshot;
}
