#include "grid/detect/inf-software-finder.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-portable.h"
#include "grid/detect/inf-closure.h"
#include "grid/detect/inf-hash-cache.h"
#include "grid/detect/inf-image-software.h"
#include "grid/detect/inf-locale-files.h"
#include "grid/detect/inf-mpi-installation.h"
#include "grid/detect/inf-package-set.h"
#include "grid/detect/inf-script-scan.h"
#include "grid/detect/inf-source-file.h"
#include "grid/image/inf-image.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <elf.h>
#include <errno.h>
#include <malloc.h>
#include <string.h>
#include <sys/utsname.h>

#define TRIM_ABOVE_ENTRIES 5000

struct _InfSoftwareFinder
{
  char *cache_dir;
  InfFileCache *images;
  char *admin_dir;
  GMutex lock;              /* guards @package_db */
  InfPackageDb *package_db; /* NULL until the first search */
};

/* One call of inf_software_finder_find(). */
typedef struct
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  char **env;
  InfFileTree *tree;
  InfLoader *loader;
  const InfJobPlaces *places;
  const InfPackageDb *package_db;
  InfClosure *closure;
  InfSoftware *software;
  InfCopy *progress;
  InfScanNotes notes;
  gboolean runs_other_code;
} Search;

/* Debian packages may use these without depending on them, and so does system(). */
static const char *const base_packages[] = {
  "dash",      "bash", "coreutils", "sed",      "grep",     "awk",
  "findutils", "gzip", "tar",       "hostname", "libc-bin", "diffutils",
};

/* The same for systems without dpkg. */
static const char base_commands[]
    = "sh bash env awk sed grep find xargs gzip tar hostname basename cat chmod cp cut date "
      "dirname "
      "echo expr false head id ln ls mkdir mktemp mv nproc printf pwd readlink realpath rm rmdir "
      "seq sleep sort tail tee test touch tr true uname uniq wc which";

static const char *const base_paths[] = {
  "/bin/sh",
  "/bin/bash",
};

/* The C library loads the first to cancel a thread. */
static const char *const paths_without_dpkg[] = {
  "/usr/lib/" INF_MULTIARCH "/libgcc_s.so.1",
  "/usr/lib64/libgcc_s.so.1",
  "/usr/lib/locale/C.utf8",
};

/* Data that programs open by name at run time, and that Debian's dependencies would bring. */
static const char *const data_without_dpkg[] = {
  "/usr/share/zoneinfo",
  "/usr/lib/" INF_MULTIARCH "/gconv",
  "/usr/lib/gconv",
  "/usr/lib64/gconv",
};

/**
 * inf_software_finder_new:
 * @cache_dir: where to save hashes; created when it is needed
 * @images: (nullable): where to unpack images; required for jobs that have one
 *
 * Does no I/O. Like dpkg's own tools, the finder honors `DPKG_ADMINDIR`.
 */
InfSoftwareFinder *
inf_software_finder_new (const char *cache_dir, InfFileCache *images)
{
  InfSoftwareFinder *self = g_atomic_rc_box_new0 (InfSoftwareFinder);
  const char *admin_dir = g_getenv ("DPKG_ADMINDIR");

  self->cache_dir = g_strdup (cache_dir);
  self->images = images ? inf_file_cache_ref (images) : NULL;
  self->admin_dir = g_strdup (admin_dir ? admin_dir : "/var/lib/dpkg");
  g_mutex_init (&self->lock);
  return self;
}

/* Returns: (transfer full): the file of the node's #InfHashCache */
char *
inf_software_finder_dup_hashes_path (InfSoftwareFinder *self)
{
  return g_build_filename (self->cache_dir, "hashes", NULL);
}

InfSoftwareFinder *
inf_software_finder_ref (InfSoftwareFinder *self)
{
  return g_atomic_rc_box_acquire (self);
}

static void
clear (gpointer data)
{
  InfSoftwareFinder *self = data;

  g_free (self->cache_dir);
  inf_file_cache_unref (self->images);
  g_free (self->admin_dir);
  g_mutex_clear (&self->lock);
  inf_package_db_unref (self->package_db);
}

void
inf_software_finder_unref (InfSoftwareFinder *self)
{
  if (self)
    g_atomic_rc_box_release_full (self, clear);
}

const char *
inf_software_finder_get_cache_dir (InfSoftwareFinder *self)
{
  return self->cache_dir;
}

/* Returns: (transfer full): the current package database. Blocks if it has changed */
InfPackageDb *
inf_software_finder_ref_package_db (InfSoftwareFinder *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  /* An empty index may be the result of a temporary failure. */
  if (!self->package_db || !inf_package_db_is_current (self->package_db)
      || inf_package_db_get_manager (self->package_db) == INF_PACKAGE_MANAGER_NONE)
    {
      inf_package_db_unref (self->package_db);
      self->package_db = inf_package_db_read (self->admin_dir, self->cache_dir);
    }
  return inf_package_db_ref (self->package_db);
}

static void
add_base (Search *search)
{
  if (inf_package_db_lookup (search->package_db, "libc-bin"))
    for (guint i = 0; i < G_N_ELEMENTS (base_packages); i++)
      inf_closure_add_package (search->closure, base_packages[i], INF_USE_SUPPORT);
  else
    {
      g_auto (GStrv) names = g_strsplit (base_commands, " ", -1);

      for (char **name = names; *name; name++)
        {
          g_autofree char *path = g_build_filename ("/usr/bin", *name, NULL);

          /* Without a merged /usr, some commands are only in /bin. */
          if (!inf_closure_add_path (search->closure, path, INF_USE_SUPPORT))
            inf_closure_add_path (search->closure, path + strlen ("/usr"), INF_USE_SUPPORT);
        }
      for (guint i = 0; i < G_N_ELEMENTS (paths_without_dpkg); i++)
        inf_closure_add_path (search->closure, paths_without_dpkg[i], INF_USE_SUPPORT);
    }
  for (guint i = 0; i < G_N_ELEMENTS (base_paths); i++)
    inf_closure_add_path (search->closure, base_paths[i], INF_USE_SUPPORT);
  inf_closure_add_generated_file (search->closure, "/etc/ld.so.cache", "libc-bin");
}

