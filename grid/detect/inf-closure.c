#include "grid/detect/inf-closure.h"

#include "common/inf-error.h"
#include "grid/detect/inf-mpi-installation.h"
#include "grid/detect/inf-package-set.h"
#include "grid/detect/inf-prefix.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"

#include <glob.h>
#include <string.h>
#include <unistd.h>

#define MAX_NOTICES 10
#define MAX_SEARCHED_BYTES (32 * 1024 * 1024)

/* A directory whose contents have yet to be included. */
typedef struct
{
  InfPrefix prefix;
  InfSoftwarePart *part;
} Pending;

struct _InfClosure
{
  const InfPackageDb *package_db;
  InfFileTree *tree;
  InfLoader *loader;
  InfTrust *trust;
  InfJobPlaces *places;
  InfSoftware *software;
  InfCopy *progress;
  InfPackageSet *packages;
  GHashTable *claimed; /* each InfFile whose origin has been decided */
  GHashTable
      *used_packages; /* the InfSoftwarePart of each that is named, or has a command to run */
  GHashTable *queued; /* the top of each Pending -> its InfSoftwarePart */
  GArray *pending;
  GPtrArray *links;               /* each InfFile in a prefix whose target may be needed */
  GHashTable *passed_dirs;        /* each InfFile that a path leaves through ".." */
  GHashTable *standard_libraries; /* each queued InfFile such as PREFIX/lib/python3.12 */
  InfFile *open_mpi;
  InfFile *mpich;
  GError *error; /* the first one */
};

/* All arguments must outlive the closure. Parts and notices are added to @software. */
InfClosure *
inf_closure_new (const InfPackageDb *package_db, InfFileTree *tree, InfLoader *loader,
                 InfTrust *trust, InfJobPlaces *places, InfSoftware *software, InfCopy *progress)
{
  InfClosure *self = g_new (InfClosure, 1);

  *self = (InfClosure){ package_db, tree, loader, trust, places, software, progress };
  self->packages = inf_package_set_new (package_db, tree, software);
  self->claimed = g_hash_table_new (NULL, NULL);
  self->used_packages = g_hash_table_new (NULL, NULL);
  self->queued = g_hash_table_new (NULL, NULL);
  self->passed_dirs = g_hash_table_new (NULL, NULL);
  self->standard_libraries = g_hash_table_new (NULL, NULL);
  self->pending = g_array_new (FALSE, FALSE, sizeof (Pending));
  self->links = g_ptr_array_new ();
  return self;
}

void
inf_closure_free (InfClosure *self)
{
  inf_package_set_free (self->packages);
  g_hash_table_unref (self->claimed);
  g_hash_table_unref (self->used_packages);
  g_hash_table_unref (self->queued);
  g_array_unref (self->pending);
  g_ptr_array_unref (self->links);
  g_hash_table_unref (self->passed_dirs);
  g_hash_table_unref (self->standard_libraries);
  g_clear_error (&self->error);
  g_free (self);
}

void
inf_closure_warn (InfClosure *self, const InfCause *notice)
{
  if (self->software->notices->len < MAX_NOTICES)
    inf_notices_add (self->software->notices, notice);
}

static gboolean
is_started (InfUse use)
{
  return use == INF_USE_PROGRAM || use == INF_USE_BUILTIN;
}

static gboolean
should_stop (InfClosure *self)
{
  return self->error || !inf_copy_advance (self->progress, 0, &self->error);
}

static InfSoftwarePart *
add_part (InfClosure *self, InfSoftwarePartKind kind, const InfFile *file)
{
  g_autofree char *name = g_filename_display_name (file->path);

  return inf_software_add_part (self->software, kind, name, NULL);
}

/* Prefixes are read last, so that the libraries that the job is known to load are found first. */
static void
queue_prefix (InfClosure *self, const InfPrefix *prefix)
{
  if (g_hash_table_contains (self->queued, prefix->top))
    return;
  Pending pending = { *prefix, add_part (self, prefix->kind, prefix->top) };
  g_hash_table_insert (self->queued, prefix->top, pending.part);
  g_array_append_val (self->pending, pending);
}

/* The standard library of a Python that is in no package, such as pyenv's, contains everything that
 * the user has ever installed, and a large test suite. Only the imported modules are needed. */
static gboolean
is_sent_on_demand (InfClosure *self, const InfFile *file)
{
  InfFile *dir = file->parent;

  if (dir && g_str_equal (dir->name, "site-packages"))
    dir = dir->parent;
  else if (!dir || !g_str_equal (file->name, "test"))
    return FALSE;
  return g_hash_table_contains (self->standard_libraries, dir);
}

/* @file may be a place by itself, in a folder that is left out.
 * Returns: whether the admitted folder @top is sent with @file */
static gboolean
is_sent_with (InfClosure *self, InfFile *file, const InfFile *top)
{
  for (; file != top; file = file->parent)
    if (inf_trust_leaves_out (self->trust, file))
      return FALSE;
  return TRUE;
}

static gboolean
is_queued (InfClosure *self, InfFile *file)
{
  for (const InfFile *dir = file; dir; dir = dir->parent)
    {
      const InfSoftwarePart *part = g_hash_table_lookup (self->queued, dir);

      if (part && part->kind == INF_SOFTWARE_PART_DIRECTORY)
        return is_sent_with (self, file, dir);
      if (is_sent_on_demand (self, dir))
        break;
    }
  return FALSE;
}

