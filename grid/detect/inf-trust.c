#include "grid/detect/inf-trust.h"

#include "grid/detect/inf-input-filter.h"
#include "grid/detect/inf-package-set.h"
#include "grid/detect/inf-places.h"
#include "grid/detect/inf-source-file.h"
#include "grid/detect/inf-usual-folders.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <elf.h>
#include <string.h>

/* Administrators export proxy passwords and license keys in these files. */
#define LOGIN_FILES "^/etc/(profile|bash|z(sh|log|profile)|t?csh|m?ksh|fish/|skel/|login|pam\\.)"
/* The variables that select software, besides those of inf_activation_is_known_variable(). */
#define SOFTWARE_VARIABLES                                                                         \
  "^((CONDA_|MAMBA_|MODULE|LMOD)\\w*|LD_PRELOAD|CPATH|(C|CPLUS)_INCLUDE_PATH|LIBRARY_PATH"         \
  "|PKG_CONFIG_PATH|CMAKE_PREFIX_PATH)="
/* The entries of an installation that are software. The others may be the user's data. */
#define INSTALLED_NAMES "^(s?bin|lib(32|64|exec)?|share|include|etc|ssl|conda-meta|pyvenv\\.cfg)$"

struct _InfTrust
{
  const InfJobSpec *spec;
  const InfPackageDb *package_db;
  InfInputNames *names;
  InfFileTree *tree;
  InfJobPlaces *places;
  GPtrArray *own_ways;    /* the steps to the home and the working directory */
  GHashTable *selected;   /* each InfFile that is the user's software, with what is sent of it */
  GHashTable *approved;   /* those of them that only a yes has led to */
  GHashTable *unapproved; /* each InfFile that the job would use */
  GHashTable *left_out;   /* caches inf_trust_list_left_out() */
};

