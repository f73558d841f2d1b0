#include "grid/submit/inputs/inf-offer-rules.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "grid/detect/inf-main-script.h"
#include "grid/submit/inputs/inf-job-file-paths.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-work-tree.h"

#include <string.h>
#include <unistd.h>

#define SYSTEM_PATHS "^/(boot|dev(?!/shm/)|etc|proc|run(?!/media/)|snap|sys|var/log)(/|$)"
/* The software that a job without its own gets from its host. */
#define HOST_SOFTWARE "^/(usr|s?bin|lib\\w*)/"
/* The paths that every sandbox has. */
#define SANDBOX_PATHS "^/(proc|sys|dev(?!/shm/))(/|$)|^/(usr|etc)$|^/etc/(passwd|group|hosts)$"
#define STARTUP_FILES "/\\.(bashrc|bash_profile|profile|zshrc)$"

static char *
dup_real_home (const InfJobSpec *spec)
{
  return inf_path_resolve (spec->home_dir ?: g_get_home_dir ());
}

/* Returns: whether @real is, contains or lies in a store of credentials or a node's state */
static gboolean
has_credentials (const char *real, const InfJobSpec *spec)
{
  const char *const *stores = inf_tools_get (INF_TOOL_CREDENTIALS);
  g_autofree char *home = dup_real_home (spec);
  g_autofree char *path = g_strdup (real);

  for (const char *const *name = stores; *name; name++)
    {
      g_autofree char *named = g_build_filename (home, *name, NULL);
      g_autofree char *store = inf_path_resolve (named);

      if (inf_path_is_within (real, store))
        return TRUE;
      if (inf_path_is_within (store, real) && g_file_test (store, G_FILE_TEST_EXISTS))
        return TRUE;
    }
  /* A job may start in a result, which is in the node's state. */
  while (*path && !inf_path_is_within (inf_job_spec_get_project_dir (spec), path))
    {
      char *slash = strrchr (path, '/');

      if (g_strv_contains (stores, slash + 1) || inf_dir_is_node_state (path))
        return TRUE;
      *slash = '\0';
    }
  return inf_file_is_login_token (real);
}

/* Returns: whether @real lies in a history, a cache of byte code or a venv, which is software */
static gboolean
is_tool_data (const char *real, const InfJobSpec *spec)
{
  g_autofree char *path = g_strdup (real);

  while (*path && !inf_path_is_within (inf_job_spec_get_working_dir (spec), path))
    {
      char *slash = strrchr (path, '/');

      if (inf_file_name_is_version_control (slash + 1)
          || inf_tools_match (INF_TOOL_CACHES, slash + 1)
          || inf_dir_has_marker (path, "pyvenv.cfg"))
        return TRUE;
      *slash = '\0';
    }
  return FALSE;
}

/* Every job has its own of these. What is in them is like any other path. */
gboolean
inf_path_is_scratch_root (const char *real)
{
  g_autofree char *own = g_build_filename (INF_JOB_FOLDER_SCRATCH, g_get_user_name (), NULL);
  const char *const roots[] = { "/tmp", "/var/tmp", "/dev/shm", INF_JOB_FOLDER_SCRATCH, own, NULL };

  for (const char *const *root = roots; *root; root++)
    {
      g_autofree char *real_root = inf_path_resolve (*root);

      if (g_str_equal (real, real_root))
        return TRUE;
    }
  return FALSE;
}

static gboolean
is_system_path (const InfMention *mention, const char *real, const InfJobSpec *spec,
                const InfJobFindings *findings)
{
  if (inf_job_spec_sends_path (spec, findings, real)
      || inf_path_is_within (real, inf_job_spec_get_working_dir (spec)))
    return FALSE;
  /* Detection finds what a script uses in /usr/local, but does not follow the job's links. */
  if (inf_path_is_within (real, "/usr") && mention->naming != INF_NAMED_BY_LINK)
    return TRUE;
  return inf_path_is_in_system (real) || !inf_job_folder_can_cover (real)
         || g_regex_match_simple (SYSTEM_PATHS, real, G_REGEX_RAW, 0);
}

/* Returns: whether the user may be asked about @real */
gboolean
inf_mention_may_be_offered (const InfMention *mention, const char *real, const InfJobSpec *spec,
                            const InfJobFindings *findings)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);
  g_autofree char *home = dup_real_home (spec);
  const char *top = inf_path_is_within (real, working_dir) ? working_dir : "/";

  if (!g_file_test (real, G_FILE_TEST_IS_REGULAR | G_FILE_TEST_IS_DIR) || access (real, R_OK) != 0
      || !inf_job_folder_can_hold (real))
    return FALSE;
  if (inf_path_is_within (home, real) || g_str_equal (real, working_dir))
    return FALSE;
  if (inf_path_is_within (working_dir, real) && inf_project_folder_is_general (real))
    return FALSE;
  /* The user wants the path, and only has to confirm where it leads. */
  if (mention->naming == INF_NAMED_BY_OPTION_LINK)
    return !has_credentials (real, spec) && !inf_path_is_scratch_root (real);
  /* The submitting shell has already run these. */
  if (g_regex_match_simple (STARTUP_FILES, real, G_REGEX_RAW, 0))
    return FALSE;
  return !is_system_path (mention, real, spec, findings) && !inf_path_is_scratch_root (real)
         && !has_credentials (real, spec) && !is_tool_data (real, spec)
         && !inf_project_folder_ignores (top, real);
}

