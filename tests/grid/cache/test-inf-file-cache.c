#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/cache/inf-cached-inputs.h"
#include "grid/cache/inf-file-cache-private.h"
#include "grid/software/inf-module-dirs.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <glob.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#define RELEASE "debian-12"
#define MTIME 1000
#define UNLIMITED G_MAXUINT64
#define KIB 1024

/* @kind: '-' for a file, 'x' for a program, 'l' or 'd'
 * @text: a file's content or a link's target */
typedef struct
{
  char kind;
  const char *path;
  const char *text;
  guint32 extra_mtime_s;
} File;

#define FILES(...) ((const File[]){ __VA_ARGS__, { 0 } })

static const InfPeerId alice = { { 1 } }, bob = { { 2 } };
static char *dir;
static InfStore *store;
static InfFileCache *cache;
static char large[3][400 * KIB];
static struct statvfs disk;
static gboolean is_at_link_limit, is_killed_at_link;

int
statvfs (const char *path, struct statvfs *info)
{
  *info = disk;
  return 0;
}

/* A real sync would wait for everything else on the disk. */
int
syncfs (int fd)
{
  return 0;
}

int
linkat (int from_fd, const char *from, int to_fd, const char *to, int flags)
{
  if (is_killed_at_link)
    raise (SIGKILL);
  errno = EMLINK;
  return is_at_link_limit ? -1 : (int)syscall (SYS_linkat, from_fd, from, to_fd, to, flags);
}

static void
restart (void)
{
  g_autofree char *cache_dir = g_build_filename (dir, "cache", NULL);
  g_autofree char *usr_dir = g_build_filename (dir, "usr", NULL);
  g_autofree char *objects = g_build_filename (dir, "objects", NULL);

  inf_file_cache_unref (cache);
  inf_store_unref (store);
  store = inf_store_new (objects, NULL);
  cache = inf_file_cache_new_for_system (cache_dir, store, usr_dir, RELEASE, NULL);
}

/* Creates files on the host. */
static void
install (const File *files)
{
  mode_t mask = umask (022);

  for (; files->kind; files++)
    {
      g_autofree char *path = g_build_filename (dir, files->path, NULL);
      g_autofree char *parent = g_path_get_dirname (path);
      const struct timespec times[] = { { 0 }, { MTIME + files->extra_mtime_s } };

      g_mkdir_with_parents (files->kind == 'd' ? path : parent, 0755);
      g_unlink (path);
      if (files->kind == 'l')
        g_assert_no_errno (symlink (files->text, path));
      else if (files->kind != 'd')
        g_assert_true (g_file_set_contents_full (path, files->text, -1, G_FILE_SET_CONTENTS_NONE,
                                                 files->kind == 'x' ? 0755 : 0644, NULL));
      g_assert_no_errno (utimensat (AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW));
    }
  umask (mask);
}

static InfManifest *
make_manifest (const char *release, const File *files)
{
  struct utsname system;

  uname (&system);
  InfManifest *manifest = inf_manifest_new (system.machine, release);
  for (; files->kind; files++)
    {
      InfTreeEntry entry = {
        .path = files->path,
        .target = files->text,
        .kind = files->kind == 'd'   ? INF_ENTRY_DIRECTORY
                : files->kind == 'l' ? INF_ENTRY_LINK
                                     : INF_ENTRY_FILE,
        .mode = files->kind == 'x' ? 0755 : 0644,
        .mtime_unix_ns = (MTIME + files->extra_mtime_s) * INF_NS_PER_S,
        .object.size_bytes = files->text ? strlen (files->text) : 0,
      };

      inf_sha256_of_data (files->text, entry.object.size_bytes, entry.object.id.bytes);
      inf_manifest_add (manifest, &entry);
    }
  g_assert_true (inf_manifest_finish (manifest, NULL));
  return manifest;
}

static void
get_id (InfManifest *manifest, guint8 *ret_id)
{
  g_autoptr (GBytes) bytes = inf_manifest_encode (manifest);

  inf_sha256_of_data (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes), ret_id);
}

static InfCachedSoftware *
try_open (InfManifest *manifest, const InfPeerId *submitter, guint64 space_bytes, GError **error)
{
  guint8 id[INF_SHA256_SIZE_BYTES];

  get_id (manifest, id);
  return inf_file_cache_open (cache, id, manifest, submitter, TRUE, space_bytes, NULL, error);
}

static InfCachedSoftware *
must_open (InfManifest *manifest, const InfPeerId *submitter)
{
  g_autoptr (GError) error = NULL;
  InfCachedSoftware *software = try_open (manifest, submitter, UNLIMITED, &error);

  g_assert_no_error (error);
  return software;
}

