#include "grid/submit/inputs/inf-git-objects.h"

#include "common/inf-tree.h"

#include <string.h>

#define GIT "git -c user.name=Ada -c user.email=ada@example.org -c init.defaultBranch=main "

/* The many names make Git store the older trees as deltas. The test reads the first commit. */
#define HISTORY                                                                                    \
  "mkdir src; for i in $(seq 200); do echo $i >src/file-$i.c; done; echo 0 >src/sim.py;"           \
  "git add .; git update-index --add --cacheinfo "                                                 \
  "160000,$(git hash-object src/sim.py),module; " GIT "commit -qm first; git tag first;"           \
  "for i in 1 2 3; do echo $i >src/sim.py; echo $i >src/new-$i; git add src; " GIT                 \
  "commit -qm later; done;"

typedef struct
{
  const char *name;
  const char *init_options;
  const char *last_command;
} Storage;

static char *
run (const char *dir, const char *script)
{
  const char *argv[] = { "/bin/sh", "-ec", script, NULL };
  const char *env[] = { "PATH=/usr/bin:/bin", "GIT_CONFIG_NOSYSTEM=1", NULL };
  char *output;
  int status;

  g_assert_true (g_spawn_sync (dir, (char **)argv, (char **)env, G_SPAWN_DEFAULT, NULL, NULL,
                               &output, NULL, &status, NULL));
  g_assert_cmpint (status, ==, 0);
  return g_strchomp (output);
}

static InfGitFileState
compare (InfGitObjects *objects, const char *path, const char *text)
{
  g_autoptr (GBytes) content = g_bytes_new (text, strlen (text));

  return inf_git_objects_compare (objects, path, content);
}

/* Changes each byte of a pack in turn. Reading it may fail, but must neither crash nor hang. */
static void
read_damaged (const char *dir, const char *objects_dir, const char *commit)
{
  g_autofree char *path
      = run (dir, "chmod u+w .git/objects/pack/*; ls \"$PWD\"/.git/objects/pack/*.pack");
  g_autofree char *pack = NULL;
  gsize size_bytes;
  guint n_failures = 0;

  g_assert_true (g_file_get_contents (path, &pack, &size_bytes, NULL));
  for (gsize i = 0; i < size_bytes; i += 7)
    {
      pack[i] = (char)~pack[i];
      g_assert_true (g_file_set_contents_full (path, pack, (gssize)size_bytes,
                                               G_FILE_SET_CONTENTS_NONE, 0600, NULL));
      pack[i] = (char)~pack[i];
      g_autoptr (InfGitObjects) objects = inf_git_objects_open (objects_dir, commit);
      n_failures += !objects || compare (objects, "src/sim.py", "0\n") != INF_GIT_FILE_SAME;
    }
  g_assert_cmpuint (n_failures, >, 0);
}

static void
test_compares_files (gconstpointer data)
{
  const Storage *storage = data;
  g_autofree char *git = g_find_program_in_path ("git");

  if (!git)
    {
      g_test_skip ("git is not installed");
      return;
    }
  g_autofree char *dir = g_dir_make_tmp ("git-objects-XXXXXX", NULL);
  g_autofree char *objects_dir = g_build_filename (dir, ".git", "objects", NULL);
  g_autofree char *script = g_strdup_printf (GIT "init -q %s; " HISTORY "%s; git rev-parse first",
                                             storage->init_options, storage->last_command);
  g_autofree char *commit = run (dir, script);
  g_autofree char *missing = g_strnfill (strlen (commit), '1');
  g_autoptr (InfGitObjects) objects = inf_git_objects_open (objects_dir, commit);

  g_assert_cmpint (compare (objects, "src/sim.py", "0\n"), ==, INF_GIT_FILE_SAME);
  g_assert_cmpint (compare (objects, "src/file-99.c", "99\n"), ==, INF_GIT_FILE_SAME);
  g_assert_cmpint (compare (objects, "src/sim.py", "3\n"), ==, INF_GIT_FILE_CHANGED);
  g_assert_cmpint (compare (objects, "src/new-1", "1\n"), ==, INF_GIT_FILE_UNTRACKED);
  g_assert_cmpint (compare (objects, "src/sim.py/x", ""), ==, INF_GIT_FILE_UNTRACKED);
  g_assert_cmpint (compare (objects, "module/x.py", ""), ==, INF_GIT_FILE_UNKNOWN);
  g_assert_null (inf_git_objects_open (objects_dir, missing));
  if (g_str_equal (storage->name, "packed"))
    read_damaged (dir, objects_dir, commit);
  g_assert_true (inf_tree_remove (dir, NULL));
}

/* No hash is verified, so a tree can contain itself. */
static void
test_work_is_bounded (void)
{
  g_autofree char *git = g_find_program_in_path ("git");

  if (!git)
    {
      g_test_skip ("git is not installed");
      return;
    }
  g_autofree char *dir = g_dir_make_tmp ("git-objects-XXXXXX", NULL);
  g_autofree char *objects_dir = g_build_filename (dir, ".git", "objects", NULL);
  g_autofree char *commit
      = run (dir, GIT "init -q; cd .git/objects; store='git hash-object --literally -w --stdin';"
                      "printf '40000 d\\000%020d' 0 | $store -t tree >/dev/null;"
                      "name=$(printf '30%.0s' $(seq 19)); mv [0-9a-f][0-9a-f]/* tree;"
                      " mkdir -p 30; mv tree 30/$name;"
                      "echo tree 30$name | $store -t commit");
  g_autoptr (InfGitObjects) objects = inf_git_objects_open (objects_dir, commit);
  g_autoptr (GString) path = g_string_new ("x");
  guint n_answers = 0;

  for (guint i = 0; i < 1000; i++)
    g_string_prepend (path, "d/");
  while (n_answers < 5000 && compare (objects, path->str, "") == INF_GIT_FILE_UNTRACKED)
    n_answers++;
  g_assert_cmpuint (n_answers, >, 0);
  g_assert_cmpint (compare (objects, path->str, ""), ==, INF_GIT_FILE_UNKNOWN);
  g_assert_true (inf_tree_remove (dir, NULL));
}

int
main (int argc, char **argv)
{
  static const Storage storages[] = {
    { "loose", "", "true" },
    { "packed", "", "git gc -q" },
    { "named-deltas", "", "git -c repack.useDeltaBaseOffset=false repack -qad" },
    { "sha256", "--object-format=sha256", "git gc -q" },
  };

  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (storages); i++)
    {
      g_autofree char *path = g_strconcat ("/git-objects/", storages[i].name, NULL);

      g_test_add_data_func (path, &storages[i], test_compares_files);
    }
  g_test_add_func ("/git-objects/work-is-bounded", test_work_is_bounded);
  return g_test_run ();
}
