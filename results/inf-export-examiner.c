#include "results/inf-export-examiner.h"

#include "common/inf-dir.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "results/inf-cache-stamps.h"
#include "results/inf-export-lock.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct _InfExportExaminer
{
  InfExportSession *session;
  const InfDestination *destination;
  GPtrArray *search_path;       /* the folders in PATH, relative to the destination */
  InfCacheStamps *cache_stamps; /* NULL if the destination is not open */
  GHashTable *parents;          /* the path of an output's parent → its ParentKind */
  GMutex lock; /* guards @cache_stamps, @parents and the session's writable paths */
};

typedef enum
{
  PARENT_UNKNOWN,
  PARENT_MISSING,
  PARENT_ORDINARY,
  PARENT_ENVIRONMENT,
} ParentKind;

/* Adds the folders that @tool puts into PATH, if the destination shows that the tool is used. */
static void
add_tool_search_path (InfExportExaminer *self, const InfTool *tool)
{
  gboolean is_used = FALSE;

  for (const char *const *marker = tool->values[INF_TOOL_PATH_MARKERS]; *marker; marker++)
    if (inf_dir_has_marker_at (self->destination->fd, *marker))
      is_used = TRUE;
  if (!is_used)
    return;
  for (const char *const *folder = tool->values[INF_TOOL_PATH_FOLDERS]; *folder; folder++)
    g_ptr_array_add (self->search_path, g_strdup (*folder));
}

/* Finds the folders in the user's PATH that are in the destination. They need not exist yet. */
static void
list_search_path (InfExportExaminer *self)
{
  const InfDestination *destination = self->destination;
  g_autofree char *chosen = g_canonicalize_filename (self->session->report->directory, NULL);
  const char *directory = destination->input_folder ? destination->input_folder->path : chosen;
  g_autofree char *home = inf_path_resolve (g_get_home_dir ());
  g_autofree char *home_bin = g_build_filename (home, "bin", NULL);
  const char *bin_below = inf_path_get_below (home_bin, destination->real_directory);

  /* A login shell adds ~/bin to PATH as soon as it exists. */
  if (bin_below)
    g_ptr_array_add (self->search_path, g_strdup (bin_below));
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    add_tool_search_path (self, tool);
  for (char **entry = self->session->manifest.search_path; *entry; entry++)
    {
      g_autofree char *folder = g_canonicalize_filename (*entry, chosen);
      g_autofree char *real = realpath (folder, NULL);
      const char *below = inf_path_get_below (real ?: folder, destination->real_directory);

      /* A missing folder cannot be resolved, so the names are also compared as they were given. */
      if (!below)
        below = inf_path_get_below (folder, directory);
      if (below)
        g_ptr_array_add (self->search_path, g_strdup (below));
    }
}

static gboolean
is_within (gpointer path, gpointer value, gpointer folder)
{
  return inf_path_is_within (path, folder);
}

/* Treats the folder of Infinity's own @program as not sent. A portable installation may be sent
 * with its project, and infinityd runs the programs in it. */
static void
protect_installation (InfExportExaminer *self, const char *program)
{
  g_autofree char *path = inf_paths_helper (program);
  g_autofree char *folder = g_path_get_dirname (path);
  const char *below = inf_path_get_below (folder, self->destination->real_directory);

  if (!below)
    return;
  g_autofree char *job_path = inf_destination_to_job_path (self->destination, below);
  g_hash_table_foreach_remove (self->session->writable, is_within, job_path);
}

/* Creates the examiner for one directory. Both arguments must outlive the result. If @destination
 * is not open, only inf_export_examiner_read_output() may be called. */
InfExportExaminer *
inf_export_examiner_new (InfExportSession *session, const InfDestination *destination)
{
  InfExportExaminer *self = g_new0 (InfExportExaminer, 1);

  g_mutex_init (&self->lock);
  self->session = session;
  self->destination = destination;
  self->search_path = g_ptr_array_new_with_free_func (g_free);
  self->parents = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  if (!destination->real_directory)
    return self;
  list_search_path (self);
  self->cache_stamps
      = inf_cache_stamps_new (session->result_fd, destination->fd, destination->input_folder);
  protect_installation (self, "infinityd");
  protect_installation (self, "infinity-sandbox");
  return self;
}

void
inf_export_examiner_free (InfExportExaminer *self)
{
  g_ptr_array_unref (self->search_path);
  g_hash_table_unref (self->parents);
  g_mutex_clear (&self->lock);
  g_clear_pointer (&self->cache_stamps, inf_cache_stamps_free);
  g_free (self);
}

