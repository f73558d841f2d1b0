#include "grid/detect/inf-image-software.h"

#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-image-binds.h"
#include "grid/detect/inf-image-variables.h"
#include "grid/detect/inf-replay.h"
#include "grid/detect/inf-script-survey.h"
#include "grid/image/inf-image-layout.h"
#include "grid/image/inf-image-unpack.h"
#include "grid/image/inf-image.h"
#include "grid/software/inf-device-paths.h"
#include "grid/software/inf-launch-paths.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* The PATH of a script that calls Apptainer. It has links to the image's basic commands. */
#define BASIC_DIR "/.infinity-basic"

/* Scripts start with the shells, and Open MPI looks for its helpers in PATH. */
static const char *const helpers[] = { "sh", "bash", "dash", "orted", "prted", "prterun", NULL };

/* Returns: (transfer full) (nullable): the path of the image's program @name in @search_path */
static char *
find_program (const InfSoftware *software, const char *search_path, const char *name)
{
  g_auto (GStrv) dirs = g_strsplit (search_path, ":", -1);

  for (char **dir = dirs; *dir; dir++)
    if (inf_image_find_program (software->manifest, *dir, name))
      return g_build_filename (*dir, name, NULL);
  return NULL;
}

static const char *
get_search_path (const InfSoftware *software)
{
  return g_environ_getenv (software->env, "PATH");
}

static gboolean
has_program (const InfSoftware *software, const InfJobSpec *spec)
{
  const char *search_path = g_environ_getenv (spec->env, "PATH") ?: get_search_path (software);
  g_autofree char *path = find_program (
      software, g_path_is_absolute (spec->program) ? "/" : search_path, spec->program);

  return path != NULL;
}

static gboolean
needs_launcher (const InfJobSpec *spec, const InfContainerUse *use)
{
  if (!use->is_used)
    return !inf_job_spec_is_one_process (spec);
  /* The job's srun starts several tasks with the launcher too. */
  return use->calls_mpirun || (use->calls_srun && !inf_job_spec_is_one_process (spec));
}

/* The script itself runs in the image too. */
static bool
check_programs (const InfSoftware *software, const InfJobSpec *spec, const InfContainerUse *use,
                GError **error)
{
  g_autoptr (InfScriptProblems) problems = inf_script_problems_new ();
  g_autofree char *text = inf_script_text_read (spec->program) ?: g_strdup ("");
  gboolean needs_bash = g_regex_match_simple ("\\A#!.*[/ ]bash\\s", text, G_REGEX_RAW, 0);
  GHashTableIter iter;
  gpointer name;

  if (needs_bash && !inf_image_find_program (software->manifest, "/bin", "bash"))
    inf_script_problems_add (problems,
                             "the script runs in image '%s', which has no bash" INF_HINT
                             "start the script with '#!/bin/sh'",
                             spec->image);
  g_hash_table_iter_init (&iter, use->programs);
  while (g_hash_table_iter_next (&iter, &name, NULL))
    {
      g_autofree char *path = find_program (software, get_search_path (software), name);

      if (!path)
        inf_script_problems_add (problems,
                                 "the script runs in image '%s', which has no '%s'" INF_HINT
                                 "remove that command from the script, or add it to the image",
                                 spec->image, (char *)name);
    }
  inf_image_binds_check (software->manifest, use, problems);
  return inf_script_problems_check (problems, error);
}

static void
link_programs (InfManifest *manifest, const InfSoftware *software, const char *const *names)
{
  for (; *names; names++)
    {
      g_autofree char *target = find_program (software, get_search_path (software), *names);
      g_autofree char *path = g_build_filename (BASIC_DIR, *names, NULL);

      if (target)
        inf_manifest_add (manifest, &(InfTreeEntry){ path, target, INF_ENTRY_LINK });
    }
}

/* Returns: whether @image has nothing at @path, and nothing but directories above it */
static gboolean
is_free (const InfManifest *image, const char *path)
{
  g_autofree char *above = g_strdup (path);

  for (; *above; *strrchr (above, '/') = '\0')
    {
      const InfTreeEntry *entry = inf_tree_lookup (image->entries, above);

      if (entry)
        return entry->kind == INF_ENTRY_DIRECTORY && !g_str_equal (above, path);
    }
  return TRUE;
}

/* A mount point is visible even in the job's folder, and is never an output.
 * Returns: whether @entry was added */
