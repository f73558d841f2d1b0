#include "grid/detect/inf-trust.h"

#include "grid/detect/inf-installation.h"
#include "grid/detect/inf-package-set.h"
#include "grid/detect/inf-place-set.h"
#include "grid/detect/inf-places.h"
#include "grid/detect/inf-source-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <elf.h>
#include <string.h>

/* Administrators export proxy passwords and license keys in these files. */
#define LOGIN_FILES "^/etc/(profile|bash|z(sh|log|profile)|t?csh|m?ksh|fish/|skel/|login|pam\\.)"
/* The variables that lead to the shell's conda, its environments and its module files. */
#define TOOL_VARIABLES "^(CONDA_|MAMBA_|MODULE|LMOD)\\w*="
/* The places whose software detection may read and run. */
#define READABLE_SOFTWARE (INF_PLACE_KINDS_SOFTWARE | INF_PLACE_KIND_TOOL)

struct _InfTrust
{
  const InfJobSpec *spec;
  const InfPackageDb *package_db;
  char **shell_env;
  InfInputNames *names;
  InfFileTree *tree;
  InfJobPlaces *places;
  InfPlaceSet *allowed;
  gboolean is_asking;
  GHashTable *lists[INF_TRUST_N_LISTS]; /* sets of paths */
  GHashTable *left_out;                 /* caches inf_trust_list_left_out() */
};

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

/* The files of the system that are outside /usr. */
static gboolean
is_system_setting (const InfTrust *self, const InfFile *file)
{
  if (file->target)
    return inf_file_is_below_path (file, "/etc/alternatives");
  if (inf_file_is_below_path (file, "/etc/profile.d"))
    return TRUE;
  /* Packages also list directories such as /home and /opt. */
  return S_ISREG (file->mode) && inf_package_db_find_owner (self->package_db, file->path);
}

/* Like inf_place_set_check(), and also passes system software. */
static InfVerdict
check (InfTrust *self, InfPlaceKind kinds, const InfFile *file, char **ret_cause)
{
  g_autofree char *cause = NULL;
  InfVerdict verdict = inf_place_set_check_usr (self->allowed, file->path, file->mode, &cause);

  if (file->is_secret)
    return INF_VERDICT_EXCLUDED;
  if (verdict == INF_VERDICT_SENT)
    return verdict;

  g_autofree char *cause_in_place = NULL;
  InfVerdict in_place
      = inf_place_set_check (self->allowed, kinds, file->path, file->mode, &cause_in_place);
  if (in_place < verdict)
    {
      verdict = in_place;
      inf_set_string (&cause, g_steal_pointer (&cause_in_place));
    }
  if (verdict == INF_VERDICT_OUTSIDE && is_system_setting (self, file))
    return INF_VERDICT_SENT;
  if (ret_cause)
    *ret_cause = g_steal_pointer (&cause);
  return verdict;
}

/* Returns: whether @file belongs to an environment. One in the job's folders becomes a place */
static gboolean
note_environment (InfTrust *self, InfFile *file)
{
  InfPrefix prefix;

  if (!inf_prefix_find (self->tree, file, &prefix) || is_above_home (self, prefix.top))
    return FALSE;
  inf_place_set_add_project_environment (self->allowed, prefix.top->path);
  return file != prefix.top || !inf_job_places_is_above_user_dir (self->places, file);
}

static InfPlace
classify_file (InfTrust *self, InfFile *file)
{
  gboolean is_input = inf_job_places_is_input (self->places, file);
  gboolean is_in_environment = note_environment (self, file);

  if (file->is_secret)
    return INF_PLACE_SECRET;
  if (!file->parent)
    return INF_PLACE_OTHER;
  if (!is_input && !is_in_working_dir (self, file))
    return check (self, READABLE_SOFTWARE, file, NULL) == INF_VERDICT_SENT ? INF_PLACE_SOFTWARE
                                                                           : INF_PLACE_OTHER;
  if (file == self->places->working_dir
      || inf_place_set_check (self->allowed, READABLE_SOFTWARE, file->path, file->mode, NULL)
             != INF_VERDICT_SENT)
    return INF_PLACE_JOB;
  if (is_in_environment)
    return INF_PLACE_JOB_ENVIRONMENT;
  return is_input ? INF_PLACE_JOB : INF_PLACE_SOFTWARE;
}

