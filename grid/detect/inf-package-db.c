#include "grid/detect/inf-package-db.h"

#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "common/record/inf-field.h"
#include "grid/detect/inf-rpm.h"

#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wchar.h>

/* Reads the database directly, because each `dpkg-query --search` takes longer than a whole
 * submission may. The index has four bytes per installed file: a hash of its path. A match is
 * confirmed in the package's file list. */

#define NAME_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "+-._/"
/* An installation that makes no progress for this long has failed or was interrupted. */
#define INSTALL_IDLE_TIMEOUT_S 600

typedef struct
{
  const char *moved_to;
  const char *package; /* ":" if the administrator made the diversion */
} Diversion;

struct _InfPackageDb
{
  char *admin_dir;
  char *rpm_dir; /* the database that @admin_dir was exported from, or NULL */
  char *stamp;
  const char *native_arch;
  gboolean has_unconfigured;
  GStringChunk *strings;
  GPtrArray *packages;
  GHashTable *providers;  /* a real or virtual name -> GPtrArray of InfPackage */
  GHashTable *diversions; /* the original path -> Diversion */
  GHashTable *watchers;   /* a directory -> the InfPackage that indexes its contents */
  GPtrArray *alternatives;
  GArray *hashes; /* of wchar_t, so that wmemchr() can search them; grouped by package */
};

static char *
read_admin_file (const InfPackageDb *self, const char *name)
{
  g_autofree char *path = g_build_filename (self->admin_dir, name, NULL);
  char *text = NULL;

  g_file_get_contents (path, &text, NULL, NULL);
  return text;
}

/* Returns: (transfer full): a text that changes whenever the database does */
static char *
read_stamp (const InfPackageDb *self)
{
  static const char *const names[] = { "status",       "info",     "diversions", "alternatives",
                                       "rpmdb.sqlite", "Packages", "Packages.db" };
  GString *stamp = g_string_new (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      g_autofree char *path = g_build_filename (self->rpm_dir ?: self->admin_dir, names[i], NULL);
      struct stat info = { 0 };

      stat (path, &info);
      g_string_append_printf (stamp, "%ju %jd %jd.%ld,", (uintmax_t)info.st_ino,
                              (intmax_t)info.st_size, (intmax_t)info.st_ctim.tv_sec,
                              info.st_ctim.tv_nsec);
    }
  return g_string_free (stamp, FALSE);
}

/* Returns: (nullable): the next name in a field such as "a (>= 1) | b:any, c" */
static char *
next_name (const char **relations)
{
  const char *name = *relations + strspn (*relations, ",| \t");
  gsize length = strspn (name, NAME_CHARACTERS);

  *relations = name + strcspn (name, ",|");
  return *name ? g_strndup (name, length) : NULL;
}

static void
add_provider (InfPackageDb *self, const char *name, InfPackage *package)
{
  GPtrArray *providers = g_hash_table_lookup (self->providers, name);

  if (!providers)
    g_hash_table_insert (self->providers, g_string_chunk_insert (self->strings, name),
                         providers = g_ptr_array_sized_new (1));
  g_ptr_array_add (providers, package);
}

/* Returns: (transfer full): the value of a one-line field, or "". @key is like "\nDepends: ". */
static char *
dup_field (const char *paragraph, const char *key)
{
  const char *value = strstr (paragraph, key);

  value = value                                   ? value + strlen (key)
          : g_str_has_prefix (paragraph, key + 1) ? paragraph + strlen (key + 1)
                                                  : "";
  return g_strndup (value, strcspn (value, "\n"));
}

static char *
store_field (InfPackageDb *self, const char *paragraph, const char *key)
{
  g_autofree char *value = dup_field (paragraph, key);

  return g_string_chunk_insert (self->strings, value);
}