static void
add_certificates (Search *search)
{
  inf_closure_add_generated_file (search->closure, "/etc/ssl/certs/ca-certificates.crt",
                                  "ca-certificates");
  inf_closure_add_path (search->closure, "/usr/lib/ssl/cert.pem", INF_USE_SUPPORT);
  inf_closure_add_path (search->closure, "/etc/pki/tls/certs/ca-bundle.crt", INF_USE_SUPPORT);
  inf_closure_add_path (search->closure, "/etc/pki/tls/cert.pem", INF_USE_SUPPORT);
}

/* Returns: whether the program neither loads code nor starts processes */
static gboolean
is_self_contained (const char *path)
{
  g_autoptr (InfExecutable) program = inf_executable_read_path (path);

  return program && program->is_self_contained;
}

static gboolean
has_elf_magic (const char *path)
{
  g_autofree char *magic = inf_source_read (path, SELFMAG);

  return g_strcmp0 (magic, ELFMAG) == 0;
}

static gboolean
check_interpreter (const char *program, GError **error)
{
  g_autofree char *head = inf_source_read (program, INF_SOURCE_MAX_SHEBANG_BYTES);

  if (!head || !g_str_has_prefix (head, "#!"))
    return TRUE;
  char *interpreter = head + 2 + strspn (head + 2, " \t");
  interpreter[strcspn (interpreter, " \t\r\n")] = '\0';
  if (*interpreter != '/' || g_file_test (interpreter, G_FILE_TEST_EXISTS))
    return TRUE;
  g_autofree char *shown = g_filename_display_name (interpreter);
  return inf_error_set (
      error, INF_ERROR_NOT_FOUND,
      "'%s' needs the interpreter '%s', which is not installed on this machine; install "
      "it, or change the script's first line",
      program, shown);
}

/* The shell and the launcher are this machine's, so the programs must have its architecture. */
static gboolean
check_programs (Search *search, const char *const *programs, GError **error)
{
  const InfExecutable *shell = inf_loader_read (
      search->loader, inf_file_tree_resolve (search->tree, NULL, "/bin/sh", NULL));

  for (const char *const *path = programs; *path; path++)
    {
      InfFile *file = inf_file_tree_resolve (search->tree, NULL, *path, NULL);
      const InfExecutable *elf = inf_loader_read (search->loader, file);

      if (!file || !S_ISREG (file->mode))
        return inf_error_set (error, INF_ERROR_NOT_FOUND, "cannot read '%s': %s", *path,
                              g_strerror (file ? EISDIR : ENOENT));
      if (shell && (elf ? elf->machine != shell->machine : has_elf_magic (file->path)))
        return inf_error_set (
            error, INF_ERROR_UNSUPPORTED,
            "'%s' was built for a different processor architecture; rebuild it on this "
            "machine",
            *path);
      if (!elf && !check_interpreter (*path, error))
        return FALSE;
    }
  return TRUE;
}

/* Returns: whether the user is yet to be asked, so that the job cannot start with this result */
static gboolean
awaits_approval (Search *search)
{
  return inf_trust_awaits_answer (search->notes.trust);
}

/* @path: the program or a --with */
static gboolean
admit_named (Search *search, const char *path, GError **error)
{
  if (inf_trust_admit_named (search->notes.trust, path) || awaits_approval (search))
    return TRUE;
  g_autofree char *real = inf_path_resolve (path);
  g_autofree char *shown = g_filename_display_name (real);
  return inf_error_set (
      error, INF_ERROR_INVALID,
      "'%s' links to '%s'" INF_HINT "if you expect that, name that path with --with", path, shown);
}

/* A program after ":" is like any argument. inf_file_choice_make() checks the job's own files. */
static gboolean
admit_further_program (Search *search, const char *path, GError **error)
{
  InfTrust *trust = search->notes.trust;

  if (inf_trust_classify (trust, path) == INF_PLACE_JOB || inf_trust_admit (trust, path)
      || awaits_approval (search))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "the job would not get the program '%s'" INF_HINT
                        "if you expect it, name it with "
                        "--with",
                        path);
}

static gboolean
add_named (Search *search, const char *name, GError **error)
{
  if (!g_path_is_absolute (name))
    {
      if (inf_closure_add_package (search->closure, name, INF_USE_NAMED))
        return TRUE;
      return inf_error_set (
          error, INF_ERROR_NOT_FOUND,
          "cannot add '%s' to the job's software: no such package is installed on this "
          "machine; for a directory, write './%s'",
          name, name);
    }
  InfFile *file = inf_file_tree_resolve (search->tree, NULL, name, NULL);
  const char *reason = NULL;
  if (!file)
    reason = g_strerror (ENOENT);
  else if (!file->parent || inf_file_is_virtual (file))
    reason = "each host has its own";
  else if (inf_file_is_inside (search->places->home, file))
    reason = "that would send your whole home directory; name a folder in it";
  else if (file->is_secret)
    reason = "keys and a node's state are never sent as software" INF_HINT "use --input";
  if (reason)
    return inf_error_set (error, file ? INF_ERROR_INVALID : INF_ERROR_NOT_FOUND,
                          "cannot add '%s' to the job's software: %s", name, reason);
  if (!admit_named (search, name, error))
    return FALSE;
  inf_closure_add_path (search->closure, name, INF_USE_NAMED);
  return TRUE;
}