static gboolean
matches (const char *pattern, const char *text)
{
  return g_regex_match_simple (pattern, text, G_REGEX_RAW, 0);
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

/* Returns: whether @file, which is in the job's folders, is sent with an environment there */
static gboolean
is_in_environment (InfTrust *self, InfFile *file)
{
  InfPrefix prefix;

  if (!inf_prefix_find (self->tree, file, self->places->user_dirs, &prefix)
      || is_above_home (self, prefix.top))
    return FALSE;
  /* One marker makes any folder an environment, so that must not release its private files. */
  for (const InfFile *dir = prefix.top; dir->parent; dir = dir->parent)
    if (inf_file_name_is_version_control (dir->name))
      return FALSE;
  if (!self->spec->has_strict_umask || inf_file_is_readable_by_others (prefix.top))
    prefix.top->checks_modes = TRUE;
  if (inf_job_places_is_input (self->places, prefix.top) || is_in_working_dir (self, prefix.top))
    prefix.top->allows_restricted = TRUE;
  if (file == prefix.top)
    return !inf_job_places_is_above_user_dir (self->places, file);
  return !inf_file_is_private_within (file, prefix.top);
}

static gboolean
is_system_file (const InfTrust *self, const InfFile *file)
{
  if (inf_path_is_in_system (file->path) || inf_file_is_below_path (file, "/usr"))
    return file->is_public;
  if (file->target)
    return inf_file_is_below_path (file, "/etc/alternatives");
  if (inf_file_is_below_path (file, "/etc/profile.d"))
    return TRUE;
  /* Packages also list directories such as /home and /opt. */
  return S_ISREG (file->mode) && inf_package_db_find_owner (self->package_db, file->path);
}

static gboolean
is_environment (InfTrust *self, InfFile *dir, InfPrefix *ret_prefix)
{
  return dir && inf_prefix_recognize (self->tree, dir, self->places->user_dirs, ret_prefix);
}

/* Returns: whether @dir is near enough to the top of an environment for inf_prefix_omits() */
static gboolean
may_omit_entries (InfTrust *self, InfFile *dir, InfPrefix *ret_prefix)
{
  return is_environment (self, dir, ret_prefix)
         || (dir && is_environment (self, dir->parent, ret_prefix));
}

/* Returns: whether @file is in @set, or would be sent with a folder in it */
static gboolean
covers (InfTrust *self, GHashTable *set, InfFile *file)
{
  InfPrefix prefix;

  for (; file && !g_hash_table_contains (set, file); file = file->parent)
    {
      if (inf_file_is_private (file))
        return FALSE;
      if (may_omit_entries (self, file->parent, &prefix) && inf_prefix_omits (&prefix, file))
        return FALSE;
    }
  return file != NULL;
}

/* Returns: (transfer container) (element-type InfFile): those that are sent with the environment */
static GPtrArray *
list_sent_entries (InfTrust *self, const InfPrefix *prefix)
{
  GPtrArray *entries = inf_file_tree_list (self->tree, prefix->top);

  for (guint i = entries->len; i-- > 0;)
    if (inf_prefix_omits (prefix, entries->pdata[i]) || inf_file_is_private (entries->pdata[i]))
      g_ptr_array_remove_index_fast (entries, i);
  return entries;
}

/* An environment's folder stands for its software only; see inf_prefix_omits(). */
static gboolean
is_selected (InfTrust *self, InfFile *file)
{
  InfPrefix prefix;

  if (covers (self, self->selected, file))
    return TRUE;
  if (!is_environment (self, file, &prefix))
    return FALSE;
  g_autoptr (GPtrArray) entries = list_sent_entries (self, &prefix);
  for (guint i = 0; i < entries->len; i++)
    if (!covers (self, self->selected, entries->pdata[i]))
      return FALSE;
  return entries->len > 0;
}

static InfPlace
classify_file (InfTrust *self, InfFile *file)
{
  gboolean is_input = inf_job_places_is_input (self->places, file);

  if (file->is_secret)
    return INF_PLACE_SECRET;
  if (!is_input && is_selected (self, file))
    return INF_PLACE_SOFTWARE;
  if (is_input || is_in_working_dir (self, file))
    return is_in_environment (self, file) ? INF_PLACE_JOB_ENVIRONMENT : INF_PLACE_JOB;
  return is_system_file (self, file) ? INF_PLACE_SOFTWARE : INF_PLACE_OTHER;
}

static gboolean
is_software (InfPlace place)
{
  return place == INF_PLACE_SOFTWARE || place == INF_PLACE_JOB_ENVIRONMENT;
}

/* A user's link selects nothing. That excludes the system's links, even for root, and those on the
 * way to the home and the working directory.
 *
 * @steps: from inf_file_tree_resolve()
 * Returns: (nullable): the first such link */
static InfFile *
find_users_link (InfTrust *self, const GPtrArray *steps)
{
  for (guint i = 0; i < steps->len; i++)
    {
      InfFile *link = steps->pdata[i];

      if (link->is_users_link && !is_system_file (self, link)
          && !g_ptr_array_find (self->own_ways, link, NULL))
        return link;
    }
  return NULL;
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

/* @ret_file: (out): the file, or else its nearest parent that exists
 * @ret_origin: (out): the administrator's link that makes it software, or else the same file */
static InfPlace
trace_path (InfTrust *self, const char *path, InfFile **ret_file, InfFile **ret_origin)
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
  *ret_origin = file;

  InfPlace place = classify_file (self, file);
  InfFile *link = find_last_link (steps);
  if (place != INF_PLACE_OTHER || !link || find_users_link (self, steps))
    return place;
  /* An administrator's link adds a public file to the software that it is in. */
  gboolean is_linked = S_ISREG (file->mode) && file->is_public
                       && file == inf_file_tree_resolve (self->tree, NULL, link->path, NULL);
  if (!is_linked || !is_software (classify_file (self, link)))
    return place;
  *ret_origin = link;
  return INF_PLACE_SOFTWARE;
}

static InfPlace
classify_path (InfTrust *self, const char *path, InfFile **ret_file)
{
  InfFile *origin;

  return trace_path (self, path, ret_file, &origin);
}

InfPlace
inf_trust_classify (InfTrust *self, const char *path)
{
  InfFile *file;

  return classify_path (self, path, &file);
}

/* Returns: whether the job may get @path, which need not exist, as software without a question */
gboolean
inf_trust_is_software (InfTrust *self, const char *path)
{
  return is_software (inf_trust_classify (self, path));
}

/* A host can choose the path that a question shows, so a yes or an input stands only for itself.
 *
 * Returns: whether the software at @path may bring other places without a question */
gboolean
inf_trust_is_users_choice (InfTrust *self, const char *path)
{
  InfFile *file, *origin;

  /* The target of an administrator's link counts as the link does. */
  trace_path (self, path, &file, &origin);
  return classify_file (self, origin) == INF_PLACE_SOFTWARE
         && !covers (self, self->approved, origin);
}

static gboolean
is_login_file (const InfFile *file)
{
  return S_ISREG (file->mode) && g_str_has_prefix (file->path, "/etc/")
         && g_regex_match_simple (LOGIN_FILES, file->path, G_REGEX_RAW, 0);
}

static gboolean
is_program (InfTrust *self, const InfFile *file)
{
  for (guint i = 0; i <= self->spec->commands->len; i++)
    {
      const char *program = inf_job_spec_get_program (self->spec, i);

      if (*program == '/' && inf_file_tree_resolve (self->tree, NULL, program, NULL) == file)
        return TRUE;
    }
  return FALSE;
}

/* Returns: whether the job gets @file with an input, or would as soon as a script names it */
static gboolean
is_sent_as_input (InfTrust *self, const InfFile *file)
{
  const InfFile *dir = self->places->working_dir;

  for (const InfFile *root = file; root->parent; root = root->parent)
    if (g_hash_table_contains (self->places->inputs, root)
        && !inf_input_filter_skips (root->path, self->names, file->path))
      return TRUE;
  if (!dir || file->parent != dir || self->spec->no_project || !dir->parent)
    return FALSE;
  return !inf_input_filter_skips (dir->path, self->names, file->path);
}

/* The words of a file can reach the hosts, as the arguments of a recorded command.
 *
 * Returns: whether the job may get @path, so that a scan may read it */
gboolean
inf_trust_may_read (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (place == INF_PLACE_JOB || place == INF_PLACE_SECRET)
    return is_program (self, file) || is_sent_as_input (self, file);
  if (is_system_file (self, file) && !is_selected (self, file))
    return inf_system_file_is_shareable (file) && !is_login_file (file);
  return is_software (place);
}

/* Like inf_trust_may_read(), for the files of uv and pixi. Those in the job's folders are sent
 * unless they are ignored, because pixi saves them as owner-only. */
gboolean
inf_trust_may_read_manifest (InfTrust *self, const char *path)
{
  InfFile *file;

  if (classify_path (self, path, &file) != INF_PLACE_JOB
      || !g_str_equal (file->name, basename (path)))
    return inf_trust_may_read (self, path);
  return !inf_project_folder_ignores (inf_job_spec_get_project_dir (self->spec), file->path);
}

/* Returns: (transfer none) (nullable): the environment of @file, or PREFIX for PREFIX/bin and its
 * programs */
InfFile *
inf_trust_find_installation (InfTrust *self, InfFile *file)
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
select_entry (InfTrust *self, InfFile *file, gboolean is_approved)
{
  /* With umask 077, the modes say nothing. The question includes private files. */
  if (!is_approved && inf_file_is_readable_by_others (file))
    file->checks_modes = TRUE;
  g_hash_table_add (self->selected, file);
  if (is_approved)
    g_hash_table_add (self->approved, file);
  g_hash_table_remove_all (self->left_out);
}

static void
select_installation (InfTrust *self, InfFile *top, gboolean is_approved)
{
  InfPrefix prefix;

  if (is_environment (self, top, &prefix) && !prefix.is_mixed)
    {
      InfFile *others = inf_file_tree_get_child (self->tree, top, "envs");

      select_entry (self, top, is_approved);
      /* A conda also has its other environments. */
      if (others)
        select_entry (self, others, is_approved);
      return;
    }
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, top);
  for (guint i = 0; i < children->len; i++)
    if (matches (INSTALLED_NAMES, ((InfFile *)children->pdata[i])->name))
      select_entry (self, children->pdata[i], is_approved);
}