/* Returns: the field's lines, which are like " /etc/x MD5" or " /etc/x MD5 obsolete" */
static const char *
store_conffiles (InfPackageDb *self, const char *paragraph)
{
  const char *field = strstr (paragraph, "\nConffiles:\n");
  const char *start = field ? field + strlen ("\nConffiles:") : "", *end = start;

  while (g_str_has_prefix (end, "\n "))
    end += 1 + strcspn (end + 1, "\n");
  return g_string_chunk_insert_len (self->strings, start, end - start);
}

static void
parse_package (InfPackageDb *self, const char *paragraph)
{
  g_autofree char *status = dup_field (paragraph, "\nStatus: ");

  /* All other states have their files in place, such as "triggers-pending" while apt runs. */
  if (!*status || g_str_has_suffix (status, " not-installed")
      || g_str_has_suffix (status, " config-files"))
    return;

  self->has_unconfigured |= !g_str_has_suffix (status, " installed");
  g_autofree char *early = dup_field (paragraph, "\nPre-Depends: ");
  g_autofree char *late = dup_field (paragraph, "\nDepends: ");
  g_autofree char *depends = g_strconcat (early, ",", late, NULL);
  g_autofree char *provides = dup_field (paragraph, "\nProvides: ");
  char *source = store_field (self, paragraph, "\nSource: ");
  InfPackage *package = g_new0 (InfPackage, 1);

  source[strcspn (source, " ")] = '\0';
  package->name = store_field (self, paragraph, "\nPackage: ");
  package->version = store_field (self, paragraph, "\nVersion: ");
  package->arch = store_field (self, paragraph, "\nArchitecture: ");
  package->multi_arch = store_field (self, paragraph, "\nMulti-Arch: ");
  package->recommends = store_field (self, paragraph, "\nRecommends: ");
  package->suggests = store_field (self, paragraph, "\nSuggests: ");
  package->conffiles = store_conffiles (self, paragraph);
  package->depends = g_string_chunk_insert (self->strings, depends);
  package->source = *source ? source : package->name;
  g_ptr_array_add (self->packages, package);
  add_provider (self, package->name, package);
  const char *rest = provides;
  for (char *name; (name = next_name (&rest)); g_free (name))
    add_provider (self, name, package);
  if (g_str_equal (package->name, self->rpm_dir ? "rpm" : "dpkg"))
    self->native_arch = package->arch;
}

/* With a merged /usr, dpkg may know /usr/bin/sed as /bin/sed, so both have the same key. */
static const char *
get_key (const char *path)
{
  return strncmp (path, "/usr/", 5) == 0 ? path + 4 : path;
}

static wchar_t
hash_key (const char *key, gsize length)
{
  const guint64 multiplier = 0x9e3779b97f4a7c15u;
  guint64 hash = length, word;

  for (; length >= sizeof word; key += sizeof word, length -= sizeof word)
    {
      memcpy (&word, key, sizeof word);
      hash = (hash ^ word ^ hash >> 29) * multiplier;
    }
  word = 0;
  memcpy (&word, key, length);
  return (wchar_t)((hash ^ word ^ hash >> 29) * multiplier >> 33);
}

static void
index_files (InfPackageDb *self, InfPackage *package)
{
  g_autofree char *list = inf_package_db_read_file_list (self, package);

  for (const char *line = list, *end; (end = strchr (line, '\n')); line = end + 1)
    {
      const char *key = get_key (line);
      wchar_t hash = hash_key (key, (gsize)(end - key));

      g_array_append_val (self->hashes, hash);
    }
  package->end_of_hashes = self->hashes->len;
}

/* The file has three lines per diversion: the original path, the new path and the package. */
static void
read_diversions (InfPackageDb *self)
{
  g_autofree char *text = read_admin_file (self, "diversions");
  g_auto (GStrv) lines = g_strsplit (text ? text : "", "\n", -1);

  for (char **line = lines; line[0] && line[1] && line[2]; line += 3)
    {
      Diversion *diversion = g_new (Diversion, 1);

      diversion->moved_to = g_string_chunk_insert (self->strings, line[1]);
      diversion->package = g_string_chunk_insert (self->strings, line[2]);
      g_hash_table_insert (self->diversions, g_string_chunk_insert (self->strings, line[0]),
                           diversion);
    }
}