static gboolean
is_software (InfPlace place)
{
  return place == INF_PLACE_SOFTWARE || place == INF_PLACE_JOB_ENVIRONMENT;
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
      file = inf_file_tree_resolve (self->tree, NULL, existing, steps);
    }
  /* A venv's Python is a link to its base interpreter. */
  for (guint i = 0; i < steps->len; i++)
    note_environment (self, steps->pdata[i]);
  *ret_file = file;
  return classify_file (self, file);
}

InfPlace
inf_trust_classify (InfTrust *self, const char *path)
{
  InfFile *file;

  return classify_path (self, path, &file);
}

/* Returns: whether detection may read and run @path, which need not exist, as software */
gboolean
inf_trust_is_software (InfTrust *self, const char *path)
{
  return is_software (inf_trust_classify (self, path));
}

/* See inf_place_set_is_registered(). */
gboolean
inf_trust_is_registered (InfTrust *self, const InfFile *file)
{
  return inf_place_set_is_registered (self->allowed, file->path, file->mode);
}

static gboolean
is_login_file (const InfFile *file)
{
  return S_ISREG (file->mode) && g_str_has_prefix (file->path, "/etc/")
         && g_regex_match_simple (LOGIN_FILES, file->path, G_REGEX_RAW, 0);
}

/* The words of a file can reach the hosts, as the arguments of a recorded command.
 *
 * Returns: whether the job may get @path, so that a scan may read it */
gboolean
inf_trust_may_read (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);
  gboolean is_in_folders = place == INF_PLACE_JOB || place == INF_PLACE_SECRET;

  if (is_in_folders && self->spec->no_project && !inf_job_places_is_input (self->places, file)
      && g_strcmp0 (path, self->spec->program) != 0)
    return FALSE;
  if (is_in_folders)
    return inf_place_set_has (self->allowed, INF_PLACE_KINDS_SENT, file->path);
  if (inf_file_is_below_path (file, "/etc")
      && !inf_place_set_has (self->allowed, READABLE_SOFTWARE, file->path))
    return is_software (place) && inf_system_file_is_shareable (file) && !is_login_file (file);
  return is_software (place);
}

/* Like inf_trust_may_read(), for the files of uv and pixi, which a job gets without being named. */
gboolean
inf_trust_may_read_manifest (InfTrust *self, const char *path)
{
  InfFile *file;

  if (classify_path (self, path, &file) != INF_PLACE_JOB)
    return inf_trust_may_read (self, path);
  return inf_place_set_has (self->allowed, INF_PLACE_KINDS_SENT, file->path);
}

/* Returns: (transfer none) (nullable): the environment of @file, or PREFIX for PREFIX/bin and its
 * programs */
InfFile *
inf_trust_find_installation (InfTrust *self, InfFile *file)
{
  InfFile *dir = S_ISDIR (file->mode) ? file : file->parent;
  InfPrefix prefix;

  if (inf_prefix_find (self->tree, file, &prefix))
    return prefix.top;
  if (!dir->parent || !g_str_equal (dir->name, "bin"))
    return NULL;
  InfFile *top = dir->parent;
  gboolean is_dot_local = top->parent == self->places->home && g_str_equal (top->name, ".local");
  return is_above_home (self, top) || is_dot_local ? NULL : top;
}

/* Lets detection read and run the shell's conda or module files at @path, so that one question can
 * cover all that they select. This approves nothing. @path must not come from the content of a
 * job's file, or from a tool's reply. */
void
inf_trust_add_tool (InfTrust *self, const char *path)
{
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, NULL);
  InfPrefix prefix;

  if (!file || !file->parent || file->is_secret || file == self->places->working_dir)
    return;
  gboolean is_in_environment = inf_prefix_find (self->tree, file, &prefix);
  InfFile *others
      = is_in_environment ? inf_file_tree_get_child (self->tree, prefix.top, "envs") : NULL;
  g_autofree char *top = inf_installation_find (file->path, self->places->home_path, NULL);

  inf_place_set_add_tool (self->allowed, top ?: file->path);
  /* A conda also has its other environments. */
  if (others)
    inf_place_set_add_tool (self->allowed, others->path);
  g_hash_table_remove_all (self->left_out);
}