static void
select_file (InfTrust *self, InfFile *file, gboolean is_approved)
{
  InfPrefix prefix;

  if (covers (self, self->selected, file) || is_system_file (self, file))
    return;
  InfFile *installation = inf_trust_find_installation (self, file);
  /* A yes covers only the path that the question showed. */
  if (installation && (!is_approved || installation == file))
    select_installation (self, installation, is_approved);
  if (!is_environment (self, file, &prefix) && !is_above_home (self, file)
      && file != self->places->working_dir)
    select_entry (self, file, is_approved);
}

/* /usr and /usr/local hold everyone's software, so they are no installation of the user's. */
static void
allow_restricted (InfFile *file)
{
  if (file && !matches ("^(/usr(/local)?)?$", file->path))
    file->allows_restricted = TRUE;
}

static void
select_path (InfTrust *self, const char *path, gboolean is_approved)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, steps);

  if (!file)
    return;
  file = find_users_link (self, steps) ?: file;
  allow_restricted (file);
  if (!is_approved)
    allow_restricted (inf_trust_find_installation (self, file));
  select_file (self, file, is_approved);
}

/* Makes @path and its installation the user's software. @path must not come from the content of a
 * job's file, or from a tool's reply. */
void
inf_trust_select (InfTrust *self, const char *path)
{
  select_path (self, path, FALSE);
}

