#include "libinfinity/spec/inf-work-tree.h"

#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"

/* Reads the files of gitrepository-layout(5), because running git would run the commands in a
 * repository's configuration. These functions block. */

#define COMMIT "([0-9a-f]{40,64})"
/* The name has no ".." and no backslash, because it becomes part of a path and of a pattern. */
#define SYMBOLIC_REF "^ref: (?!.*\\.\\.)(refs/[^\\\\\r\n]+)"

/* Returns: (transfer full) (nullable): the top of the Git work tree that contains @dir */
char *
inf_work_tree_find (const char *dir)
{
  g_autofree char *marker = g_build_filename (dir, ".git", NULL);
  g_autofree char *parent = g_path_get_dirname (dir);

  if (inf_project_folder_is_general (dir))
    return NULL;
  return g_file_test (marker, G_FILE_TEST_EXISTS) ? g_strdup (dir) : inf_work_tree_find (parent);
}

/* Returns: (transfer full) (nullable): the first group of @pattern in the file @name of @dir */
static char *
read_match (const char *dir, const char *name, const char *pattern)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  g_autofree char *text = inf_script_text_read (path);
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  if (!text || !regex || !g_regex_match (regex, text, 0, &match))
    return NULL;
  return g_match_info_fetch (match, 1);
}

/* In a linked work tree, .git names a folder that has only HEAD, and "commondir" the rest. */
static char *
dup_git_dir (const char *top)
{
  g_autofree char *linked = read_match (top, ".git", "^gitdir: ([^\r\n]+)");

  return g_canonicalize_filename (linked ?: ".git", top);
}

static char *
dup_common_dir (const char *git_dir)
{
  g_autofree char *common = read_match (git_dir, "commondir", "([^\r\n]+)");

  return g_canonicalize_filename (common ?: ".", git_dir);
}

/* @top: from inf_work_tree_find() */
char *
inf_work_tree_dup_objects_dir (const char *top)
{
  g_autofree char *git_dir = dup_git_dir (top);
  g_autofree char *common_dir = dup_common_dir (git_dir);

  return g_build_filename (common_dir, "objects", NULL);
}

/**
 * inf_work_tree_read_head:
 * @ret_branch: (out) (optional): such as "refs/heads/main"; unchanged if HEAD is detached
 *
 * Returns: (transfer full) (nullable): the commit that is checked out in the work tree of @dir
 */
char *
inf_work_tree_read_head (const char *dir, char **ret_branch)
{
  g_autofree char *top = inf_work_tree_find (dir);

  if (!top)
    return NULL;

  g_autofree char *git_dir = dup_git_dir (top);
  g_autofree char *common_dir = dup_common_dir (git_dir);
  g_autofree char *ref = read_match (git_dir, "HEAD", SYMBOLIC_REF);
  if (!ref)
    return read_match (git_dir, "HEAD", "^" COMMIT "$");
  if (ret_branch && g_utf8_validate (ref, -1, NULL))
    *ret_branch = g_strdup (ref);

  char *commit = read_match (common_dir, ref, "^" COMMIT "$");
  if (commit)
    return commit;
  g_autofree char *packed_line = g_strdup_printf ("^" COMMIT " \\Q%s\\E$", ref);
  return read_match (common_dir, "packed-refs", packed_line);
}
