#include "grid/detect/inf-trust.h"

#include "grid/detect/inf-places.h"
#include "grid/detect/inf-prefix.h"
#include "grid/detect/inf-usual-folders.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-file-arguments.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Administrators export proxy passwords and license keys in these files. */
#define LOGIN_FILES "^/etc/(profile|bash|z(sh|log|profile)|t?csh|m?ksh|fish/|skel/|login|pam\\.)"
/* The variables that select software, besides those of inf_activation_is_known_variable(). */
#define SOFTWARE_VARIABLES                                                                         \
  "^((CONDA|MAMBA|MODULE|LMOD)\\w*|LD_PRELOAD|CPATH|(C|CPLUS)_INCLUDE_PATH|LIBRARY_PATH"           \
  "|PKG_CONFIG_PATH|CMAKE_PREFIX_PATH)="
/* The entries of an installation that are software. The others may be the user's data. */
#define INSTALLED_NAMES "^(s?bin|lib(32|64|exec)?|share|include|etc|ssl|conda-meta|pyvenv\\.cfg)$"
/* Those that every environment has. A host could add one of the others to a project. */
#define ENVIRONMENT_NAMES "^(bin|lib(64)?|conda-meta|pyvenv\\.cfg)$"

struct _InfTrust
{
  const InfPackageDb *package_db;
  InfProvenance *provenance;
  InfFileTree *tree;
  InfJobPlaces *places;
  GHashTable *selected;   /* each InfFile that is the user's software, with all that is in it */
  GHashTable *named;      /* likewise, but a job may have written there, so it is never run */
  GHashTable *chosen;     /* each InfFile from --with or an approval, with all that is in it */
  GHashTable *unapproved; /* each InfFile that the job would use */
};

static gboolean
matches (const char *pattern, const char *text)
{
  return g_regex_match_simple (pattern, text, G_REGEX_RAW, 0);
}

/* Returns: whether @set has @file or one of its parents */
static gboolean
covers (GHashTable *set, const InfFile *file)
{
  while (file && !g_hash_table_contains (set, file))
    file = file->parent;
  return file != NULL;
}

static gboolean
is_above_home (const InfTrust *self, const InfFile *dir)
{
  return !dir->parent || inf_file_is_inside (self->places->home, dir);
}

/* The folders of the home directory are unrelated to a job that starts there. */
static gboolean
is_in_working_dir (const InfTrust *self, const InfFile *file)
{
  const InfFile *dir = self->places->working_dir;

  if (dir && is_above_home (self, dir))
    return file->parent == dir && !S_ISDIR (file->mode);
  return inf_file_is_inside (file, dir);
}

static gboolean
is_in_environment (InfTrust *self, InfFile *file)
{
  InfPrefix prefix;

  if (!inf_prefix_find (self->tree, file, self->places->user_dirs, &prefix))
    return FALSE;
  if (file == prefix.top)
    return !inf_job_places_is_above_user_dir (self->places, file);
  while (file->parent != prefix.top)
    file = file->parent;
  return matches (ENVIRONMENT_NAMES, file->name);
}

static gboolean
is_system_file (const InfTrust *self, const InfFile *file)
{
  if (inf_path_is_in_system (file->path) || inf_file_is_below_path (file, "/usr"))
    return TRUE;
  if (file->target)
    return inf_file_is_below_path (file, "/etc/alternatives");
  if (inf_file_is_below_path (file, "/etc/profile.d"))
    return TRUE;
  /* Packages also list directories such as /home and /opt. */
  return S_ISREG (file->mode) && inf_package_db_find_owner (self->package_db, file->path);
}

/* An environment's folder stands for its software only; see inf_prefix_omits(). */
static gboolean
is_selected (InfTrust *self, InfFile *file)
{
  InfPrefix prefix;

  if (inf_prefix_recognize (self->tree, file, self->places->user_dirs, &prefix))
    file = inf_file_tree_get_child (self->tree, file, "bin") ?: file;
  return covers (self->selected, file);
}