static gboolean
read_text (void *buffer, gsize size_bytes, gpointer data, GError **error)
{
  const char **text = data;

  memcpy (buffer, *text, size_bytes);
  *text += size_bytes;
  return TRUE;
}

static guint
index_of (InfManifest *manifest, const char *path)
{
  return inf_tree_search (manifest->entries, path);
}

static gboolean
add (InfCachedSoftware *software, InfManifest *manifest, const char *path, const char *text,
     GError **error)
{
  return inf_cached_software_add (software, index_of (manifest, path), read_text, &text, error);
}

/* Adds the missing files and commits. */
static void
complete (InfCachedSoftware *software, InfManifest *manifest, const File *files)
{
  g_autoptr (GArray) missing = inf_cached_software_list_missing (software);
  g_autoptr (GError) error = NULL;

  for (; files->kind; files++)
    for (guint i = 0; i < missing->len; i++)
      if (g_array_index (missing, guint, i) == index_of (manifest, files->path))
        g_assert_true (add (software, manifest, files->path, files->text, NULL));
  inf_cached_software_commit (software, NULL, &error);
  g_assert_no_error (error);
}

static InfCachedSoftware *
stage (const File *files, guint64 space_bytes)
{
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);
  InfCachedSoftware *software = try_open (manifest, &alice, space_bytes, NULL);

  complete (software, manifest, files);
  return software;
}

static void
assert_paths (GArray *indexes, InfManifest *manifest, const char *expected)
{
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < indexes->len; i++)
    g_string_append_printf (
        text, "%s%s", i ? " " : "",
        inf_tree_get (manifest->entries, g_array_index (indexes, guint, i))->path);
  g_assert_cmpstr (text->str, ==, expected);
  g_array_unref (indexes);
}

#define assert_missing(software, manifest, expected)                                               \
  assert_paths (inf_cached_software_list_missing (software), manifest, expected)

/* Returns: a mode of 0 if the tree lacks @path */
static struct stat
stat_in (InfCachedSoftware *software, const char *path)
{
  g_autofree char *full = g_strconcat (inf_cached_software_get_tree (software), path, NULL);
  struct stat info = { 0 };

  lstat (full, &info);
  return info;
}

static void
assert_content (InfCachedSoftware *software, const char *path, const char *expected)
{
  g_autofree char *full = g_strconcat (inf_cached_software_get_tree (software), path, NULL);
  g_autofree char *text = NULL;

  g_assert_true (g_file_get_contents (full, &text, NULL, NULL));
  g_assert_cmpstr (text, ==, expected);
}

static guint
count_objects (void)
{
  g_autofree char *pattern = g_strconcat (inf_store_get_dir (store), "/*/*", NULL);
  glob_t found = { 0 };

  glob (pattern, 0, NULL, &found);
  guint n_objects = (guint)found.gl_pathc;
  globfree (&found);
  return n_objects;
}

static guint
count_names (const char *subdir)
{
  g_autofree char *path = g_build_filename (dir, "cache", subdir, NULL);
  g_autoptr (GDir) names = g_dir_open (path, 0, NULL);
  guint n_names = 0;

  while (names && g_dir_read_name (names))
    n_names++;
  return n_names;
}

static void
test_tree (void)
{
  const File *files
      = FILES ({ '-', "/a/1", "same" }, { '-', "/a/2", "same" }, { 'x', "/a/3", "same" },
               { '-', "/a/4", "same", 5 }, { '-', "/empty", "" }, { 'l', "/l", "/etc" });
  g_autoptr (InfManifest) manifest = make_manifest ("", files);
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &alice);

  assert_missing (software, manifest, "/a/1");
  g_assert_cmpuint (stat_in (software, "").st_mode, ==, 0);
  complete (software, manifest, files);
  g_assert_false (inf_cached_software_is_layer (software));
  g_assert_cmpuint (stat_in (software, "").st_mode, ==, S_IFDIR | 0755);
  g_assert_cmpuint (stat_in (software, "/a").st_mode, ==, S_IFDIR | 0755);
  g_assert_cmpuint (stat_in (software, "/a/1").st_ino, ==, stat_in (software, "/a/2").st_ino);
  g_assert_cmpuint (stat_in (software, "/a/1").st_mode, ==, S_IFREG | 0644);
  g_assert_cmpint (stat_in (software, "/a/1").st_mtime, ==, MTIME);
  g_assert_cmpuint (stat_in (software, "/a/3").st_mode, ==, S_IFREG | 0755);
  g_assert_cmpint (stat_in (software, "/a/4").st_mtime, ==, MTIME + 5);
  g_assert_true (S_ISLNK (stat_in (software, "/l").st_mode));
  assert_content (software, "/a/4", "same");
  assert_content (software, "/empty", "");
}

