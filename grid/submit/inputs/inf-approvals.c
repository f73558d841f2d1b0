#include "grid/submit/inputs/inf-approvals.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/submit/inputs/inf-answer-file.h"
#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#define DIR_NAME "approvals"
#define GROUP INF_ANSWER_FILE_GROUP
#define NAME_LENGTH 16
/* The answers for all projects are saved like those of a project with this path. */
#define ALL_PROJECTS ""

/* The lists in a file that hold answers. The others only say more about those. */
static const struct
{
  const char *key;
  InfPlaceViewKind kind;
} answer_lists[] = {
  { "Inputs", INF_PLACE_VIEW_DATA },
  { "Software", INF_PLACE_VIEW_SOFTWARE },
  { "Private", INF_PLACE_VIEW_PRIVATE },
  { "LeftOut", INF_PLACE_VIEW_LEFT_OUT },
  { "LeftOutGuesses", INF_PLACE_VIEW_LEFT_OUT },
  { "Destinations", INF_PLACE_VIEW_DESTINATION },
};

/* Guards the changes of all files. */
static GMutex lock;

static char *
dup_file (const char *state_dir, const char *project)
{
  g_autofree char *name = g_compute_checksum_for_string (G_CHECKSUM_SHA256, project, -1);

  name[NAME_LENGTH] = '\0';
  return g_build_filename (state_dir, DIR_NAME, name, NULL);
}

/* The client app and HTTP may name a project through a link, but the CLI never does. Release 0.12.0
 * has saved answers under such a path, and those still apply.
 *
 * Returns: (transfer full): the path that the answers of @project are saved under */
static char *
find_saved_path (const char *state_dir, const char *project)
{
  g_autofree char *file = dup_file (state_dir, project);

  return g_file_test (file, G_FILE_TEST_EXISTS) ? g_strdup (project) : inf_path_resolve (project);
}

static gboolean
has_value (GKeyFile *keys, const char *key, const char *value)
{
  g_autofree char *found = g_key_file_get_string (keys, GROUP, key, NULL);

  return g_strcmp0 (found, value) == 0;
}

/* An approved path covers all that is below it, but the user has seen only one file there. */
static void
withdraw_replaced_files (InfAnswerFile *keys)
{
  static const char *const lists[]
      = { "Inputs", "Software", "ReportedSoftware", "Private", "Files" };
  g_auto (GStrv) files = inf_answer_file_list (keys, "Files");

  for (char **path = files; *path; path++)
    if (g_file_test (*path, G_FILE_TEST_IS_DIR))
      for (guint i = 0; i < G_N_ELEMENTS (lists); i++)
        inf_answer_file_remove (keys, lists[i], *path);
}

/* In a folder such as Downloads, a job file of the same name may be somebody else's. */
static char *
identify_job_file (const char *path)
{
  g_autofree char *folder = g_path_get_dirname (path);
  g_autofree char *content = NULL;
  gsize size_bytes;
  struct stat info;

  if (!inf_project_folder_is_general (folder))
    return inf_dir_identify (AT_FDCWD, folder);
  if (stat (path, &info) != 0 || !S_ISREG (info.st_mode) || info.st_size > INF_JOB_FILE_MAX_BYTES)
    return NULL;
  if (!g_file_get_contents (path, &content, &size_bytes, NULL))
    return NULL;
  return g_compute_checksum_for_data (G_CHECKSUM_SHA256, (const guchar *)content, size_bytes);
}

static char *
identify (const char *project)
{
  if (g_str_equal (project, ALL_PROJECTS))
    return g_strdup ("");
  return inf_dir_identify (AT_FDCWD, project) ?: identify_job_file (project) ?: g_strdup ("");
}

/* A damaged file approves nothing, so the user is asked again. */
static InfAnswerFile *
read_keys (const char *file, const char *project)
{
  g_autofree char *identity = identify (project);
  GKeyFile *values = g_key_file_new ();

  if (!g_key_file_load_from_file (values, file, G_KEY_FILE_NONE, NULL)
      || !has_value (values, "Path", project) || !has_value (values, "Identity", identity))
    {
      g_key_file_unref (values);
      values = g_key_file_new ();
      g_key_file_set_string (values, GROUP, "Path", project);
      g_key_file_set_string (values, GROUP, "Identity", identity);
    }
  InfAnswerFile *keys = inf_answer_file_new (values);
  withdraw_replaced_files (keys);
  return keys;
}