static gboolean
may_send (InfClosure *self, const InfFile *file)
{
  if (inf_file_is_virtual (file))
    return FALSE;
  if (inf_file_is_below_path (file, "/etc"))
    return inf_system_file_is_shareable (file);
  if (file->is_public || file->target || access (file->path, R_OK) == 0)
    return TRUE;
  inf_closure_warn (self, &(InfCause){ INF_CAUSE_SOFTWARE_UNREADABLE, .program = file->path });
  return FALSE;
}

/* Returns: whether a package owns @file */
static gboolean
claim_for_package (InfClosure *self, InfFile *file, InfUse use)
{
  gboolean is_command = use != INF_USE_SUPPORT && (file->mode & 0111) && !file->target
                        && (use != INF_USE_COMMAND || g_str_has_suffix (file->parent->name, "bin"));

  /* Infinity's own package would bring the daemon and all its libraries. */
  if (use == INF_USE_BUILTIN)
    return FALSE;
  if (file->part && !is_command)
    return file->part->kind == INF_SOFTWARE_PART_PACKAGE;
  const InfPackage *owner = inf_package_db_find_owner (self->package_db, file->path);
  /* A link such as libmpi.so works without the headers and compilers of its package. */
  if (!owner
      || (file->target && g_str_has_suffix (file->name, ".so")
          && inf_package_is_for_development (owner)))
    return FALSE;
  InfSoftwarePart *part = inf_package_set_add (self->packages, owner);
  if (is_command)
    {
      inf_package_set_add_companions (self->packages, owner);
      g_hash_table_add (self->used_packages, part);
    }
  /* The package is sent without its documentation, unless the job uses it. */
  if (inf_system_file_is_shareable (file))
    inf_file_tree_include (self->tree, file, part);
  else
    inf_closure_warn (self, &(InfCause){ INF_CAUSE_SOFTWARE_PRIVATE, .program = file->path });
  return TRUE;
}

/* Returns: whether @file is in a prefix, and so is sent only with that */
static gboolean
claim_for_prefix (InfClosure *self, InfFile *file)
{
  InfPrefix prefix;

  if (!inf_prefix_find (self->tree, file, &prefix))
    return is_queued (self, file);
  /* @file may be only a link on the way to admitted software. */
  if (!g_hash_table_contains (self->queued, prefix.top)
      && inf_trust_admit_environment (self->trust, &prefix))
    queue_prefix (self, &prefix);
  return !g_hash_table_contains (self->queued, prefix.top) || is_sent_with (self, file, prefix.top);
}

/* Returns: whether @file is not installed software, so that its neighbors are not its own */
static gboolean
is_job_file (InfClosure *self, const InfFile *file)
{
  InfPlace place = inf_trust_classify (self->trust, file->path);

  return place == INF_PLACE_JOB || place == INF_PLACE_SECRET;
}

static void
add_companions (InfClosure *self, InfFile *file)
{
  g_autoptr (GPtrArray) paths = inf_list_companion_files (self->tree, file);

  for (guint i = 0; i < paths->len; i++)
    {
      g_autofree char *path = g_canonicalize_filename (paths->pdata[i], NULL);

      if (inf_trust_admit (self->trust, path))
        inf_closure_add_path (self, path, INF_USE_SUPPORT);
    }
}

/* Queues the tree of a program in /opt/NAME or /usr/local/NAME.
 * Returns: whether @file is sent only with that tree */
static gboolean
claim_for_opt (InfClosure *self, InfFile *file)
{
  InfFile *top = inf_job_places_find_own_tree (self->places, file);
  InfPrefix prefix;

  if (!top || is_job_file (self, file))
    return FALSE;
  /* An environment's folder stands only for its software, and the rest may be the user's data. */
  if (inf_prefix_recognize (self->tree, top, &prefix))
    {
      inf_closure_warn (self, &(InfCause){ INF_CAUSE_PROGRAM_SENT_ALONE, .program = file->path,
                                           .other = top->path });
      return FALSE;
    }
  if (!inf_trust_admit (self->trust, top->path))
    return FALSE;
  queue_prefix (self, &(InfPrefix){ top, INF_SOFTWARE_PART_DIRECTORY });
  return is_sent_with (self, file, top);
}

static gboolean
is_standard_library (InfClosure *self, InfFile *dir)
{
  return g_str_has_prefix (dir->name, "python")
         && inf_file_tree_get_child (self->tree, dir, "os.py");
}

static gboolean
has_home_prefix (InfClosure *self, InfFile *file, const char *path)
{
  InfPrefix prefix;

  return S_ISREG (file->mode) && (file->mode & 0111) && g_str_equal (file->parent->name, "bin")
         && inf_program_has_home_prefix (path, self->places->home_path)
         && !inf_prefix_find (self->tree, file, &prefix) && !is_queued (self, file)
         && !inf_package_db_find_owner (self->package_db, file->path) && !is_job_file (self, file);
}

/* Adds the directories that `make install` fills for the programs in @top/bin. The rest of @top may
 * be a project with private files. */