/* The working directory need not be an input. Its compiled code is sent anyway. */
static gboolean
may_send_job_file (InfTrust *self, const InfFile *file)
{
  if (inf_job_places_is_input (self->places, file))
    return TRUE;
  g_autofree char *magic = inf_source_read (file->path, strlen (ELFMAG));
  return g_strcmp0 (magic, ELFMAG) == 0 && self->places->working_dir->parent
         && !inf_input_filter_skips (self->places->working_dir->path, self->names, file->path);
}

/* Returns: the piece of software that @file belongs to, so that one question covers all of it */
static InfFile *
find_piece (InfTrust *self, InfFile *file)
{
  InfFile *own_tree = inf_job_places_find_own_tree (self->places, file);
  InfFile *piece = inf_trust_find_installation (self, file);
  InfPrefix prefix;

  /* A yes for an environment would not cover a program beside it. */
  if (!piece && !is_environment (self, own_tree, &prefix))
    piece = own_tree;
  if (!piece && strstr (file->name, ".so") && matches ("^lib(32|64)?$", file->parent->name)
      && !inf_job_places_is_above_user_dir (self->places, file->parent))
    piece = file->parent;
  /* A yes for a piece that is sent already would not add this file. */
  if (!piece || is_system_file (self, piece) || is_selected (self, piece)
      || is_selected (self, file->parent))
    return file;
  return piece;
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
  /* An administrator's link may have led here. If the link is only approved, so is its target. */
  if (place == INF_PLACE_SOFTWARE && !is_selected (self, file))
    select_file (self, file, !inf_trust_is_users_choice (self, path));
  if (is_software (place))
    return TRUE;
  if (place == INF_PLACE_SECRET)
    return inf_job_places_is_input (self->places, file);
  if (place == INF_PLACE_JOB && may_send_job_file (self, file))
    return TRUE;

  gboolean is_never_sent = is_above_home (self, file) || file == self->places->working_dir
                           || inf_file_is_virtual (file) || inf_file_is_below_path (file, "/etc");
  if (!is_never_sent)
    g_hash_table_add (self->unapproved, find_piece (self, file));
  return FALSE;
}

/* Like inf_trust_admit(), for all of a venv or conda environment. A part is not enough. */
gboolean
inf_trust_admit_environment (InfTrust *self, const InfPrefix *prefix)
{
  g_autofree char *marker = g_build_filename (
      prefix->top->path, prefix->kind == INF_SOFTWARE_PART_VENV ? "pyvenv.cfg" : "conda-meta",
      NULL);

  if (!inf_trust_admit (self, marker) || !inf_trust_is_software (self, marker))
    return FALSE;
  if (is_system_file (self, prefix->top))
    return TRUE;
  g_autoptr (GPtrArray) entries = list_sent_entries (self, prefix);
  for (guint i = 0; i < entries->len; i++)
    if (!is_software (classify_file (self, entries->pdata[i])))
      {
        if (!is_above_home (self, prefix->top))
          g_hash_table_add (self->unapproved, prefix->top);
        return FALSE;
      }
  return TRUE;
}