/* Each file starts with the mode, the main link, and the name and link of each follower. */
static void
read_alternatives (InfPackageDb *self)
{
  g_autofree char *path
      = g_build_filename (self->rpm_dir ? "/var/lib" : self->admin_dir, "alternatives", NULL);
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);

  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      g_autofree char *file = g_build_filename (path, name, NULL);
      g_autofree char *text = NULL;

      g_file_get_contents (file, &text, NULL, NULL);
      for (char *rest = text, *line; (line = strsep (&rest, "\n")) && *line;)
        if (*line == '/')
          g_ptr_array_add (self->alternatives, g_string_chunk_insert (self->strings, line));
    }
}

/* Each line has a directory and the package whose trigger runs when its contents change. The
 * trigger writes its index into that directory or into the parent. */
static void
read_triggers (InfPackageDb *self)
{
  g_autofree char *text = read_admin_file (self, "triggers/File");

  for (char *rest = text, *line; (line = strsep (&rest, "\n"));)
    {
      const char *dir = strsep (&line, " ");
      const InfPackage *package = line ? inf_package_db_lookup (self, strsep (&line, "/")) : NULL;

      if (!package)
        continue;
      g_hash_table_insert (self->watchers, g_strdup (dir), (gpointer)package);
      g_hash_table_insert (self->watchers, g_path_get_dirname (dir), (gpointer)package);
    }
}

/* Returns: (transfer full) (nullable): the status file of RPM's database, which becomes the source
 */
static char *
import_rpm (InfPackageDb *self, const char *cache_dir)
{
  g_autoptr (GError) error = NULL;

  self->rpm_dir = inf_rpm_find_database ();
  if (!self->rpm_dir)
    return NULL;
  inf_set_string (&self->admin_dir, g_build_filename (cache_dir, "rpm", NULL));
  inf_set_string (&self->stamp, read_stamp (self));
  if (inf_rpm_export (self->admin_dir, &error))
    return read_admin_file (self, "status");
  g_message ("cannot read RPM's database: %s", error->message);
  return NULL;
}

/**
 * inf_package_db_read:
 * @admin_dir: usually /var/lib/dpkg
 * @cache_dir: where to export RPM's database, which is used if dpkg has no packages
 *
 * Returns: (transfer full): the index. It is empty on a system with neither
 */
InfPackageDb *
inf_package_db_read (const char *admin_dir, const char *cache_dir)
{
  InfPackageDb *self = g_atomic_rc_box_new0 (InfPackageDb);

  self->admin_dir = g_strdup (admin_dir);
  self->stamp = read_stamp (self);
  self->native_arch = "all";
  self->strings = g_string_chunk_new (64 * 1024);
  self->packages = g_ptr_array_new_with_free_func (g_free);
  self->providers
      = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_ptr_array_unref);
  self->diversions = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, g_free);
  self->watchers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->alternatives = g_ptr_array_new ();
  self->hashes = g_array_new (FALSE, FALSE, sizeof (wchar_t));

  g_autofree char *status = read_admin_file (self, "status");
  if (!status || !*status)
    inf_set_string (&status, import_rpm (self, cache_dir));
  for (char *paragraph = status, *end; paragraph; paragraph = end ? end + 2 : NULL)
    {
      end = strstr (paragraph, "\n\n");
      if (end)
        *end = '\0';
      parse_package (self, paragraph);
    }
  for (guint i = 0; i < self->packages->len; i++)
    index_files (self, self->packages->pdata[i]);
  read_diversions (self);
  read_alternatives (self);
  read_triggers (self);
  return self;
}