/* Returns: whether @program is the shell's or the system's own conda */
gboolean
inf_trust_is_users_tool (InfTrust *self, const char *program)
{
  g_autofree char *real = inf_path_resolve (program);

  return inf_trust_classify (self, program) == INF_PLACE_SOFTWARE
         && (inf_path_is_within (real, "/usr")
             || inf_place_set_has (self->allowed, INF_PLACE_KIND_TOOL, real));
}

/* The working directory need not be an input. Its compiled code is sent anyway. */
static gboolean
may_send_job_file (InfTrust *self, const InfFile *file)
{
  if (inf_job_places_is_input (self->places, file))
    return TRUE;

  g_autofree char *magic = inf_source_read (file->path, strlen (ELFMAG));
  return g_strcmp0 (magic, ELFMAG) == 0
         && inf_place_set_has (self->allowed, INF_PLACE_KIND_DATA, file->path);
}

/* Returns: (transfer full): the piece of software that @file belongs to, so that one question
 *   covers all of it */
static char *
find_piece (InfTrust *self, InfFile *file)
{
  char *installation = inf_installation_find (file->path, self->places->home_path, self->shell_env);
  InfFile *own_tree = inf_job_places_find_own_tree (self->places, file);
  InfPrefix prefix;

  /* A yes for an environment would not cover a program beside it. */
  if (own_tree && !inf_prefix_recognize (self->tree, own_tree, &prefix)
      && !(installation && inf_path_is_within (own_tree->path, installation)))
    inf_set_string (&installation, g_strdup (own_tree->path));
  /* A yes for a piece that is approved already would not add this file. */
  if (installation && !inf_place_set_has (self->allowed, INF_PLACE_KINDS_SOFTWARE, installation))
    return installation;
  g_free (installation);
  return g_strdup (file->path);
}

/* The ignore files above an installation are not meant for it. */
static gboolean
is_ignored (InfTrust *self, const char *piece)
{
  g_autofree char *installation
      = inf_installation_find (piece, self->places->home_path, self->shell_env);

  return !installation && inf_project_folder_ignores (self->places->home_path, piece);
}

/* Notes the question that @file needs, because the places that count have the @verdict for it. */
static void
ask (InfTrust *self, InfFile *file, InfVerdict verdict, const char *cause)
{
  gboolean is_never_sent = is_above_home (self, file) || file == self->places->working_dir
                           || inf_file_is_virtual (file) || inf_file_is_below_path (file, "/etc");

  if (!self->is_asking || is_never_sent || file->is_secret)
    return;
  if (verdict == INF_VERDICT_PRIVATE || verdict == INF_VERDICT_DECLINED)
    {
      g_hash_table_add (self->lists[INF_TRUST_PRIVATE], g_strdup (cause));
      return;
    }

  g_autofree char *piece = find_piece (self, file);
  if (verdict == INF_VERDICT_IGNORED || is_ignored (self, piece))
    g_hash_table_add (self->lists[INF_TRUST_IGNORED], g_steal_pointer (&piece));
  else
    g_hash_table_add (self->lists[INF_TRUST_UNAPPROVED], g_steal_pointer (&piece));
}

/**
 * inf_trust_admit:
 * @path: software that the job would use
 *
 * Notes the question that it needs, if any. This only limits what detection reads.
 *
 * Returns: whether a search may go on with @path
 */
gboolean
inf_trust_admit (InfTrust *self, const char *path)
{
  g_autofree char *cause = NULL;
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    return FALSE;
  if (is_software (place))
    return TRUE;
  if (place == INF_PLACE_SECRET)
    return inf_job_places_is_input (self->places, file);

  InfVerdict verdict = check (self, READABLE_SOFTWARE, file, &cause);
  if (place == INF_PLACE_JOB && verdict == INF_VERDICT_OUTSIDE && may_send_job_file (self, file))
    {
      if (self->is_asking && check (self, INF_PLACE_KIND_DATA, file, NULL) == INF_VERDICT_HIDDEN)
        g_hash_table_add (self->lists[INF_TRUST_HIDDEN_INPUTS], g_strdup (file->path));
      return TRUE;
    }
  if (verdict == INF_VERDICT_SENT)
    return TRUE;
  ask (self, file, verdict, cause);
  return FALSE;
}

