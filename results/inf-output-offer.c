#include "results/inf-output-offer.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"
#include "results/inf-export-writer.h"
#include "results/inf-output-folders.h"
#include "results/inf-result-file.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* A host chose these paths, so an output is offered only if all of these accept it:
 *
 *   may_go_to()               its path
 *   may_receive()             the innermost folder of that path that exists
 *   inf_export_decide()       its content, and the file that it would replace
 *
 * Each such folder is an #InfDestination. The offer's code is a hash of the outputs and of the
 * files that they replace, so an answer counts only for the list that the user has seen. */

#define CODE_LENGTH 16

#define SYSTEM_FOLDERS "^/(boot|etc|opt|run(?!/media/)|snap|usr|var(?!/tmp/))(/|$)"
/* Programs load software from these, even if the outputs are the first files there. */
#define PROGRAM_FOLDERS "/(s?bin|lib(x?32|64|exec)?|(site|dist)-packages|R/[^/]+-library)/"

struct _InfOutputOffer
{
  InfExportSession *session;
  InfInstallationTest is_installation;
  char **environment;      /* of the user's shell */
  char *home;              /* without symbolic links */
  GPtrArray *excluded;     /* absolute paths that get no outputs, at any depth */
  GPtrArray *items;        /* an #InfExportItem for each output */
  GPtrArray *folders;      /* an #InfResultFolder for each of @destinations */
  GPtrArray *destinations; /* closed between uses, because there can be many */
  GHashTable *by_path;     /* an existing folder → its destination, or %NULL if it gets nothing */
  InfOutputOfferView view;
};

static void
exclude (InfOutputOffer *self, const char *path)
{
  if (!g_path_is_absolute (path))
    return;
  g_autofree char *canonical = g_canonicalize_filename (path, NULL);
  g_ptr_array_add (self->excluded, inf_path_resolve (canonical));
}

static void
exclude_all (InfOutputOffer *self, char **paths)
{
  for (char **path = paths; *path; path++)
    exclude (self, *path);
}

/* Many users keep their settings in a visible folder, and link to them from the hidden names.
 * @depth: the number of levels of subfolders to search too */
static void
exclude_link_targets (InfOutputOffer *self, const char *folder, const char *prefix, guint depth)
{
  g_autoptr (GDir) dir = g_dir_open (folder, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (folder, name, NULL);

      if (!g_str_has_prefix (name, prefix))
        continue;
      if (g_file_test (path, G_FILE_TEST_IS_SYMLINK))
        exclude (self, path);
      else if (depth > 0)
        exclude_link_targets (self, path, "", depth - 1);
    }
}

static void
list_excluded (InfOutputOffer *self, const InfJobSpec *spec, char **installations)
{
  g_auto (GStrv) own_environment = g_get_environ ();
  char **environments[] = { spec->env, spec->software_env, spec->tool_env, own_environment };
  g_autofree char *settings = g_build_filename (self->home, ".config", NULL);

  for (guint i = 0; i < G_N_ELEMENTS (environments); i++)
    {
      g_auto (GStrv) search_paths = inf_search_paths_list (environments[i]);

      exclude_all (self, search_paths);
    }
  exclude_all (self, spec->search_paths);
  exclude_all (self, spec->with);
  exclude_all (self, installations);
  for (const char *const *name = inf_tools_get (INF_TOOL_CREDENTIALS); *name; name++)
    {
      g_autofree char *store = g_build_filename (self->home, *name, NULL);

      exclude (self, store);
    }
  exclude_link_targets (self, self->home, ".", 1);
  exclude_link_targets (self, settings, "", 1);
}

static gboolean
is_excluded (InfOutputOffer *self, const char *path)
{
  for (guint i = 0; i < self->excluded->len; i++)
    {
      const char *folder = self->excluded->pdata[i];
      const char *below = inf_path_get_below (path, folder);

      /* A search path that has the home directory does not make all of that software. */
      if (below && (!strchr (below, '/') || !inf_path_is_within (self->home, folder)))
        return TRUE;
    }
  return FALSE;
}

