#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/detect/inf-image-software.h"
#include "grid/image/inf-image.h"

#include <archive.h>
#include <archive_entry.h>
#include <elf.h>
#include <glib/gstdio.h>
#include <glob.h>
#include <signal.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

/* @kind: as in `ls -l`, or 'x' for a setuid program, or 'h' for a hard link
 * @text: a file's content or a link's target */
typedef struct
{
  char kind;
  const char *path;
  const char *text;
  GBytes *bytes;
} Member;

#define TAR(...) make_tar ((const Member[]){ __VA_ARGS__, { 0 } }, ARCHIVE_FILTER_NONE)
#define TAR_GZ(...) make_tar ((const Member[]){ __VA_ARGS__, { 0 } }, ARCHIVE_FILTER_GZIP)
#define LAYERS(...) ((GBytes *const[]){ __VA_ARGS__, NULL })
#define SHELL                                                                                      \
  {                                                                                                \
    'x', "bin/sh", .bytes = make_elf (EM_AARCH64)                                                  \
  }

static char *dir, *cache_dir, *image_path;
static InfStore *store;
static InfFileCache *cache;
static GPtrArray *buffers; /* freed after each test */
static guint64 free_blocks;
static guint n_checks_until_kill;

/* Replaces statvfs(), which the code calls before it stores each file. */
int
statvfs (const char *path, struct statvfs *info)
{
  if (n_checks_until_kill > 0 && --n_checks_until_kill == 0)
    raise (SIGKILL);
  *info = (struct statvfs){ .f_frsize = 4096, .f_blocks = 1 << 30, .f_bavail = free_blocks };
  return 0;
}

/* A real sync would wait for everything else on the disk. */
int
syncfs (int fd)
{
  return 0;
}

static GBytes *
keep (gpointer data, gsize size_bytes)
{
  g_ptr_array_add (buffers, g_bytes_new_take (data, size_bytes));
  return buffers->pdata[buffers->len - 1];
}

static const char *
keep_text (char *text)
{
  keep (text, strlen (text));
  return text;
}

static const char *
hash_of (GBytes *bytes)
{
  return keep_text (g_compute_checksum_for_bytes (G_CHECKSUM_SHA256, bytes));
}

static const char *
hash_of_text (const char *text)
{
  return keep_text (g_compute_checksum_for_string (G_CHECKSUM_SHA256, text, -1));
}

static GBytes *
make_elf (guint16 machine)
{
  Elf64_Ehdr header = { .e_ident = ELFMAG "\2\1", .e_machine = GUINT16_TO_LE (machine) };

  return keep (g_memdup2 (&header, sizeof header), sizeof header);
}

static la_ssize_t
append (struct archive *archive, void *array, const void *buffer, size_t size_bytes)
{
  g_byte_array_append (array, buffer, (guint)size_bytes);
  return (la_ssize_t)size_bytes;
}

static struct archive *
begin_archive (GByteArray *array, int format, int filter)
{
  struct archive *archive = archive_write_new ();

  archive_write_set_format (archive, format);
  archive_write_add_filter (archive, filter);
  archive_write_set_bytes_in_last_block (archive, 1);
  g_assert_cmpint (archive_write_open (archive, array, NULL, append, NULL), ==, ARCHIVE_OK);
  return archive;
}

static GBytes *
end_archive (struct archive *archive, GByteArray *array)
{
  archive_write_free (archive);
  gsize size_bytes = array->len;
  return keep (g_byte_array_free (array, FALSE), size_bytes);
}