/* Likewise for software, which may be a package's file or an environment. */
gboolean
inf_software_may_be_offered (const char *real, const InfJobSpec *spec)
{
  g_autofree char *home = dup_real_home (spec);

  return !inf_path_is_within (home, real) && !has_credentials (real, spec)
         && !inf_path_is_scratch_root (real);
}

/* Returns: whether a host's report about @real may lead to a question. The user has not chosen it,
 *   so it must not be private, nor lie in a private folder of the home directory */
gboolean
inf_reported_path_may_be_offered (const char *real, const InfJobSpec *spec,
                                  const InfJobFindings *findings)
{
  g_autofree char *home = dup_real_home (spec);
  /* Elsewhere, the user's whole share of a disk is often owner-only. */
  g_autofree char *top
      = inf_path_is_within (real, home) ? g_strdup (home) : g_path_get_dirname (real);
  const char *project = inf_job_spec_get_project_dir (spec);

  for (char **path = findings->left_out; path && *path; path++)
    if (g_path_is_absolute (*path) && inf_path_is_within (real, *path))
      return FALSE;
  return !inf_path_is_private (inf_path_is_within (real, project) ? project : top, real,
                               inf_script_shows_strict_umask (spec, findings));
}

/* Returns: (transfer full) (nullable): the other Git repository that the file @real belongs to, if
 *   the user may be asked about that instead. A program there needs more than its first file */
char *
inf_mention_find_repository (const InfMention *mention, const char *real, const InfJobSpec *spec,
                             const InfJobFindings *findings, InfPlaceFilter *filter)
{
  if (mention->naming < INF_NAMED_IN_SCRIPT || mention->is_index
      || !g_file_test (real, G_FILE_TEST_IS_REGULAR))
    return NULL;

  g_autofree char *dir = g_path_get_dirname (real);
  g_autofree char *top = inf_work_tree_find (dir);
  if (!top || inf_path_is_within (inf_job_spec_get_working_dir (spec), top)
      || inf_job_spec_sends_path (spec, NULL, top))
    return NULL;
  if (!inf_mention_may_be_offered (mention, top, spec, findings)
      || !inf_place_filter_sends (filter, top, real))
    return NULL;
  return g_steal_pointer (&top);
}

/* Returns: whether the job gets @real without a question, if it may be offered at all */
gboolean
inf_mention_is_sent_unasked (const InfMention *mention, const char *real, const InfJobSpec *spec,
                             const InfInputNames *names, InfPlaceFilter *filter)
{
  g_autofree char *working_dir = spec->job_file ? inf_job_file_dup_own_folder (spec)
                                                : g_strdup (inf_job_spec_get_working_dir (spec));
  const char *below = working_dir ? inf_path_get_below (real, working_dir) : NULL;
  struct stat info;

  if (!(spec->gets_named_files || spec->job_file) || !below
      || mention->naming < INF_NAMED_IN_SCRIPT)
    return FALSE;
  /* A match needs a question, but a private one has had it. */
  if (mention->is_guess && inf_place_filter_get_answer (filter, real) != INF_VERDICT_SENT)
    return FALSE;
  if (mention->is_index || (spec->no_project && mention->naming == INF_NAMED_IN_SCRIPT))
    return FALSE;
  if (stat (real, &info) != 0 || !S_ISREG (info.st_mode)
      || !inf_input_names_is_direct (names, mention->path))
    return FALSE;
  if (*below == '.' || strstr (below, "/.") || !inf_place_filter_sends (filter, working_dir, real))
    return FALSE;
  if (!inf_project_folder_is_general (working_dir))
    return !spec->no_project || !strchr (below, '/');
  /* Unrelated files collect here, and an array could try many of their names. */
  gboolean is_from_list = mention->naming >= INF_NAMED_IN_ARGUMENT && mention->source;
  return !strchr (below, '/') && !is_from_list;
}

/* Returns: whether the user must hear that the job won't have @real, which may not be offered */
gboolean
inf_mention_is_missed (const InfMention *mention, const char *real, const InfJobSpec *spec,
                       const InfJobFindings *findings)
{
  g_autofree char *home = dup_real_home (spec);

  if (mention->naming < INF_NAMED_IN_ARGUMENT
      || !g_file_test (real, G_FILE_TEST_IS_REGULAR | G_FILE_TEST_IS_DIR))
    return FALSE;
  /* The job has folders of these names. */
  if (inf_path_is_within (inf_job_spec_get_working_dir (spec), real)
      || inf_path_is_within (home, real) || inf_path_is_scratch_root (real))
    return FALSE;
  /* Code names the job's own system files for many reasons. */
  if (mention->naming == INF_NAMED_IN_ARGUMENT)
    return !is_system_path (mention, real, spec, findings);
  if (g_regex_match_simple (SANDBOX_PATHS, mention->path, G_REGEX_RAW, 0))
    return FALSE;
  return !inf_job_spec_uses_host_software (spec)
         || !g_regex_match_simple (HOST_SOFTWARE, mention->path, G_REGEX_RAW, 0);
}

/* Refuses the link @path, which the user may not be asked about. Returns: %FALSE */
gboolean
inf_link_refuse (const char *path, const char *real, const char *option, GError **error)
{
  g_autofree char *shown_path = g_filename_display_name (path);
  g_autofree char *shown = g_filename_display_name (real);

  return inf_error_set (error, INF_ERROR_INVALID,
                        "'%s' links to '%s'; if you expect that, name that path with %s",
                        shown_path, shown, option);
}