InfPackageDb *
inf_package_db_ref (InfPackageDb *self)
{
  return g_atomic_rc_box_acquire (self);
}

static void
clear (gpointer data)
{
  InfPackageDb *self = data;

  g_free (self->admin_dir);
  g_free (self->rpm_dir);
  g_free (self->stamp);
  g_string_chunk_free (self->strings);
  g_ptr_array_unref (self->packages);
  g_hash_table_unref (self->providers);
  g_hash_table_unref (self->diversions);
  g_hash_table_unref (self->watchers);
  g_ptr_array_unref (self->alternatives);
  g_array_unref (self->hashes);
}

void
inf_package_db_unref (InfPackageDb *self)
{
  if (self)
    g_atomic_rc_box_release_full (self, clear);
}

InfPackageManager
inf_package_db_get_manager (const InfPackageDb *self)
{
  if (self->packages->len == 0)
    return INF_PACKAGE_MANAGER_NONE;
  return self->rpm_dir ? INF_PACKAGE_MANAGER_RPM : INF_PACKAGE_MANAGER_DPKG;
}

/* Returns: whether the database is unchanged since it was read */
gboolean
inf_package_db_is_current (const InfPackageDb *self)
{
  g_autofree char *stamp = read_stamp (self);

  return g_str_equal (stamp, self->stamp);
}

/* Returns: whether packages are being installed, or have been since the database was read. Only
 *   root can test dpkg's lock, but dpkg has a journal while it runs, and apt leaves packages
 *   unconfigured between two runs */
gboolean
inf_package_db_is_busy (const InfPackageDb *self)
{
  g_autofree char *path = g_build_filename (self->admin_dir, "updates", NULL);
  g_autoptr (GDir) journal = g_dir_open (path, 0, NULL);
  struct stat info;

  return (journal && (self->has_unconfigured || g_dir_read_name (journal))
          && stat (path, &info) == 0
          && ABS (g_get_real_time () / G_USEC_PER_SEC - info.st_mtime) < INSTALL_IDLE_TIMEOUT_S)
         || !inf_package_db_is_current (self);
}

/**
 * inf_package_db_lookup:
 * @name: NAME or NAME:ARCH
 *
 * Returns: (transfer none) (nullable): the package of that name, preferably of the native
 *   architecture, or else a package that provides the name
 */
const InfPackage *
inf_package_db_lookup (const InfPackageDb *self, const char *name)
{
  const char *colon = strchr (name, ':');
  g_autofree char *plain = g_strndup (name, strcspn (name, ":"));
  GPtrArray *providers = g_hash_table_lookup (self->providers, plain);
  const InfPackage *best = NULL;
  int best_score = -1;

  for (guint i = 0; providers && i < providers->len; i++)
    {
      const InfPackage *package = providers->pdata[i];
      int score
          = 2 * g_str_equal (package->name, plain) + g_str_equal (package->arch, self->native_arch);

      if (score > best_score && (!colon || g_str_equal (package->arch, colon + 1)))
        {
          best = package;
          best_score = score;
        }
    }
  return best;
}

static gboolean
is_same_file (const char *a, const char *b)
{
  struct stat first, second;

  return g_str_equal (a, b)
         || (lstat (a, &first) == 0 && lstat (b, &second) == 0 && first.st_dev == second.st_dev
             && first.st_ino == second.st_ino);
}

/* Returns: whether @package lists a path with @key, and that file is installed at @path */
static gboolean
installs (const InfPackageDb *self, const InfPackage *package, const char *key, const char *path)
{
  g_autofree char *list = inf_package_db_read_file_list (self, package);

  for (char *rest = list, *line; (line = strsep (&rest, "\n"));)
    if (g_str_equal (get_key (line), key))
      {
        const Diversion *diversion = g_hash_table_lookup (self->diversions, line);
        gboolean is_moved = diversion && !g_str_equal (diversion->package, package->name);

        if (is_same_file (is_moved ? diversion->moved_to : line, path))
          return TRUE;
      }
  return FALSE;
}