static void
write_member (struct archive *archive, const Member *member)
{
  struct archive_entry *header = archive_entry_new ();
  const void *data = member->text;
  gsize size_bytes = member->text ? strlen (member->text) : 0;

  if (member->bytes)
    data = g_bytes_get_data (member->bytes, &size_bytes);
  archive_entry_set_pathname (header, member->path);
  archive_entry_set_mtime (header, 1234, 0);
  archive_entry_set_mode (header, member->kind == 'd'   ? AE_IFDIR | 0700
                                  : member->kind == 'l' ? AE_IFLNK | 0777
                                  : member->kind == 'c' ? AE_IFCHR | 0666
                                  : member->kind == 'p' ? AE_IFIFO | 0666
                                  : member->kind == 'x' ? AE_IFREG | 06755
                                                        : AE_IFREG | 0600);
  if (member->kind == 'l')
    archive_entry_set_symlink (header, member->text);
  if (member->kind == 'h')
    archive_entry_set_hardlink (header, member->text);
  archive_entry_set_size (header, strchr ("-x", member->kind) ? (la_int64_t)size_bytes : 0);
  g_assert_cmpint (archive_write_header (archive, header), >=, ARCHIVE_WARN);
  if (archive_entry_size (header) > 0)
    archive_write_data (archive, data, size_bytes);
  archive_entry_free (header);
}

static GBytes *
make_tar (const Member *members, int filter)
{
  GByteArray *array = g_byte_array_new ();
  struct archive *archive = begin_archive (array, ARCHIVE_FORMAT_TAR_PAX_RESTRICTED, filter);

  for (; members->kind; members++)
    write_member (archive, members);
  return end_archive (archive, array);
}

static GBytes *
compress (GBytes *bytes, int filter)
{
  GByteArray *array = g_byte_array_new ();
  struct archive *archive = begin_archive (array, ARCHIVE_FORMAT_RAW, filter);

  write_member (archive, &(Member){ '-', "data", .bytes = bytes });
  return end_archive (archive, array);
}

static const char *
make_config (GBytes *const *layers)
{
  GString *text = g_string_new (
      "{\"architecture\": \"arm64\", \"os\": \"linux\", \"config\": {\"Env\": "
      "[\"PATH=/opt/bin:/bin\", \"HOME=/root\", \"A=it's=[\", \"not a variable\", 7]}, "
      "\"rootfs\": {\"diff_ids\": [");

  for (guint i = 0; layers[i]; i++)
    g_string_append_printf (text, "%s\"sha256:%s\"", i ? "," : "", hash_of (layers[i]));
  return keep_text (g_string_free (g_string_append (text, "]}}"), FALSE));
}

/* The layout of Docker before version 25, with the layers that @config describes or not. */
static GBytes *
make_docker_with_config (GBytes *const *layers, const char *config)
{
  g_autoptr (GString) names = g_string_new (NULL);
  const char *config_name = keep_text (g_strconcat (hash_of_text (config), ".json", NULL));
  Member members[8] = { { '-', config_name, config } };
  guint n = 1;

  for (; layers[n - 1]; n++)
    {
      members[n] = (Member){ '-', keep_text (g_strdup_printf ("%u/layer.tar", n)),
                             .bytes = layers[n - 1] };
      g_string_append_printf (names, "%s\"%s\"", n > 1 ? "," : "", members[n].path);
    }
  members[n] = (Member){ '-', "manifest.json",
                         keep_text (g_strdup_printf ("[{\"Config\": \"%s\", \"Layers\": [%s]}]",
                                                     config_name, names->str)) };
  return make_tar (members, ARCHIVE_FILTER_NONE);
}

static GBytes *
make_docker (GBytes *const *layers)
{
  return make_docker_with_config (layers, make_config (layers));
}

static const char *
blob_path (const char *hash)
{
  return keep_text (g_strconcat ("blobs/sha256/", hash, NULL));
}

/* As Docker 25 and later save an image. */
static GBytes *
make_oci (GBytes *layer, int filter, gboolean is_damaged)
{
  GBytes *blob = compress (layer, filter);
  const char *config = make_config (LAYERS (layer));
  const char *config_path = blob_path (hash_of_text (config)), *path = blob_path (hash_of (blob));
  const char *manifest = keep_text (
      g_strdup_printf ("[{\"Config\": \"%s\", \"Layers\": [\"%s\"]}]", config_path, path));

  return TAR ({ '-', "oci-layout", "{}" }, { '-', config_path, config },
              { '-', path, .bytes = is_damaged ? layer : blob },
              { '-', "manifest.json", manifest });
}