/* Returns: (transfer full): the paths in the list @key of a project, and of all projects */
static char **
join_paths (InfAnswerFile *keys, InfAnswerFile *shared_keys, const char *key)
{
  g_auto (GStrv) own = inf_answer_file_list (keys, key);
  g_auto (GStrv) shared = inf_answer_file_list (shared_keys, key);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)own);
  g_strv_builder_addv (builder, (const char **)shared);
  return g_strv_builder_end (builder);
}

/* @project: from inf_job_spec_get_answers_owner() */
InfApprovals *
inf_approvals_load (const char *state_dir, const char *project)
{
  g_autofree char *saved = find_saved_path (state_dir, project);
  InfApprovals *self = g_new (InfApprovals, 1);

  self->file = dup_file (state_dir, saved);
  g_autoptr (InfAnswerFile) keys = read_keys (self->file, saved);
  self->was_sent = g_key_file_get_boolean (inf_answer_file_get_keys (keys), GROUP, "Sent", NULL);
  self->inputs = inf_answer_file_list (keys, "Inputs");
  self->software = inf_answer_file_list (keys, "Software");
  self->reported_inputs = inf_answer_file_list (keys, "ReportedInputs");
  self->reported_software = inf_answer_file_list (keys, "ReportedSoftware");
  self->left_out_guesses = inf_answer_file_list (keys, "LeftOutGuesses");
  self->destinations = inf_answer_file_list (keys, "Destinations");

  g_autofree char *shared_file = dup_file (state_dir, ALL_PROJECTS);
  g_autoptr (InfAnswerFile) shared_keys = read_keys (shared_file, ALL_PROJECTS);
  self->installations = inf_answer_file_list (shared_keys, "Software");
  self->sent = join_paths (keys, shared_keys, "Private");
  self->left_out = join_paths (keys, shared_keys, "LeftOut");
  return self;
}

void
inf_approvals_free (InfApprovals *self)
{
  g_free (self->file);
  g_strfreev (self->inputs);
  g_strfreev (self->software);
  g_strfreev (self->reported_inputs);
  g_strfreev (self->reported_software);
  g_strfreev (self->installations);
  g_strfreev (self->destinations);
  g_strfreev (self->sent);
  g_strfreev (self->left_out);
  g_strfreev (self->left_out_guesses);
  g_free (self);
}

static const char *
choose_list (const InfOfferView *offer)
{
  if (inf_offer_view_is_private (offer))
    return offer->is_left_out ? "LeftOut" : "Private";
  if (offer->kind == INF_OFFER_GUESS && offer->is_left_out)
    return "LeftOutGuesses";
  if (offer->kind == INF_OFFER_DESTINATION)
    return "Destinations";
  return inf_offer_view_is_software (offer) ? "Software" : "Inputs";
}

static void
add_answer (InfAnswerFile *keys, const InfOfferView *offer)
{
  gboolean may_be_missing
      = offer->kind == INF_OFFER_VARIABLE || offer->kind == INF_OFFER_DESTINATION;

  if (inf_offer_view_is_private (offer))
    inf_answer_file_remove (keys, offer->is_left_out ? "Private" : "LeftOut", offer->path);
  if (offer->is_left_out)
    inf_answer_file_remove (keys, "Inputs", offer->path);
  else if (g_str_equal (choose_list (offer), "Inputs"))
    inf_answer_file_remove (keys, "LeftOut", offer->path);
  inf_answer_file_remove (keys, "LeftOutGuesses", offer->path);
  inf_answer_file_add (keys, choose_list (offer), offer->path);
  if (!may_be_missing && !g_file_test (offer->path, G_FILE_TEST_IS_DIR))
    inf_answer_file_add (keys, "Files", offer->path);
  if (offer->kind == INF_OFFER_REPORTED && g_path_is_absolute (offer->source))
    inf_answer_file_add (keys, "ReportedInputs", offer->source);
  if (offer->kind == INF_OFFER_REPORTED_SOFTWARE)
    inf_answer_file_add (keys, "ReportedSoftware", offer->path);
  if (offer->kind == INF_OFFER_REPORTED_SOFTWARE && g_path_is_absolute (offer->source))
    inf_answer_file_add (keys, "ReportedSoftware", offer->source);
}