/* Returns: whether @file counts as software only because the command names it */
static gboolean
is_only_named (InfTrust *self, InfFile *file)
{
  return covers (self->named, file) && !is_selected (self, file) && !is_system_file (self, file)
         && !is_in_environment (self, file);
}

static InfPlace
classify_file (InfTrust *self, InfFile *file)
{
  gboolean is_input = inf_job_places_is_input (self->places, file);

  if (file->is_secret)
    return INF_PLACE_SECRET;
  if (!is_input && (is_selected (self, file) || covers (self->named, file)))
    return INF_PLACE_SOFTWARE;
  if (is_input || is_in_working_dir (self, file))
    return is_in_environment (self, file) ? INF_PLACE_JOB_ENVIRONMENT : INF_PLACE_JOB;
  return is_system_file (self, file) ? INF_PLACE_SOFTWARE : INF_PLACE_OTHER;
}

/* Returns: whether no host can have written @file, which is in @place */
static gboolean
is_out_of_reach (InfTrust *self, InfFile *file, InfPlace place)
{
  if (place == INF_PLACE_SOFTWARE)
    return !is_only_named (self, file);
  return place == INF_PLACE_JOB_ENVIRONMENT;
}

/* Returns: (nullable): the last symbolic link in the result of inf_file_tree_resolve() */
static InfFile *
find_last_link (const GPtrArray *steps)
{
  for (guint i = steps->len; i-- > 0;)
    if (((InfFile *)steps->pdata[i])->target)
      return steps->pdata[i];
  return NULL;
}

/* @ret_file: (out): the file, or else its nearest parent that exists */
static InfPlace
classify_path (InfTrust *self, const char *path, InfFile **ret_file)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  g_autofree char *existing = g_strdup (path);
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, existing, steps);

  /* Python's search path can name a folder inside an archive. */
  while (!file)
    {
      inf_set_string (&existing, g_path_get_dirname (existing));
      g_ptr_array_set_size (steps, 0);
      file = inf_file_tree_resolve (self->tree, NULL, existing, steps);
    }
  *ret_file = file;

  InfPlace place = classify_file (self, file);
  InfFile *link = find_last_link (steps);
  if (place != INF_PLACE_OTHER || !link || strstr (path, "/../") || is_above_home (self, file))
    return place;
  /* No host has made a link that is part of the user's software. */
  InfPlace link_place = classify_file (self, link);
  return is_out_of_reach (self, link, link_place) ? INF_PLACE_SOFTWARE : INF_PLACE_OTHER;
}

InfPlace
inf_trust_classify (InfTrust *self, const char *path)
{
  InfFile *file;

  return classify_path (self, path, &file);
}

/* Returns: whether no host can have written the code at @path, which need not exist */
gboolean
inf_trust_may_run (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (!is_out_of_reach (self, file, place))
    return FALSE;
  if (!S_ISREG (file->mode) || covers (self->chosen, file))
    return TRUE;
  /* A job that returns a copy of installed software must not block the original. */
  if (is_system_file (self, file) || is_in_environment (self, file))
    return !inf_provenance_is_delivered (self->provenance, file->path);
  /* The shell can select a folder that was part of an earlier job, as with PYTHONPATH=src. The user
   * may have renamed it since. */
  return !inf_provenance_has_content (self->provenance, file->path);
}

gboolean
inf_trust_may_read (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (place == INF_PLACE_SECRET)
    return inf_job_places_is_input (self->places, file)
           || inf_file_is_inside (file, self->places->working_dir);
  return place != INF_PLACE_OTHER || inf_file_is_below_path (file, "/etc");
}