static void
add_home_prefix (InfClosure *self, InfFile *top)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, top);

  for (guint i = 0; i < children->len; i++)
    {
      InfFile *child = children->pdata[i];
      InfFile *dir = inf_file_tree_resolve (self->tree, top, child->name, NULL);

      if (!g_regex_match_simple ("^(lib(32|64|exec)?|share|include)$", child->name, G_REGEX_RAW, 0)
          || !dir || !S_ISDIR (dir->mode) || child == self->places->working_dir
          || inf_job_places_is_input (self->places, child) || is_queued (self, child))
        continue;
      if (child->target)
        {
          inf_file_tree_include (self->tree, child, add_part (self, INF_SOFTWARE_PART_FILE, child));
          g_ptr_array_add (self->links, child);
          continue;
        }
      if (!inf_trust_admit (self->trust, dir->path))
        continue;
      g_autoptr (GPtrArray) entries = inf_file_tree_list (self->tree, dir);
      for (guint j = 0; j < entries->len; j++)
        if (is_standard_library (self, entries->pdata[j]) && !is_queued (self, entries->pdata[j]))
          g_hash_table_add (self->standard_libraries, entries->pdata[j]);
      queue_prefix (self,
                    &(InfPrefix){ dir, INF_SOFTWARE_PART_DIRECTORY, .omits_job_folder = TRUE });
    }
}

/* The job's folder cannot add files to /usr, where a system without dpkg has all its programs. */
static gboolean
is_installed_program (InfClosure *self, const InfFile *file, InfUse use)
{
  return use == INF_USE_PROGRAM && inf_file_is_below_path (file, "/usr")
         && file->parent != self->places->working_dir;
}

/* Includes a regular file or a link: with its package, with its prefix, or by itself. */
static void
claim (InfClosure *self, InfFile *file, InfUse use)
{
  gboolean is_new = g_hash_table_add (self->claimed, file);

  if ((!is_new && use == INF_USE_SUPPORT) || claim_for_package (self, file, use) || file->part)
    return;
  if (inf_trust_is_registered (self->trust, file))
    inf_file_tree_include (self->tree, file, add_part (self, INF_SOFTWARE_PART_FILE, file));
  else if (claim_for_prefix (self, file))
    return;
  else if (!inf_job_places_is_input (self->places, file))
    {
      if (!file->target && (use == INF_USE_PROGRAM || use == INF_USE_COMMAND)
          && claim_for_opt (self, file))
        return;
      if (is_started (use) && !is_installed_program (self, file, use))
        g_hash_table_add (self->places->inputs, file);
      else if (may_send (self, file))
        inf_file_tree_include (self->tree, file, add_part (self, INF_SOFTWARE_PART_FILE, file));
    }
  if (!file->target)
    add_companions (self, file);
}

/* Includes the @steps that lead to @file, which has been claimed. */
static void
claim_steps (InfClosure *self, GPtrArray *steps, InfFile *file, InfUse use)
{
  gboolean is_packaged = file->part && file->part->kind == INF_SOFTWARE_PART_PACKAGE;
  /* The links to a loose program travel with it. */
  gboolean is_input = is_started (use) && inf_job_places_is_input (self->places, file);

  for (guint i = 0; i < steps->len; i++)
    {
      InfFile *step = steps->pdata[i];

      if (!step->target)
        {
          g_hash_table_add (self->passed_dirs, step);
          continue;
        }
      claim (self, step, is_input ? use : INF_USE_SUPPORT);
      /* To the user, the links that update-alternatives makes belong to the package. */
      if (is_packaged && step->part && step->part->kind == INF_SOFTWARE_PART_FILE
          && (inf_file_is_below_path (step, "/etc") || inf_file_is_below_path (step, "/usr"))
          && !inf_file_is_below_path (step, "/usr/local"))
        step->part = file->part;
    }
}

static void
report_missing (InfClosure *self, const char *path, GPtrArray *missing, InfUse use)
{
  g_ptr_array_add (missing, NULL);
  g_autofree char *names = g_strjoinv (", ", (char **)missing->pdata);
  g_autoptr (InfCause) notice = inf_cause_copy (
      &(InfCause){ INF_CAUSE_LIBRARIES_NOT_FOUND, .program = path, .other = names });
  g_autofree char *text = inf_cause_explain (notice, INF_CAUSE_STYLE_MESSAGE);

  /* A script may set LD_LIBRARY_PATH itself, or never run the command. */
  if (!is_started (use))
    inf_closure_warn (self, notice);
  else if (!self->error)
    g_set_error_literal (&self->error, INF_ERROR, INF_ERROR_NOT_FOUND, text);
}

/* Open MPI's optional plugins link these large libraries, which few jobs use. */
static gboolean
is_gpu_toolkit (const InfFile *library)
{
  return g_str_has_prefix (library->path, "/usr/")
         && (g_str_has_prefix (library->name, "libcudart.")
             || g_str_has_prefix (library->name, "libcuda.")
             || g_str_has_prefix (library->name, "libnccl.")
             || g_str_has_prefix (library->name, "libnvidia-"));
}

/* @name: the name under which the job loads @library */
static void
note_mpi_library (InfClosure *self, InfFile *library, const char *name)
{
  if (!self->open_mpi && inf_library_is_open_mpi (name))
    self->open_mpi = library;
  if (!self->mpich && inf_library_is_mpich (name))
    self->mpich = library;
}

/* A program's headers can name any file. */
static gboolean
admit_library (InfClosure *self, InfFile *library)
{
  if (library->part || (library->is_public && inf_path_is_in_system (library->path)))
    return TRUE;
  if (inf_trust_admit (self->trust, library->path))
    return TRUE;
  /* One question then covers these too. */
  g_autoptr (GPtrArray) others = inf_list_companion_files (self->tree, library);
  for (guint i = 0; i < others->len; i++)
    inf_trust_admit (self->trust, others->pdata[i]);
  return FALSE;
}

/* A host cannot choose a registered library, but what a retry adds may have to load one. */
static void
keep_registered (InfClosure *self, const GPtrArray *files)
{
  for (guint i = 0; i < files->len; i++)
    {
      InfFile *file = files->pdata[i];

      if (file->chooser == INF_CHOOSER_RETRY && inf_trust_is_registered (self->trust, file))
        file->chooser = INF_CHOOSER_USER;
    }
}