static void
save (const char *path, GBytes *bytes)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);

  g_assert_true (g_file_set_contents_full (path, data, (gssize)size_bytes,
                                           G_FILE_SET_CONTENTS_CONSISTENT, 0600, NULL));
}

static InfSoftware *
must_read (GBytes *archive)
{
  g_autoptr (GError) error = NULL;

  if (archive)
    save (image_path, archive);
  InfSoftware *software = inf_image_read (image_path, cache, NULL, &error);
  g_assert_no_error (error);
  return software;
}

static void
restart (void)
{
  g_autofree char *objects = g_build_filename (dir, "objects", NULL);

  inf_file_cache_unref (cache);
  inf_store_unref (store);
  store = inf_store_new (objects, NULL);
  cache = inf_file_cache_new (cache_dir, store, NULL);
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
count_names (const char *parent, const char *child)
{
  g_autofree char *path = g_build_filename (parent, child, NULL);
  g_autoptr (GDir) names = g_dir_open (path, 0, NULL);
  guint n_names = 0;

  while (names && g_dir_read_name (names))
    n_names++;
  return n_names;
}

static void
assert_refused (GBytes *archive, int code, const char *message)
{
  g_autoptr (GError) error = NULL;

  save (image_path, archive);
  g_assert_null (inf_image_read (image_path, cache, NULL, &error));
  g_assert_error (error, INF_ERROR, code);
  if (!strstr (error->message, message))
    g_error ("'%s' lacks '%s'", error->message, message);
  g_assert_cmpuint (count_names (cache_dir, "entries") + count_objects (), ==, 0);
}

/* Compares the files (with their content) and links, except for /bin/sh. */
static void
assert_tree (const InfSoftware *software, const char *expected)
{
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < software->manifest->entries->len; i++)
    {
      const InfTreeEntry *entry = software->manifest->entries->pdata[i];
      g_autofree char *source = inf_software_dup_source (software, entry);
      g_autofree char *content = NULL;

      if (entry->kind == INF_ENTRY_DIRECTORY || g_str_has_suffix (entry->path, "/bin/sh"))
        continue;
      g_assert_true (entry->target || g_file_get_contents (source, &content, NULL, NULL));
      g_string_append_printf (text, "%s%s%s%s", text->len ? " " : "", entry->path,
                              entry->target ? ">" : "=", entry->target ? entry->target : content);
    }
  g_assert_cmpstr (text->str, ==, expected);
}

static void
test_root_file_system (void)
{
  const int filters[] = { ARCHIVE_FILTER_NONE, ARCHIVE_FILTER_GZIP, ARCHIVE_FILTER_BZIP2,
                          ARCHIVE_FILTER_XZ, ARCHIVE_FILTER_ZSTD };
  const Member members[] = {
    { 'd', "./" },
    { 'x', "./a-cross-compiled-program", .bytes = make_elf (EM_RISCV) },
    { 'l', "./bin", "usr/bin" },
    SHELL,
    { 'x', "usr/bin/orterun", "o" },
    { 'l', "usr/bin/mpiexec", "/etc/alternatives/mpirun" },
    { 'l', "etc/alternatives/mpirun", "/bin/orterun" },
    { '-', "etc/.wh.kept", "" },
    { '-', "etc/caf\xc3\xa9\xff", "" },
    { 0 },
  };

  for (guint i = 0; i < G_N_ELEMENTS (filters); i++)
    {
      g_autoptr (InfSoftware) software = must_read (make_tar (members, filters[i]));
      const InfTreeEntry *shell = inf_tree_lookup (software->manifest->entries, "/usr/bin/sh");

      g_assert_cmpstr (software->manifest->arch, ==, "aarch64");
      g_assert_cmpstr (software->manifest->release, ==, "");
      g_assert_cmpstr (software->launcher, ==, "/usr/bin/mpiexec");
      g_assert_true (inf_tree_entry_is_executable (shell));
      g_assert_cmpuint (shell->mtime_unix_ns / INF_NS_PER_S, ==, 1234);
      g_assert_nonnull (inf_tree_lookup (software->manifest->entries, "/etc/.wh.kept"));
      g_assert_nonnull (inf_tree_lookup (software->manifest->entries, "/etc/caf\xc3\xa9\xff"));
    }
}