/* Reads the first bytes of @fd, which may be -1. Missing bytes are zeros. */
static void
read_magic (int fd, char magic[INF_EXPORT_MAGIC_BYTES])
{
  char found[INF_EXPORT_MAGIC_BYTES];

  memset (magic, 0, INF_EXPORT_MAGIC_BYTES);
  if (fd < 0)
    return;
  gssize n = pread (fd, found, sizeof found, 0);
  if (n > 0)
    memcpy (magic, found, (gsize)n);
}

/* Returns whether @path is directly in a folder in PATH. */
static gboolean
is_in_search_path (InfExportExaminer *self, const char *path)
{
  for (guint i = 0; i < self->search_path->len; i++)
    {
      const char *folder = self->search_path->pdata[i];
      /* The empty folder is the destination itself. */
      const char *name = *folder ? inf_path_get_below (path, folder) : path;

      if (name && !strchr (name, '/'))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether the existing @folder was sent with the job, or created by an export. */
static gboolean
is_writable (InfExportExaminer *self, const char *folder)
{
  InfExportSession *session = self->session;
  g_autofree char *job_path = inf_destination_to_job_path (self->destination, folder);

  if (g_hash_table_contains (session->writable, job_path))
    return TRUE;

  g_autofree char *path = inf_destination_locate (self->destination, folder);
  /* Another export may have created the folder, and not yet recorded it. */
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_export_destination_lock);
  if (!inf_provenance_is_delivered (session->provenance, path))
    return FALSE;
  g_hash_table_add (session->writable, g_steal_pointer (&job_path));
  return TRUE;
}

static gboolean
has_sibling (InfExportExaminer *self, const char *folder, const char *marker)
{
  g_autofree char *path = g_build_filename (folder, "..", marker, NULL);

  return inf_dir_has_marker_at (self->destination->fd, path);
}

/* Returns whether @folder has the software of a venv or conda environment. */
static gboolean
is_environment_folder (InfExportExaminer *self, const char *folder)
{
  if (!has_sibling (self, folder, "pyvenv.cfg") && !has_sibling (self, folder, "conda-meta/"))
    return FALSE;
  /* If the destination itself is the environment, its other folders may be a project's. */
  return strchr (folder, '/') || inf_result_folder_has_software_name (folder);
}

/* Returns: (transfer full): the environment that has the software @folder. If that is the
 *   destination itself, @folder stands for it */
static char *
get_environment (const char *folder)
{
  return strchr (folder, '/') ? g_path_get_dirname (folder) : g_strdup (folder);
}

/* Examines @folder only once, because it may get thousands of outputs. */
static ParentKind
classify_parent (InfExportExaminer *self, const char *folder)
{
  ParentKind kind = GPOINTER_TO_UINT (g_hash_table_lookup (self->parents, folder));
  struct stat info;

  if (kind != PARENT_UNKNOWN)
    return kind;
  if (!inf_tree_stat (self->destination->fd, folder, &info) || !S_ISDIR (info.st_mode))
    kind = PARENT_MISSING;
  else
    kind = is_environment_folder (self, folder) ? PARENT_ENVIRONMENT : PARENT_ORDINARY;
  g_hash_table_insert (self->parents, g_strdup (folder), GUINT_TO_POINTER (kind));
  return kind;
}

/* Sets `unsent_folder` and `is_in_environment` from the parents of @item that exist. */
static void
examine_parents (InfExportExaminer *self, InfExportItem *item)
{
  InfExportFacts *facts = &item->facts;
  const char *path = item->output.entry.path;
  g_autofree char *unsent = NULL;

  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (path, (gsize)(slash - path));
      ParentKind kind = classify_parent (self, folder);

      if (kind == PARENT_MISSING)
        break;
      if (kind == PARENT_ENVIRONMENT)
        {
          facts->is_in_environment = TRUE;
          if (!unsent)
            unsent = get_environment (folder);
          break;
        }
      /* The user may have sent a single file, or a subfolder, from a folder that was not sent. */
      gboolean is_sent_itself = g_hash_table_contains (self->session->writable, facts->path);
      if (is_sent_itself || is_writable (self, folder))
        g_clear_pointer (&unsent, g_free);
      else if (!unsent)
        unsent = g_steal_pointer (&folder);
    }
  if (unsent)
    facts->unsent_folder = inf_destination_to_job_path (self->destination, unsent);
}

/* Returns whether the output @path is in a hidden folder that the job has marked as a cache, by the
 * Cache Directory Tagging Specification. */
