#include "grid/detect/inf-place-filter.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-text-file.h"
#include "grid/detect/inf-installation.h"
#include "grid/detect/inf-main-script.h"
#include "libinfinity/spec/inf-ignore-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_IGNORE_FILE_BYTES (1024 * 1024)

/* A folder, by one of its paths. */
typedef struct _Folder Folder;
struct _Folder
{
  char *path;     /* "" for "/" */
  Folder *parent; /* NULL for "/" */
  Folder *real;   /* the same folder, by its path without symbolic links */
  mode_t mode;
  InfIgnoreFile *ignore_file;
  GError *error; /* from reading that */
  gboolean is_node_state;

  gboolean knows_installation; /* whether the next two are set */
  Folder *installation;        /* the top of the one that this folder belongs to, or NULL */
  InfInstallationKind kind;    /* of the installation whose top this folder is */

  GArray *ways; /* Way */
};

/* The verdict about a folder as a part of one place. */
typedef struct
{
  const Folder *top;
  InfPlaceKind kind;
  InfVerdict verdict;
  const Folder *cause; /* the outermost folder with that verdict */
  gboolean ignores_modes;
} Way;

struct _InfPlaceFilter
{
  const InfJobSpec *spec;
  char *home;
  gboolean has_private_script; /* the user's umask has made even that owner-only */
  gboolean sends_history;
  GHashTable *folders;      /* path → Folder */
  GHashTable *answers;      /* a real path → InfVerdict */
  GHashTable *credentials;  /* the real paths of their stores */
  GPtrArray *usual_folders; /* NULL until software is checked */
};

static void
folder_free (gpointer data)
{
  Folder *folder = data;

  g_free (folder->path);
  inf_ignore_file_free (folder->ignore_file);
  g_clear_error (&folder->error);
  g_array_unref (folder->ways);
  g_free (folder);
}

static void
add_answers (InfPlaceFilter *self, char **paths, InfVerdict verdict)
{
  for (; paths && *paths; paths++)
    g_hash_table_insert (self->answers, g_strdup (*paths), GUINT_TO_POINTER (verdict));
}

/* @spec must outlive the result. */
InfPlaceFilter *
inf_place_filter_new (const InfJobSpec *spec, const InfJobFindings *findings)
{
  InfPlaceFilter *self = g_new0 (InfPlaceFilter, 1);

  self->spec = spec;
  self->home = inf_path_resolve (spec->home_dir ?: g_get_home_dir ());
  self->has_private_script = inf_script_shows_strict_umask (spec, findings);
  self->sends_history = inf_project_folder_sends_history (spec);
  self->folders = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, folder_free);
  self->answers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->credentials = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  add_answers (self, findings->seen_outputs, INF_VERDICT_SENT);
  add_answers (self, findings->sent_private, INF_VERDICT_SENT);
  add_answers (self, findings->left_out, INF_VERDICT_DECLINED);
  for (const char *const *name = inf_tools_get (INF_TOOL_CREDENTIALS); *name; name++)
    {
      g_autofree char *store = g_build_filename (self->home, *name, NULL);

      g_hash_table_add (self->credentials, inf_path_resolve (store));
    }
  return self;
}

void
inf_place_filter_free (InfPlaceFilter *self)
{
  g_free (self->home);
  g_hash_table_unref (self->folders);
  g_hash_table_unref (self->answers);
  g_hash_table_unref (self->credentials);
  g_clear_pointer (&self->usual_folders, g_ptr_array_unref);
  g_free (self);
}