static void
test_layers (void)
{
  GBytes *lower = TAR ({ '-', "a/old", "1" }, { '-', "a/sub/old", "2" }, { '-', "b/gone/x", "3" },
                       { '-', "b/kept", "4" }, { '-', "c/x", "5" }, { '-', "d", "6" },
                       { 'l', "lib", "usr/lib" }, { 'l', "e", "b" }, { '-', "f", "7" });
  GBytes *upper
      = TAR ({ '-', "a/sub/new", "8" }, { '-', "a/.wh..wh..opq" }, { '-', "b/.wh.gone" },
             { '-', "c", "9" }, { 'd', "d" }, { '-', "d/x", "10" }, { '-', "lib/l", "11" },
             { 'd', "e" }, { '-', "e/y", "12" }, { 'h', "g", "f" }, { '-', "f", "13" },
             { '-', ".wh.f" }, { '-', ".wh.absent" }, { '-', "b/.wh.." }, { '-', "b/.wh..." },
             { '-', ".wh..wh.plnk/1", "14" });
  g_autoptr (InfSoftware) software
      = must_read (make_docker (LAYERS (lower, keep (g_malloc0 (1024), 1024), upper)));

  assert_tree (software, "/a/sub/new=8 /b/kept=4 /c=9 /d/x=10 /e/y=12 /f=13 /g=7 /lib>usr/lib "
                         "/usr/lib/l=11");
  g_assert_cmpuint (count_objects (), ==, 8);
  g_assert_cmpstr (software->manifest->arch, ==, "aarch64");
  g_assert_cmpstrv (software->env, ((const char *[]){ "PATH=/opt/bin:/bin", "A=it's=[", NULL }));
  g_assert_null (software->launcher);
}

static void
test_oci_layout (void)
{
  g_autoptr (InfSoftware) gzip
      = must_read (make_oci (TAR ({ '-', "a", "1" }), ARCHIVE_FILTER_GZIP, FALSE));
  g_autoptr (InfSoftware) zstd = must_read (
      compress (make_oci (TAR ({ '-', "b", "2" }), ARCHIVE_FILTER_ZSTD, FALSE), ARCHIVE_FILTER_XZ));

  assert_tree (gzip, "/a=1");
  assert_tree (zstd, "/b=2");
}

static void
test_wrong_digests (void)
{
  GBytes *layer = TAR ({ '-', "a", "1" });

  assert_refused (
      make_docker_with_config (LAYERS (TAR ({ '-', "a", "2" })), make_config (LAYERS (layer))),
      INF_ERROR_CORRUPT, "'1/layer.tar' does not match");
  assert_refused (make_oci (layer, ARCHIVE_FILTER_GZIP, TRUE), INF_ERROR_CORRUPT, "does not match");
  assert_refused (make_docker_with_config (LAYERS (layer), make_config (LAYERS (layer, layer))),
                  INF_ERROR_INVALID, "number of layers");
}

static void
test_malformed_archives (void)
{
  GBytes *whole = TAR (SHELL, { '-', "a", keep_text (g_strnfill (5000, 'a')) });
  const char *const texts[] = {
    "", "7", "{}", "[7]", "[{}, {}]", "[{\"Config\": []}]", keep_text (g_strnfill (1000000, '['))
  };

  assert_refused (keep (g_strnfill (2000, 'a'), 2000), INF_ERROR_INVALID, "not a tar archive");
  assert_refused (keep (g_strdup (""), 0), INF_ERROR_INVALID, "no programs");
  assert_refused (keep (g_memdup2 (g_bytes_get_data (whole, NULL), 3000), 3000), INF_ERROR_INVALID,
                  "damaged");
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    assert_refused (TAR ({ '-', "manifest.json", texts[i] }), INF_ERROR_INVALID, "image.tar");
  assert_refused (TAR ({ '-', "oci-layout", "{}" }), INF_ERROR_UNSUPPORTED, "docker-archive");
  assert_refused (TAR ({ 'l', "manifest.json", "/etc/passwd" }), INF_ERROR_INVALID, "is missing");
}