static void
test_wrong_content_is_refused (void)
{
  g_autoptr (InfManifest) manifest = make_manifest ("", FILES ({ '-', "/d/a", "good" }));
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &alice);
  g_autoptr (GError) error = NULL;

  g_assert_false (add (software, manifest, "/d/a", "evil", &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  g_assert_false (add (software, manifest, "/d", "", NULL));
  g_assert_false (inf_cached_software_add (software, 2, read_text, NULL, NULL));
  g_assert_false (inf_cached_software_commit (software, NULL, NULL));
  g_assert_cmpuint (count_objects () + count_names ("tmp"), ==, 0);
}

static void
test_matching_usr_needs_no_overlay (void)
{
  const File *files = FILES ({ 'x', "/usr/bin/a", "1" }, { 'l', "/usr/bin/b", "a" },
                             { '-', "/usr/lib/touched", "2" }, { 'l', "/bin", "usr/bin" },
                             { '-', "/usr/lib/python3/m.py", "3" }, { 'x', "/venv/a", "1" });
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);

  install (files);
  install (FILES ({ '-', "/usr/lib/touched", "2", 9 }, { '-', "/usr/lib/python3/host.py", "4" }));
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &alice);
  assert_missing (software, manifest, "");
  complete (software, manifest, files);
  g_assert_true (inf_cached_software_is_layer (software));
  g_assert_false (inf_cached_software_overlays_usr (software));
  g_assert_cmpuint (stat_in (software, "/usr/bin").st_mode, ==, 0);
  g_assert_cmpuint (stat_in (software, "/usr/lib/touched").st_mode, ==, 0);
  g_assert_cmpuint (stat_in (software, "/usr/lib/python3/host.py").st_mode, ==, 0);
  g_assert_true (S_ISLNK (stat_in (software, "/bin").st_mode));
  assert_content (software, "/usr/lib/python3/m.py", "3");
  assert_content (software, "/venv/a", "1");
}

static void
test_differences_go_into_the_layer (void)
{
  const File *files = FILES ({ '-', "/usr/content", "1" }, { 'x', "/usr/mode", "2" },
                             { 'l', "/usr/target", "a" }, { 'l', "/usr/was-dir", "a" },
                             { '-', "/usr/was-link/same", "3" }, { '-', "/usr/was-link/z", "6" },
                             { '-', "/usr/was-file/x", "4" }, { '-', "/usr/real/same", "3" });
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);
  guint8 id[INF_SHA256_SIZE_BYTES];

  install (FILES ({ '-', "/usr/content", "0", 1 }, { '-', "/usr/mode", "2" },
                  { 'l', "/usr/target", "ab" }, { 'd', "/usr/was-dir" },
                  { '-', "/usr/real/same", "3" }, { 'l', "/usr/was-link", "real" },
                  { '-', "/usr/was-file", "5" }));
  g_autoptr (InfCachedSoftware) layer = must_open (manifest, &alice);
  assert_missing (layer, manifest, "/usr/content /usr/was-file/x /usr/was-link/z");
  complete (layer, manifest, files);
  g_assert_true (inf_cached_software_overlays_usr (layer));
  for (const File *file = files; file->kind; file++)
    g_assert_cmpint (stat_in (layer, file->path).st_mode != 0, ==, file[1].kind != 0);

  get_id (manifest, id);
  g_autoptr (InfCachedSoftware) root
      = inf_file_cache_open (cache, id, manifest, &alice, FALSE, UNLIMITED, NULL, NULL);
  assert_missing (root, manifest, "");
  complete (root, manifest, files);
  g_assert_false (inf_cached_software_is_layer (root));
  assert_content (root, "/usr/real/same", "3");
}

static void
test_changed_usr_is_noticed (void)
{
  const File *files = FILES ({ '-', "/usr/a", "1" });

  install (files);
  inf_cached_software_free (stage (files, UNLIMITED));
  install (FILES ({ '-', "/usr/a", "2", 1 }));
  g_autoptr (InfCachedSoftware) software = stage (files, UNLIMITED);
  assert_content (software, "/usr/a", "1");
  g_assert_cmpuint (count_names ("entries"), ==, 1);
}

static void
test_constant_times_identify_nothing (void)
{
  install (FILES ({ '-', "/usr/a", "2", (guint32)-MTIME }));
  g_autoptr (InfCachedSoftware) software
      = stage (FILES ({ '-', "/usr/a", "1", (guint32)-MTIME }), UNLIMITED);
  assert_content (software, "/usr/a", "1");
}