static void
read_ignore_file (Folder *folder)
{
  g_autofree char *path = g_strconcat (folder->path, "/" INF_IGNORE_FILE_NAME, NULL);
  g_autoptr (GError) local = NULL;
  g_autofree char *data = NULL;
  g_autofree char *text = NULL;
  const char *problem = NULL;
  gsize size_bytes;
  struct stat info;

  if (lstat (path, &info) != 0)
    return;
  /* In a shared directory such as /tmp, any user could have created it. */
  if ((folder->mode & S_ISVTX) && info.st_uid != geteuid ())
    return;
  if (stat (path, &info) != 0)
    problem = g_strerror (errno);
  else if (!S_ISREG (info.st_mode) || info.st_size > MAX_IGNORE_FILE_BYTES)
    problem = "not a regular file of at most 1 MiB";
  else if (g_file_get_contents (path, &data, &size_bytes, &local))
    text = inf_text_file_decode (data, size_bytes, &local);
  if (text && inf_ignore_file_check (text, folder->path, &local))
    folder->ignore_file = inf_ignore_file_parse (text);
  if (local)
    problem = local->message;
  if (problem)
    inf_error_set (&folder->error, INF_ERROR_FAILED, "cannot read '%s': %s", path, problem);
}

static Folder *get_folder (InfPlaceFilter *self, const char *path);

static Folder *
get_parent (InfPlaceFilter *self, const char *path)
{
  g_autofree char *parent = g_strndup (path, (gsize)(strrchr (path, '/') - path));

  return get_folder (self, parent);
}

static Folder *
get_folder (InfPlaceFilter *self, const char *path)
{
  if (g_str_equal (path, "/"))
    path = "";
  Folder *folder = g_hash_table_lookup (self->folders, path);
  if (folder)
    return folder;

  struct stat info = { .st_mode = S_IFDIR | 0755 };
  folder = g_new0 (Folder, 1);
  folder->path = g_strdup (path);
  folder->parent = *path ? get_parent (self, path) : NULL;
  folder->real = folder;
  folder->ways = g_array_new (FALSE, FALSE, sizeof (Way));
  g_hash_table_insert (self->folders, folder->path, folder);
  lstat (path, &info);
  folder->mode = info.st_mode;
  if (S_ISLNK (info.st_mode) || (folder->parent && folder->parent->real != folder->parent))
    {
      g_autofree char *real = inf_path_resolve (path);

      folder->real = get_folder (self, real);
      folder->mode = folder->real->mode;
    }
  folder->is_node_state = *path && inf_dir_is_node_state (folder->real->path);
  read_ignore_file (folder);
  return folder;
}

/* Returns: (nullable): the error of an ignore file that applies in @folder */
static const GError *
find_error (const Folder *folder)
{
  g_assert (folder);
  for (const Folder *each = folder; each; each = each->parent)
    if (each->error)
      return each->error;
  return folder->real == folder ? NULL : find_error (folder->real);
}

/**
 * inf_place_filter_read_folder:
 * @error: #INF_ERROR_FAILED
 *
 * Reads the ignore files of @dir and its parents. If one cannot be read, the filter passes nothing
 * in @dir, because sending everything could disclose files.
 */
gboolean
inf_place_filter_read_folder (InfPlaceFilter *self, const char *dir, GError **error)
{
  const GError *found = find_error (get_folder (self, dir));

  if (found)
    g_propagate_error (error, g_error_copy (found));
  return found == NULL;
}

/* Returns: (nullable): the top of the installation that @folder is or belongs to */
static Folder *
find_installation (InfPlaceFilter *self, Folder *folder)
{
  if (folder->knows_installation || !folder->parent)
    return folder->installation;
  folder->knows_installation = TRUE;

  Folder *top = find_installation (self, folder->parent);
  if (top
      && inf_installation_has_entry (top->kind, top->path,
                                     inf_path_get_below (folder->path, top->path)))
    {
      folder->installation = top;
      return top;
    }
  if (!self->usual_folders)
    {
      g_auto (GStrv) env = inf_job_spec_dup_shell_env (self->spec);

      self->usual_folders = inf_installation_list_usual_folders (self->home, env);
    }
  folder->kind = inf_installation_recognize (folder->path, self->home, self->usual_folders);
  if (folder->kind != INF_INSTALLATION_NONE)
    folder->installation = folder;
  return folder->installation;
}

/* One entry of a folder, while it is checked. */
typedef struct
{
  Folder *folder;
  const Way *way; /* to @folder */
  const char *path;
  const char *name;
  const char *real; /* @path without links in its folders */
  mode_t mode;
  gboolean is_directory;      /* also if it is a link to one */
  const Folder *installation; /* whose software it is, or NULL */
} Entry;