/* Like inf_trust_admit(), for a program or a --with. The user has not named the target of a link.
 * inf_file_choice_make() checks the targets in the job's folders. */
gboolean
inf_trust_admit_named (InfTrust *self, const char *path)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, steps);

  if (!file || !find_users_link (self, steps) || classify_file (self, file) == INF_PLACE_JOB)
    return TRUE;
  return inf_trust_admit (self, path);
}

/* Returns: (transfer full): the outermost places that inf_trust_admit() has refused, sorted */
char **
inf_trust_list_unapproved (InfTrust *self)
{
  g_autoptr (GList) files = g_hash_table_get_keys (self->unapproved);
  GPtrArray *paths = g_ptr_array_new_null_terminated (1, NULL, TRUE);

  for (const GList *each = files; each; each = each->next)
    {
      InfFile *file = each->data;

      if (!covers (self, self->unapproved, file->parent))
        g_ptr_array_add (paths, g_strdup (file->path));
    }
  g_ptr_array_sort (paths, inf_compare_strings);
  return (char **)g_ptr_array_free (paths, FALSE);
}

static void
list_left_out (InfTrust *self, InfFile *dir, GPtrArray *files)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);
  InfPrefix prefix;
  gboolean may_omit = may_omit_entries (self, dir, &prefix);

  for (guint i = 0; i < children->len; i++)
    {
      InfFile *child = children->pdata[i];
      /* Classifying each file would take too long. Only these can differ from their folder. */
      gboolean may_differ = inf_file_is_private (child)
                            || (may_omit && inf_prefix_omits (&prefix, child))
                            || g_hash_table_contains (self->places->inputs, child);

      if (may_differ && !is_software (classify_file (self, child)))
        g_ptr_array_add (files, child);
      else if (S_ISDIR (child->mode))
        list_left_out (self, child, files);
    }
}

/**
 * inf_trust_list_left_out:
 * @dir: a folder of software
 *
 * Returns: (transfer none) (element-type InfFile): the outermost files in @dir, at any depth, that
 *   are not software. The array is valid until more software is selected
 */
const GPtrArray *
inf_trust_list_left_out (InfTrust *self, InfFile *dir)
{
  GPtrArray *files = g_hash_table_lookup (self->left_out, dir);

  if (files)
    return files;
  files = g_ptr_array_new ();
  list_left_out (self, dir, files);
  g_hash_table_insert (self->left_out, dir, files);
  return files;
}

/* Returns: (transfer container) (element-type InfFile): those of the home directory, the working
 *   directory and the inputs that are in /usr, as /usr/src/app is, and that no package has */
GPtrArray *
inf_trust_list_users_files_in_usr (InfTrust *self)
{
  g_autoptr (GList) inputs = g_hash_table_get_keys (self->places->inputs);
  GPtrArray *files = g_ptr_array_copy (self->places->user_dirs, NULL, NULL);

  for (const GList *input = inputs; input; input = input->next)
    if (input->data)
      g_ptr_array_add (files, input->data);
  for (guint i = files->len; i-- > 0;)
    {
      const InfFile *file = files->pdata[i];

      if (!g_str_has_prefix (file->path, "/usr/")
          || inf_package_db_find_owner (self->package_db, file->path))
        g_ptr_array_remove_index_fast (files, i);
    }
  return files;
}

/**
 * inf_trust_list_users_variables:
 * @env: (nullable): the `env` or `software_env` of @spec
 *
 * Returns: (transfer full) (nullable): those whose values don't come from a job's files
 */