/* The inputs lack a project's manifest if the job starts in a subfolder. They also lack hidden
 * files. */
static void
add_project_file (gpointer path, gpointer user_data)
{
  Search *search = user_data;
  InfFile *file = inf_file_tree_lookup (search->tree, NULL, path, NULL);
  g_autofree char *name = g_filename_display_name (path);

  if (!file || !S_ISREG (file->mode) || file->part)
    return;
  if (inf_job_places_is_input (search->places, file) && *file->name != '.')
    return;
  if (inf_trust_may_read_manifest (search->notes.trust, path)
      || (!inf_job_places_is_input (search->places, file)
          && inf_trust_admit (search->notes.trust, path)))
    inf_file_tree_include (
        search->tree, file,
        inf_software_add_part (search->software, INF_SOFTWARE_PART_FILE, name, NULL));
}

/* Adds the software that a script activates, or refuses the job. */
static gboolean
add_activated (Search *search, GError **error)
{
  InfReplay *replay = search->notes.replay;

  g_ptr_array_foreach (replay->project_files, add_project_file, search);
  for (guint i = 0; i < replay->paths->len; i++)
    if (inf_trust_admit (search->notes.trust, replay->paths->pdata[i]))
      {
        inf_closure_add_environment (search->closure, replay->paths->pdata[i]);
        inf_closure_add_path (search->closure, replay->paths->pdata[i], INF_USE_SUPPORT);
      }

  /* The failure may be for lack of an approval. */
  if (replay->problems->len == 0 || awaits_approval (search))
    return TRUE;
  g_autofree char *text = inf_script_problems_format (replay->problems);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND, text);
  return FALSE;
}

static gboolean
add_script (Search *search, const char *program, char **args, GError **error)
{
  g_autoptr (GPtrArray) paths
      = inf_script_scan (search->spec, search->findings, search->package_db, program,
                         (const char *const *)args, &search->notes, search->progress, error);
  const char *library_path = g_environ_getenv (search->env, "LD_LIBRARY_PATH");

  if (paths && !add_activated (search, error))
    return FALSE;
  for (guint i = 0; i < search->notes.optional->len; i++)
    inf_closure_add_path (search->closure, search->notes.optional->pdata[i], INF_USE_SUPPORT);
  g_ptr_array_set_size (search->notes.optional, 0);
  for (guint i = 0; paths && i < paths->len; i++)
    {
      const char *own = g_hash_table_lookup (search->notes.library_paths, paths->pdata[i]);

      inf_loader_set_library_path (search->loader, own ? own : library_path);
      inf_closure_add_path (search->closure, paths->pdata[i], INF_USE_COMMAND);
    }
  inf_loader_set_library_path (search->loader, library_path);
  return paths != NULL;
}

static gboolean
add_scripts (Search *search, const char *first_program, GError **error)
{
  const InfJobSpec *spec = search->spec;

  if (first_program && !add_script (search, first_program, spec->args, error))
    return FALSE;
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const InfJobCommand *command = spec->commands->pdata[i];
      const char *program
          = g_str_equal (command->program, spec->program) ? first_program : command->program;

      if (program && !add_script (search, program, command->args, error))
        return FALSE;
    }
  return TRUE;
}

/* Directories in variables don't count: JAVA_HOME would add Java to every job. */
static void
add_mentioned (Search *search)
{
  GHashTableIter iter;
  gpointer word;

  for (char **entry = search->env; *entry; entry++)
    inf_closure_add_mentioned (search->closure, *entry, FALSE);
  for (guint i = 0; i <= search->spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (search->spec, i); *arg; arg++)
      inf_closure_add_mentioned (search->closure, *arg, TRUE);
  g_hash_table_iter_init (&iter, search->notes.words);
  while (g_hash_table_iter_next (&iter, &word, NULL))
    inf_closure_add_mentioned (search->closure, word, TRUE);
}

static gboolean
is_sent (gpointer path, gpointer name, gpointer closure)
{
  return inf_closure_has_path (closure, path);
}

static gboolean
is_named (gpointer path, gpointer name, gpointer other)
{
  return g_str_equal (name, other);
}

/* Packages and prefixes bring modules that no scan has seen an import of. If the user has installed
 * another version of one, the job must get that too, or it could silently use the wrong one. */
static gboolean
add_overrides (Search *search, GError **error)
{
  GHashTable *overrides = search->notes.overrides;

  for (const char *name; (name = g_hash_table_find (overrides, is_sent, search->closure));)
    {
      InfMissing module = { .kind = INF_MISSING_PYTHON_MODULE };
      g_autofree char *copy = g_strdup (name);
      g_autofree char *path = NULL;

      g_strlcpy (module.name, name, sizeof module.name);
      g_hash_table_foreach_remove (overrides, is_named, copy);
      g_autoptr (GPtrArray) paths
          = inf_script_scan_missing (search->spec, search->findings, search->package_db,
                                     search->notes.trust, &module, &path, search->progress, error);
      if (!paths)
        return FALSE;
      for (guint i = 0; i < paths->len; i++)
        inf_closure_add_path (search->closure, paths->pdata[i], INF_USE_COMMAND);
    }
  return TRUE;
}