/* @last: (nullable): the outermost folder whose ignore file counts */
static InfIgnoreMatch
match_ignore_files (const Folder *folder, const Folder *last, const char *path,
                    gboolean is_directory)
{
  for (; folder; folder = folder->parent)
    {
      InfIgnoreMatch match = INF_IGNORE_NO_MATCH;

      if (folder->error)
        return INF_IGNORE_EXCLUDED;
      if (folder->ignore_file)
        match = inf_ignore_file_match (folder->ignore_file, path + strlen (folder->path) + 1,
                                       is_directory);
      if (match != INF_IGNORE_NO_MATCH || folder == last)
        return match;
    }
  return INF_IGNORE_NO_MATCH;
}

/* A project's patterns, such as "*.csv", are not meant for an environment in it. */
static InfIgnoreMatch
match_entry (const Entry *entry)
{
  const Folder *folder = entry->folder;
  InfIgnoreMatch match
      = match_ignore_files (folder, entry->installation, entry->path, entry->is_directory);

  if (match == INF_IGNORE_NO_MATCH && folder->real != folder)
    return match_ignore_files (folder->real, NULL, entry->real, entry->is_directory);
  return match;
}

/* Only hidden folders have such files, and most paths can skip the patterns. */
static gboolean
is_tool_secret (const char *path)
{
  return strstr (path, "/.") && inf_tools_match (INF_TOOL_SECRETS, path);
}

/* An ignore file cannot include these again, because it may come from an untrusted project. */
static gboolean
is_excluded (InfPlaceFilter *self, const Entry *entry)
{
  if (inf_file_name_is_never_sent (entry->name)
      || g_hash_table_contains (self->credentials, entry->real))
    return TRUE;
  if (is_tool_secret (entry->path) || is_tool_secret (entry->real))
    return TRUE;
  if (entry->is_directory)
    return get_folder (self, entry->path)->is_node_state;
  return entry->folder->is_node_state || inf_file_is_login_token (entry->real);
}

/* A venv is sent as software. */
static gboolean
is_excluded_data (const Entry *entry)
{
  g_autofree char *marker
      = entry->is_directory ? g_build_filename (entry->path, "pyvenv.cfg", NULL) : NULL;
  struct stat info;

  if (inf_tools_match (INF_TOOL_CACHES, entry->name))
    return TRUE;
  return marker && lstat (marker, &info) == 0 && S_ISREG (info.st_mode);
}

/* Sets the installation of @entry.
 * Returns: whether it is in the folder of an installation, but no part of that */
static gboolean
is_excluded_software (InfPlaceFilter *self, Entry *entry)
{
  const Folder *top = find_installation (self, entry->folder);

  if (inf_tools_match (INF_TOOL_CREDENTIALS, entry->name))
    return TRUE;
  if (!top)
    return FALSE;

  const char *below = inf_path_get_below (entry->path, top->path);
  if (!inf_installation_has_entry (top->kind, top->path, below))
    {
      /* A program in /opt reads its data from anywhere in its tree. */
      gboolean is_only_software = entry->way->kind == INF_PLACE_KIND_INSTALLATION
                                  && !inf_path_is_within (top->path, "/opt");

      return top->kind != INF_INSTALLATION_PREFIX || is_only_software;
    }
  /* The settings of a prefix are the user's own files. */
  gboolean is_setting = top->kind == INF_INSTALLATION_PREFIX
                        && (inf_path_is_within (below, "etc") || inf_path_is_within (below, "ssl"));
  if (!is_setting)
    entry->installation = top;
  return FALSE;
}

/* Returns: whether a tool needs the hidden @name, and all that is in it, whatever their modes */
static gboolean
is_metadata_name (const char *name)
{
  return *name == '.' && inf_file_name_is_metadata (name);
}

/* Returns: whether the job is a workflow whose tool needs @entry to resume, or a file in it */
static gboolean
is_record (const InfPlaceFilter *self, const Entry *entry)
{
  if (!self->spec->is_workflow || entry->way->kind != INF_PLACE_KIND_DATA)
    return FALSE;

  g_autofree char *job_path = inf_job_spec_to_job_path (self->spec, entry->path);
  return inf_workflow_file_classify (job_path)
         == (entry->is_directory ? INF_WORKFLOW_FILE_GENERATED : INF_WORKFLOW_FILE_RECORD);
}