/* @path: from the loader
 * @use: that of the file that needs the library */
static void
add_library (InfClosure *self, const char *path, InfUse use)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *library = inf_file_tree_resolve (self->tree, self->places->working_dir, path, steps);

  if (use == INF_USE_SUPPORT && is_gpu_toolkit (library))
    return;
  if (!admit_library (self, library))
    return;
  claim (self, library, INF_USE_SUPPORT);
  claim_steps (self, steps, library, INF_USE_SUPPORT);
  g_ptr_array_add (steps, library);
  keep_registered (self, steps);
  if (is_started (use) || use == INF_USE_COMMAND)
    note_mpi_library (self, library, strrchr (path, '/') + 1);
}

static void
add_libraries (InfClosure *self, InfFile *file, const char *path, InfUse use)
{
  const InfExecutable *elf = inf_loader_read (self->loader, file);
  gboolean is_used = is_started (use) || use == INF_USE_COMMAND;

  if (!elf)
    return;
  if (use == INF_USE_COMMAND && strstr (strrchr (path, '/'), ".so."))
    note_mpi_library (self, file, strrchr (path, '/') + 1);
  g_autoptr (GPtrArray) missing = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) paths
      = inf_loader_list_libraries (self->loader, file, path, is_used && elf->interpreter, missing);
  for (guint i = 0; i < paths->len; i++)
    add_library (self, paths->pdata[i], use);
  /* A module may rely on libraries that its interpreter has loaded. */
  if (missing->len > 0 && (is_started (use) || (is_used && elf->interpreter)))
    report_missing (self, path, missing, use);
}

static gboolean
may_be_elf (const InfFile *file)
{
  const char *extension = strrchr (file->name, '.');

  return S_ISREG (file->mode)
         && (strstr (file->name, ".so")
             || ((file->mode & 0111) && (!extension || !g_str_equal (extension, ".py"))));
}

/* Adds the libraries of the modules in a directory that is included in another way. */
static void
add_libraries_below (InfClosure *self, InfFile *dir)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);

  for (guint i = 0; i < children->len && !should_stop (self); i++)
    {
      InfFile *child = children->pdata[i];

      if (S_ISDIR (child->mode))
        add_libraries_below (self, child);
      else if (S_ISREG (child->mode) && strstr (child->name, ".so"))
        add_libraries (self, child, child->path, INF_USE_COMMAND);
    }
}

/* Adds the packages that have files in @dir, and the files there that no package owns. */
static void
add_package_dir (InfClosure *self, InfFile *dir, InfUse use)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);

  for (guint i = 0; i < children->len && !should_stop (self); i++)
    {
      InfFile *child = children->pdata[i];

      if (!inf_system_file_is_shareable (child) || g_str_equal (child->name, "__pycache__"))
        continue;
      if (S_ISDIR (child->mode))
        inf_closure_add_path (self, child->path, use == INF_USE_NAMED ? use : INF_USE_SUPPORT);
      else
        claim (self, child, INF_USE_SUPPORT);
    }
}

static void
add_dir (InfClosure *self, InfFile *dir, InfUse use)
{
  if (use != INF_USE_NAMED && inf_job_places_is_above_user_dir (self->places, dir))
    return;
  if ((use == INF_USE_COMMAND && !is_standard_library (self, dir))
      || (use == INF_USE_SUPPORT && inf_job_places_is_input (self->places, dir)))
    add_libraries_below (self, dir);
  if ((!g_hash_table_add (self->claimed, dir) && use != INF_USE_NAMED)
      || claim_for_prefix (self, dir))
    return;
  /* Packages list /opt, /home and /usr/local, but have no files there. */
  if (inf_file_is_below_path (dir, "/usr") && !inf_file_is_below_path (dir, "/usr/local")
      && inf_package_db_find_owner (self->package_db, dir->path))
    add_package_dir (self, dir, use);
  else if (use == INF_USE_NAMED || !inf_job_places_is_input (self->places, dir))
    {
      /* An unpackaged module's neighbors in /usr/lib are the system's, and may be many. */
      if (use == INF_USE_COMMAND && !inf_file_is_below_path (dir, "/usr/lib"))
        add_companions (self, dir);
      if (is_queued (self, dir))
        return;
      if (use != INF_USE_NAMED && is_standard_library (self, dir))
        g_hash_table_add (self->standard_libraries, dir);
      queue_prefix (self, &(InfPrefix){ dir, INF_SOFTWARE_PART_DIRECTORY });
    }
}

static gboolean
passes_through_prefix (InfClosure *self, GPtrArray *steps)
{
  InfPrefix prefix;

  for (guint i = 0; i < steps->len; i++)
    if (inf_prefix_find (self->tree, steps->pdata[i], &prefix))
      return TRUE;
  return FALSE;
}

/**
 * inf_closure_add_path:
 * @path: an absolute path
 *
 * Adds a file or a directory, the links that lead to it, and the libraries that it needs. Errors
 * are reported by inf_closure_finish().
 *
 * Returns: (transfer none) (nullable): the file or directory, or %NULL if there is none
 */