/* @index: (inout): the first package to check; afterwards, the one after the result */
static const InfPackage *
search (const InfPackageDb *self, const char *listed_path, const char *path, guint *index)
{
  const char *key = get_key (listed_path);
  const wchar_t *hashes = (const wchar_t *)self->hashes->data;
  wchar_t hash = hash_key (key, strlen (key));
  guint start = *index > 0 ? ((InfPackage *)self->packages->pdata[*index - 1])->end_of_hashes : 0;

  while (*index < self->packages->len)
    {
      const InfPackage *package = self->packages->pdata[(*index)++];
      guint end = package->end_of_hashes;

      if (end > start && wmemchr (hashes + start, hash, end - start)
          && installs (self, package, key, path))
        return package;
      start = end;
    }
  return NULL;
}

/**
 * inf_package_db_find_owner:
 * @path: an absolute path whose directories are not symbolic links
 *
 * Returns: (transfer none) (nullable): the package that installed @path; for a directory, one of
 *   the packages
 */
const InfPackage *
inf_package_db_find_owner (const InfPackageDb *self, const char *path)
{
  const InfPackage *owner = search (self, path, path, &(guint){ 0 });
  GHashTableIter iter;
  gpointer original, diversion;

  g_hash_table_iter_init (&iter, self->diversions);
  while (!owner && g_hash_table_iter_next (&iter, &original, &diversion))
    if (g_str_equal (get_key (((Diversion *)diversion)->moved_to), get_key (path)))
      owner = search (self, original, path, &(guint){ 0 });
  return owner;
}

/**
 * inf_package_db_list_dir_owners:
 * @path: a directory, as for inf_package_db_find_owner()
 *
 * A directory is a package's own if only packages of the same source have it. One that others add
 * plugins to, such as /usr/share/glib-2.0/schemas, belongs to the source that indexes them.
 *
 * Returns: (transfer container) (element-type InfPackage): the packages whose own directory it is
 */
GPtrArray *
inf_package_db_list_dir_owners (const InfPackageDb *self, const char *path)
{
  const InfPackage *watcher = g_hash_table_lookup (self->watchers, path), *first = watcher;
  GPtrArray *owners = g_ptr_array_new ();
  guint index = 0;

  for (const InfPackage *package; (package = search (self, path, path, &index));)
    {
      first = first ? first : package;
      if (g_str_equal (package->source, first->source))
        g_ptr_array_add (owners, (gpointer)package);
      else if (!watcher)
        {
          g_ptr_array_set_size (owners, 0);
          break;
        }
    }
  return owners;
}

/**
 * inf_package_db_find_diverter:
 * @path: a line of a package's file list
 * @ret_moved_to: (out) (transfer none) (nullable): where other packages' versions of @path are
 *   installed, or %NULL if it is not diverted
 *
 * Returns: (transfer none) (nullable): the package that has replaced @path with its own version
 */
const InfPackage *
inf_package_db_find_diverter (const InfPackageDb *self, const char *path, const char **ret_moved_to)
{
  const Diversion *diversion = g_hash_table_lookup (self->diversions, path);

  *ret_moved_to = diversion ? diversion->moved_to : NULL;
  return diversion ? inf_package_db_lookup (self, diversion->package) : NULL;
}

static const char *
get_effective_arch (const InfPackageDb *self, const InfPackage *package)
{
  return g_str_equal (package->arch, "all") ? self->native_arch : package->arch;
}

/**
 * inf_package_db_list_related:
 * @relations: the @depends or @recommends of @package
 *
 * Lists every installed choice and provider, because update-alternatives may point to any of them.
 *
 * Returns: (transfer container) (element-type InfPackage): the packages that satisfy @relations
 */
