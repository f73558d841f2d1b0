#include "grid/detect/inf-package-set.h"

#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

struct _InfPackageSet
{
  const InfPackageDb *package_db;
  InfFileTree *tree;
  InfSoftware *software;
  GHashTable *parts; /* InfPackage -> InfSoftwarePart */
  GHashTable *dirs;  /* each InfFile that a package lists, and that may be its own directory */
};

/* Dependencies that no job uses. Most serve only to install a package. Open MPI reaches other hosts
 * without ssh, and hwloc's plugins only detect GPUs, at the cost of X11 and ICU. SciPy is only
 * built with Pythran, which brings two C++ compilers and Boost. */
static const char *const unused_packages[] = {
  "adduser",
  "base-passwd",
  "debconf",
  "dpkg",
  "filesystem",
  "init-system-helpers",
  "install-info",
  "mailcap",
  "mime-support",
  "passwd",
  "libhwloc-plugins",
  "openssh-client",
  "openssh-clients",
  "python3-pythran",
  "setup",
  "systemd",
  "ucf",
  "udev",
  "usrmerge",
  NULL,
};

/* Directories in /usr/share that only people and desktops read. */
static const char *const unused_dirs[] = {
  "applications/", "bash-completion/", "bug/",    "doc/", "doc-base/", "gtk-doc/", "help/",
  "info/",         "lintian/",         "locale/", "man/", "menu/",     "zsh/",
};

/* The system's own files and directories in /etc that often hold passwords or tokens although
 * everyone can read them, or that describe this machine. */
static const char *const private_names[] = {
  "apt",        "dnf",      "environment", "environment.d", "group",     "hostname",    "hosts",
  "machine-id", "mtab",     "passwd",      "private",       "profile.d", "resolv.conf", "security",
  "sysconfig",  "yum.conf", "yum.repos.d", "zypp",          NULL,
};

/* The generated files outside /usr that are sent. Other settings may hold passwords. */
static const struct
{
  const char *package;
  const char *dir;
} generated_settings[] = {
  { "fontconfig-config", "/etc/fonts" },
  { "tex-common", "/etc/texmf" },
  { "tex-common", "/var/lib/texmf" },
};

/* Returns: whether @dir is below /usr, and is not one of the directories that all software shares.
 *   The locales are generated for all users, and a job needs only its own */
gboolean
inf_system_dir_can_be_owned (const InfFile *dir)
{
  return S_ISDIR (dir->mode) && g_str_has_prefix (dir->path, "/usr/")
         && !g_str_equal (dir->parent->path, "/usr") && !inf_file_is_below_path (dir, "/usr/local")
         && !g_str_equal (dir->path, "/usr/lib/" INF_MULTIARCH)
         && !g_str_equal (dir->path, "/usr/include/" INF_MULTIARCH)
         && !g_str_equal (dir->path, "/usr/lib/locale");
}

/* Returns: whether a file that belongs to the system, and not to the user, may be sent */
gboolean
inf_system_file_is_shareable (const InfFile *file)
{
  if (!file->is_public || inf_file_is_virtual (file) || inf_file_is_below_path (file, "/run"))
    return FALSE;
  /* Java needs its own "security" directory. */
  if (inf_file_is_below_path (file, "/etc"))
    for (const InfFile *each = file; each; each = each->parent)
      if ((g_strv_contains (private_names, each->name)
           || inf_tools_match (INF_TOOL_SYSTEM_SECRETS, each->name))
          && !(g_str_equal (each->name, "security") && g_str_has_prefix (each->path, "/etc/java")))
        return FALSE;
  return TRUE;
}

static gboolean
is_unused_path (const char *path)
{
  if (!g_str_has_prefix (path, "/usr/share/"))
    return FALSE;
  path += strlen ("/usr/share/");
  for (guint i = 0; i < G_N_ELEMENTS (unused_dirs); i++)
    if (*path == *unused_dirs[i] && g_str_has_prefix (path, unused_dirs[i]))
      return TRUE;
  return FALSE;
}