InfFile *
inf_closure_add_path (InfClosure *self, const char *path, InfUse use)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, steps);

  if (!file || !file->parent || should_stop (self))
    return file;
  if (S_ISDIR (file->mode))
    add_dir (self, file, use);
  else
    {
      /* The interpreter that a venv links to is software, and not the user's own program. */
      gboolean is_linked = use == INF_USE_PROGRAM && passes_through_prefix (self, steps);

      claim (self, file, is_linked ? INF_USE_COMMAND : use);
      add_libraries (self, file, path, use);
    }
  gboolean has_prefix
      = use != INF_USE_SUPPORT && use != INF_USE_BUILTIN && has_home_prefix (self, file, path);
  if (has_prefix)
    add_home_prefix (self, file->parent->parent);
  /* Links that lead to a prefix are software, even if the program is an input. */
  claim_steps (self, steps, file, has_prefix ? INF_USE_SUPPORT : use);
  return file;
}

/* Returns: whether the package is installed */
gboolean
inf_closure_add_package (InfClosure *self, const char *name, InfUse use)
{
  const InfPackage *package = inf_package_db_lookup (self->package_db, name);

  if (!package)
    return FALSE;
  InfSoftwarePart *part = inf_package_set_add (self->packages, package);
  if (use == INF_USE_NAMED)
    {
      inf_package_set_add_companions (self->packages, package);
      g_hash_table_add (self->used_packages, part);
    }
  return TRUE;
}

/* Adds the package that owns @path, unless one of the user's own links leads there. */
static void
add_owner (InfClosure *self, const char *path, gboolean with_dirs)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, steps);

  if (!file || !inf_system_file_is_shareable (file))
    return;
  for (guint i = 0; i < steps->len; i++)
    {
      const InfFile *step = steps->pdata[i];

      if (!inf_file_is_below_path (step, "/usr") && !inf_file_is_below_path (step, "/etc")
          && step->parent->parent && !inf_package_db_find_owner (self->package_db, step->path))
        return;
    }
  if (S_ISREG (file->mode)
      && (file->part ? file->part->kind == INF_SOFTWARE_PART_PACKAGE
                     : inf_package_db_find_owner (self->package_db, file->path) != NULL))
    inf_closure_add_path (self, path, INF_USE_SUPPORT);
  else if (with_dirs && inf_system_dir_can_be_owned (file))
    {
      g_autoptr (GPtrArray) owners = inf_package_db_list_dir_owners (self->package_db, file->path);

      for (guint i = 0; i < owners->len; i++)
        inf_package_set_add (self->packages, owners->pdata[i]);
      if (owners->len > 0)
        claim_steps (self, steps, file, INF_USE_SUPPORT);
    }
}

/**
 * inf_closure_add_mentioned:
 * @text: an argument or a variable
 * @with_dirs: whether a package's own directory counts too, unless it is in a search path
 *
 * Adds the packages that own the files whose absolute paths are in @text, as in "--in=/a:/b",
 * "-I/a" and "/usr/share/a/[bc]". Adds no other files.
 */
void
inf_closure_add_mentioned (InfClosure *self, const char *text, gboolean with_dirs)
{
  g_auto (GStrv) pieces = g_strsplit_set (text, ":=,;@ \t\n\"'()", -1);

  with_dirs = with_dirs && !strchr (text, ':');
  if (*text == '/')
    add_owner (self, text, with_dirs);
  for (char **piece = pieces; *piece && !should_stop (self); piece++)
    {
      const char *path = **piece == '-' ? strchr (*piece, '/') : *piece;
      glob_t matches = { 0 };

      if (!path || *path != '/')
        continue;
      add_owner (self, path, with_dirs);
      /* A pattern in a directory such as /usr/bin would select every package. */
      g_autofree char *parent = g_path_get_dirname (path);
      InfFile *dir = inf_file_tree_resolve (self->tree, NULL, parent, NULL);
      if (strpbrk (path, "*?[") && dir && inf_system_dir_can_be_owned (dir)
          && glob (path, 0, NULL, &matches) == 0)
        for (gsize i = 0; i < matches.gl_pathc; i++)
          add_owner (self, matches.gl_pathv[i], FALSE);
      globfree (&matches);
    }
}

/* Adds a file that a package's scripts write. It counts as part of that package, if installed. */
void
inf_closure_add_generated_file (InfClosure *self, const char *path, const char *package_name)
{
  const InfPackage *package = inf_package_db_lookup (self->package_db, package_name);
  InfFile *file = inf_closure_add_path (self, path, INF_USE_SUPPORT);

  if (package && file && file->part)
    file->part = inf_package_set_add (self->packages, package);
}

/* Adds the conda environment or venv at the nullable @path, if there is one and it is admitted. */
void
inf_closure_add_environment (InfClosure *self, const char *path)
{
  InfFile *dir = path ? inf_file_tree_resolve (self->tree, NULL, path, NULL) : NULL;
  InfPrefix prefix;

  if (!dir || !inf_prefix_recognize (self->tree, dir, &prefix))
    return;
  if (inf_trust_admit (self->trust, path))
    inf_closure_add_path (self, path, INF_USE_NAMED);
}

/* Returns: whether @path is included already, or will be with its conda environment or venv */
gboolean
inf_closure_has_path (InfClosure *self, const char *path)
{
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, NULL);
  InfPrefix prefix;

  return file
         && (file->part
             || (inf_prefix_find (self->tree, file, &prefix)
                 && g_hash_table_contains (self->queued, prefix.top)));
}

/* Python replaces such a file at the next import, which would fail a job that is still waiting.
 * A new conda environment has several, because conda writes its path into their sources. */