static void
test_hostile_paths (void)
{
  g_autoptr (GString) deep = g_string_new (NULL);

  for (guint i = 0; i <= INF_MANIFEST_MAX_DEPTH; i++)
    g_string_append (deep, "/a");
  assert_refused (TAR (SHELL, { '-', "../x", "1" }), INF_ERROR_INVALID, "'..'");
  assert_refused (TAR (SHELL, { 'd', "a/.." }), INF_ERROR_INVALID, "'..'");
  assert_refused (TAR (SHELL, { 'l', ".", "/etc" }), INF_ERROR_INVALID, "must be a directory");
  assert_refused (TAR (SHELL, { '-', deep->str }), INF_ERROR_INVALID, "too deep");
  assert_refused (TAR (SHELL, { '-', "bin/sh/x" }), INF_ERROR_INVALID, "is a file");
  assert_refused (TAR (SHELL, { 'l', "a", "a" }, { '-', "a/x" }), INF_ERROR_INVALID, "loop");
  assert_refused (TAR (SHELL, { 'h', "a", "/etc/passwd" }), INF_ERROR_INVALID, "hard link");
  assert_refused (TAR (SHELL, { 'h', "a", "bin" }), INF_ERROR_INVALID, "hard link");
  assert_refused (make_docker (LAYERS (TAR ({ '-', "../.wh.image.tar" }))), INF_ERROR_INVALID,
                  "'..'");
}

static void
test_links_stay_inside (void)
{
  const char *inside = keep_text (g_build_filename (dir, "escaped", NULL));
  g_autoptr (InfSoftware) software
      = must_read (TAR (SHELL, { 'l', "out", dir }, { '-', "out/escaped", "1" }));
  g_autoptr (InfSoftware) other = must_read (
      TAR (SHELL, { 'l', "up", "../../../.." }, { '-', "up/a", "1" }, { '-', "//b", "2" }));

  g_assert_nonnull (inf_tree_lookup (software->manifest->entries, inside));
  g_assert_false (g_file_test (inside, G_FILE_TEST_EXISTS));
  assert_tree (other, "/a=1 /b=2 /up>../../../..");
}

static void
test_special_files_are_dropped (void)
{
  g_autoptr (InfSoftware) software
      = must_read (make_docker (LAYERS (TAR ({ '-', "a", "1" }, { 'x', "su", "2" }),
                                        TAR ({ 'c', "a" }, { 'p', "fifo" }, { 'h', "b", "a" }))));
  g_autofree char *source
      = inf_software_dup_source (software, inf_tree_lookup (software->manifest->entries, "/su"));
  struct stat info;

  assert_tree (software, "/su=2");
  g_assert_no_errno (stat (source, &info));
  g_assert_cmpuint (info.st_mode, ==, S_IFREG | 0755);
}

static GBytes *
make_sparse_tar (gint64 size_bytes)
{
  GByteArray *array = g_byte_array_new ();
  struct archive *archive = begin_archive (array, ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE, 0);
  struct archive_entry *header = archive_entry_new ();

  write_member (archive, &(Member)SHELL);
  archive_entry_set_pathname (header, "sparse");
  archive_entry_set_mode (header, AE_IFREG | 0644);
  archive_entry_set_size (header, size_bytes);
  archive_entry_sparse_add_entry (header, 0, 2);
  archive_write_header (archive, header);
  archive_write_data (archive, "ab", 2);
  archive_entry_free (header);
  return end_archive (archive, array);
}