/* All arguments must outlive the set. Each package becomes a part of @software. */
InfPackageSet *
inf_package_set_new (const InfPackageDb *package_db, InfFileTree *tree, InfSoftware *software)
{
  InfPackageSet *self = g_new (InfPackageSet, 1);

  *self = (InfPackageSet){ package_db, tree, software, g_hash_table_new (NULL, NULL) };
  self->dirs = g_hash_table_new (NULL, NULL);
  return self;
}

void
inf_package_set_free (InfPackageSet *self)
{
  if (!self)
    return;
  g_hash_table_unref (self->parts);
  g_hash_table_unref (self->dirs);
  g_free (self);
}

/* Includes @file and the @steps that lead to it, if all may be sent. */
static void
include (InfPackageSet *self, InfFile *file, GPtrArray *steps, InfSoftwarePart *part)
{
  if (!inf_system_file_is_shareable (file))
    return;
  for (guint i = 0; i < steps->len; i++)
    if (!inf_system_file_is_shareable (steps->pdata[i]))
      return;
  for (guint i = 0; i < steps->len; i++)
    inf_file_tree_include (self->tree, steps->pdata[i], part);
  inf_file_tree_include (self->tree, file, part);
}

static void
add_listed_path (InfPackageSet *self, const char *path, gint64 installed_unix_ns, GPtrArray *steps,
                 InfSoftwarePart *part)
{
  g_ptr_array_set_size (steps, 0);
  InfFile *file = inf_file_tree_lookup (self->tree, NULL, path, steps);

  /* Checksums would take too long. Edited settings survive upgrades, so their times say nothing. */
  if (file && file->version.mtime_unix_ns <= installed_unix_ns
      && !inf_file_is_below_path (file, "/etc"))
    file->is_unmodified = TRUE;
  /* The sandbox has its own /tmp, /home, /var and so on. */
  if (file
      && (S_ISREG (file->mode) || inf_file_is_below_path (file, "/usr")
          || (file->target && !inf_file_is_below_path (file, "/var"))))
    include (self, file, steps, part);
  if (file && inf_system_dir_can_be_owned (file))
    {
      g_autofree char *contents = g_strconcat (file->path, "/", NULL);

      if (!is_unused_path (contents))
        g_hash_table_add (self->dirs, file);
    }
}

static gboolean
is_used_dependency (const InfPackage *package, const InfPackage *dependency)
{
  /* A library with Fortran module files depends on the compiler that can read them. */
  if (g_str_has_prefix (dependency->name, "gfortran") && g_str_has_prefix (package->name, "lib")
      && !inf_package_is_for_development (package))
    return FALSE;
  /* UCX's optional plugins for AMD GPUs need LLVM, which is four times the size of all the rest. */
  if (g_str_has_prefix (package->name, "libucx")
      && (g_str_has_prefix (dependency->name, "libamdhip")
          || g_str_has_prefix (dependency->name, "libhsa")))
    return FALSE;
  return !g_strv_contains (unused_packages, dependency->name);
}

/**
 * inf_package_set_add:
 *
 * Includes the files of @package and of all that it depends on.
 *
 * Returns: (transfer none): the part that stands for @package
 */