static void
test_only_public_verified_files_are_copied (void)
{
  const File *files = FILES ({ '-', "/usr/closed/a", "1" }, { '-', "/usr/secret", "2" },
                             { '-', "/usr/out/a", "3" }, { '-', "/usr/link", "4" },
                             { '-', "/usr/liar", "5" }, { '-', "/usr/public", "6" });
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);
  g_autofree char *closed = g_build_filename (dir, "usr/closed", NULL);
  g_autofree char *secret = g_build_filename (dir, "usr/secret", NULL);

  install (FILES (files[0], files[1], files[5], { '-', "/usr/liar", "0" }, { '-', "/home/a", "3" },
                  { '-', "/home/b", "4" }, { 'l', "/usr/out", "../home" },
                  { 'l', "/usr/link", "../home/b" }));
  g_assert_no_errno (chmod (closed, 0750));
  g_assert_no_errno (chmod (secret, 0640));
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &alice);
  g_assert_false (inf_cached_software_is_layer (software));
  assert_missing (software, manifest, "/usr/closed/a /usr/liar /usr/link /usr/out/a /usr/secret");
}

static void
test_other_submitters_send_again (void)
{
  const File *files = FILES ({ '-', "/private", "secret" }, { '-', "/usr/a", "public" });
  g_autoptr (InfManifest) manifest = make_manifest ("", files);
  guint8 id[INF_SHA256_SIZE_BYTES];

  install (files + 1);
  g_autoptr (InfCachedSoftware) early = must_open (manifest, &bob);
  g_autoptr (InfCachedSoftware) owner = must_open (manifest, &alice);
  complete (owner, manifest, files);
  g_assert_false (inf_cached_software_commit (early, NULL, NULL));

  g_autoptr (InfCachedSoftware) late = must_open (manifest, &bob);
  assert_missing (late, manifest, "/private");
  g_assert_false (add (late, manifest, "/private", "guess?", NULL));
  assert_missing (late, manifest, "/private");
  assert_content (owner, "/private", "secret");
  get_id (manifest, id);
  g_assert_null (inf_file_cache_lookup_manifest (cache, id, &(InfPeerId){ { 3 } }));

  complete (late, manifest, files);
  g_autoptr (InfManifest) other = make_manifest ("", FILES ({ '-', "/moved", "secret" }));
  g_autoptr (InfCachedSoftware) proven = must_open (other, &bob);
  assert_missing (proven, other, "");
}

static void
test_wrong_size_gains_nothing (void)
{
  const File *files = FILES ({ '-', "/a", "secret" });
  g_autoptr (InfManifest) lie = make_manifest ("", files);

  inf_cached_software_free (stage (files, UNLIMITED));
  inf_tree_get (lie->entries, 0)->object.size_bytes = 1;
  g_autoptr (InfCachedSoftware) software = must_open (lie, &alice);
  assert_missing (software, lie, "/a");
}