static gboolean
add_placeholder (InfManifest *manifest, const InfManifest *image, const InfTreeEntry *entry)
{
  g_autofree char *dir = g_path_get_dirname (entry->path);
  /* The job's inputs may have the same links as this machine. */
  g_autofree char *real_dir = inf_path_resolve (dir);
  g_autofree char *path = g_build_filename (real_dir, strrchr (entry->path, '/'), NULL);
  InfTreeEntry placeholder = *entry;

  if (!inf_manifest_path_is_valid (path) || !is_free (image, path))
    return FALSE;
  placeholder.path = path;
  inf_manifest_add (manifest, &placeholder);
  inf_manifest_add_mount_point (manifest, path);
  return TRUE;
}

/* Scripts test whether their image exists and is not empty. Any small file's content serves. */
static void
add_image_file (InfManifest *manifest, const InfManifest *image, const char *path)
{
  const InfTreeEntry *shell = inf_manifest_resolve (image, "/bin/sh");

  if (!shell)
    return;
  InfTreeEntry file = *shell;
  file.path = path;
  file.mode = 0644;
  add_placeholder (manifest, image, &file);
}

/* As in other jobs, the user's startup files are not sent, because they often hold secrets. */
static void
skip_startup_files (InfManifest *manifest, InfSoftware *software, const InfJobSpec *spec,
                    InfTrust *trust, const InfContainerUse *use)
{
  GHashTableIter iter;
  gpointer path;

  g_hash_table_iter_init (&iter, use->startup_files);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    {
      const InfTreeEntry link = { path, INF_STEP_FUNCTIONS_FILE, INF_ENTRY_LINK };
      g_autofree char *dir = g_path_get_dirname (path);

      /* The placeholder's path would show the hosts where a link leads. */
      if (!inf_input_names_is_direct (inf_trust_get_names (trust), dir))
        continue;
      if (inf_job_spec_sends_path (spec, NULL, path)
          || !add_placeholder (manifest, software->manifest, &link)
          || g_str_has_prefix (path, "/etc/"))
        continue;
      g_ptr_array_set_size (software->notices, 0);
      inf_notices_add (software->notices,
                       &(InfCause){ INF_CAUSE_IMAGE_SKIPS_STARTUP_FILE, .directory = path });
    }
}

/* Gives the job its `apptainer`, which sets the image's variables for its command only. The rest of
 * the script finds only basic commands, in case the scan has missed another one. */
static gboolean
add_stand_ins (InfSoftware *software, const InfJobSpec *spec, InfTrust *trust,
               const InfContainerUse *use, GError **error)
{
  InfManifest *image = software->manifest;
  g_autoptr (InfManifest) manifest = inf_manifest_new (image->arch, image->release);
  g_autofree char *script = inf_replay_dup_script ("apptainer.sh");
  g_autofree char *path = g_canonicalize_filename (spec->image, "/");
  g_autofree char *quoted = g_shell_quote (path);

  for (guint i = 0; i < image->entries->len; i++)
    if (!inf_container_use_renames (use, inf_tree_get (image->entries, i)->path))
      inf_manifest_add (manifest, inf_tree_get (image->entries, i));
  inf_image_binds_add_links (manifest, use);
  link_programs (manifest, software, helpers);
  link_programs (manifest, software, inf_tools_get (INF_TOOL_SHELL_COMMANDS));
  link_programs (manifest, software, inf_tools_get (INF_TOOL_BASIC_COMMANDS));
  link_programs (manifest, software, inf_tools_get (INF_TOOL_WRAPPER_COMMANDS));
  add_image_file (manifest, image, path);
  skip_startup_files (manifest, software, spec, trust, use);
  if (!inf_manifest_finish (manifest, error))
    return FALSE;
  software->manifest = g_steal_pointer (&manifest);
  inf_manifest_unref (image);
  software->functions = g_strdup_printf (
      "%s_infinity_image=%s\n_infinity_drivers=" INF_DEVICE_PROGRAM_DIR "\n", script, quoted);
  inf_set_strv (&software->env, g_environ_setenv (NULL, "PATH", BASIC_DIR, TRUE));
  return TRUE;
}

/* Apptainer shows the user's home directory to the image, so its Python prefers the packages there.
 * Returns: (transfer full): the folders of those for the image's versions of Python */