static void
test_bombs (void)
{
  GBytes *zeros = compress (keep (g_malloc0 (1 << 20), 1 << 20), ARCHIVE_FILTER_GZIP);
  GBytes *start = TAR_GZ (SHELL);
  GByteArray *bomb = g_byte_array_new ();

  assert_refused (make_sparse_tar ((gint64)1 << 36), INF_ERROR_TOO_LARGE, "unpacks to more than");
  /* This data follows the last entry, so only the limit on the stream catches it. */
  for (guint i = 0; i < 300; i++)
    g_byte_array_append (bomb, g_bytes_get_data (i ? zeros : start, NULL),
                         (guint)g_bytes_get_size (i ? zeros : start));
  g_ptr_array_add (buffers, g_byte_array_free_to_bytes (bomb));
  assert_refused (buffers->pdata[buffers->len - 1], INF_ERROR_TOO_LARGE, "unpacks to more than");

  g_autoptr (InfSoftware) software = must_read (make_sparse_tar (100000));
  assert_tree (software, "/sparse=ab");
  g_assert_cmpuint (inf_tree_lookup (software->manifest->entries, "/sparse")->object.size_bytes, ==,
                    100000);
}

/* Each small entry implies many directories with long paths. */
static void
test_too_many_entries (void)
{
  GByteArray *array = g_byte_array_new ();
  struct archive *archive = begin_archive (array, ARCHIVE_FORMAT_TAR_GNUTAR, 0);
  g_autoptr (GString) tail = g_string_new (NULL);

  for (guint i = 0; i < 60; i++)
    g_string_append_printf (tail, "/%060u", i);
  for (guint i = 0; i < 2500; i++)
    write_member (archive, &(Member){ 'd', keep_text (g_strdup_printf ("%u%s", i, tail->str)) });
  assert_refused (end_archive (archive, array), INF_ERROR_TOO_LARGE, "too many files");
}

static void
test_full_disk (void)
{
  GBytes *archive = TAR (SHELL, { '-', "a", keep_text (g_strnfill (100000, 'a')) });

  free_blocks = (1 << 30) / 4096 + 10;
  assert_refused (archive, INF_ERROR_TOO_LARGE, g_strerror (ENOSPC));
  free_blocks += 100;
  inf_record_unref (must_read (NULL));
}

static void
test_kill (void)
{
  int status;

  save (image_path, TAR (SHELL, { '-', "a", "1" }, { '-', "b", "2" }));
  pid_t child = fork ();
  if (child == 0)
    {
      n_checks_until_kill = 4;
      must_read (NULL);
      _exit (0);
    }
  waitpid (child, &status, 0);
  g_assert_true (WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL);
  restart ();
  g_autoptr (GArray) images = inf_file_cache_list (cache);
  g_assert_cmpuint (images->len, ==, 0);

  g_autoptr (InfSoftware) software = must_read (NULL);
  assert_tree (software, "/a=1 /b=2");
  g_assert_cmpuint (count_names (cache_dir, "entries"), ==, 1);
}