static void
test_least_recently_used_is_evicted (void)
{
  const File *a = FILES ({ '-', "/a", large[0] }), *b = FILES ({ '-', "/b", large[1] });
  g_autoptr (InfManifest) manifest_a = make_manifest (RELEASE, a);
  g_autoptr (InfManifest) manifest_b = make_manifest (RELEASE, b);
  g_autoptr (GError) error = NULL;

  inf_cached_software_free (stage (a, 1000 * KIB));
  inf_cached_software_free (stage (b, 1000 * KIB));
  inf_cached_software_free (stage (a, 1000 * KIB));
  /* Shared content counts once. */
  g_autoptr (InfCachedSoftware) c
      = stage (FILES ({ '-', "/c", large[2] }, { '-', "/d", large[2] }), 1000 * KIB);
  g_assert_cmpuint (count_objects (), ==, 2);
  InfCachedSoftware *kept = must_open (manifest_a, &alice);
  assert_missing (kept, manifest_a, "");

  g_assert_null (try_open (manifest_b, &alice, 1000 * KIB, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_assert_cmpuint (inf_file_cache_trim (cache, 0), ==, 0);
  inf_cached_software_free (kept);
  g_assert_cmpuint (inf_file_cache_trim (cache, 0), >, 400 * KIB);
  g_assert_cmpuint (count_objects (), ==, 1);
  g_assert_cmpuint (inf_file_cache_get_used_bytes (cache), <, 450 * KIB);
  assert_content (c, "/c", large[2]);
}

static void
test_description_is_sanitized (void)
{
  InfCachedSoftware *software = stage (FILES ({ '-', "/a", "1" }), UNLIMITED);

  inf_cached_software_describe (software, "l\033[2J\nmp€€€€€€€€€€€€€€€€€€€€\xff");
  inf_cached_software_describe (software, "later");
  inf_cached_software_free (software);
  inf_file_cache_sync (cache);
  restart ();
  g_autoptr (GArray) items = inf_file_cache_list (cache);
  g_assert_cmpstr (g_array_index (items, InfFileCacheItem, 0).description, ==,
                   "l?[2J?mp€€€€€€€€€€€€€");
}

static void
test_space_is_reserved (void)
{
  g_autoptr (InfManifest) a = make_manifest ("", FILES ({ '-', "/a", large[0] }));
  g_autoptr (InfManifest) b = make_manifest ("", FILES ({ '-', "/b", large[1] }));
  g_autoptr (InfManifest) copies
      = make_manifest ("", FILES ({ '-', "/a", large[0] }, { '-', "/b", large[0], 1 }));
  InfCachedSoftware *first = try_open (a, &alice, 600 * KIB, NULL);

  g_assert_null (try_open (b, &bob, 600 * KIB, NULL));
  disk.f_bavail = ((1 << 30) + 600 * KIB) / disk.f_frsize;
  g_assert_null (try_open (b, &bob, UNLIMITED, NULL));
  inf_cached_software_free (first);
  g_assert_null (try_open (copies, &alice, UNLIMITED, NULL));
  inf_cached_software_free (must_open (b, &bob));
}

static void
test_empty_files_are_not_free (void)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

  for (guint i = 0; i < 5000; i++)
    {
      g_autofree char *path = g_strdup_printf ("/%u", i);

      inf_manifest_add (manifest, &(InfTreeEntry){ .path = path });
    }
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_assert_null (try_open (manifest, &alice, 1024 * KIB, NULL));
  disk.f_files = disk.f_favail = 5000;
  g_assert_null (try_open (manifest, &alice, UNLIMITED, NULL));
  g_assert_cmpuint (inf_file_cache_get_used_bytes (cache), ==, 0);
}

static void
test_abandoned_entries_are_bounded (void)
{
  for (guint i = 0; i < 260; i++)
    {
      g_autoptr (InfManifest) manifest = make_manifest ("", FILES ({ '-', "/a", "1", i }));

      inf_cached_software_free (must_open (manifest, &alice));
    }
  g_assert_cmpuint (count_names ("entries"), ==, 256);
}

static void
test_link_limit (void)
{
  is_at_link_limit = TRUE;
  g_autoptr (InfCachedSoftware) software = stage (FILES ({ '-', "/a", large[0] }), UNLIMITED);
  is_at_link_limit = FALSE;
  assert_content (software, "/a", large[0]);
  g_assert_cmpuint (inf_file_cache_get_used_bytes (cache), >, 800 * KIB);
}

static void
test_failed_write_leaves_nothing (void)
{
  const File *files = FILES ({ '-', "/a", large[0] }, { 'x', "/b", large[0] });
  g_autoptr (InfManifest) manifest = make_manifest ("", files);
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &alice);
  struct rlimit old;

  signal (SIGXFSZ, SIG_IGN);
  getrlimit (RLIMIT_FSIZE, &old);
  const struct rlimit low = { 100 * KIB, old.rlim_max };
  setrlimit (RLIMIT_FSIZE, &low);
  gboolean is_added = add (software, manifest, "/a", large[0], NULL);
  setrlimit (RLIMIT_FSIZE, &old);
  g_assert_false (is_added);
  g_assert_true (add (software, manifest, "/a", large[0], NULL));
  setrlimit (RLIMIT_FSIZE, &low);
  gboolean is_committed = inf_cached_software_commit (software, NULL, NULL);
  setrlimit (RLIMIT_FSIZE, &old);
  g_assert_false (is_committed);
  g_assert_cmpuint (stat_in (software, "").st_mode + count_names ("tmp"), ==, 0);
  complete (software, manifest, files);
  assert_content (software, "/b", large[0]);
}

static void
test_recovers_from_a_kill (void)
{
  const File *files = FILES ({ '-', "/d/a", "1" }, { '-', "/d/b", "2" });
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);
  pid_t child = fork ();
  int status;

  if (child == 0)
    {
      is_killed_at_link = TRUE;
      stage (files, UNLIMITED);
      _exit (0);
    }
  waitpid (child, &status, 0);
  g_assert_true (WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL);
  restart ();
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &alice);
  g_assert_cmpuint (stat_in (software, "").st_mode + count_names ("tmp"), ==, 0);
  complete (software, manifest, files);
  assert_content (software, "/d/b", "2");
}

static void
test_unsynced_content_is_verified (void)
{
  const File *files = FILES ({ '-', "/a", "1" }, { '-', "/b", "2" });
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);
  InfCachedSoftware *before = stage (files, UNLIMITED);
  g_autofree char *path = g_strconcat (inf_cached_software_get_tree (before), "/b", NULL);

  /* After a power failure, a file can have its size but not its data. */
  int fd = open (path, O_WRONLY);
  g_assert_cmpint (write (fd, "", 1), ==, 1);
  close (fd);
  inf_cached_software_free (before);
  restart ();
  g_autoptr (InfCachedSoftware) after = must_open (manifest, &alice);
  complete (after, manifest, files);
  assert_content (after, "/b", "2");
}