/* Returns: (nullable): the environment of @file, or PREFIX for PREFIX/bin and its programs */
static InfFile *
find_installation (InfTrust *self, InfFile *file)
{
  InfFile *dir = S_ISDIR (file->mode) ? file : file->parent;
  InfPrefix prefix;

  if (inf_prefix_find (self->tree, file, self->places->user_dirs, &prefix))
    return prefix.top;
  if (!dir->parent || !g_str_equal (dir->name, "bin"))
    return NULL;
  InfFile *top = dir->parent;
  gboolean is_dot_local = top->parent == self->places->home && g_str_equal (top->name, ".local");
  return is_above_home (self, top) || is_dot_local ? NULL : top;
}

static void
select_installation (InfTrust *self, InfFile *top, GHashTable *set)
{
  InfPrefix prefix;

  /* A conda also has its other environments. */
  if (inf_prefix_recognize (self->tree, top, self->places->user_dirs, &prefix) && !prefix.is_mixed)
    {
      g_hash_table_add (set, top);
      return;
    }
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, top);
  for (guint i = 0; i < children->len; i++)
    if (matches (INSTALLED_NAMES, ((InfFile *)children->pdata[i])->name))
      g_hash_table_add (set, children->pdata[i]);
}

static void
select_file (InfTrust *self, InfFile *file, GHashTable *set)
{
  InfPrefix prefix;

  if (covers (self->selected, file) || is_system_file (self, file))
    return;
  InfFile *installation = find_installation (self, file);
  gboolean is_environment
      = inf_prefix_recognize (self->tree, file, self->places->user_dirs, &prefix);

  if (installation)
    select_installation (self, installation, set);
  if (!is_environment && !is_above_home (self, file) && file != self->places->working_dir)
    g_hash_table_add (set, file);
}

static void
select_path (InfTrust *self, const char *path, GHashTable *set)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, steps);

  if (!file)
    return;
  for (guint i = 0; i < steps->len; i++)
    {
      InfFile *step = steps->pdata[i];

      if (step->target && classify_file (self, step) == INF_PLACE_JOB)
        return;
    }
  select_file (self, file, set);
}

/* Makes @path and its installation the user's software. @path must not come from a job's files. */
void
inf_trust_select (InfTrust *self, const char *path)
{
  select_path (self, path, self->selected);
}

/* The working directory need not be an input. Its programs and libraries are sent anyway. */
static gboolean
may_send_job_file (InfTrust *self, const InfFile *file)
{
  gboolean is_program = (file->mode & 0111) || strstr (file->name, ".so");

  return inf_job_places_is_input (self->places, file) || (S_ISREG (file->mode) && is_program);
}

/**
 * inf_trust_admit:
 * @path: software that the job would use
 *
 * Notes a place that needs approval for inf_trust_list_unapproved().
 *
 * Returns: whether @path may be sent
 */
gboolean
inf_trust_admit (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    return FALSE;
  if (place == INF_PLACE_SOFTWARE && !is_only_named (self, file))
    select_file (self, file, self->selected);
  if (place == INF_PLACE_SOFTWARE || place == INF_PLACE_JOB_ENVIRONMENT)
    return TRUE;
  if (place == INF_PLACE_SECRET)
    return inf_job_places_is_input (self->places, file);
  if (place == INF_PLACE_JOB && may_send_job_file (self, file))
    return TRUE;

  gboolean is_never_sent = is_above_home (self, file) || file == self->places->working_dir
                           || inf_file_is_virtual (file) || inf_file_is_below_path (file, "/etc");
  if (!is_never_sent)
    g_hash_table_add (self->unapproved, find_installation (self, file) ?: file);
  return FALSE;
}

/* Returns: (transfer full): the outermost places that inf_trust_admit() has refused, sorted */
char **
inf_trust_list_unapproved (const InfTrust *self)
{
  g_autoptr (GList) files = g_hash_table_get_keys (self->unapproved);
  GPtrArray *paths = g_ptr_array_new_null_terminated (1, NULL, TRUE);

  for (const GList *each = files; each; each = each->next)
    {
      const InfFile *file = each->data;

      if (!covers (self->unapproved, file->parent) && !covers (self->selected, file))
        g_ptr_array_add (paths, g_strdup (file->path));
    }
  g_ptr_array_sort (paths, inf_compare_strings);
  return (char **)g_ptr_array_free (paths, FALSE);
}