GPtrArray *
inf_package_db_list_related (const InfPackageDb *self, const InfPackage *package,
                             const char *relations)
{
  GPtrArray *related = g_ptr_array_new ();

  for (char *name; (name = next_name (&relations)); g_free (name))
    {
      GPtrArray *providers = g_hash_table_lookup (self->providers, name);
      /* An RPM package can depend on a file. */
      const InfPackage *owner = *name == '/' ? inf_package_db_find_owner (self, name) : NULL;

      if (owner)
        g_ptr_array_add (related, (gpointer)owner);
      for (guint i = 0; providers && i < providers->len; i++)
        {
          InfPackage *other = providers->pdata[i];

          if (g_str_equal (get_effective_arch (self, other), get_effective_arch (self, package))
              || g_str_equal (other->multi_arch, "foreign")
              || g_str_equal (other->multi_arch, "allowed"))
            g_ptr_array_add (related, other);
        }
    }
  return related;
}

static gboolean
lists_path (const InfPackageDb *self, const InfPackage *package, const char *path)
{
  g_autofree char *list = inf_package_db_read_file_list (self, package);
  g_autofree char *line = g_strconcat (path, "\n", NULL);

  return strstr (list, line) != NULL;
}

/**
 * inf_package_db_list_add_ons:
 *
 * Lists the packages of the same source that hold the data or the plugins of @package: NAME-data,
 * and those with files in /usr/lib/PACKAGE.
 *
 * Returns: (transfer container) (element-type InfPackage)
 */
GPtrArray *
inf_package_db_list_add_ons (const InfPackageDb *self, const InfPackage *package)
{
  GPtrArray *related = g_ptr_array_new ();
  g_autofree char *plugins = g_strconcat ("/usr/lib/", package->name, NULL);
  g_autofree char *native_plugins
      = g_strconcat ("/usr/lib/" INF_MULTIARCH "/", package->name, NULL);

  for (guint i = 0; i < self->packages->len; i++)
    {
      InfPackage *other = self->packages->pdata[i];

      if (other != package && g_str_equal (other->source, package->source)
          && (g_str_has_suffix (other->name, "-data") || lists_path (self, other, plugins)
              || lists_path (self, other, native_plugins)))
        g_ptr_array_add (related, other);
    }
  return related;
}

static char *
dup_info_name (const InfPackage *package, const char *extension)
{
  gboolean has_arch = g_str_equal (package->multi_arch, "same");

  return g_strconcat ("info/", package->name, has_arch ? ":" : "", has_arch ? package->arch : "",
                      extension, NULL);
}

/* Returns: when @package was unpacked, in nanoseconds since 1970; 0 if that is unknown */
gint64
inf_package_db_read_install_time (const InfPackageDb *self, const InfPackage *package)
{
  g_autofree char *name = dup_info_name (package, ".list");
  g_autofree char *path = g_build_filename (self->admin_dir, name, NULL);
  struct stat info;

  return stat (path, &info) == 0 ? inf_file_time_from_timespec (&info.st_mtim) : 0;
}

static char *
read_info_file (const InfPackageDb *self, const InfPackage *package, const char *extension)
{
  g_autofree char *name = dup_info_name (package, extension);
  char *text = read_admin_file (self, name);

  return text ? text : g_strdup ("");
}

/* Returns: (transfer full): the paths of the package's files and directories, one per line */
char *
inf_package_db_read_file_list (const InfPackageDb *self, const InfPackage *package)
{
  return read_info_file (self, package, ".list");
}

