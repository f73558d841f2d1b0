#include "grid/submit/inputs/inf-git-stub.h"

#include "common/inf-dir.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-work-tree.h"

#include <string.h>

/* A stub is a generated .git that has only the names of the commit and its branch. Commands that
 * need more fail. A snapshot saves those names, and the files are added only while an attempt is
 * staged, so that they never count as the user's inputs. */

#define ADVICE "A job gets only the name of its commit. To send the history, add --input .git.\n"
#define SHA1_DIGITS 40

typedef struct
{
  char *folder; /* a job path */
  char *commit; /* NULL if it is unknown */
  char *branch; /* such as "refs/heads/main"; NULL if HEAD is detached */
  guint depth;  /* of @folder below the top of the work tree */
} Stub;

static const InfField stub_fields[] = {
  { "folder", INF_STRING (Stub, folder) },
  { "commit", INF_STRING (Stub, commit), .flags = INF_FIELD_NULLABLE },
  { "branch", INF_STRING (Stub, branch), .flags = INF_FIELD_NULLABLE },
  { "depth", INF_UINT32 (Stub, depth), .max = PATH_MAX / 2 },
};

const InfRecordType inf_git_stub_type = { "git stub", INF_FIELDS (Stub, stub_fields) };

static gboolean
has_path (const InfTree *files, const char *path)
{
  for (guint i = 0; i < files->len; i++)
    if (inf_path_is_within (inf_tree_get (files, i)->path, path))
      return TRUE;
  return FALSE;
}

/* @dir: the local path of the job's @folder */
static void
add_stub (InfJobSnapshot *snapshot, const char *folder, const char *dir)
{
  g_autofree char *top = inf_work_tree_find (dir);
  g_autofree char *path = g_build_filename (folder, ".git", NULL);

  if (!top || has_path (snapshot->files->files, path))
    return;
  Stub *stub = inf_record_new (&inf_git_stub_type);
  inf_set_string (&stub->folder, g_strdup (folder));
  stub->commit = inf_work_tree_read_head (dir, &stub->branch);
  for (const char *rest = dir + strlen (top); *rest; rest++)
    if (*rest == '/')
      stub->depth++;
  g_ptr_array_add (snapshot->git_stubs, stub);
}

/* Without a stub of its own, a submodule would report the project's commit. */
static void
add_nested_stub (InfJobSnapshot *snapshot, const char *project, const char *folder)
{
  g_autofree char *dir = g_build_filename (project, folder, NULL);

  if (*folder && !inf_job_path_is_outside (folder) && inf_dir_has_entry (dir, ".git"))
    add_stub (snapshot, folder, dir);
}

/* Saves the commits of the project, and of the repositories in it, in @snapshot. Blocks. */
void
inf_git_stubs_find (InfJobSnapshot *snapshot, const InfJobSpec *spec,
                    const InfJobFindings *findings)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  g_autoptr (GList) folders = g_hash_table_get_keys (snapshot->files->parent_times);
  const InfTree *files = snapshot->files->files;

  if (!inf_project_folder_gets_git_stub (spec, findings))
    return;
  add_stub (snapshot, "", project);
  for (GList *folder = folders; folder; folder = folder->next)
    add_nested_stub (snapshot, project, folder->data);
  for (guint i = 0; i < files->len; i++)
    if (inf_tree_get (files, i)->kind == INF_ENTRY_DIRECTORY)
      add_nested_stub (snapshot, project, inf_tree_get (files, i)->path);
}

static char *
format_config (const Stub *stub)
{
  gboolean is_sha256 = strlen (stub->commit) > SHA1_DIGITS;
  GString *config = g_string_new (NULL);

  g_string_append_printf (config, "[core]\nrepositoryformatversion = %d\n", is_sha256 ? 1 : 0);
  /* Otherwise `git rev-parse --show-toplevel` would name the project. */
  g_string_append (config, "worktree = ..");
  for (guint i = 0; i < stub->depth; i++)
    g_string_append (config, "/..");
  g_string_append_c (config, '\n');
  if (is_sha256)
    g_string_append (config, "[extensions]\nobjectformat = sha256\n");
  return g_string_free (config, FALSE);
}