InfSoftwarePart *
inf_package_set_add (InfPackageSet *self, const InfPackage *package)
{
  InfSoftwarePart *part = g_hash_table_lookup (self->parts, package);

  if (part)
    return part;
  part = inf_software_add_part (self->software, INF_SOFTWARE_PART_PACKAGE, package->name,
                                package->version);
  g_hash_table_insert (self->parts, (gpointer)package, part);

  g_autoptr (GPtrArray) needed
      = inf_package_db_list_related (self->package_db, package, package->depends);
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  gint64 installed_unix_ns = inf_package_db_read_install_time (self->package_db, package);
  char *list = inf_package_db_read_file_list (self->package_db, package);
  for (char *rest = list, *path; (path = strsep (&rest, "\n"));)
    {
      const char *moved_to;

      if (*path != '/' || is_unused_path (path))
        continue;
      const InfPackage *diverter = inf_package_db_find_diverter (self->package_db, path, &moved_to);
      add_listed_path (self, path, installed_unix_ns, steps, part);
      if (moved_to)
        add_listed_path (self, moved_to, installed_unix_ns, steps, part);
      if (diverter)
        g_ptr_array_add (needed, (gpointer)diverter);
    }
  g_free (list);

  for (guint i = 0; i < needed->len; i++)
    if (is_used_dependency (package, needed->pdata[i]))
      inf_package_set_add (self, needed->pdata[i]);
  return part;
}

/* Adds the installed packages that usually go with the package of a program: its data and
 * plugins, and what it recommends, apart from documentation and development files. A compiler
 * only recommends those of the C library, but links nothing without them. */
void
inf_package_set_add_companions (InfPackageSet *self, const InfPackage *package)
{
  g_autoptr (GPtrArray) others
      = inf_package_db_list_related (self->package_db, package, package->recommends);

  g_ptr_array_extend_and_steal (others, inf_package_db_list_add_ons (self->package_db, package));
  for (guint i = 0; i < others->len; i++)
    {
      const InfPackage *other = others->pdata[i];

      if (!strstr (other->name, "-doc")
          && (!inf_package_is_for_development (other) || g_str_equal (other->name, "libc6-dev"))
          && !g_str_equal (other->name, "bash-completion") && is_used_dependency (package, other))
        inf_package_set_add (self, other);
    }
}

/* Includes the links from @path to its target if the target is sent anyway. */
static void
add_alias (InfPackageSet *self, InfFile *dir, const char *path)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, dir, path, steps);

  if (file && file->part && file->part->kind == INF_SOFTWARE_PART_PACKAGE)
    include (self, file, steps, file->part);
}

/* For libfoo.so.1.2, ldconfig makes libfoo.so.1. Some programs load libfoo.so, which is in a
 * development package that they don't depend on. */
static void
add_library_aliases (InfPackageSet *self, InfFile *library)
{
  g_autofree char *name = g_strdup (library->name);

  while (strstr (name, ".so."))
    {
      *strrchr (name, '.') = '\0';
      add_alias (self, library->parent, name);
    }
}

/* If the administrator has added libfoo.so.1.3, ldconfig points the package's libfoo.so.1 to it.
 * Outside /usr, such a file is not system software. */
static gboolean
is_version_of_library (const InfFile *file, const InfFile *link)
{
  return file->parent == link->parent && strstr (link->name, ".so.")
         && g_str_has_prefix (file->name, link->name) && inf_file_is_below_path (file, "/usr");
}

/* Packages link to settings and data that their installation scripts write. */
static void
add_link_target (InfPackageSet *self, InfFile *link)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, link->parent, link->name, steps);

  if (file
      && (file->part
          || (S_ISREG (file->mode)
              && (inf_file_is_below_path (file, "/etc") || inf_file_is_below_path (file, "/var/lib")
                  || is_version_of_library (file, link)))))
    include (self, file, steps, link->part);
}

/* Without byte code, Python compiles each module on every start of every rank. */
static void
add_byte_code (InfPackageSet *self, InfFile *dir)
{
  InfFile *cache = inf_file_tree_get_child (self->tree, dir, "__pycache__");

  if (!cache || !S_ISDIR (cache->mode))
    return;
  g_autoptr (GPtrArray) files = inf_file_tree_list (self->tree, cache);
  for (guint i = 0; i < files->len; i++)
    {
      InfFile *file = files->pdata[i];
      g_autofree char *name
          = g_strdup_printf ("%.*s.py", (int)strcspn (file->name, "."), file->name);
      InfFile *source = inf_file_tree_get_child (self->tree, dir, name);

      if (source && source->part && S_ISREG (file->mode) && inf_system_file_is_shareable (file))
        inf_file_tree_include (self->tree, file, source->part);
    }
}