/* Returns: (transfer full): the job's own variables, without those from a script's directives */
char **
inf_trust_list_users_variables (const InfJobSpec *spec)
{
  char **env = g_strdupv (spec->env);

  for (char **name = spec->script_variables; *name; name++)
    env = g_environ_unsetenv (env, *name);
  return env;
}

/* Returns: (transfer full): the absolute path of an item of a search path. R expands "~" itself */
static char *
locate_item (const InfTrust *self, const InfJobSpec *spec, const char *item)
{
  if (g_str_has_prefix (item, "~/"))
    return g_build_filename (self->places->home_path, item + strlen ("~/"), NULL);
  return g_canonicalize_filename (item, inf_job_spec_get_working_dir (spec));
}

static void
select_variables (InfTrust *self, const InfJobSpec *spec, char **env)
{
  for (; env && *env; env++)
    {
      const char *equals = strchr (*env, '=');

      if (!equals
          || !(inf_activation_is_known_variable (*env) || matches (SOFTWARE_VARIABLES, *env)))
        continue;
      g_auto (GStrv) items = g_strsplit (equals + 1, ":", -1);
      for (char **item = items; *item; item++)
        {
          g_autofree char *path = locate_item (self, spec, *item);

          if (strchr (*item, '/'))
            inf_trust_select (self, path);
        }
    }
}

static void
select_usual_folders (InfTrust *self, char **env)
{
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      g_autoptr (GPtrArray) paths = inf_usual_folders_list (tool, env, self->places->home_path);

      for (guint i = 0; i < paths->len; i++)
        inf_trust_select (self, paths->pdata[i]);
    }
}

/* Below the working directory, or with a file as an argument, the user may be naming an earlier
 * job's output. */
static void
select_word (InfTrust *self, const InfJobSpec *spec, const char *word, gboolean is_file_argument)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);
  g_autofree char *path = g_canonicalize_filename (word, working_dir);
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, NULL);

  if (!file || inf_job_places_is_above_user_dir (self->places, file))
    return;
  gboolean is_nearby = inf_file_is_inside (file, self->places->working_dir);
  gboolean is_installed = find_installation (self, file) != NULL;
  gboolean is_installed_program = is_installed && !S_ISDIR (file->mode);
  gboolean may_be_output
      = is_in_working_dir (self, file) || (is_file_argument && !is_installed_program);

  if (is_nearby && !is_installed)
    return;
  if (may_be_output && !is_in_environment (self, file))
    select_path (self, path, self->named);
  else
    select_path (self, path, self->selected);
}

static void
select_command (InfTrust *self, const InfJobSpec *spec, guint command)
{
  select_word (self, spec, inf_job_spec_get_program (spec, command), FALSE);
  for (char **arg = inf_job_spec_get_args (spec, command); *arg; arg++)
    {
      g_auto (GStrv) words = inf_file_arguments_split (spec, *arg);
      gboolean is_file = inf_file_arguments_contain (spec, *arg);

      for (char **word = words; *word; word++)
        select_word (self, spec, *word, is_file);
    }
}

static void
choose (InfTrust *self, const char *path)
{
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, NULL);

  inf_trust_select (self, path);
  if (file)
    g_hash_table_add (self->chosen, file);
}