/* Likewise for the libraries in LD_LIBRARY_PATH, which the program may load with dlopen(). */
static void
add_library_overrides (Search *search)
{
  const char *value = g_environ_getenv (search->env, "LD_LIBRARY_PATH");
  g_auto (GStrv) dirs = g_strsplit (value ? value : "", ":", -1);

  for (char **dir = dirs; *dir; dir++)
    {
      g_autoptr (GDir) names = g_path_is_absolute (*dir) ? g_dir_open (*dir, 0, NULL) : NULL;

      for (const char *name; names && (name = g_dir_read_name (names));)
        {
          g_autofree char *path = g_build_filename (*dir, name, NULL);
          g_autofree char *system = g_build_filename ("/usr/lib", INF_MULTIARCH, name, NULL);

          if (strstr (name, ".so") && inf_closure_has_path (search->closure, system)
              && has_elf_magic (path) && inf_trust_admit (search->notes.trust, path))
            inf_closure_add_path (search->closure, path, INF_USE_SUPPORT);
        }
    }
}

/* A Python job with a compiler usually builds extension modules, from code that it generates. */
static void
add_python_headers (Search *search, const char *compiler_path)
{
  const InfFile *compiler = inf_file_tree_resolve (search->tree, NULL, compiler_path, NULL);

  for (guint i = 0; compiler && compiler->part && i < search->notes.python_headers->len; i++)
    {
      g_autofree char *dir = g_canonicalize_filename (search->notes.python_headers->pdata[i], NULL);
      g_autofree char *header = g_build_filename (dir, "Python.h", NULL);

      /* A retry may add only packages. */
      if (inf_package_db_find_owner (search->package_db, header))
        inf_closure_add_path (search->closure, header, INF_USE_SUPPORT);
      else if (compiler->chooser == INF_CHOOSER_USER && g_file_test (header, G_FILE_TEST_EXISTS)
               && inf_trust_admit (search->notes.trust, dir))
        inf_closure_add_path (search->closure, dir, INF_USE_SUPPORT);
    }
}

/* @launcher: (transfer full) (nullable) */
static void
use_launcher (Search *search, char *launcher)
{
  inf_set_string (&search->software->launcher, launcher);
  if (launcher && inf_trust_admit (search->notes.trust, launcher))
    inf_closure_add_path (search->closure, launcher, INF_USE_SUPPORT);
  if (inf_software_has_hydra (search->software))
    {
      g_autofree char *proxy = g_canonicalize_filename ("../hydra_pmi_proxy", launcher);

      if (inf_trust_admit (search->notes.trust, proxy))
        inf_closure_add_path (search->closure, proxy, INF_USE_SUPPORT);
    }
}

static gboolean
add_hydra (Search *search, InfFile *mpich, GError **error)
{
  use_launcher (search, inf_find_hydra_of_library (search->tree, mpich));
  if (!search->software->launcher)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "cannot find the mpiexec.hydra that belongs to '%s'; install the "
                          "package mpich",
                          mpich->path);
  return TRUE;
}

/* A launcher starts only its own library's ranks as one job. With any other, each process would
 * silently run as rank 0 of 1. */
static gboolean
add_launcher (Search *search, gboolean runs_other_code, GError **error)
{
  InfFile *library = inf_closure_get_open_mpi (search->closure);
  InfFile *mpich = inf_closure_get_mpich (search->closure);
  gboolean is_script = search->spec->is_script;
  gboolean starts_ranks = is_script || !inf_job_spec_is_one_process (search->spec);
  g_autofree char *activated = g_strjoinv (":", (char **)search->notes.replay->command_dirs->pdata);
  g_autofree char *path
      = g_strconcat (activated, ":", g_environ_getenv (search->env, "PATH"), NULL);

  /* In later passes, the library may have come with the launcher. */
  if (!search->software->launcher)
    search->software->uses_mpi = library || mpich;
  if (mpich && library && is_script)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                          "the script's programs use both '%s' and '%s'; build them with one MPI",
                          library->path, mpich->path);
  if (mpich && !library && starts_ranks)
    return add_hydra (search, mpich, error);
  char *launcher
      = library ? inf_find_launcher_of_library (search->tree, search->loader, library) : NULL;
  /* If no library is known, code that the scan has not seen uses that of the active software. */
  if (!launcher)
    launcher = inf_find_launcher_in_path (search->tree, search->loader, path,
                                          !library && runs_other_code && starts_ranks);
  if (!launcher && (library || !(is_script || inf_job_spec_is_one_process (search->spec))))
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "cannot find Open MPI's mpiexec on this machine; install the package "
                          "openmpi-bin" INF_HINT "to use the hosts' software, add --no-software");
  use_launcher (search, launcher);
  return TRUE;
}

static void
add_locale_files (Search *search)
{
  GHashTableIter iter;
  gpointer path;

  inf_locale_files_list (search->env, search->notes.locale_files);
  g_hash_table_iter_init (&iter, search->notes.locale_files);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    inf_closure_add_libc_data (search->closure, path);
}

static gboolean
add_programs (Search *search, const char *const *programs, GError **error)
{
  const InfJobSpec *spec = search->spec;

  search->runs_other_code = g_environ_getenv (search->env, "LD_PRELOAD") != NULL;
  for (char **name = spec->with; name && *name; name++)
    if (!add_named (search, *name, error))
      return FALSE;
  /* The approval is for all jobs of the project, which must not fail once the path is gone. */
  for (char **path = search->findings->reported_software; path && *path; path++)
    add_named (search, *path, NULL);
  for (guint i = 0; programs[i]; i++)
    {
      gboolean is_builtin = i == 0 && spec->kind == INF_PROGRAM_BUILTIN;

      if (i == 0 && !is_builtin && !admit_named (search, programs[i], error))
        return FALSE;
      if (i > 0 && !admit_further_program (search, programs[i], error))
        return FALSE;
      inf_closure_add_path (search->closure, programs[i],
                            is_builtin ? INF_USE_BUILTIN : INF_USE_PROGRAM);
      search->runs_other_code |= !is_self_contained (programs[i]);
    }
  return !search->runs_other_code || add_scripts (search, programs[0], error);
}