static gboolean
is_stale_byte_code (InfClosure *self, const InfFile *file)
{
  if (!g_str_equal (file->parent->name, "__pycache__") || !g_str_has_suffix (file->name, ".pyc"))
    return FALSE;
  g_autofree char *name = g_strdup_printf ("%.*s.py", (int)strcspn (file->name, "."), file->name);
  const InfFile *source = inf_file_tree_get_child (self->tree, file->parent->parent, name);

  return source && S_ISREG (source->mode)
         && source->version.mtime_unix_ns > file->version.mtime_unix_ns;
}

static void
include_dir (InfClosure *self, const Pending *pending, InfFile *dir)
{
  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);

  inf_file_tree_include (self->tree, dir, pending->part);
  for (guint i = 0; i < children->len; i++)
    {
      InfFile *child = children->pdata[i];

      if (inf_prefix_omits (&pending->prefix, child) || is_sent_on_demand (self, child)
          || is_stale_byte_code (self, child))
        continue;
      if (pending->prefix.omits_job_folder
          && (child == self->places->working_dir || inf_job_places_is_input (self->places, child)))
        continue;
      if (!may_send (self, child) || inf_trust_leaves_out (self->trust, child))
        continue;
      if (S_ISDIR (child->mode))
        {
          if (should_stop (self))
            return;
          include_dir (self, pending, child);
          continue;
        }
      /* It may have been included by itself before its directory was. */
      if (child->part && child->part->kind == INF_SOFTWARE_PART_FILE)
        child->part = pending->part;
      inf_file_tree_include (self->tree, child, pending->part);
      if (child->target)
        g_ptr_array_add (self->links, child);
      else if (may_be_elf (child))
        add_libraries (self, child, child->path, INF_USE_SUPPORT);
    }
}

/* A link out of its prefix to a program, a library or a public file is software that the job uses.
 * Returns: %FALSE if it leads to anything else, which the user could add with --with */
static gboolean
follow_link (InfClosure *self, InfFile *link)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, link->parent, link->name, steps);

  if (!file || (inf_file_is_below_path (file, "/etc") && !inf_system_file_is_shareable (file)))
    return TRUE;
  if (file->part || is_queued (self, file) || inf_job_places_is_input (self->places, file))
    {
      claim_steps (self, steps, file, INF_USE_SUPPORT);
      return TRUE;
    }
  gboolean is_public = S_ISREG (file->mode) && inf_system_file_is_shareable (file)
                       && !inf_file_is_inside (file, self->places->home);
  if (!is_public && !inf_loader_read (self->loader, file))
    return FALSE;
  if (inf_trust_admit (self->trust, link->path))
    inf_closure_add_path (self, link->path, INF_USE_SUPPORT);
  return TRUE;
}

static void
include_prefix (InfClosure *self, const Pending *pending)
{
  g_autofree char *interpreter = inf_venv_dup_base_interpreter (pending->prefix.top->path);

  if (may_send (self, pending->prefix.top))
    include_dir (self, pending, pending->prefix.top);
  if (interpreter && inf_trust_admit (self->trust, interpreter))
    inf_closure_add_path (self, interpreter, INF_USE_COMMAND);
}

/* Returns: whether the job has @dir, with some of its files or as one of its own */
static gboolean
has_dir (InfClosure *self, const InfFile *dir)
{
  GPtrArray *files = inf_file_tree_get_included (self->tree);
  gboolean exists = dir->part || inf_job_places_has_dir (self->places, dir);

  for (guint i = 0; !exists && i < files->len; i++)
    exists = inf_file_is_inside (files->pdata[i], dir);
  return exists;
}

/* A path such as "bin/../lib" works only if "bin" exists, even if nothing in it is sent. */
static void
include_passed_dirs (InfClosure *self)
{
  g_autoptr (GPtrArray) empty = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer dir;

  g_hash_table_iter_init (&iter, self->passed_dirs);
  while (g_hash_table_iter_next (&iter, &dir, NULL))
    if (!has_dir (self, dir))
      g_ptr_array_add (empty, dir);
  for (guint i = 0; i < empty->len; i++)
    inf_file_tree_include (self->tree, empty->pdata[i],
                           add_part (self, INF_SOFTWARE_PART_DIRECTORY, empty->pdata[i]));
}

/**
 * inf_closure_finish:
 * @error: #INF_ERROR_NOT_FOUND if a program lacks a library; #INF_ERROR_CANCELLED
 *
 * Includes the rest of what the added paths need. Call it again after adding more.
 */
gboolean
inf_closure_finish (InfClosure *self, GError **error)
{
  /* Each of the two kinds of work can add more of the other. */
  for (guint n_prefixes = 0, n_links = 0; !should_stop (self);)
    if (n_prefixes < self->pending->len)
      {
        Pending pending = g_array_index (self->pending, Pending, n_prefixes++);

        include_prefix (self, &pending);
      }
    else if (n_links < self->links->len)
      {
        InfFile *link = self->links->pdata[n_links++];

        if (!follow_link (self, link))
          inf_closure_warn (self,
                            &(InfCause){ INF_CAUSE_LINK_TARGET_NOT_SENT, .program = link->path });
      }
    else
      {
        inf_package_set_add_generated_files (self->packages);
        include_passed_dirs (self);
        return TRUE;
      }
  g_propagate_error (error, g_steal_pointer (&self->error));
  return FALSE;
}

static void
add_registered_libraries_of (InfClosure *self, InfFile *file)
{
  const InfExecutable *elf = inf_loader_read (self->loader, file);

  for (guint i = 0; elf && i < elf->needed->len; i++)
    {
      g_autofree char *path = inf_loader_find_library (self->loader, file, elf->needed->pdata[i]);
      InfFile *library
          = path ? inf_file_tree_resolve (self->tree, self->places->working_dir, path, NULL) : NULL;

      if (!library || !inf_trust_is_registered (self->trust, library) || is_gpu_toolkit (library))
        continue;
      add_library (self, path, INF_USE_SUPPORT);
      add_libraries (self, library, path, INF_USE_SUPPORT);
    }
}