/* Returns: (nullable): the part of an included package whose own directory is @dir */
static InfSoftwarePart *
find_dir_owner (InfPackageSet *self, const InfFile *dir)
{
  g_autoptr (GPtrArray) owners = inf_package_db_list_dir_owners (self->package_db, dir->path);
  InfSoftwarePart *part = NULL;

  for (guint i = 0; !part && i < owners->len; i++)
    part = g_hash_table_lookup (self->parts, owners->pdata[i]);
  return part;
}

/* Includes the public files below @dir that no package owns.
 *
 * @part: (nullable): %NULL to do so only if @dir is the own directory of an included package
 * @links: receives the links instead, because their targets may be included later */
static void
add_unowned (InfPackageSet *self, InfFile *dir, InfSoftwarePart *part, GPtrArray *links)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);
  gboolean is_listed = g_hash_table_contains (self->dirs, dir);

  for (guint i = 0; i < children->len; i++)
    {
      InfFile *child = children->pdata[i];

      if ((child->part && (is_listed || !S_ISDIR (child->mode)))
          || !inf_system_file_is_shareable (child) || inf_file_name_is_never_sent (child->name)
          || g_str_equal (child->name, "__pycache__"))
        continue;
      if (!part)
        {
          part = find_dir_owner (self, dir);
          if (!part)
            return;
        }
      if ((is_listed || !S_ISDIR (child->mode))
          && inf_package_db_find_owner (self->package_db, child->path))
        continue;
      if (child->target)
        g_ptr_array_add (links, child);
      else
        inf_file_tree_include (self->tree, child, part);
      if (S_ISDIR (child->mode))
        add_unowned (self, child, part, links);
    }
}

static void
add_all_unowned (InfPackageSet *self)
{
  g_autoptr (GPtrArray) links = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer dir;

  for (g_hash_table_iter_init (&iter, self->dirs); g_hash_table_iter_next (&iter, &dir, NULL);)
    add_unowned (self, dir, NULL, links);
  for (guint i = 0; i < G_N_ELEMENTS (generated_settings); i++)
    {
      InfSoftwarePart *part = g_hash_table_lookup (
          self->parts, inf_package_db_lookup (self->package_db, generated_settings[i].package));

      if (!part)
        continue;
      dir = inf_file_tree_lookup (self->tree, NULL, generated_settings[i].dir, NULL);
      if (dir && S_ISDIR (((InfFile *)dir)->mode))
        add_unowned (self, dir, part, links);
    }
  for (guint i = 0; i < links->len; i++)
    add_alias (self, NULL, ((InfFile *)links->pdata[i])->path);
}

/* Includes the files that belong with the packages but are in no package's list. Call it last. */
void
inf_package_set_add_generated_files (InfPackageSet *self)
{
  const GPtrArray *alternatives = inf_package_db_get_alternatives (self->package_db);
  GPtrArray *files = inf_file_tree_get_included (self->tree);
  g_autoptr (GHashTable) python_dirs = g_hash_table_new (NULL, NULL);

  add_all_unowned (self);
  for (guint i = 0; i < alternatives->len; i++)
    if (!is_unused_path (alternatives->pdata[i]))
      add_alias (self, NULL, alternatives->pdata[i]);
  for (guint i = 0; i < files->len; i++)
    {
      InfFile *file = files->pdata[i];

      if (file->part->kind != INF_SOFTWARE_PART_PACKAGE)
        continue;
      if (file->target)
        add_link_target (self, file);
      if (strstr (file->name, ".so."))
        add_library_aliases (self, file);
      else if (g_str_has_suffix (file->name, ".py") && g_hash_table_add (python_dirs, file->parent))
        add_byte_code (self, file->parent);
    }
}