static void
add_data_without_dpkg (Search *search)
{
  InfPackageManager manager = inf_package_db_get_manager (search->package_db);

  if (manager == INF_PACKAGE_MANAGER_DPKG)
    return;
  for (guint i = 0; i < G_N_ELEMENTS (data_without_dpkg); i++)
    inf_closure_add_path (search->closure, data_without_dpkg[i], INF_USE_SUPPORT);
  if (manager == INF_PACKAGE_MANAGER_NONE && search->runs_other_code
      && !(search->spec->with && *search->spec->with)
      && !g_environ_getenv (search->env, "CONDA_PREFIX"))
    inf_closure_warn (search->closure, &(InfCause){ INF_CAUSE_NO_PACKAGE_DATABASE });
}

/* Adds all that the software found so far implies. */
static gboolean
complete (Search *search, GError **error)
{
  const InfJobSpec *spec = search->spec;
  gboolean runs_other_code = search->runs_other_code;

  if (runs_other_code && spec->kind != INF_PROGRAM_BUILTIN)
    {
      inf_closure_add_environment (search->closure, g_environ_getenv (search->env, "VIRTUAL_ENV"));
      inf_closure_add_environment (search->closure, g_environ_getenv (search->env, "CONDA_PREFIX"));
    }
  if (spec->kind != INF_PROGRAM_BUILTIN)
    {
      add_mentioned (search);
      add_data_without_dpkg (search);
    }
  if (!add_overrides (search, error))
    return FALSE;
  add_python_headers (search, "/usr/bin/gcc");
  add_python_headers (search, "/usr/bin/clang");
  if (spec->internet)
    add_certificates (search);
  /* A host starts no launcher for a single process that cannot use MPI. */
  gboolean needs_launcher = runs_other_code || !inf_job_spec_is_one_process (spec)
                            || g_environ_getenv (spec->env, "LD_LIBRARY_PATH");
  if (needs_launcher && !add_launcher (search, runs_other_code, error))
    return FALSE;
  if (runs_other_code)
    add_library_overrides (search);
  if (!inf_closure_finish (search->closure, error))
    return FALSE;
  /* A program that runs no other code loads only its own libraries. */
  if (runs_other_code && !inf_closure_add_registered_libraries (search->closure, error))
    return FALSE;
  if (spec->kind != INF_PROGRAM_BUILTIN)
    add_locale_files (search);
  return TRUE;
}

static void
warn_if_commands_differ (Search *search, const char *const *programs)
{
  g_autoptr (GString) arguments = g_string_new (NULL);
  g_autoptr (GPtrArray) own_files = g_ptr_array_new ();

  g_ptr_array_extend (own_files, search->notes.own_files, NULL, NULL);
  for (guint i = 0; i <= search->spec->commands->len; i++)
    {
      g_autofree char *real = inf_path_resolve (programs[i]);

      /* The system's programs mention many commands. */
      if (!inf_path_is_in_system (real))
        g_ptr_array_add (own_files, (char *)programs[i]);
      for (char **arg = inf_job_spec_get_args (search->spec, i); *arg; arg++)
        g_string_append_printf (arguments, " %s", *arg);
    }
  inf_closure_warn_if_commands_differ (search->closure, g_environ_getenv (search->env, "PATH"),
                                       arguments->str, own_files);
}

/* The user's choices are complete before the reports of hosts have any influence. */
static gboolean
add_all (Search *search, const char *const *programs, const char *const *extra, GError **error)
{
  if (!add_programs (search, programs, error) || !complete (search, error))
    return FALSE;

  inf_file_tree_set_chooser (search->tree, INF_CHOOSER_RETRY);
  inf_trust_set_asking (search->notes.trust, FALSE);
  for (const char *const *path = extra; path && *path; path++)
    inf_closure_add_path (search->closure, *path, INF_USE_COMMAND);
  if (extra && !complete (search, error))
    return FALSE;

  inf_trust_set_asking (search->notes.trust, TRUE);
  if (!inf_closure_check (search->closure, error))
    return FALSE;
  if (search->runs_other_code && search->spec->kind != INF_PROGRAM_BUILTIN)
    warn_if_commands_differ (search, programs);
  return TRUE;
}

static char **
dup_job_env (const InfJobSpec *spec)
{
  char **env = spec->software_env ? g_strdupv (spec->software_env) : g_new0 (char *, 1);

  for (char **entry = spec->env; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      if (pair[0] && pair[1])
        env = g_environ_setenv (env, pair[0], pair[1], TRUE);
    }
  return env;
}

/* Replaces the files of conda and the module system with links to the job's own. @part: for the
 * links, which the user is not shown */
static void
add_stand_ins (Search *search, const InfJobPlaces *places, InfSoftwarePart *part)
{
  GHashTableIter iter;
  gpointer path, target;

  g_hash_table_iter_init (&iter, search->notes.replay->stand_ins);
  while (g_hash_table_iter_next (&iter, &path, &target))
    {
      g_autoptr (GPtrArray) steps = g_ptr_array_new ();
      InfFile *file = inf_file_tree_lookup (search->tree, NULL, path, steps);

      if (!file || inf_file_is_virtual (file) || inf_job_places_is_input (places, file))
        continue;
      for (guint i = 0; i < steps->len; i++)
        if (((InfFile *)steps->pdata[i])->target)
          inf_file_tree_include (search->tree, steps->pdata[i], part);
      file->target = target;
      file->is_stand_in = TRUE;
      file->mode = S_IFLNK | 0777;
      inf_file_tree_include (search->tree, file, part);
    }
}