/* The rules for a job's own folders decide about those, under any name. */
static gboolean
is_in_jobs_folder (InfOutputOffer *self, const char *path)
{
  const GPtrArray *folders = self->session->manifest.folders;

  for (guint i = 0; i < folders->len; i++)
    {
      const InfResultFolder *folder = folders->pdata[i];

      if (!folder->is_file && inf_path_is_within (path, folder->path))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether an output may be offered for the absolute @path, without looking that up. */
static gboolean
may_go_to (InfOutputOffer *self, const char *path)
{
  const char *below_home = inf_path_get_below (path, self->home);
  /* The home directory itself may have any name. This part starts with a slash. */
  const char *chosen = below_home ? below_home - 1 : path;

  if (strstr (chosen, "/.") || g_regex_match_simple (PROGRAM_FOLDERS, chosen, G_REGEX_RAW, 0))
    return FALSE;
  if (is_excluded (self, path) || is_in_jobs_folder (self, path))
    return FALSE;
  if (below_home)
    return TRUE;
  return !inf_path_is_system_state (path)
         && !g_regex_match_simple (SYSTEM_FOLDERS, path, G_REGEX_RAW, 0);
}

/* Returns: (transfer full) (nullable): the innermost parent of @path that exists, unless a link or
 *   a file is in the way */
static char *
find_existing_parent (const char *path)
{
  g_autofree char *found = NULL;

  for (const char *slash = strchr (path + 1, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (path, (gsize)(slash - path));
      struct stat info;

      if (lstat (folder, &info) != 0)
        break;
      if (!S_ISDIR (info.st_mode))
        return NULL;
      inf_set_string (&found, g_steal_pointer (&folder));
    }
  return g_steal_pointer (&found);
}

/* Returns whether @folder is in an environment, or in a folder such as "share" beside a "bin". */
static gboolean
is_in_installation (InfOutputOffer *self, const char *folder)
{
  g_autofree char *path = g_strdup (folder);

  while (!inf_path_is_within (self->home, path))
    {
      g_autofree char *parent = g_path_get_dirname (path);
      gboolean is_in_prefix
          = inf_dir_has_marker (parent, "bin/") || inf_dir_has_marker (parent, "lib/");

      if (inf_dir_has_marker (path, "pyvenv.cfg") || inf_dir_has_marker (path, "conda-meta/"))
        return TRUE;
      if (is_in_prefix && inf_result_folder_has_software_name (basename (path)))
        return TRUE;
      inf_set_string (&path, g_steal_pointer (&parent));
    }
  return FALSE;
}

static gboolean
may_receive (InfOutputOffer *self, const InfResultFolder *folder)
{
  struct stat info;

  if (lstat (folder->path, &info) != 0 || access (folder->path, W_OK | X_OK) != 0)
    return FALSE;
  /* Programs of all users look for files in a folder such as /tmp. */
  if ((info.st_mode & S_ISVTX) && (info.st_mode & S_IWOTH))
    return FALSE;
  if (self->is_installation (folder->path, self->home, self->environment))
    return FALSE;
  return !inf_result_folder_is_protected (folder) && !is_in_installation (self, folder->path);
}

/* Returns: (transfer none) (nullable): the destination for the existing folder @path */
static InfDestination *
find_destination (InfOutputOffer *self, const char *path)
{
  InfDestination *destination = NULL;

  if (g_hash_table_lookup_extended (self->by_path, path, NULL, (gpointer *)&destination))
    return destination;

  g_autofree char *job_path = g_strconcat (INF_JOB_FOLDER_OUTSIDE, path, NULL);
  guint index = self->folders->len;
  inf_result_folders_add (self->folders, job_path, path, FALSE);
  if (index < self->folders->len && may_receive (self, self->folders->pdata[index]))
    {
      destination = inf_destination_new (self->folders->pdata[index]);
      g_ptr_array_add (self->destinations, destination);
    }
  g_hash_table_insert (self->by_path, g_strdup (path), destination);
  return destination;
}

/* Returns whether @below, which is relative to the existing @folder, would add a folder of software
 * to an installation's prefix. */
static gboolean
extends_prefix (const char *folder, const char *below)
{
  g_autofree char *name = g_strndup (below, strcspn (below, "/"));

  if (!strchr (below, '/') || !inf_result_folder_has_software_name (name))
    return FALSE;
  return inf_dir_has_marker (folder, "bin/") || inf_dir_has_marker (folder, "lib/");
}

/* Adds @item to its destination, if its path may be offered. */
static void
assign (InfOutputOffer *self, InfExportItem *item)
{
  const GPtrArray *jobs_folders = self->session->manifest.folders;
  const char *job_path = item->facts.path;
  const char *path = inf_export_get_shown_path (job_path);

  if (item->output.entry.kind != INF_ENTRY_FILE || path == job_path)
    return;
  if (inf_result_folders_contain (jobs_folders, job_path) || !may_go_to (self, path))
    return;
  if (inf_result_folders_is_spare (jobs_folders, job_path))
    return;
  g_autofree char *folder = find_existing_parent (path);
  if (!folder)
    return;
  const char *below = inf_path_get_below (path, folder);
  if (extends_prefix (folder, below) || inf_file_is_login_token (path))
    return;
  InfDestination *destination = find_destination (self, folder);
  if (!destination)
    return;

  item->output.entry.path = below;
  item->facts.is_offered = TRUE;
  inf_destination_plan_path (destination, below);
  g_ptr_array_add (destination->items, item);
}

/* Adds @item to the list, and to the hash of that list. */
static void
list_item (InfOutputOffer *self, const InfExportItem *item, GChecksum *checksum)
{
  const struct stat *old = &item->existing;
  const InfObject *content = &item->output.entry.object;
  const InfOfferedOutputView file = {
    .path = inf_export_get_shown_path (item->facts.path),
    .size_bytes = content->size_bytes,
    .replaces = item->decision.note == INF_EXPORT_REPLACED,
    .old_size_bytes = (guint64)old->st_size,
    .is_in_new_folder = strchr (item->output.entry.path, '/') != NULL,
  };
  const gint64 version[]
      = { (gint64)old->st_ino, old->st_size, inf_file_time_from_timespec (&old->st_mtim) };

  inf_record_list_add (self->view.files, &inf_offered_output_view_type, &file);
  g_checksum_update (checksum, (const guchar *)file.path, (gssize)strlen (file.path) + 1);
  g_checksum_update (checksum, content->id.bytes, sizeof content->id.bytes);
  g_checksum_update (checksum, (const guchar *)version, sizeof version);
}

/* Lists the items of @destination that the rules accept, and drops the others. */
static void
examine (InfOutputOffer *self, InfDestination *destination, GChecksum *checksum)
{
  g_autoptr (GPtrArray) candidates = destination->items;

  destination->items = g_ptr_array_new ();
  if (!inf_destination_open_without_links (destination))
    return;

  InfExportExaminer *examiner = inf_export_examiner_new (self->session, destination);
  for (guint i = 0; i < candidates->len; i++)
    {
      InfExportItem *item = candidates->pdata[i];

      inf_export_examiner_read_output (examiner, item);
      inf_export_examiner_decide (examiner, item, self->session->request.copy);
      if (!inf_export_item_is_to_be_written (item))
        continue;
      g_ptr_array_add (destination->items, item);
      list_item (self, item, checksum);
    }
  inf_export_examiner_free (examiner);
  inf_fd_clear (&destination->fd);
}

static int
compare_files (gconstpointer a, gconstpointer b)
{
  const InfOfferedOutputView *one = *(const InfOfferedOutputView *const *)a;
  const InfOfferedOutputView *other = *(const InfOfferedOutputView *const *)b;

  if (one->replaces != other->replaces)
    return one->replaces ? -1 : 1;
  return strcmp (one->path, other->path);
}

/**
 * inf_output_offer_new:
 * @manifest: must outlive the offer, like @results and @copy
 * @spec: that of the result's job
 * @installations: the real paths of software that the user has approved
 * @copy: (nullable): receives the progress
 *
 * An output is left out if the user has the same file already.
 *
 * Returns: (transfer full) (nullable): the offer, which may be empty
 */
InfOutputOffer *
inf_output_offer_new (InfResults *results, const InfResultManifest *manifest,
                      const InfJobSpec *spec, char **installations,
                      InfInstallationTest is_installation, InfCopy *copy, GError **error)
{
  const InfExportRequest request = { .to_dir = "/", .copy = copy };
  InfExportSession *session = inf_export_session_open (results, manifest, &request, error);

  if (!session)
    return NULL;

  g_autoptr (InfOutputOffer) self = g_new0 (InfOutputOffer, 1);
  g_autoptr (GChecksum) checksum = g_checksum_new (G_CHECKSUM_SHA256);
  self->session = session;
  self->is_installation = is_installation;
  self->environment = g_strdupv (spec->software_env);
  self->home = inf_path_resolve (spec->home_dir ?: g_get_home_dir ());
  self->excluded = g_ptr_array_new_with_free_func (g_free);
  self->items = inf_export_items_new (manifest);
  self->folders = inf_record_list_new ();
  self->destinations = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_destination_free);
  self->by_path = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->view.files = inf_record_list_new ();
  list_excluded (self, spec, installations);

  /* An uploaded job was not submitted from this machine's folders. */
  for (guint i = 0; (spec->working_dir || spec->home_dir) && i < self->items->len; i++)
    assign (self, self->items->pdata[i]);
  for (guint i = 0; i < self->destinations->len; i++)
    examine (self, self->destinations->pdata[i], checksum);
  g_ptr_array_sort (self->view.files, compare_files);
  self->view.code = g_strndup (g_checksum_get_string (checksum), CODE_LENGTH);
  /* A comparison of two files that was cancelled has wrongly found a difference. */
  if (!inf_copy_advance (copy, 0, error))
    return NULL;
  return g_steal_pointer (&self);
}

void
inf_output_offer_free (InfOutputOffer *self)
{
  g_free (self->view.code);
  g_ptr_array_unref (self->view.files);
  g_hash_table_unref (self->by_path);
  g_ptr_array_unref (self->destinations);
  g_ptr_array_unref (self->folders);
  g_ptr_array_unref (self->items);
  g_ptr_array_unref (self->excluded);
  g_free (self->home);
  g_strfreev (self->environment);
  inf_export_session_free (self->session);
  g_free (self);
}

/* Returns: (transfer none): the list to show to the user */
const InfOutputOfferView *
inf_output_offer_get_view (InfOutputOffer *self)
{
  return &self->view;
}

static gboolean
write_items (InfOutputOffer *self, InfDestination *destination, GError **error)
{
  guint64 size_bytes = 0;

  if (!inf_destination_open_without_links (destination))
    return inf_error_set (error, INF_ERROR_FAILED, "'%s' was moved, removed or replaced",
                          destination->input_folder->path);
  for (guint i = 0; i < destination->items->len; i++)
    size_bytes += ((InfExportItem *)destination->items->pdata[i])->facts.size_bytes;
  inf_copy_expect (self->session->request.copy, size_bytes);
  if (!inf_result_file_check_space (destination->real_directory, size_bytes, error))
    return FALSE;

  InfExportExaminer *examiner = inf_export_examiner_new (self->session, destination);
  InfExportWriter *writer = inf_export_writer_new (self->session, destination, examiner);
  gboolean is_written = inf_export_writer_write_files (writer, destination->items, error);
  inf_export_writer_free (writer);
  inf_export_examiner_free (examiner);
  return is_written;
}

static void
deliver_to (InfOutputOffer *self, InfDestination *destination)
{
  InfExportSummary *report = self->session->report;
  g_autoptr (GError) error = NULL;

  if (destination->items->len > 0)
    write_items (self, destination, &error);
  inf_fd_clear (&destination->fd);
  for (guint i = 0; i < destination->items->len; i++)
    {
      InfExportItem *item = destination->items->pdata[i];

      if (error)
        inf_export_item_fail (item, report, g_error_copy (error));
      g_ptr_array_add (report->paths[item->decision.note], g_strdup (item->facts.path));
      if (item->decision.note != INF_EXPORT_FAILED)
        inf_output_folders_add_offered (report, destination->real_directory, item->facts.path,
                                        item->facts.size_bytes);
    }
}

/**
 * inf_output_offer_deliver:
 * @code: that of the offer which the user has accepted
 * @error: #INF_ERROR_INVALID if this offer differs from that one. Nothing is written then
 *
 * Call it at most once.
 *
 * Returns: (transfer full) (nullable): the report, which also has the files that failed
 */
InfExportSummary *
inf_output_offer_deliver (InfOutputOffer *self, const char *code, GError **error)
{
  if (self->view.files->len == 0 || !g_str_equal (code, self->view.code))
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "nothing was delivered, because the code is wrong, or the files have changed "
                     "since they were listed");
      return NULL;
    }
  for (guint i = 0; i < self->destinations->len; i++)
    deliver_to (self, self->destinations->pdata[i]);
  return g_steal_pointer (&self->session->report);
}