static gboolean
is_in_tagged_cache (InfExportExaminer *self, const char *path)
{
  const char *hidden = *path == '.' ? path : strstr (path, "/.");
  const char *end = hidden ? strchr (hidden + 1, '/') : NULL;

  if (!end)
    return FALSE;
  g_autofree char *tag = g_strdup_printf ("%.*s/CACHEDIR.TAG", (int)(end - path), path);
  return inf_result_file_exists (self->session->result_fd, tag);
}

/* Returns whether this export, or an earlier one of the same attempt, created the destination. */
gboolean
inf_export_examiner_is_new_directory (InfExportExaminer *self)
{
  const InfExportSession *session = self->session;

  if (self->destination->is_new)
    return TRUE;
  if (!session->request.merged_outputs || session->report->is_project)
    return FALSE;
  return session->manifest.creating_attempt == session->manifest.attempt;
}

/**
 * inf_export_examiner_read_output:
 *
 * Gathers the facts that don't depend on the local file at the output's path. Call it once for each
 * item, before inf_export_examiner_decide(). Several threads may call both for different items.
 *
 * Returns: the disk space that a copy of the output needs
 */
guint64
inf_export_examiner_read_output (InfExportExaminer *self, InfExportItem *item)
{
  InfExportSession *session = self->session;
  const InfTreeEntry *output = &item->output.entry;
  InfExportFacts *facts = &item->facts;
  inf_autofd int fd = inf_result_file_open (session->result_fd, item->result_path, NULL);

  g_assert (facts->manifest == NULL);
  item->input = inf_tree_lookup (session->manifest.inputs, facts->path);
  item->input_bytes = item->input ? item->input->object.size_bytes : 0;

  facts->manifest = &session->manifest;
  facts->names = session->names;
  facts->force = session->request.force;
  facts->is_input_folder = self->destination->input_folder != NULL;
  /* A job file could name its new folder after a module that the user's own code imports. */
  gboolean is_users_choice
      = !self->session->request.merged_outputs || !self->session->manifest.has_job_file_destination;
  facts->is_new_directory = is_users_choice && inf_export_examiner_is_new_directory (self);

  facts->job_path = inf_result_path_get_job_path (item->result_path);
  facts->kind = output->kind;
  facts->size_bytes = output->object.size_bytes;
  facts->is_executable = inf_tree_entry_is_executable (output);
  facts->stays_in_result = item->output.stays_in_result;
  facts->version = inf_result_file_examine (fd, output->write_mode, item->input);
  read_magic (fd, facts->magic);

  facts->is_in_tagged_cache = is_in_tagged_cache (self, item->result_path);
  facts->is_in_search_path = is_in_search_path (self, output->path);

  g_mutex_lock (&self->lock);
  examine_parents (self, item);
  if (self->cache_stamps)
    facts->lacks_cache_stamp = inf_cache_stamps_has_mismatch (self->cache_stamps, facts);
  g_mutex_unlock (&self->lock);
  return inf_result_file_count_space (fd);
}

/* Returns: (transfer full): the absolute path of the local file of @item */
static char *
locate (InfExportExaminer *self, const InfExportItem *item)
{
  return inf_destination_locate (self->destination, item->output.entry.path);
}

/* Returns whether the local file or link of @item has the content of @entry. */
static gboolean
local_equals (InfExportExaminer *self, const InfExportItem *item, const InfTreeEntry *entry,
              InfCopy *copy)
{
  return inf_destination_has_entry (self->destination, entry, item->output.entry.path, copy);
}

/* Returns whether a submission has read the local file of @item. In any directory but the project,
 * the same name may belong to a file that was never sent. */
static gboolean
is_submitted (InfExportExaminer *self, const InfExportItem *item)
{
  return self->session->report->is_project && inf_output_rule_is_submitted (item->input);
}

/* Returns whether the local file of @item was neither sent nor delivered, or is a working link. By
 * guessing its content, a host must not gain the right to replace it with its next savepoint, or
 * in a retry. */
gboolean
inf_export_examiner_is_unsent_own_file (InfExportExaminer *self, const InfExportItem *item)
{
  InfProvenance *provenance = self->session->provenance;

  if (item->facts.kind == INF_ENTRY_DIRECTORY || item->facts.local_is_disabled_link
      || item->facts.local_is_enabled_link)
    return FALSE;
  if (item->facts.local_is_working_link)
    return TRUE;
  if (is_submitted (self, item))
    return FALSE;
  if (!provenance)
    return FALSE;

  g_autofree char *path = locate (self, item);
  return !inf_provenance_was_delivered (provenance, path);
}