/* Adds a job path and its content to @texts. A folder has no content. */
static void
add_text (GHashTable *texts, const Stub *stub, const char *name, char *text)
{
  g_hash_table_insert (texts, g_build_filename (stub->folder, ".git", name, NULL), text);
}

static void
add_texts (GHashTable *texts, const Stub *stub)
{
  /* Git stops at an invalid file called .git, but would search above an invalid folder. */
  if (!stub->commit)
    {
      add_text (texts, stub, NULL, g_strdup (ADVICE));
      return;
    }
  add_text (texts, stub, "objects", NULL);
  add_text (texts, stub, "refs", NULL);
  add_text (texts, stub, "config", format_config (stub));
  /* Without an index, `git diff` would report no changes. With an invalid one, it fails. */
  add_text (texts, stub, "index", g_strdup (ADVICE));
  /* Tools that ignore Git's errors warn about a shallow clone. */
  add_text (texts, stub, "shallow", g_strdup_printf ("%s\n", stub->commit));
  if (stub->branch)
    {
      add_text (texts, stub, "HEAD", g_strdup_printf ("ref: %s\n", stub->branch));
      add_text (texts, stub, "packed-refs",
                g_strdup_printf ("%s %s\n", stub->commit, stub->branch));
    }
  else
    add_text (texts, stub, "HEAD", g_strdup_printf ("%s\n", stub->commit));
}

static gboolean
has_git (const InfSoftware *software)
{
  const InfTree *entries = software->manifest->entries;

  for (guint i = 0; i < entries->len; i++)
    if (g_str_has_suffix (inf_tree_get (entries, i)->path, "/bin/git"))
      return TRUE;
  return FALSE;
}

static gboolean
store_text (InfStore *store, InfStorePins *pins, const char *text, InfObject *object,
            GError **error)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));

  if (!inf_store_add_bytes (store, bytes, &object->id, error))
    return FALSE;
  inf_store_pins_take (pins, &object->id);
  object->size_bytes = strlen (text);
  return TRUE;
}

/**
 * inf_git_stubs_add_files:
 * @snapshot: a decoded copy, which must not be saved afterward
 * @pins: keeps the files in the store
 * @error: an error from the store
 *
 * Adds the files of the stubs to @snapshot, if the job's software has Git. Blocks.
 */
gboolean
inf_git_stubs_add_files (InfJobSnapshot *snapshot, InfStore *store, InfStorePins *pins,
                         GError **error)
{
  g_autoptr (GHashTable) texts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (InfFileList) files = inf_file_list_new ();
  GHashTableIter iter;
  gpointer path, text;

  if (snapshot->git_stubs->len == 0)
    return TRUE;
  if (!inf_job_snapshot_load_software (snapshot, store, error))
    return FALSE;
  if (!snapshot->software || !has_git (snapshot->software))
    return TRUE;
  for (guint i = 0; i < snapshot->git_stubs->len; i++)
    add_texts (texts, snapshot->git_stubs->pdata[i]);
  if (snapshot->files->files->len + g_hash_table_size (texts) > INF_FILE_LIST_MAX_FILES)
    return TRUE;

  g_hash_table_iter_init (&iter, texts);
  while (g_hash_table_iter_next (&iter, &path, &text))
    {
      InfTreeEntry *file
          = inf_file_list_add (files, path, text ? INF_ENTRY_FILE : INF_ENTRY_DIRECTORY);

      file->mtime_unix_ns = snapshot->program_mtime_unix_ns;
      if (text && !store_text (store, pins, text, &file->object, error))
        return FALSE;
    }
  inf_job_snapshot_add_outputs (snapshot, files);
  return TRUE;
}