static void
test_synced_entry_survives_a_restart (void)
{
  const File *files = FILES ({ '-', "/a", "1" });
  g_autoptr (InfManifest) manifest = make_manifest (RELEASE, files);
  g_autoptr (InfManifest) other = make_manifest ("", files);
  guint8 id[INF_SHA256_SIZE_BYTES];

  inf_cached_software_free (stage (files, UNLIMITED));
  inf_file_cache_sync (cache);
  guint64 used_bytes = inf_file_cache_get_used_bytes (cache);
  restart ();
  get_id (manifest, id);
  g_autoptr (InfManifest) found = inf_file_cache_lookup_manifest (cache, id, &alice);
  g_assert_cmpuint (inf_file_cache_get_used_bytes (cache), ==, used_bytes);
  g_autoptr (InfCachedSoftware) software = must_open (found, &alice);
  assert_content (software, "/a", "1");
  g_autoptr (InfCachedSoftware) own = must_open (other, &alice);
  g_autoptr (InfCachedSoftware) foreign = must_open (other, &bob);
  assert_missing (own, other, "");
  assert_missing (foreign, other, "/a");
}

static void
test_removed_directory_is_refilled (void)
{
  const File *files = FILES ({ '-', "/a", "1" });
  g_autofree char *cache_dir = g_build_filename (dir, "cache", NULL);

  inf_cached_software_free (stage (files, UNLIMITED));
  g_assert_true (inf_tree_remove (cache_dir, NULL));
  g_autoptr (InfCachedSoftware) software = stage (files, UNLIMITED);
  assert_content (software, "/a", "1");
}

static InfObject
store_text (const char *text)
{
  g_autoptr (GBytes) bytes = g_bytes_new_static (text, strlen (text));
  InfObject object = { .size_bytes = strlen (text) };

  g_assert_true (inf_store_add_bytes (store, bytes, &object.id, NULL));
  return object;
}

static InfObject
keep_input (const char *text, guint64 space_bytes)
{
  InfObject object = store_text (text);

  inf_file_cache_keep_inputs (cache, &object, 1, &alice, "solver", space_bytes);
  inf_store_unpin (store, &object.id);
  return object;
}

static gboolean
holds (const InfObject *object, const InfPeerId *submitter)
{
  InfStorePins *pins = inf_store_pins_new (store);
  gboolean is_held = inf_file_cache_holds (cache, object, submitter, pins);

  g_assert_cmpint (inf_store_owns (store, &object->id), ==, is_held);
  /* Unlike inf_store_pins_free(), this is synchronous. */
  gboolean is_pinned = inf_store_pins_get_ids (pins)->len > 0;
  inf_store_pins_abandon (pins);
  if (is_pinned)
    inf_store_unpin (store, &object->id);
  return is_held;
}

static void
start_node (void)
{
  restart ();
  inf_store_defer_removal (store);
  inf_store_sweep (store);
  inf_file_cache_start (cache);
}

static void
test_restart_reveals_no_outputs (void)
{
  g_autoptr (InfManifest) manifest = make_manifest ("", FILES ({ '-', "/a", "secret" }));
  InfObject output = store_text ("secret");
  g_autofree char *path = inf_store_get_path (store, &output.id);
  g_autofree char *in_job = g_build_filename (inf_store_get_dir (store), "..", "output", NULL);

  /* Outputs are linked into the store, with the mode that the job gave them. */
  g_assert_no_errno (chmod (path, 0644));
  g_assert_no_errno (link (path, in_job));
  inf_cached_software_free (must_open (manifest, &bob));
  restart ();
  g_autoptr (InfCachedSoftware) software = must_open (manifest, &bob);
  assert_missing (software, manifest, "/a");
  g_assert_no_errno (unlink (in_job));
}

static void
test_inputs_are_private (void)
{
  g_autoptr (InfManifest) manifest = make_manifest ("", FILES ({ '-', "/a", "secret" }));
  InfObject input = keep_input ("secret", UNLIMITED);

  for (guint i = 0; i < 2; i++)
    {
      g_autoptr (GArray) listed = inf_store_list (store);
      InfCachedSoftware *software = must_open (manifest, &bob);

      g_assert_cmpuint (listed->len, ==, 0);
      assert_missing (software, manifest, "/a");
      inf_cached_software_free (software);
      g_assert_true (holds (&input, &alice));
      g_assert_false (holds (&input, &bob));
      start_node ();
    }
}