char **
inf_trust_list_users_variables (const InfJobSpec *spec, char **env)
{
  env = g_strdupv (env);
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
      g_autoptr (GPtrArray) paths
          = inf_usual_folders_list (tool, INF_TOOL_USUAL_FOLDERS, env, self->places->home_path);

      for (guint i = 0; i < paths->len; i++)
        inf_trust_select (self, paths->pdata[i]);
    }
}

/* A program below the working directory is one of the job's files, unless it is installed there. */
static void
select_program (InfTrust *self, const InfJobSpec *spec, const char *program)
{
  g_autofree char *path = g_canonicalize_filename (program, inf_job_spec_get_working_dir (spec));
  InfFile *file = inf_file_tree_lookup (self->tree, NULL, path, NULL);

  if (!file || S_ISDIR (file->mode))
    return;
  if (!inf_file_is_inside (file, self->places->working_dir)
      || inf_trust_find_installation (self, file))
    inf_trust_select (self, path);
}

/* The arguments must outlive the result. */
InfTrust *
inf_trust_new (const InfJobSpec *spec, const InfJobFindings *findings,
               const InfPackageDb *package_db)
{
  InfTrust *self = g_new (InfTrust, 1);
  g_auto (GStrv) shell_env = inf_trust_list_users_variables (spec, spec->software_env);
  g_auto (GStrv) env = inf_trust_list_users_variables (spec, spec->env);

  self->spec = spec;
  self->package_db = package_db;
  self->names = inf_input_names_new (spec, findings, NULL);
  self->tree = inf_file_tree_new ();
  if (spec->gpus > 0)
    inf_file_tree_omit_driver (self->tree);
  self->places = inf_job_places_new (self->tree, spec, findings);
  inf_file_tree_resolve (self->tree, NULL, "/usr", NULL)->checks_modes = TRUE;
  self->own_ways = g_ptr_array_new ();
  inf_file_tree_resolve (self->tree, NULL, self->places->home_path, self->own_ways);
  inf_file_tree_resolve (self->tree, NULL, inf_job_spec_get_working_dir (spec), self->own_ways);
  self->selected = g_hash_table_new (NULL, NULL);
  self->approved = g_hash_table_new (NULL, NULL);
  self->left_out = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)g_ptr_array_unref);
  self->unapproved = g_hash_table_new (NULL, NULL);

  select_usual_folders (self, shell_env);
  select_usual_folders (self, spec->tool_env);
  select_usual_folders (self, env);
  select_variables (self, spec, shell_env);
  select_variables (self, spec, spec->tool_env);
  select_variables (self, spec, env);
  /* Further programs follow a ":" among the arguments, so they select nothing. */
  select_program (self, spec, spec->program);
  for (char **name = spec->with; name && *name; name++)
    if (g_path_is_absolute (*name))
      inf_trust_select (self, *name);
  for (char **path = findings->chosen_software; path && *path; path++)
    select_path (self, *path, TRUE);
  return self;
}

void
inf_trust_free (InfTrust *self)
{
  g_ptr_array_unref (self->own_ways);
  g_hash_table_unref (self->selected);
  g_hash_table_unref (self->approved);
  g_hash_table_unref (self->left_out);
  g_hash_table_unref (self->unapproved);
  inf_input_names_free (self->names);
  inf_job_places_free (self->places);
  inf_file_tree_free (self->tree);
  g_free (self);
}

/* Returns: (transfer none): the files that have been examined. A search shares them */
InfFileTree *
inf_trust_get_tree (InfTrust *self)
{
  return self->tree;
}

/* Returns: (transfer none): the paths that the job names */
const InfInputNames *
inf_trust_get_names (InfTrust *self)
{
  return self->names;
}

/* Returns: whether inf_trust_check() reads the `checksum` of the included @file */
gboolean
inf_trust_needs_checksum (const InfFile *file)
{
  return S_ISREG (file->mode) && file->part->kind == INF_SOFTWARE_PART_PACKAGE
         && (file->chooser != INF_CHOOSER_USER || is_login_file (file));
}

/* Returns: whether anyone who installs the same packages has @file. A generated file in /etc counts
 *   only with a checksum, because the administrator may have written it */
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