/* Scripts use these to find the tools, and the job's functions to tell what is active. */
static void
add_tool_variables (InfSoftware *software, char **tool_env)
{
  static const char *const names[]
      = { "CONDA_EXE",   "CONDA_SHLVL",   "MAMBA_EXE", "MAMBA_ROOT_PREFIX",
          "MODULESHOME", "LOADEDMODULES", "MODULEPATH" };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    if (g_environ_getenv (tool_env, names[i]))
      software->env
          = g_environ_setenv (software->env, names[i], g_environ_getenv (tool_env, names[i]), TRUE);
}

static void
remove_empty_parts (InfSoftware *software)
{
  for (guint i = software->parts->len; i > 0; i--)
    if (((InfSoftwarePart *)software->parts->pdata[i - 1])->n_files == 0)
      g_ptr_array_remove_index (software->parts, i - 1);
}

static InfOrigin
get_origin (const InfFile *file)
{
  InfSoftwarePartKind kind = file->part->kind;

  if (kind == INF_SOFTWARE_PART_CONDA || kind == INF_SOFTWARE_PART_VENV)
    return INF_ORIGIN_ENVIRONMENT;
  if (kind != INF_SOFTWARE_PART_PACKAGE || file->is_stand_in)
    return INF_ORIGIN_OWN;
  return file->is_unmodified ? INF_ORIGIN_PACKAGE : INF_ORIGIN_GENERATED;
}

static gboolean
finish_manifest (InfSoftware *software, const InfJobPlaces *places, InfFileTree *tree,
                 GError **error)
{
  const GPtrArray *files = inf_file_tree_get_included (tree);
  const InfTree *entries = software->manifest->entries;

  inf_job_places_fill_manifest (places, tree, software->manifest);
  if (!inf_manifest_finish (software->manifest, error))
    return FALSE;

  guint8 *origins = memset (g_malloc (entries->len + 1), INF_ORIGIN_PACKAGE, entries->len);
  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];
      InfOrigin origin = get_origin (file);

      if (origin == INF_ORIGIN_PACKAGE)
        continue;
      guint index = inf_tree_search (entries, file->path);
      if (index < entries->len && g_str_equal (inf_tree_get (entries, index)->path, file->path))
        origins[index] = origin;
    }
  for (guint i = 0; i < entries->len; i++)
    if (origins[i] == INF_ORIGIN_PACKAGE
        && g_str_has_prefix (inf_tree_get (entries, i)->path, INF_JOB_CACHE_DIR "/"))
      origins[i] = INF_ORIGIN_OWN;
  g_bytes_unref (software->origins);
  software->origins = g_bytes_new_take (origins, entries->len);
  remove_empty_parts (software);
  return TRUE;
}

static void
warn_of_ignored (InfClosure *closure, InfTrust *trust)
{
  g_auto (GStrv) paths = inf_trust_list (trust, INF_TRUST_IGNORED);

  for (char **path = paths; *path; path++)
    inf_closure_warn (closure, &(InfCause){ INF_CAUSE_SOFTWARE_IGNORED, .program = *path });
}

/* Lists what inf_file_choice_make() must decide about. */
static void
list_questions (InfSoftware *software, InfTrust *trust, GPtrArray *own_files)
{
  g_auto (GStrv) hidden = inf_trust_list (trust, INF_TRUST_HIDDEN_INPUTS);

  for (char **path = hidden; *path; path++)
    g_ptr_array_add (own_files, g_strdup (*path));
  software->named_files = g_strdupv ((char **)own_files->pdata);
  software->unapproved = inf_trust_list (trust, INF_TRUST_UNAPPROVED);
  software->private_files = inf_trust_list (trust, INF_TRUST_PRIVATE);
}

/* The files of a search, without its tree. */
typedef struct
{
  InfFile file;
  char path[];
} Unhashed;

static GPtrArray *
list_unhashed (InfFileTree *tree)
{
  static InfSoftwarePart package = { INF_SOFTWARE_PART_PACKAGE };
  const GPtrArray *files = inf_file_tree_get_included (tree);
  GPtrArray *unhashed = g_ptr_array_new_full (files->len, g_free);

  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];

      if (!S_ISREG (file->mode))
        continue;
      Unhashed *copy = g_malloc (sizeof *copy + strlen (file->path) + 1);
      strcpy (copy->path, file->path);
      copy->file = (InfFile){ .path = copy->path, .mode = file->mode, .version = file->version };
      if (file->part->kind == INF_SOFTWARE_PART_PACKAGE)
        copy->file.part = &package;
      g_ptr_array_add (unhashed, copy);
    }
  return unhashed;
}