/* Returns whether the input of @item came from a host or another directory, while the local file is
 * the user's. Such an input is only a guess, and gives no right to replace or extend the file.
 * @content: (nullable): that of the local file, if it is known */
static gboolean
has_guessed_input (InfExportExaminer *self, const InfExportItem *item, const InfObject *content)
{
  InfProvenance *provenance = self->session->provenance;

  if (!item->input || is_submitted (self, item))
    return FALSE;

  g_autofree char *path = locate (self, item);
  if (inf_provenance_is_created (provenance, path, content))
    return FALSE;
  return inf_provenance_get_write_mode (provenance, path) != INF_WRITE_APPENDED;
}

/* Returns whether the local file is the one that the job started with. */
static gboolean
local_is_input (InfExportExaminer *self, const InfExportItem *item, InfCopy *copy)
{
  const InfTreeEntry *input = item->input;

  if (!input || input->kind != INF_ENTRY_FILE)
    return FALSE;
  return local_equals (self, item, input, copy) && !has_guessed_input (self, item, &input->object);
}

static gboolean
local_is_enabled_link (InfExportExaminer *self, const InfExportItem *item)
{
  g_autofree char *path = locate (self, item);

  return inf_provenance_is_enabled_link (self->session->provenance, path);
}

/* @is_reachable: whether each parent of the local file is a folder, or missing */
static InfLocalState
classify_local_file (InfExportExaminer *self, const InfExportItem *item, gboolean is_reachable,
                     InfCopy *copy)
{
  mode_t mode = item->existing.st_mode;
  gboolean is_file_or_link = S_ISREG (mode) || S_ISLNK (mode);

  if (mode == 0)
    return is_reachable ? INF_LOCAL_NOTHING : INF_LOCAL_BLOCKED;
  if (local_equals (self, item, &item->output.entry, copy))
    return INF_LOCAL_SAME;
  if (item->facts.kind == INF_ENTRY_DIRECTORY || !is_file_or_link)
    return INF_LOCAL_BLOCKED;
  /* Only jobs make such links, so nothing of the user's is there. */
  if (item->facts.local_is_disabled_link || item->facts.local_is_enabled_link)
    return INF_LOCAL_NOTHING;
  if (local_is_input (self, item, copy))
    return INF_LOCAL_SENT;
  return INF_LOCAL_DIFFERENT;
}

/* Returns whether the local file is the version of the output that was last exported. */
static gboolean
local_is_superseded (InfExportExaminer *self, const InfExportItem *item, InfCopy *copy)
{
  const InfTreeEntry exported = { .kind = INF_ENTRY_FILE, .object = item->output.merge.exported };

  return inf_object_is_known (&exported.object) && local_equals (self, item, &exported, copy);
}

/* Returns whether only jobs have written the local file of @item. That matters only for programs,
 * so other files are not hashed to find out. */
static gboolean
local_is_from_job (InfExportExaminer *self, const InfExportItem *item)
{
  const InfExportFacts *facts = &item->facts;
  InfProvenance *provenance = self->session->provenance;

  if (!S_ISREG (item->existing.st_mode) || facts->kind == INF_ENTRY_DIRECTORY)
    return FALSE;

  g_autofree char *path = locate (self, item);
  if (facts->local == INF_LOCAL_SENT)
    return inf_provenance_is_created (provenance, path, &item->input->object);
  if (facts->local == INF_LOCAL_DIFFERENT && facts->local_is_executable)
    return inf_provenance_is_created (provenance, path, NULL);
  return FALSE;
}

/* Finds out how much of the output the @last delivery has put into the local file. */
static void
find_delivered_part (InfExportExaminer *self, InfExportItem *item, const InfAppend *last)
{
  InfExportSession *session = self->session;
  InfExportFacts *facts = &item->facts;
  const InfObject *delivered = &last->output;

  if (inf_object_equal (delivered, &item->output.entry.object))
    {
      facts->was_appended = TRUE;
      return;
    }

  inf_autofd int output_fd = inf_result_file_open (session->result_fd, item->result_path, NULL);
  if (!inf_result_file_starts_with (output_fd, delivered))
    facts->local_has_stale_part = TRUE;
  else if (delivered->size_bytes > item->input_bytes)
    facts->delivered_bytes = delivered->size_bytes - item->input_bytes;
}