/* Saves those of @offers that belong in the file of @project. */
static gboolean
add_answers (const char *state_dir, const char *project, const GPtrArray *offers, GError **error)
{
  g_autofree char *file = dup_file (state_dir, project);
  g_autoptr (InfAnswerFile) keys = read_keys (file, project);
  gboolean has_changed = FALSE;

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (offer->is_for_all_projects != g_str_equal (project, ALL_PROJECTS))
        continue;
      add_answer (keys, offer);
      has_changed = TRUE;
    }
  return !has_changed || inf_answer_file_save (keys, file, error);
}

/* @offers: (element-type InfOfferView): those that the user has answered */
gboolean
inf_approvals_add (const char *state_dir, const char *project, const GPtrArray *offers,
                   GError **error)
{
  g_autofree char *saved = find_saved_path (state_dir, project);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (offer->kind != INF_OFFER_VARIABLE && !g_path_is_absolute (offer->path))
        return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an absolute path",
                              offer->path);
    }
  return add_answers (state_dir, saved, offers, error)
         && add_answers (state_dir, ALL_PROJECTS, offers, error);
}

static void
list_answers (GPtrArray *places, const char *state_dir, const char *project)
{
  g_autofree char *file = dup_file (state_dir, project);
  g_autoptr (InfAnswerFile) keys = read_keys (file, project);

  for (guint i = 0; i < G_N_ELEMENTS (answer_lists); i++)
    {
      g_auto (GStrv) paths = inf_answer_file_list (keys, answer_lists[i].key);

      qsort (paths, g_strv_length (paths), sizeof *paths, inf_compare_strings);
      for (char **path = paths; *path; path++)
        {
          InfPlaceView place = { *path, answer_lists[i].kind, project };

          if (place.kind == INF_PLACE_VIEW_PRIVATE && !g_path_is_absolute (*path))
            place.kind = INF_PLACE_VIEW_VARIABLE;
          inf_record_list_add (places, &inf_place_view_type, &place);
        }
    }
}

/* Returns: (transfer full): the sorted paths of the projects and job files that have a file */
static GPtrArray *
list_projects (const char *state_dir)
{
  g_autofree char *folder = g_build_filename (state_dir, DIR_NAME, NULL);
  g_autoptr (GDir) dir = g_dir_open (folder, 0, NULL);
  GPtrArray *projects = g_ptr_array_new_with_free_func (g_free);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *file = g_build_filename (folder, name, NULL);
      g_autoptr (GKeyFile) keys = g_key_file_new ();

      if (!g_key_file_load_from_file (keys, file, G_KEY_FILE_NONE, NULL))
        continue;
      g_autofree char *project = g_key_file_get_string (keys, GROUP, "Path", NULL);
      if (!project || g_str_equal (project, ALL_PROJECTS))
        continue;
      /* A file that is being saved has a second name. */
      g_autofree char *expected = dup_file (state_dir, project);
      if (g_str_equal (file, expected))
        g_ptr_array_add (projects, g_steal_pointer (&project));
    }
  g_ptr_array_sort (projects, inf_compare_strings);
  return projects;
}

/**
 * inf_approvals_list:
 * @project: (nullable): %NULL for every project and job file
 *
 * Returns: (transfer full) (element-type InfPlaceView): the answers that apply to @project. Those
 *   for all projects come last
 */