static InfSoftware *
find_installed (InfSoftwareFinder *self, const InfJobSpec *spec, const InfJobFindings *findings,
                const char *const *programs, const char *const *extra, InfCopy *progress,
                GError **error)
{
  g_autoptr (InfPackageDb) package_db = inf_software_finder_ref_package_db (self);
  g_autoptr (InfTrust) trust = inf_trust_new (spec, findings, package_db);
  g_auto (GStrv) env = dup_job_env (spec);
  InfFileTree *tree = inf_trust_get_tree (trust);
  g_autoptr (InfJobPlaces) places = inf_job_places_new (tree, spec, findings);
  g_autoptr (InfLoader) loader
      = inf_loader_new (tree, places->working_dir, g_environ_getenv (env, "LD_LIBRARY_PATH"),
                        g_environ_getenv (env, "LD_PRELOAD"));
  g_autoptr (GPtrArray) own_files = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  g_autoptr (GHashTable) overrides
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (InfReplay) replay = inf_replay_new ();
  InfSoftwarePart stand_ins = { INF_SOFTWARE_PART_FILE };
  g_autoptr (GHashTable) locale_files
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GPtrArray) optional = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) notices = inf_record_list_new ();
  Search search
      = { spec,
          findings,
          env,
          tree,
          loader,
          places,
          .progress = progress,
          .notes = { own_files, overrides, optional, notices, locale_files, replay, trust } };
  g_autoptr (GHashTable) words = search.notes.words
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) guesses = search.notes.guesses
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) library_paths = search.notes.library_paths
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (GHashTable) replies = search.notes.replies
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_strfreev);
  g_autoptr (GPtrArray) python_headers = search.notes.python_headers
      = g_ptr_array_new_with_free_func (g_free);
  struct utsname machine;

  if (!check_programs (&search, programs, error))
    return NULL;
  uname (&machine);
  g_autofree char *release = inf_manifest_dup_local_release ();
  g_autoptr (InfManifest) manifest = inf_manifest_new (machine.machine, release);
  g_autoptr (InfSoftware) software = inf_software_new (manifest);
  g_autoptr (InfClosure) closure
      = inf_closure_new (package_db, tree, loader, trust, places, software, progress);

  search.software = software;
  search.closure = closure;
  search.package_db = package_db;
  add_base (&search);
  if (!add_all (&search, programs, extra, error))
    return NULL;
  software->functions = inf_replay_generate (replay);
  if (software->functions)
    add_stand_ins (&search, places, &stand_ins);
  software->unhashed = list_unhashed (tree);
  list_questions (software, trust, own_files);
  g_autofree gpointer *guessed_files = g_hash_table_get_keys_as_array (guesses, NULL);
  software->guessed_files = g_strdupv ((char **)guessed_files);
  warn_of_ignored (closure, trust);
  for (guint i = 0; i < notices->len; i++)
    inf_closure_warn (closure, notices->pdata[i]);
  if (!finish_manifest (software, places, tree, error))
    return NULL;
  if (spec->software_env)
    {
      inf_set_strv (&software->env,
                    inf_job_places_filter_env (places, tree, manifest, spec->software_env));
    }
  /* The default is elsewhere if /tmp is part of the job's folder. */
  if (inf_tree_lookup (manifest->entries, INF_JOB_CACHE_DIR))
    software->env = g_environ_setenv (software->env, "XDG_CACHE_HOME", INF_JOB_CACHE_DIR, TRUE);
  /* Retries recognize only English messages, and some programs, such as R, bring translations. */
  if (g_environ_getenv (env, "LANG") || g_environ_getenv (env, "LC_ALL")
      || g_environ_getenv (env, "LC_MESSAGES"))
    software->env = g_environ_setenv (software->env, "LANGUAGE", "C", TRUE);
  for (char **entry = replay->job_env; entry && *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      software->env = g_environ_setenv (software->env, pair[0], pair[1], TRUE);
    }
  if (software->functions)
    add_tool_variables (software, spec->tool_env);
  inf_set_strv (&software->activated_env, g_strdupv (replay->env));
  return g_steal_pointer (&software);
}

static InfSoftware *
find_in_image (InfSoftwareFinder *self, const InfJobSpec *spec, const InfJobFindings *findings,
               const char *const *programs, InfCopy *progress, GError **error)
{
  g_autoptr (InfPackageDb) package_db
      = spec->is_script ? inf_software_finder_ref_package_db (self) : NULL;
  g_autoptr (InfTrust) trust = spec->is_script ? inf_trust_new (spec, findings, package_db) : NULL;

  return inf_image_find_for_job (spec, findings, trust, programs, self->images, progress, error);
}

/**
 * inf_software_finder_find:
 * @programs: (array zero-terminated=1): the absolute paths of the job's programs, starting with
 *   the one that `spec->program` names
 * @extra: (array zero-terminated=1) (nullable): the absolute paths of software that hosts have
 *   reported as missing
 * @progress: (nullable): counts the bytes of an image, and can cancel the search
 * @error: #INF_ERROR_NOT_FOUND if a program, a library, Open MPI or an entry of `spec->with` is
 *   missing; #INF_ERROR_DENIED if a host may not select @extra; #INF_ERROR_UNSUPPORTED;
 *   #INF_ERROR_TOO_LARGE; #INF_ERROR_CANCELLED
 *
 * Runs only Python, conda and module files, in a sandbox that has only the job's software. A
 * program that is in no package or prefix is not in the manifest, and neither are loose files
 * inside the job's inputs. The result needs inf_software_finder_hash() before it is sent.
 *
 * Returns: (transfer full) (nullable): the job's software environment
 */
InfSoftware *
inf_software_finder_find (InfSoftwareFinder *self, const InfJobSpec *spec,
                          const InfJobFindings *findings, const char *const *programs,
                          const char *const *extra, InfCopy *progress, GError **error)
{
  g_autofree char *builtin_image
      = spec->kind == INF_PROGRAM_BUILTIN ? inf_portable_find ("runtime/tasks.tar") : NULL;
  InfSoftware *software;

  if (builtin_image)
    software = inf_image_read (builtin_image, self->images, progress, error);
  else if (spec->image)
    software = find_in_image (self, spec, findings, programs, progress, error);
  else
    software = find_installed (self, spec, findings, programs, extra, progress, error);
  /* A search allocates many small blocks, which glibc would keep. */
  if (!software || software->manifest->entries->len > TRIM_ABOVE_ENTRIES)
    malloc_trim (0);
  return software;
}

/**
 * inf_software_finder_hash:
 * @software: from inf_software_finder_find()
 * @progress: (nullable): counts the bytes that are hashed, and can cancel that
 * @error: as for inf_hash_cache_hash()
 *
 * Completes the manifest. This may read gigabytes, so it comes after the user's answers.
 */