static gboolean
is_hidden (const InfPlaceFilter *self, const Entry *entry)
{
  /* Without these, Git would report changes in a clean tree. */
  static const char *const git_names[] = { ".gitignore", ".gitattributes", NULL };

  if (*entry->name != '.' || entry->installation || entry->way->kind == INF_PLACE_KIND_TOOL)
    return FALSE;
  if (inf_tools_match (INF_TOOL_NEEDED, entry->name))
    return FALSE;
  return !(self->sends_history && g_strv_contains (git_names, entry->name));
}

/* Returns: the user's answer about the private @real, or about the nearest folder that has it */
InfVerdict
inf_place_filter_get_answer (const InfPlaceFilter *self, const char *real)
{
  g_autofree char *path = g_strdup (real);
  gpointer verdict;

  for (; *path; *strrchr (path, '/') = '\0')
    if (g_hash_table_lookup_extended (self->answers, path, NULL, &verdict))
      return GPOINTER_TO_UINT (verdict);
  return INF_VERDICT_PRIVATE;
}

/* A yes for a folder's owner-only files is none for a "secrets.yaml" among them. */
static InfVerdict
get_own_answer (const InfPlaceFilter *self, const char *real)
{
  InfVerdict verdict = inf_place_filter_get_answer (self, real);

  if (verdict == INF_VERDICT_SENT && !g_hash_table_contains (self->answers, real))
    return INF_VERDICT_PRIVATE;
  return verdict;
}

/* The answer holds even if @entry is not private. In an installation, an answer about a
 * folder is only about its private files. */
static gboolean
is_left_out (const InfPlaceFilter *self, const Entry *entry)
{
  gboolean is_installed = entry->installation || entry->way->kind == INF_PLACE_KIND_INSTALLATION;
  gpointer answer = g_hash_table_lookup (self->answers, entry->real);

  return GPOINTER_TO_UINT (answer) == INF_VERDICT_DECLINED
         && !(is_installed && S_ISDIR (entry->mode));
}

static InfVerdict
check_private (const InfPlaceFilter *self, const Entry *entry)
{
  gboolean is_installed = entry->installation || entry->way->kind == INF_PLACE_KIND_TOOL;

  /* The target of a link is checked by itself. */
  if (S_ISLNK (entry->mode))
    return INF_VERDICT_SENT;
  if (is_left_out (self, entry))
    return INF_VERDICT_DECLINED;
  if (!is_installed && inf_file_name_suggests_secret (entry->name))
    return get_own_answer (self, entry->real);
  if (S_ISREG (entry->mode) && inf_installation_script_sets_secret (entry->real))
    return get_own_answer (self, entry->real);
  if (entry->way->ignores_modes || !inf_file_mode_is_private (entry->mode)
      || inf_tools_match (INF_TOOL_MANIFESTS, entry->path))
    return INF_VERDICT_SENT;
  return inf_place_filter_get_answer (self, entry->real);
}

/* @way: to the folder of @path, which passes the filter */
static InfVerdict
check_entry (InfPlaceFilter *self, Folder *folder, const Way *way, const char *path, mode_t mode)
{
  const char *name = strrchr (path, '/') + 1;
  g_autofree char *real
      = folder->real == folder ? NULL : g_strconcat (folder->real->path, "/", name, NULL);
  Entry entry = { folder, way, path, name, real ?: path, mode };

  entry.is_directory = S_ISDIR (mode) || (S_ISLNK (mode) && g_file_test (path, G_FILE_TEST_IS_DIR));
  gboolean is_foreign = way->kind == INF_PLACE_KIND_DATA ? is_excluded_data (&entry)
                                                         : is_excluded_software (self, &entry);
  InfIgnoreMatch match = match_entry (&entry);
  if (match == INF_IGNORE_EXCLUDED)
    return INF_VERDICT_IGNORED;
  if (is_foreign || is_excluded (self, &entry))
    return INF_VERDICT_EXCLUDED;
  if (match == INF_IGNORE_INCLUDED || is_metadata_name (name))
    return INF_VERDICT_SENT;

  InfVerdict verdict = is_hidden (self, &entry) ? INF_VERDICT_HIDDEN : check_private (self, &entry);
  return verdict != INF_VERDICT_SENT && is_record (self, &entry) ? INF_VERDICT_SENT : verdict;
}