static char **
list_user_packages (const InfSoftware *software, const InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) folders = g_strv_builder_new ();
  g_autofree char *lib = g_build_filename (spec->home_dir ?: g_get_home_dir (), ".local/lib", NULL);
  g_autoptr (GDir) dir = g_dir_open (lib, 0, NULL);
  const InfTree *entries = software->manifest->entries;
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *suffix = g_strconcat ("/bin/", name, NULL);
      g_autofree char *folder = g_build_filename (lib, name, "site-packages", NULL);
      bool has_python = false;

      for (guint i = 0; g_str_has_prefix (name, "python") && i < entries->len; i++)
        has_python |= g_str_has_suffix (inf_tree_get (entries, i)->path, suffix);
      if (has_python)
        g_strv_builder_add (folders, folder);
    }
  return g_strv_builder_end (folders);
}

/* The script may have changed since it was submitted, and a yes may have added others. */
static bool
check_script (const InfScriptSurvey *survey, const InfJobSpec *spec, GError **error)
{
  g_autoptr (InfScriptProblems) problems = inf_script_survey_list_problems (survey, spec, false);

  if (survey->unsent_script && problems->len > 0)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the script needs '%s', which the job would not get" INF_HINT
                          "send it with --input",
                          survey->unsent_script);
  if (!survey->container.is_used && spec->is_image_from_script)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the script no longer uses image '%s'; submit it again", spec->image);
  return inf_script_problems_check (problems, error);
}

/**
 * inf_image_find_for_job:
 * @spec: a job with an image
 * @findings: (nullable): required for a job script
 * @trust: (nullable): likewise
 * @programs: (array zero-terminated=1): the job's programs on this machine
 * @error: as for inf_image_read(); also #INF_ERROR_NOT_FOUND if the image lacks the program, and
 *   #INF_ERROR_UNSUPPORTED if it lacks Open MPI or a program has another architecture
 *
 * Reads the job's image, and checks before anything is paid that the job can start in it. Blocks.
 *
 * Returns: (transfer full) (nullable): the environment
 */
InfSoftware *
inf_image_find_for_job (const InfJobSpec *spec, const InfJobFindings *findings, InfTrust *trust,
                        const char *const *programs, InfFileCache *cache, InfCopy *copy,
                        GError **error)
{
  static const InfContainerUse no_use;
  g_autoptr (InfScriptSurvey) survey
      = spec->is_script ? inf_script_survey_new (spec, findings) : NULL;
  const InfContainerUse *use = survey ? &survey->container : &no_use;
  gboolean has_all_variables;

  if ((use->is_used || spec->is_image_from_script) && survey && !check_script (survey, spec, error))
    return NULL;
  g_autoptr (InfSoftware) software = inf_image_read (spec->image, cache, copy, error);
  if (!software)
    return NULL;
  if (!inf_image_variables_apply (software, spec->home_dir ?: g_get_home_dir (), &has_all_variables,
                                  copy, error))
    {
      g_prefix_error (error, "cannot read the variables of image '%s': ", spec->image);
      return NULL;
    }
  if (!has_all_variables && !use->is_used)
    {
      inf_error_set (error, INF_ERROR_UNSUPPORTED,
                     "image '%s' runs commands to set its variables" INF_HINT
                     "submit a script that starts the program with 'apptainer exec'",
                     spec->image);
      return NULL;
    }
  if (spec->kind == INF_PROGRAM_INSTALLED && !has_program (software, spec))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                   "cannot find the program '%s' in image '%s'", spec->program, spec->image);
      return NULL;
    }
  for (const char *const *program = programs; *program; program++)
    {
      g_autofree char *arch = inf_image_dup_elf_arch (*program);

      if (arch && !g_str_equal (arch, software->manifest->arch))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                       "'%s' was built for %s, but image '%s' is for %s", *program, arch,
                       spec->image, software->manifest->arch);
          return NULL;
        }
    }
  if (!software->launcher && needs_launcher (spec, use))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                   "cannot find Open MPI's mpiexec in the PATH of image '%s'; a job with several "
                   "processes needs it",
                   spec->image);
      return NULL;
    }
  if (use->is_used
      && (!check_programs (software, spec, use, error)
          || !add_stand_ins (software, spec, trust, use, error)))
    return NULL;
  if (use->uses_home)
    software->guessed_files = list_user_packages (software, spec);
  /* The image's own variables describe its software, so they take precedence. */
  for (char **entry = spec->software_env; entry && *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      software->env = g_environ_setenv (software->env, pair[0], pair[1], FALSE);
    }
  return g_steal_pointer (&software);
}