gboolean
inf_software_finder_hash (InfSoftwareFinder *self, InfSoftware *software, InfCopy *progress,
                          GError **error)
{
  g_autofree char *hashes_path = inf_software_finder_dup_hashes_path (self);
  InfManifest *manifest = software->manifest;
  GPtrArray *files = software->unhashed;

  if (!files)
    return TRUE;
  if (!inf_hash_cache_hash (hashes_path, files, g_get_real_time (), progress, error))
    return FALSE;
  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];
      InfTreeEntry *entry = (InfTreeEntry *)inf_tree_lookup (manifest->entries, file->path);

      if (!entry)
        continue;
      manifest->content_bytes += file->version.size_bytes - entry->object.size_bytes;
      entry->object = (InfObject){ file->id, file->version.size_bytes };
      entry->mtime_unix_ns = file->version.mtime_unix_ns;
    }
  g_clear_pointer (&software->unhashed, g_ptr_array_unref);
  return TRUE;
}

/* Returns: (nullable): the current version of a system file or link, unless it is included */
static InfFile *
find_left_out (InfFileTree *tree, const InfSoftware *old, guint index)
{
  const char *path = inf_tree_get (old->manifest->entries, index)->path;
  InfFile *file = inf_software_is_from_system (old, index)
                      ? inf_file_tree_lookup (tree, NULL, path, NULL)
                      : NULL;

  return file && !file->part && !S_ISDIR (file->mode) && inf_system_file_is_shareable (file) ? file
                                                                                             : NULL;
}

/**
 * inf_software_finder_upgrade:
 * @old: the job's environment
 * @error: as for inf_software_finder_find()
 *
 * Finds the installed versions of the packages and generated files of @old. It does not read the
 * job's programs and scripts, which may have been edited or removed.
 *
 * Returns: (transfer full) (nullable): an environment with those, and the other files of @old
 */
InfSoftware *
inf_software_finder_upgrade (InfSoftwareFinder *self, const InfJobSpec *spec,
                             const InfJobFindings *findings, const InfSoftware *old,
                             InfCopy *progress, GError **error)
{
  g_autoptr (InfPackageDb) package_db = inf_software_finder_ref_package_db (self);
  g_autoptr (InfTrust) trust = inf_trust_new (spec, findings, package_db);
  g_autofree char *release = inf_manifest_dup_local_release ();
  g_autofree char *hashes_path = inf_software_finder_dup_hashes_path (self);
  InfFileTree *tree = inf_trust_get_tree (trust);
  g_autoptr (InfJobPlaces) places = inf_job_places_new (tree, spec, findings);
  g_autoptr (InfLoader) loader = inf_loader_new (tree, places->working_dir, NULL, NULL);
  g_autoptr (InfSoftware) software = inf_record_copy (&inf_software_type, old);
  g_autoptr (InfClosure) closure
      = inf_closure_new (package_db, tree, loader, trust, places, software, progress);
  InfSoftwarePart unlisted = { INF_SOFTWARE_PART_PACKAGE, (char *)"" };
  InfFile *file;

  software->manifest = inf_manifest_new (old->manifest->arch, release);
  for (guint i = old->parts->len; i-- > 0;)
    {
      const InfSoftwarePart *part = old->parts->pdata[i];

      if (part->kind != INF_SOFTWARE_PART_PACKAGE)
        continue;
      g_ptr_array_remove_index (software->parts, i);
      inf_closure_add_package (closure, part->name, INF_USE_SUPPORT);
    }
  /* A file may have moved to another package, and a link may lead to one. */
  for (guint i = 0; i < old->manifest->entries->len; i++)
    {
      file = find_left_out (tree, old, i);
      if (file && !inf_software_is_saved (old, i) && !inf_closure_has_path (closure, file->path))
        inf_closure_add_mentioned (closure, file->path, FALSE);
    }
  if (!inf_closure_finish (closure, error))
    return NULL;
  for (guint i = 0; i < old->manifest->entries->len; i++)
    {
      file = find_left_out (tree, old, i);
      if (file)
        inf_file_tree_include (tree, file, &unlisted);
    }
  /* The packages may have edited files that @old was refused. */
  GPtrArray *files = inf_file_tree_get_included (tree);
  for (guint i = 0; i < files->len; i++)
    {
      file = files->pdata[i];
      if (!inf_tree_lookup (old->manifest->entries, file->path))
        file->chooser = INF_CHOOSER_UPGRADE;
    }
  if (!inf_closure_check (closure, error)
      || !inf_hash_cache_hash (hashes_path, inf_file_tree_get_included (tree), g_get_real_time (),
                               progress, error)
      || !finish_manifest (software, places, tree, error)
      || !inf_software_restore_user_files (software, old, error))
    return NULL;
  return g_steal_pointer (&software);
}

/**
 * inf_software_finder_dup_owner:
 * @path: an absolute path. A link that no package owns is followed
 *
 * Returns: (transfer full) (nullable): the name of the installed package that owns @path
 */
char *
inf_software_finder_dup_owner (InfSoftwareFinder *self, const char *path)
{
  g_autoptr (InfPackageDb) package_db = inf_software_finder_ref_package_db (self);
  g_autoptr (InfFileTree) tree = inf_file_tree_new ();
  InfFile *files[] = { inf_file_tree_lookup (tree, NULL, path, NULL),
                       inf_file_tree_resolve (tree, NULL, path, NULL) };
  const InfPackage *owner = NULL;

  for (guint i = 0; !owner && i < G_N_ELEMENTS (files); i++)
    owner = files[i] ? inf_package_db_find_owner (package_db, files[i]->path) : NULL;
  return owner ? g_strdup (owner->name) : NULL;
}