/**
 * inf_closure_add_registered_libraries:
 * @error: as for inf_closure_finish()
 *
 * Adds the registered libraries that any file needs in the packages of the job's commands. A
 * package depends only on other packages, but the loader's cache, which the job gets, may lead
 * elsewhere. Call this after inf_closure_finish().
 */
gboolean
inf_closure_add_registered_libraries (InfClosure *self, GError **error)
{
  g_autoptr (GHashTable) registered = inf_loader_list_registered ();
  GPtrArray *files = inf_file_tree_get_included (self->tree);

  /* Most machines have none, and need not read the headers of every package's files. */
  if (g_hash_table_size (registered) == 0)
    return TRUE;

  guint n_before = files->len;
  for (guint i = 0; i < files->len && !should_stop (self); i++)
    {
      InfFile *file = files->pdata[i];

      if (g_hash_table_contains (self->used_packages, file->part) && may_be_elf (file))
        add_registered_libraries_of (self, file);
    }
  if (files->len == n_before && !self->error)
    return TRUE;
  return inf_closure_finish (self, error);
}

/* Call this after inf_closure_finish(). Adds a file that the C library reads, and the links to it,
 * but not its package, which may hold every locale. */
void
inf_closure_add_libc_data (InfClosure *self, const char *path)
{
  g_autoptr (GPtrArray) steps = g_ptr_array_new ();
  InfFile *file = inf_file_tree_resolve (self->tree, NULL, path, steps);
  const InfPackage *libc = inf_package_db_lookup (self->package_db, "libc-bin");

  if (!file || !S_ISREG (file->mode) || !may_send (self, file))
    return;
  g_ptr_array_add (steps, file);
  for (guint i = 0; i < steps->len; i++)
    {
      InfFile *step = steps->pdata[i];
      gboolean is_in_system
          = inf_file_is_below_path (step, "/usr") || inf_file_is_below_path (step, "/etc");

      if (!step->part && !S_ISDIR (step->mode) && !inf_job_places_is_input (self->places, step))
        inf_file_tree_include (self->tree, step,
                               libc && is_in_system
                                   ? inf_package_set_add (self->packages, libc)
                                   : add_part (self, INF_SOFTWARE_PART_FILE, step));
    }
}

/* A command brings many packages, and few machines have changed none of their files. A retry
 * therefore goes ahead without the @changed ones. */
static void
warn_of_changed_files (InfClosure *self, const GPtrArray *changed)
{
  g_autoptr (GPtrArray) paths = g_ptr_array_new_null_terminated (0, NULL, TRUE);

  if (changed->len == 0)
    return;
  for (guint i = 0; i < changed->len; i++)
    g_ptr_array_add (paths, (char *)((const InfFile *)changed->pdata[i])->path);
  inf_closure_warn (self,
                    &(InfCause){ INF_CAUSE_CHANGED_SOFTWARE, .paths = (char **)paths->pdata });
}

/**
 * inf_closure_check:
 * @error: #INF_ERROR_DENIED if a retry would need a file that is not a package's
 *
 * Removes the included files that the job may not get. Add nothing after this call.
 */
gboolean
inf_closure_check (InfClosure *self, GError **error)
{
  GPtrArray *files = inf_file_tree_get_included (self->tree);
  g_autoptr (GPtrArray) unverified = g_ptr_array_new ();
  g_autoptr (GPtrArray) changed = g_ptr_array_new ();
  guint n_kept = 0;

  for (guint i = 0; i < files->len; i++)
    if (inf_trust_needs_checksum (files->pdata[i]))
      g_ptr_array_add (unverified, files->pdata[i]);
  inf_package_db_verify (self->package_db, unverified);
  for (guint i = 0; i < files->len; i++)
    {
      InfFile *file = files->pdata[i];
      InfSendVerdict verdict = inf_trust_check (file);
      if (verdict == INF_SEND_ALLOWED && S_ISREG (file->mode)
          && !inf_trust_admit_included (self->trust, file))
        verdict = INF_SEND_NOT_CHOSEN;
      gboolean is_for_retry = file->chooser == INF_CHOOSER_RETRY && verdict != INF_SEND_LOGIN_FILE;

      if (verdict == INF_SEND_ALLOWED)
        files->pdata[n_kept++] = file;
      else if (is_for_retry && file->part->kind != INF_SOFTWARE_PART_PACKAGE)
        return inf_error_set (error, INF_ERROR_DENIED, "a retry cannot add '%s'", file->part->name);
      else
        {
          if (verdict == INF_SEND_SECRET)
            inf_closure_warn (self,
                              &(InfCause){ INF_CAUSE_SOFTWARE_SECRET, .program = file->path });
          /* A job that has internet access has the certificates already. */
          else if (is_for_retry && !inf_file_is_below_path (file, "/etc/ssl/certs"))
            g_ptr_array_add (changed, file);
          file->part = NULL;
        }
    }
  g_ptr_array_set_size (files, (int)n_kept);
  warn_of_changed_files (self, changed);
  return TRUE;
}