/* @package_db and @provenance (nullable) must outlive the result. */
InfTrust *
inf_trust_new (const InfJobSpec *spec, const InfJobFindings *findings,
               const InfPackageDb *package_db, InfProvenance *provenance)
{
  InfTrust *self = g_new (InfTrust, 1);
  g_auto (GStrv) env = inf_trust_list_users_variables (spec);

  self->package_db = package_db;
  self->provenance = provenance;
  self->chosen = g_hash_table_new (NULL, NULL);
  self->tree = inf_file_tree_new ();
  self->places = inf_job_places_new (self->tree, spec, findings);
  self->selected = g_hash_table_new (NULL, NULL);
  self->named = g_hash_table_new (NULL, NULL);
  self->unapproved = g_hash_table_new (NULL, NULL);

  select_usual_folders (self, spec->software_env);
  select_usual_folders (self, spec->tool_env);
  select_usual_folders (self, env);
  select_variables (self, spec, spec->software_env);
  select_variables (self, spec, spec->tool_env);
  select_variables (self, spec, env);
  for (guint i = 0; i <= spec->commands->len; i++)
    select_command (self, spec, i);
  for (char **name = spec->with; name && *name; name++)
    if (g_path_is_absolute (*name))
      choose (self, *name);
  for (char **path = findings->chosen_software; path && *path; path++)
    choose (self, *path);
  return self;
}

void
inf_trust_free (InfTrust *self)
{
  g_hash_table_unref (self->selected);
  g_hash_table_unref (self->named);
  g_hash_table_unref (self->chosen);
  g_hash_table_unref (self->unapproved);
  inf_job_places_free (self->places);
  inf_file_tree_free (self->tree);
  g_free (self);
}

static gboolean
is_login_file (const InfFile *file)
{
  return S_ISREG (file->mode) && g_str_has_prefix (file->path, "/etc/")
         && g_regex_match_simple (LOGIN_FILES, file->path, G_REGEX_RAW, 0);
}

/* Returns: whether inf_trust_check() reads the `checksum` of the included @file */
gboolean
inf_trust_needs_checksum (const InfFile *file)
{
  return S_ISREG (file->mode) && file->part->kind == INF_SOFTWARE_PART_PACKAGE
         && (file->chooser != INF_CHOOSER_USER || is_login_file (file));
}

/* Returns: whether anyone who installs the same packages has @file. A generated file in /etc does
 *   not count, because the administrator may have written it */
static gboolean
is_published (const InfFile *file)
{
  gboolean is_packaged = file->part->kind == INF_SOFTWARE_PART_PACKAGE;
  gboolean is_in_system = inf_path_is_in_system (file->path);

  if (!S_ISREG (file->mode))
    return is_packaged || is_in_system || inf_file_is_below_path (file, "/etc/alternatives");
  if (file->checksum == INF_CHECKSUM_UNKNOWN)
    return is_packaged && (is_in_system || inf_file_is_below_path (file, "/var"));
  return file->checksum == INF_CHECKSUM_MATCHES;
}

/* A Python that is in no package or prefix, such as pyenv's, is sent with only the imported part of
 * its site-packages. Other active environments are sent whole, so there is nothing to add. */
static gboolean
is_in_active_environment (const InfFile *file)
{
  for (; file->parent; file = file->parent)
    if (g_str_equal (file->name, "site-packages") && file->parent->is_chosen_python)
      return TRUE;
  return FALSE;
}

/**
 * inf_trust_check:
 * @file: an included file of a finished search
 *
 * Checks the result of a search, because packages, links and imports can lead anywhere from an
 * admitted path. Does no I/O.
 */
InfSendVerdict
inf_trust_check (const InfFile *file)
{
  if (file->is_secret)
    return INF_SEND_SECRET;
  if (is_login_file (file) && file->checksum != INF_CHECKSUM_MATCHES)
    return INF_SEND_LOGIN_FILE;
  if (file->chooser == INF_CHOOSER_USER || is_published (file))
    return INF_SEND_ALLOWED;
  if (file->chooser == INF_CHOOSER_RETRY && is_in_active_environment (file))
    return INF_SEND_ALLOWED;
  return INF_SEND_NOT_CHOSEN;
}