/* Software may be older or newer than the script, so its own folder shows the umask too. */
static gboolean
ignores_modes (const InfPlaceFilter *self, const Folder *top, InfPlaceKind kind)
{
  if (self->has_private_script)
    return TRUE;
  return kind != INF_PLACE_KIND_DATA && self->spec->has_strict_umask
         && inf_file_mode_is_private (top->mode);
}

/* @folder: @top, or one in it */
static Way
get_way (InfPlaceFilter *self, const Folder *top, InfPlaceKind kind, Folder *folder)
{
  Way way = { top, kind, INF_VERDICT_SENT, .ignores_modes = ignores_modes (self, top, kind) };

  if (folder == top)
    return way;
  for (guint i = 0; i < folder->ways->len; i++)
    {
      const Way *known = &g_array_index (folder->ways, Way, i);

      if (known->top == top && known->kind == kind)
        return *known;
    }
  way = get_way (self, top, kind, folder->parent);
  if (way.verdict == INF_VERDICT_SENT)
    {
      way.verdict = check_entry (self, folder->parent, &way, folder->path, folder->mode);
      way.cause = folder;
      way.ignores_modes |= is_metadata_name (strrchr (folder->path, '/') + 1);
    }
  g_array_append_val (folder->ways, way);
  return way;
}

/**
 * inf_place_filter_check:
 * @top: a place. It is sent whatever its own name and mode
 * @path: @top, or a path in it
 * @mode: that of @path, from lstat()
 * @ret_cause: (out) (optional): unless @path is sent, itself or the folder that keeps it back
 */
InfVerdict
inf_place_filter_check (InfPlaceFilter *self, const char *top, InfPlaceKind kind, const char *path,
                        mode_t mode, char **ret_cause)
{
  if (g_str_equal (path, top))
    return INF_VERDICT_SENT;

  Folder *folder = get_parent (self, path);
  const Way way = get_way (self, get_folder (self, top), kind, folder);
  gboolean is_reached = way.verdict == INF_VERDICT_SENT;
  InfVerdict verdict = is_reached ? check_entry (self, folder, &way, path, mode) : way.verdict;
  if (ret_cause && verdict != INF_VERDICT_SENT)
    *ret_cause = g_strdup (is_reached ? path : way.cause->path);
  return verdict;
}

/* Returns: whether @path exists, and the job gets it with the input @top */
gboolean
inf_place_filter_sends (InfPlaceFilter *self, const char *top, const char *path)
{
  struct stat info;

  if (!inf_path_is_within (path, top) || lstat (path, &info) != 0)
    return FALSE;
  return inf_place_filter_check (self, top, INF_PLACE_KIND_DATA, path, info.st_mode, NULL)
         == INF_VERDICT_SENT;
}

/* For a path that a pattern or a host has chosen, so that nobody has seen its name.
 *
 * Returns: %INF_VERDICT_SENT, unless @path itself is private and not approved */
InfVerdict
inf_place_filter_check_private (InfPlaceFilter *self, const char *path, mode_t mode)
{
  Folder *folder = get_parent (self, path);
  const char *name = strrchr (path, '/') + 1;
  g_autofree char *real = g_strconcat (folder->real->path, "/", name, NULL);
  const Way way = get_way (self, folder, INF_PLACE_KIND_DATA, folder);
  const Entry entry = { folder, &way, path, name, real, mode, S_ISDIR (mode) };

  if (is_excluded (self, &entry))
    return INF_VERDICT_EXCLUDED;
  if (match_entry (&entry) == INF_IGNORE_INCLUDED)
    return INF_VERDICT_SENT;
  return check_private (self, &entry);
}