/* Returns: (nullable): the first executable @name in @dirs; with @only_sent, the job's first one */
static InfFile *
find_command (InfClosure *self, GPtrArray *dirs, const char *name, gboolean only_sent)
{
  for (guint i = 0; i < dirs->len; i++)
    {
      InfFile *entry = inf_file_tree_get_child (self->tree, dirs->pdata[i], name);
      InfFile *file = entry ? inf_file_tree_resolve (self->tree, entry->parent, name, NULL) : NULL;

      if (file && S_ISREG (file->mode) && (file->mode & 0111)
          && (!only_sent || entry->part || inf_job_places_is_input (self->places, entry)))
        return file;
    }
  return NULL;
}

static gboolean
is_word_character (char c)
{
  return g_ascii_isalnum (c) || (c != '\0' && strchr ("/._-", c));
}

/* Returns: whether one of @texts has @name as a word. That can be a call that the scan cannot see
 */
static gboolean
is_mentioned (const GPtrArray *texts, const char *name)
{
  gsize length = strlen (name);

  for (guint i = 0; i < texts->len; i++)
    {
      gsize size_bytes;
      const char *text = g_bytes_get_data (texts->pdata[i], &size_bytes);

      for (gsize start = 0; start + length <= size_bytes; start++)
        {
          gsize end = start + length;

          if (memcmp (text + start, name, length) != 0)
            continue;
          gboolean starts_word = start == 0 || !is_word_character (text[start - 1]);
          gboolean ends_word = end == size_bytes || !is_word_character (text[end]);
          if (starts_word && ends_word)
            return TRUE;
        }
    }
  return FALSE;
}

/* Returns: (transfer full): @arguments and the content of @own_files, as #GBytes. %NULL if a file
 * is too large to search, so that it may mention anything */
static GPtrArray *
read_texts (const char *arguments, const GPtrArray *own_files)
{
  g_autoptr (GPtrArray) texts = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  gsize total_bytes = 0;

  g_ptr_array_add (texts, g_bytes_new (arguments, strlen (arguments)));
  for (guint i = 0; i < own_files->len; i++)
    {
      struct stat info;
      char *content;
      gsize size_bytes;

      if (stat (own_files->pdata[i], &info) != 0 || !S_ISREG (info.st_mode))
        continue;
      total_bytes += (gsize)info.st_size;
      if (total_bytes > MAX_SEARCHED_BYTES)
        return NULL;
      if (g_file_get_contents (own_files->pdata[i], &content, &size_bytes, NULL))
        g_ptr_array_add (texts, g_bytes_new_take (content, size_bytes));
    }
  return g_steal_pointer (&texts);
}

/* Warns about those of the @commands of @dir that the job may call. */
static void
warn_of_commands (InfClosure *self, const InfFile *dir, const GPtrArray *commands,
                  const char *arguments, const GPtrArray *own_files)
{
  g_autoptr (GPtrArray) texts = read_texts (arguments, own_files);
  g_autoptr (GPtrArray) called = g_ptr_array_new_null_terminated (0, NULL, TRUE);

  for (guint i = 0; i < commands->len; i++)
    if (!texts || is_mentioned (texts, commands->pdata[i]))
      g_ptr_array_add (called, commands->pdata[i]);
  if (called->len == 0)
    return;

  inf_closure_warn (self, &(InfCause){ INF_CAUSE_OTHER_VERSIONS, .paths = (char **)called->pdata,
                                       .directory = dir->path });
}

/**
 * inf_closure_warn_if_commands_differ:
 * @search_path: (nullable): the user's `PATH`
 * @arguments: those of the job's commands, in one text
 * @own_files: (element-type filename): the user's programs and scripts
 *
 * Warns about commands that are not sent, if the job mentions them and would find another one of
 * the same name. Call this after inf_closure_finish().
 */
void
inf_closure_warn_if_commands_differ (InfClosure *self, const char *search_path,
                                     const char *arguments, const GPtrArray *own_files)
{
  g_auto (GStrv) paths = g_strsplit (search_path ? search_path : "", ":", -1);
  g_autoptr (GPtrArray) dirs = g_ptr_array_new ();

  for (char **path = paths; *path; path++)
    {
      InfFile *dir = inf_file_tree_resolve (self->tree, self->places->working_dir,
                                            **path ? *path : ".", NULL);

      if (dir && S_ISDIR (dir->mode) && !g_ptr_array_find (dirs, dir, NULL))
        g_ptr_array_add (dirs, dir);
    }
  for (guint i = 0; i + 1 < dirs->len; i++)
    {
      InfFile *dir = dirs->pdata[i];
      g_autoptr (GPtrArray) commands = g_ptr_array_new ();

      /* These are large, and their commands are not the user's choice. */
      if (g_strv_contains ((const char *const[]){ "/usr/bin", "/usr/sbin", "/bin", "/sbin", NULL },
                           dir->path))
        continue;
      g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, dir);
      for (guint j = 0; j < children->len; j++)
        {
          const InfFile *child = children->pdata[j];
          InfFile *sent = child->part ? NULL : find_command (self, dirs, child->name, TRUE);
          InfFile *own = sent ? find_command (self, dirs, child->name, FALSE) : NULL;

          if (own != sent && own == inf_file_tree_resolve (self->tree, dir, child->name, NULL))
            g_ptr_array_add (commands, (char *)child->name);
        }
      if (commands->len > 0)
        warn_of_commands (self, dir, commands, arguments, own_files);
    }
}

/* Returns: (transfer none) (nullable): the first Open MPI library that the job is known to load */
InfFile *
inf_closure_get_open_mpi (InfClosure *self)
{
  return self->open_mpi;
}

/* Returns: (transfer none) (nullable): likewise for MPICH */
InfFile *
inf_closure_get_mpich (InfClosure *self)
{
  return self->mpich;
}