static void
test_inputs_expire_across_restarts (void)
{
  InfObject old = keep_input ("old", UNLIMITED);
  g_autofree char *entries = g_build_filename (dir, "cache", "entries", NULL);

  inf_cached_software_free (stage (FILES ({ '-', "/a", "software" }), UNLIMITED));
  inf_file_cache_sync (cache);
  keep_input ("reused", UNLIMITED);
  g_autoptr (GDir) names = g_dir_open (entries, 0, NULL);
  for (const char *name; (name = g_dir_read_name (names));)
    {
      g_autofree char *path = g_build_filename (entries, name, NULL);

      g_assert_true (
          inf_file_time_set (AT_FDCWD, path, (g_get_real_time () - 25 * G_TIME_SPAN_HOUR) * 1000));
    }
  InfObject reused = keep_input ("reused", UNLIMITED);
  store_text ("left by a job");
  start_node ();
  while (count_objects () != 2)
    g_usleep (1000);
  g_assert_false (holds (&old, &alice));
  g_assert_true (holds (&reused, &alice));
  g_assert_cmpuint (count_names ("entries"), ==, 2);
}

static void
test_damaged_inputs_are_replaced (void)
{
  InfObject input = keep_input ("good", UNLIMITED);
  g_autofree char *path = inf_store_get_path (store, &input.id);

  g_assert_true (
      g_file_set_contents_full (path, "evil", -1, G_FILE_SET_CONTENTS_CONSISTENT, 0400, NULL));
  restart ();
  g_assert_false (holds (&input, &alice));
  keep_input ("good", UNLIMITED);
  g_assert_true (holds (&input, &alice));
}

static void
test_inputs_share_the_limit (void)
{
  InfObject first = keep_input (large[0], 600 * KIB), refused = keep_input (large[1], 300 * KIB);

  g_assert_true (holds (&first, &alice));
  g_assert_false (holds (&refused, &alice));
  inf_cached_software_free (stage (FILES ({ '-', "/a", large[2] }), 600 * KIB));
  g_assert_false (holds (&first, &alice));
  for (guint i = 0; i < 20; i++)
    keep_input (large[0] + 399 * KIB + i, UNLIMITED);
  g_assert_cmpuint (count_names ("entries"), ==, 1 + 16);
}

/* Mounts a project that consists of one long link. */
static InfCachedInputs *
open_project (const char *project)
{
  g_autoptr (GHashTable) wanted = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  char *path = g_strdup_printf ("/%s-%0240d", project, 0);
  static char target[4001];
  const InfTreeEntry link = { path, .kind = INF_ENTRY_LINK, .target = target };

  memset (target, 'x', sizeof target - 1);
  g_hash_table_insert (wanted, path, g_memdup2 (&link, sizeof link));
  InfCachedInputs *inputs = inf_file_cache_open_inputs (cache, wanted, &alice, project, TRUE, NULL);
  g_assert_true (inf_cached_inputs_write (inputs, dir, NULL, NULL));
  return inputs;
}

/* Needs the lock. */
static InfCacheEntry *
find_tree (const char *project)
{
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (g_str_equal (entry->description, project))
      return entry;
  g_assert_not_reached ();
}

static gboolean
has_index (const char *project)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);

  return find_tree (project)->index != NULL;
}

/* The index counts as 10,000 such links, or over 40 MB. Creating them would take seconds. */
static InfCachedInputs *
open_large_project (const char *project)
{
  InfCachedInputs *inputs = open_project (project);
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  InfCacheEntry *entry = find_tree (project);

  g_assert_cmpuint (entry->index_bytes, >, 4240 + sizeof (InfTreeEntry));
  entry->index_bytes *= 10000;
  return inputs;
}

static void
test_idle_indexes_are_bounded (void)
{
  g_autoptr (InfCachedInputs) busy = open_large_project ("busy");

  inf_cached_inputs_free (open_large_project ("old"));
  inf_cached_inputs_free (open_large_project ("new"));
  gint64 deadline_us = g_get_monotonic_time () + 20 * G_TIME_SPAN_SECOND;
  while (has_index ("old"))
    {
      g_assert_cmpint (g_get_monotonic_time (), <, deadline_us);
      g_usleep (G_TIME_SPAN_MILLISECOND);
    }
  g_assert_true (has_index ("new"));
  g_assert_true (has_index ("busy"));

  g_autoptr (InfCachedInputs) again = open_project ("old");
  g_assert_cmpuint (inf_cached_inputs_get_missing (again)->len, ==, 0);
}

static void
test_eviction_keeps_pinned_objects (void)
{
  InfCachedSoftware *software = stage (FILES ({ '-', "/a", "1" }), UNLIMITED);
  InfObject object = store_text ("1");

  g_assert_cmpuint (stat_in (software, "/a").st_nlink, ==, 2);
  inf_cached_software_free (software);
  inf_file_cache_trim (cache, 0);
  g_assert_true (inf_store_has (store, &object.id));
}