/* Like inf_trust_admit(), for all of a venv or conda environment. A part is not enough. */
gboolean
inf_trust_admit_environment (InfTrust *self, const InfPrefix *prefix)
{
  InfFile *top = prefix->top;

  note_environment (self, top);
  if (check (self, READABLE_SOFTWARE, top, NULL) == INF_VERDICT_SENT)
    return TRUE;
  if (self->is_asking && !top->is_secret && !is_above_home (self, top))
    g_hash_table_add (self->lists[INF_TRUST_UNAPPROVED], g_strdup (top->path));
  return FALSE;
}

/* Like inf_trust_admit(), for a program or a --with. inf_file_choice_make() checks those in the
 * job's folders. */
gboolean
inf_trust_admit_named (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (place == INF_PLACE_JOB || inf_place_set_has (self->allowed, INF_PLACE_KINDS_SENT, file->path))
    return TRUE;
  return inf_trust_admit (self, path);
}

/* Like inf_trust_admit(), for a file that an interpreter would read at its start. */
gboolean
inf_trust_admit_startup_file (InfTrust *self, const char *path)
{
  InfFile *file;
  InfPlace place = classify_path (self, path, &file);

  if (is_software (place))
    return TRUE;
  if (self->is_asking && S_ISREG (file->mode) && !file->is_secret)
    g_hash_table_add (self->lists[INF_TRUST_PRIVATE], g_strdup (file->path));
  return FALSE;
}

/* Returns: whether a folder of software is sent without @file. Notes the question if it is private
 */
gboolean
inf_trust_leaves_out (InfTrust *self, InfFile *file)
{
  g_autofree char *cause = NULL;
  InfVerdict verdict = check (self, INF_PLACE_KINDS_SENT | INF_PLACE_KIND_TOOL, file, &cause);

  if (verdict == INF_VERDICT_PRIVATE || verdict == INF_VERDICT_DECLINED)
    ask (self, file, verdict, cause);
  else if (verdict == INF_VERDICT_OUTSIDE)
    ask (self, file->parent, verdict, NULL);
  return verdict != INF_VERDICT_SENT;
}

static gboolean
is_in_any (GHashTable *paths, const char *path)
{
  g_autofree char *part = g_strdup (path);

  for (; *part; *strrchr (part, '/') = '\0')
    if (g_hash_table_contains (paths, part))
      return TRUE;
  return FALSE;
}

/* Returns: whether the regular @file, which a search has included, may leave this machine. If not,
 *   notes the question that it needs */
gboolean
inf_trust_admit_included (InfTrust *self, InfFile *file)
{
  g_autofree char *cause = NULL;

  /* Only the system's generated files get here from there. */
  if (file->part->kind == INF_SOFTWARE_PART_PACKAGE || inf_file_is_below_path (file, "/etc"))
    return TRUE;

  InfVerdict verdict = check (self, INF_PLACE_KINDS_SENT, file, &cause);
  gboolean is_asked
      = verdict == INF_VERDICT_OUTSIDE && is_in_any (self->lists[INF_TRUST_UNAPPROVED], file->path);
  if (verdict != INF_VERDICT_SENT && file->chooser == INF_CHOOSER_USER && !is_asked)
    ask (self, file, verdict, cause);
  return verdict == INF_VERDICT_SENT;
}

/* The reports of hosts lead to no question, so switch this off while a search follows them. */
void
inf_trust_set_asking (InfTrust *self, gboolean is_asking)
{
  self->is_asking = is_asking;
}

static gboolean
is_covered (InfTrust *self, const char *path)
{
  InfPlaceFilter *filter = inf_place_set_get_filter (self->allowed);
  const InfFile *file = inf_file_tree_lookup (self->tree, NULL, path, NULL);
  g_autofree char *top = g_strdup (path);

  for (*strrchr (top, '/') = '\0'; *top; *strrchr (top, '/') = '\0')
    if (g_hash_table_contains (self->lists[INF_TRUST_UNAPPROVED], top)
        && inf_place_filter_check (filter, top, INF_PLACE_KIND_SOFTWARE, path, file->mode, NULL)
               <= INF_VERDICT_DECLINED)
      return TRUE;
  /* The base interpreter of the project's venv may have become a place since it was noted. */
  return inf_place_set_has (self->allowed, INF_PLACE_KINDS_SOFTWARE, path);
}