/* Adds "KEY" for each file of @package to @known, and "KEY SUM" for each that has a checksum. */
static void
read_checksums (const InfPackageDb *self, const InfPackage *package, GHashTable *known)
{
  const gsize n_digits = self->rpm_dir ? 64 : 32;
  g_autofree char *list = inf_package_db_read_file_list (self, package);
  g_autofree char *sums
      = read_info_file (self, package, self->rpm_dir ? ".sha256sums" : ".md5sums");
  g_autofree char *conffiles = g_strdup (package->conffiles);

  for (char *rest = list, *line; (line = strsep (&rest, "\n"));)
    g_hash_table_add (known, g_strdup (get_key (line)));
  for (char *rest = conffiles, *line; (line = strsep (&rest, "\n"));)
    g_hash_table_add (known, g_strdup (get_key (g_strchug (line))));
  /* These lines are like "SUM  usr/bin/x". */
  for (char *rest = sums, *line; (line = strsep (&rest, "\n"));)
    if (strlen (line) > n_digits + 2)
      {
        line[n_digits] = '\0';
        line[n_digits + 1] = '/';
        g_hash_table_add (known, g_strconcat (get_key (line + n_digits + 1), " ", line, NULL));
      }
}

/* Like read_checksums(), for settings that a package generates and installs with ucf(1). Only the
 * listed ones count, because others can contain the administrator's answers to debconf. */
static void
read_ucf_checksums (const InfPackageDb *self, GHashTable *known)
{
  /* R does not start without this file. Its package inserts only the paper size. */
  static const char *const paths[] = { "/etc/R/Renviron", NULL };
  g_autofree char *sums = self->rpm_dir ? NULL : read_admin_file (self, "../ucf/hashfile");

  /* The lines are like "SUM  /etc/x". */
  for (char *rest = sums, *line; (line = strsep (&rest, "\n"));)
    {
      const char *sum = strsep (&line, " ");
      const char *path = line ? g_strchug (line) : "";

      if (!g_strv_contains (paths, path))
        continue;
      g_hash_table_add (known, g_strdup (get_key (path)));
      g_hash_table_add (known, g_strconcat (get_key (path), " ", sum, NULL));
    }
}

static gboolean
has_known_checksum (const InfPackageDb *self, GHashTable *known, const char *path)
{
  g_autoptr (GChecksum) checksum
      = g_checksum_new (self->rpm_dir ? G_CHECKSUM_SHA256 : G_CHECKSUM_MD5);
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
  guint8 buffer[65536];
  gssize n_read;

  while ((n_read = read (fd, buffer, sizeof buffer)) > 0)
    g_checksum_update (checksum, buffer, n_read);

  g_autofree char *entry
      = g_strconcat (get_key (path), " ", g_checksum_get_string (checksum), NULL);
  return n_read == 0 && g_hash_table_contains (known, entry);
}

/**
 * inf_package_db_verify:
 * @files: (element-type InfFile): regular files that are included with packages
 *
 * Sets the `checksum` of each file that one of those packages lists. Reads the files.
 */
void
inf_package_db_verify (const InfPackageDb *self, const GPtrArray *files)
{
  g_autoptr (GHashTable) known = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) package_names = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < files->len; i++)
    g_hash_table_add (package_names, ((InfFile *)files->pdata[i])->part->name);
  for (guint i = 0; i < self->packages->len; i++)
    if (g_hash_table_contains (package_names, ((InfPackage *)self->packages->pdata[i])->name))
      read_checksums (self, self->packages->pdata[i], known);
  read_ucf_checksums (self, known);
  for (guint i = 0; i < files->len; i++)
    {
      InfFile *file = files->pdata[i];

      if (g_hash_table_contains (known, get_key (file->path)))
        file->checksum = has_known_checksum (self, known, file->path) ? INF_CHECKSUM_MATCHES
                                                                      : INF_CHECKSUM_DIFFERS;
    }
}

/* Returns: (transfer none) (element-type filename): the links that update-alternatives manages */
const GPtrArray *
inf_package_db_get_alternatives (const InfPackageDb *self)
{
  return self->alternatives;
}

/* Returns: whether @package has the headers and links for compiling against a library */
gboolean
inf_package_is_for_development (const InfPackage *package)
{
  return g_str_has_suffix (package->name, "-dev") || g_str_has_suffix (package->name, "-devel");
}