static gpointer
stage_repeatedly (gpointer data)
{
  for (guint i = 0; i < 40; i++)
    {
      const char *own = large[(i + GPOINTER_TO_UINT (data) / 2) % 3] + 399 * KIB;
      g_autoptr (InfCachedSoftware) software
          = stage (FILES ({ '-', "/d/shared", "1" }, { '-', "/d/own", own }), UNLIMITED);

      inf_file_cache_trim (cache, 0);
      assert_content (software, "/d/shared", "1");
      assert_content (software, "/d/own", own);
    }
  return NULL;
}

static void
test_concurrent_use (void)
{
  GThread *threads[4];

  for (guint i = 0; i < G_N_ELEMENTS (threads); i++)
    threads[i] = g_thread_new (NULL, stage_repeatedly, GUINT_TO_POINTER (i));
  for (guint i = 0; i < G_N_ELEMENTS (threads); i++)
    g_thread_join (threads[i]);
  inf_file_cache_trim (cache, 0);
  g_assert_cmpuint (inf_file_cache_get_used_bytes (cache), ==, 0);
  g_assert_cmpuint (count_objects () + count_names ("entries") + count_names ("tmp"), ==, 0);
}

static void
test_module_dirs (void)
{
  g_assert_true (inf_path_is_in_module_dir ("/usr/local"));
  g_assert_true (inf_path_is_in_module_dir ("/usr/lib/python3.11/os.py"));
  g_assert_true (inf_path_is_in_module_dir ("/usr/lib/x86_64-linux-gnu/perl5/5.36"));
  g_assert_false (inf_path_is_in_module_dir ("/usr/locale"));
  g_assert_false (inf_path_is_in_module_dir ("/usr/lib/R"));
}

static void
run_test (gconstpointer func)
{
  dir = g_dir_make_tmp ("inf-file-cache-XXXXXX", NULL);
  disk = (struct statvfs){ .f_frsize = 4096, .f_blocks = 1 << 30, .f_bavail = 1 << 30 };
  install (FILES ({ 'd', "/usr" }));
  restart ();
  ((GTestFunc)func) ();
  g_clear_pointer (&cache, inf_file_cache_unref);
  g_clear_pointer (&store, inf_store_unref);
  g_assert_true (inf_tree_remove (dir, NULL));
  g_free (dir);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  umask (077);
  g_setenv ("INFINITY_MOUNT_INPUTS", "1", TRUE);
  for (guint i = 0; i < G_N_ELEMENTS (large); i++)
    memset (large[i], 'a' + (int)i, sizeof large[i] - 1);
#define ADD(path, func) g_test_add_data_func ("/file-cache/" path, func, run_test)
  ADD ("tree", test_tree);
  ADD ("wrong-content-is-refused", test_wrong_content_is_refused);
  ADD ("matching-usr-needs-no-overlay", test_matching_usr_needs_no_overlay);
  ADD ("differences-go-into-the-layer", test_differences_go_into_the_layer);
  ADD ("changed-usr-is-noticed", test_changed_usr_is_noticed);
  ADD ("constant-times-identify-nothing", test_constant_times_identify_nothing);
  ADD ("only-public-verified-files-are-copied", test_only_public_verified_files_are_copied);
  ADD ("other-submitters-send-again", test_other_submitters_send_again);
  ADD ("wrong-size-gains-nothing", test_wrong_size_gains_nothing);
  ADD ("least-recently-used-is-evicted", test_least_recently_used_is_evicted);
  ADD ("description-is-sanitized", test_description_is_sanitized);
  ADD ("space-is-reserved", test_space_is_reserved);
  ADD ("empty-files-are-not-free", test_empty_files_are_not_free);
  ADD ("abandoned-entries-are-bounded", test_abandoned_entries_are_bounded);
  ADD ("link-limit", test_link_limit);
  ADD ("failed-write-leaves-nothing", test_failed_write_leaves_nothing);
  ADD ("recovers-from-a-kill", test_recovers_from_a_kill);
  ADD ("unsynced-content-is-verified", test_unsynced_content_is_verified);
  ADD ("synced-entry-survives-a-restart", test_synced_entry_survives_a_restart);
  ADD ("removed-directory-is-refilled", test_removed_directory_is_refilled);
  ADD ("restart-reveals-no-outputs", test_restart_reveals_no_outputs);
  ADD ("inputs-are-private", test_inputs_are_private);
  ADD ("inputs-expire-across-restarts", test_inputs_expire_across_restarts);
  ADD ("damaged-inputs-are-replaced", test_damaged_inputs_are_replaced);
  ADD ("inputs-share-the-limit", test_inputs_share_the_limit);
  ADD ("idle-indexes-are-bounded", test_idle_indexes_are_bounded);
  ADD ("eviction-keeps-pinned-objects", test_eviction_keeps_pinned_objects);
  ADD ("concurrent-use", test_concurrent_use);
  ADD ("module-dirs", test_module_dirs);
  return g_test_run ();
}