/* Returns: (transfer full): the sorted paths of one kind that the search has noted so far. Of the
 *   unapproved software, only the outermost */
char **
inf_trust_list (InfTrust *self, InfTrustList kind)
{
  g_autoptr (GList) keys = g_hash_table_get_keys (self->lists[kind]);
  GPtrArray *paths = g_ptr_array_new_null_terminated (1, NULL, TRUE);

  for (const GList *each = keys; each; each = each->next)
    if (kind != INF_TRUST_UNAPPROVED || !is_covered (self, each->data))
      g_ptr_array_add (paths, g_strdup (each->data));
  g_ptr_array_sort (paths, inf_compare_strings);
  return (char **)g_ptr_array_free (paths, FALSE);
}

/* Returns: whether the job cannot start with this search's result */
gboolean
inf_trust_awaits_answer (InfTrust *self)
{
  g_auto (GStrv) unapproved = inf_trust_list (self, INF_TRUST_UNAPPROVED);
  g_auto (GStrv) private_files = inf_trust_list (self, INF_TRUST_PRIVATE);
  const InfPlaceFilter *filter = inf_place_set_get_filter (self->allowed);

  for (char **path = private_files; *path; path++)
    if (inf_place_filter_get_answer (filter, *path) != INF_VERDICT_DECLINED)
      return TRUE;
  return unapproved[0] != NULL;
}

static void
list_left_out (InfTrust *self, InfFile *dir, GPtrArray *files)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);

  for (guint i = 0; i < children->len; i++)
    {
      InfFile *child = children->pdata[i];
      gboolean is_input = g_hash_table_contains (self->places->inputs, child);

      if (is_input ? !is_software (classify_file (self, child))
                   : check (self, READABLE_SOFTWARE, child, NULL) != INF_VERDICT_SENT)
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
 *   are not software. The array is valid until a tool is added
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

/* The shell's conda is in one of its variables, or in its PATH. */
static void
add_tools (InfTrust *self)
{
  static const char *const programs[] = { "conda", "mamba", "micromamba" };

  for (char **entry = self->shell_env; *entry; entry++)
    {
      gboolean is_path = g_str_has_prefix (*entry, "PATH=");

      if (!is_path && !g_regex_match_simple (TOOL_VARIABLES, *entry, G_REGEX_RAW, 0))
        continue;
      g_auto (GStrv) items = g_strsplit (strchr (*entry, '=') + 1, ":", -1);
      for (char **item = items; *item; item++)
        {
          if (!g_path_is_absolute (*item))
            continue;
          if (!is_path)
            inf_trust_add_tool (self, *item);
          for (guint i = 0; is_path && i < G_N_ELEMENTS (programs); i++)
            {
              g_autofree char *program = g_build_filename (*item, programs[i], NULL);

              inf_trust_add_tool (self, program);
            }
        }
    }
}

/* The arguments must outlive the result. */
InfTrust *
inf_trust_new (const InfJobSpec *spec, const InfJobFindings *findings,
               const InfPackageDb *package_db)
{
  InfTrust *self = g_new (InfTrust, 1);

  self->spec = spec;
  self->package_db = package_db;
  self->shell_env = inf_job_spec_dup_shell_env (spec);
  self->names = inf_input_names_new (spec, findings, NULL);
  self->tree = inf_file_tree_new ();
  if (spec->gpus > 0)
    inf_file_tree_omit_driver (self->tree);
  self->places = inf_job_places_new (self->tree, spec, findings);
  self->allowed = inf_place_set_new (spec, findings, self->names);
  self->is_asking = TRUE;
  for (guint i = 0; i < INF_TRUST_N_LISTS; i++)
    self->lists[i] = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->left_out = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)g_ptr_array_unref);
  add_tools (self);
  return self;
}

void
inf_trust_free (InfTrust *self)
{
  for (guint i = 0; i < INF_TRUST_N_LISTS; i++)
    g_hash_table_unref (self->lists[i]);
  g_hash_table_unref (self->left_out);
  inf_place_set_free (self->allowed);
  inf_input_names_free (self->names);
  inf_job_places_free (self->places);
  inf_file_tree_free (self->tree);
  g_strfreev (self->shell_env);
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