GPtrArray *
inf_approvals_list (const char *state_dir, const char *project)
{
  g_autofree char *saved = project ? find_saved_path (state_dir, project) : NULL;
  GPtrArray *places = inf_record_list_new ();
  g_autoptr (GPtrArray) projects = project ? NULL : list_projects (state_dir);

  if (project)
    list_answers (places, state_dir, saved);
  for (guint i = 0; projects && i < projects->len; i++)
    list_answers (places, state_dir, projects->pdata[i]);
  list_answers (places, state_dir, ALL_PROJECTS);
  return places;
}

static gboolean
has_answer (InfAnswerFile *keys, const char *path)
{
  for (guint i = 0; i < G_N_ELEMENTS (answer_lists); i++)
    if (inf_answer_file_has (keys, answer_lists[i].key, path))
      return TRUE;
  return FALSE;
}

/* Removes the paths that lead to @path from the list @key. */
static void
remove_aliases (InfAnswerFile *keys, const char *key, const char *path)
{
  g_auto (GStrv) reported = inf_answer_file_list (keys, key);

  for (char **named = reported; *named; named++)
    {
      g_autofree char *real = inf_path_resolve (*named);

      if (g_str_equal (real, path))
        inf_answer_file_remove (keys, key, *named);
    }
}

static void
remove_answer (InfAnswerFile *keys, const char *path)
{
  for (guint i = 0; i < G_N_ELEMENTS (answer_lists); i++)
    inf_answer_file_remove (keys, answer_lists[i].key, path);
  inf_answer_file_remove (keys, "Files", path);
  inf_answer_file_remove (keys, "ReportedSoftware", path);
  /* Every later job would otherwise ask about what a host once named. */
  remove_aliases (keys, "ReportedInputs", path);
  remove_aliases (keys, "ReportedSoftware", path);
}

static gboolean
remove_answers (const char *state_dir, const char *project, const char *const *paths,
                GError **error)
{
  g_autofree char *file = dup_file (state_dir, project);
  g_autoptr (InfAnswerFile) keys = read_keys (file, project);
  gboolean has_changed = FALSE;

  for (; *paths; paths++)
    {
      if (!has_answer (keys, *paths))
        continue;
      remove_answer (keys, *paths);
      has_changed = TRUE;
    }
  return !has_changed || inf_answer_file_save (keys, file, error);
}

/**
 * inf_approvals_remove:
 * @paths: as inf_approvals_list() returns them
 * @error: #INF_ERROR_NOT_FOUND if one of @paths has no answer; nothing is removed then
 *
 * Removes the answers about @paths from those for @project, and from those for all projects.
 */
gboolean
inf_approvals_remove (const char *state_dir, const char *project, const char *const *paths,
                      GError **error)
{
  g_autofree char *saved = find_saved_path (state_dir, project);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  g_autofree char *file = dup_file (state_dir, saved);
  g_autofree char *shared_file = dup_file (state_dir, ALL_PROJECTS);
  g_autoptr (InfAnswerFile) keys = read_keys (file, saved);
  g_autoptr (InfAnswerFile) shared_keys = read_keys (shared_file, ALL_PROJECTS);

  for (const char *const *path = paths; *path; path++)
    if (!has_answer (keys, *path) && !has_answer (shared_keys, *path))
      return inf_error_set (error, INF_ERROR_NOT_FOUND,
                            "the project has no saved answer about '%s'" INF_HINT
                            "run 'infinity places --all' for a list",
                            *path);
  return remove_answers (state_dir, saved, paths, error)
         && remove_answers (state_dir, ALL_PROJECTS, paths, error);
}

/* From then on, the project's size needs no approval, because outputs may be what makes it grow. */
gboolean
inf_approvals_mark_sent (const char *state_dir, const char *project, GError **error)
{
  g_autofree char *saved = find_saved_path (state_dir, project);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  g_autofree char *file = dup_file (state_dir, saved);
  g_autoptr (InfAnswerFile) keys = read_keys (file, saved);

  if (g_key_file_get_boolean (inf_answer_file_get_keys (keys), GROUP, "Sent", NULL))
    return TRUE;
  g_key_file_set_boolean (inf_answer_file_get_keys (keys), GROUP, "Sent", TRUE);
  return inf_answer_file_save (keys, file, error);
}