/* Returns whether the output continues the local file, which is a version that the job has seen. */
static gboolean
local_is_start (InfExportExaminer *self, const InfExportItem *item)
{
  const InfExportFacts *facts = &item->facts;

  if ((guint64)item->existing.st_size >= facts->size_bytes)
    return FALSE;
  if (faccessat (self->destination->fd, item->output.entry.path, W_OK, AT_EACCESS) != 0)
    return FALSE;
  if (facts->local == INF_LOCAL_SENT)
    return TRUE;
  if (!facts->local_is_superseded)
    return FALSE;

  inf_autofd int fd = inf_result_file_open (self->session->result_fd, item->result_path, NULL);
  return inf_result_file_starts_with (fd, &item->output.merge.exported);
}

/* Returns whether the user has only added lines to the file @fd since jobs appended its @origin. */
static gboolean
has_gained_lines (int fd, const InfObject *origin)
{
  const InfTreeEntry start = { .kind = INF_ENTRY_FILE, .object = *origin };

  if (origin->size_bytes == 0)
    return FALSE;
  return inf_result_file_examine (fd, INF_WRITE_UNKNOWN, &start).growth == INF_GROWTH_LINES;
}

/* Gathers the facts for appending the job's lines to the local file @fd, which may be -1. */
static void
examine_appending (InfExportExaminer *self, InfExportItem *item, int fd)
{
  InfExportFacts *facts = &item->facts;

  facts->local_version = (InfOutputVersion){ .mode = INF_WRITE_UNKNOWN, .growth = INF_GROWTH_NONE };
  facts->was_appended = FALSE;
  facts->local_has_stale_part = FALSE;
  facts->delivered_bytes = 0;
  facts->local_is_start = FALSE;
  facts->local_has_users_lines = FALSE;
  item->append = (InfAppend){ 0 };
  if (fd < 0 || !inf_output_rule_is_appended (facts->version, item->input))
    return;
  if (has_guessed_input (self, item, NULL))
    return;

  g_autofree char *path = locate (self, item);
  InfWriteMode mode = inf_provenance_get_write_mode (self->session->provenance, path);
  facts->local_version = inf_result_file_examine (fd, mode, item->input);
  facts->local_is_start = local_is_start (self, item);

  const InfAppend *last = inf_append_journal_find (
      self->session->journal, self->destination->real_directory, item->output.entry.path, fd);
  if (!last)
    return;
  find_delivered_part (self, item, last);
  item->append.origin = last->origin;
  if (!item->input && mode != INF_WRITE_APPENDED)
    facts->local_has_users_lines = has_gained_lines (fd, &last->origin);
}

/**
 * inf_export_examiner_decide:
 * @copy: (nullable): receives the progress of comparing files
 *
 * Examines the local file at the output's path, and sets the decision of @item. Call it again if
 * that file changes.
 */
void
inf_export_examiner_decide (InfExportExaminer *self, InfExportItem *item, InfCopy *copy)
{
  const InfDestination *destination = self->destination;
  InfExportFacts *facts = &item->facts;
  const char *path = item->output.entry.path;
  inf_autofd int fd = -1;

  g_assert (facts->manifest == &self->session->manifest);
  g_assert (destination->fd >= 0);

  gboolean is_reachable = inf_tree_stat (destination->fd, path, &item->existing);
  mode_t mode = item->existing.st_mode;
  if (S_ISREG (mode))
    fd = inf_result_file_open (destination->fd, path, NULL);
  g_autofree char *disabled
      = S_ISLNK (mode) ? inf_result_file_read_disabled_link (destination->fd, path) : NULL;

  facts->local_is_disabled_link = disabled != NULL;
  facts->local_is_enabled_link = S_ISLNK (mode) && local_is_enabled_link (self, item);
  facts->local_is_working_link = S_ISLNK (mode) && !disabled && !facts->local_is_enabled_link;
  facts->local = classify_local_file (self, item, is_reachable, copy);
  facts->will_be_in_repository = inf_destination_will_be_in_repository (destination, path);
  facts->local_is_superseded = local_is_superseded (self, item, copy);
  facts->local_is_interim = facts->local_is_superseded && !item->merge->needs_backup
                            && inf_object_is_known (&item->merge->exported);
  read_magic (fd, facts->local_magic);
  facts->local_is_executable = S_ISREG (mode) && (mode & 0111) != 0;
  facts->local_is_from_job = local_is_from_job (self, item);
  facts->local_has_hard_links = S_ISREG (mode) && item->existing.st_nlink > 1;
  facts->local_writer = fd >= 0 ? inf_local_file_find_writer (fd) : INF_WRITER_NONE;
  examine_appending (self, item, fd);

  item->decision = inf_export_decide (facts);
  item->output.entry.mode = item->decision.is_executable ? 0111 : 0;
}