static void
test_second_read_is_cached (void)
{
  g_autoptr (InfCopy) cancelled = inf_copy_new ();
  g_autoptr (GError) error = NULL;

  inf_copy_cancel (cancelled);
  inf_record_unref (must_read (make_docker (LAYERS (TAR ({ '-', "a", "1" })))));
  restart ();
  InfSoftware *software = inf_image_read (image_path, cache, cancelled, NULL);
  assert_tree (software, "/a=1");
  g_assert_cmpstr (g_environ_getenv (software->env, "PATH"), ==, "/opt/bin:/bin");
  inf_record_unref (software);

  save (image_path, make_docker (LAYERS (TAR ({ '-', "a", "2" }))));
  g_assert_null (inf_image_read (image_path, cache, cancelled, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  g_assert_cmpuint (count_names (cache_dir, "entries") + count_objects (), ==, 0);
}

static void
test_images_in_use_are_kept (void)
{
  InfSoftware *first = must_read (TAR (SHELL, { '-', "a", "1" }));
  g_autoptr (GBytes) saved = inf_message_encode (&inf_software_type, first);
  g_autoptr (InfManifest) manifest = inf_manifest_ref (first->manifest);
  g_autoptr (GBytes) encoded = inf_manifest_encode (manifest);
  const char *other = keep_text (g_build_filename (dir, "other.tar", NULL));
  InfObjectId id;

  save (other, TAR (SHELL));
  inf_record_unref (inf_image_read (other, cache, NULL, NULL));
  g_assert_cmpuint (inf_file_cache_trim (cache, 0), >, 0);
  g_assert_cmpuint (inf_file_cache_get_used_bytes (cache), ==, 0);
  inf_record_unref (first);
  /* A queued job has only pinned the manifest. */
  restart ();
  inf_sha256_of_data (g_bytes_get_data (encoded, NULL), g_bytes_get_size (encoded), id.bytes);
  inf_store_pin (store, &id);
  inf_file_cache_trim (cache, 0);
  g_autoptr (InfSoftware) restored = inf_software_decode (saved, manifest, NULL);
  assert_tree (restored, "/a=1");
  inf_store_unpin (store, &id);
  inf_file_cache_trim (cache, 0);
  g_assert_cmpuint (count_names (cache_dir, "entries") + count_objects (), ==, 0);
}

static void
assert_job (const char *program, guint n_ranks, const char *local_program, const char *message)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_INSTALLED, program);
  g_autoptr (GError) error = NULL;

  spec->image = g_strdup (image_path);
  spec->ranks = n_ranks;
  inf_record_unref (inf_image_find_for_job (
      spec, NULL, NULL, (const char *[]){ local_program, NULL }, cache, NULL, &error));
  if (message)
    g_assert_nonnull (strstr (error->message, message));
  else
    g_assert_no_error (error);
}

static void
test_jobs_that_cannot_start_are_refused (void)
{
  const char *program = keep_text (g_build_filename (dir, "program", NULL));

  save (program, make_elf (EM_X86_64));
  save (image_path, TAR (SHELL, { 'x', "bin/mpiexec.hydra", "" }, { 'x', "bin/ompi_info", "" },
                         { 'l', "bin/mpiexec", "mpiexec.hydra" }));
  assert_job ("sh", 1, NULL, NULL);
  assert_job ("/bin/sh", 1, NULL, NULL);
  assert_job ("/usr/bin/env", 1, NULL, "cannot find the program");
  assert_job ("lmp", 1, NULL, "cannot find the program 'lmp'");
  assert_job ("sh", 2, NULL, "Open MPI");
  assert_job ("sh", 1, program, "was built for x86_64");
}

static void
run_test (gconstpointer func)
{
  dir = g_dir_make_tmp ("inf-image-XXXXXX", NULL);
  cache_dir = g_build_filename (dir, "cache", NULL);
  image_path = g_build_filename (dir, "image.tar", NULL);
  buffers = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  free_blocks = 1 << 30;
  restart ();
  ((GTestFunc)func) ();
  g_clear_pointer (&cache, inf_file_cache_unref);
  g_clear_pointer (&store, inf_store_unref);
  g_assert_true (inf_tree_remove (dir, NULL));
  g_ptr_array_unref (buffers);
  g_free (image_path);
  g_free (cache_dir);
  g_free (dir);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add_data_func ("/image/" path, func, run_test)
  ADD ("root-file-system", test_root_file_system);
  ADD ("layers", test_layers);
  ADD ("oci-layout", test_oci_layout);
  ADD ("wrong-digests", test_wrong_digests);
  ADD ("malformed-archives", test_malformed_archives);
  ADD ("hostile-paths", test_hostile_paths);
  ADD ("links-stay-inside", test_links_stay_inside);
  ADD ("special-files-are-dropped", test_special_files_are_dropped);
  ADD ("bombs", test_bombs);
  ADD ("too-many-entries", test_too_many_entries);
  ADD ("full-disk", test_full_disk);
  ADD ("kill", test_kill);
  ADD ("second-read-is-cached", test_second_read_is_cached);
  ADD ("images-in-use-are-kept", test_images_in_use_are_kept);
  ADD ("jobs-that-cannot-start-are-refused", test_jobs_that_cannot_start_are_refused);
  return g_test_run ();
}
