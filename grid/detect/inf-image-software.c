#include "grid/detect/inf-image-software.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-image-variables.h"
#include "grid/detect/inf-replay.h"
#include "grid/image/inf-image-layout.h"
#include "grid/image/inf-image-unpack.h"
#include "grid/image/inf-image.h"
#include "libinfinity/spec/inf-container-script.h"
#include "libinfinity/spec/inf-script-text.h"

static gboolean
has_program (const InfSoftware *software, const InfJobSpec *spec)
{
  const char *path = g_environ_getenv (spec->env, "PATH");
  g_auto (GStrv) dirs
      = g_strsplit (path ? path : g_environ_getenv (software->env, "PATH"), ":", -1);

  if (g_path_is_absolute (spec->program))
    return inf_image_find_program (software->manifest, "/", spec->program) != NULL;
  for (char **dir = dirs; *dir; dir++)
    if (inf_image_find_program (software->manifest, *dir, spec->program))
      return TRUE;
  return FALSE;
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
static gboolean
check_shell (const InfSoftware *software, const InfJobSpec *spec, GError **error)
{
  g_autofree char *text = inf_script_text_read (spec->program) ?: g_strdup ("");
  gboolean needs_bash = g_regex_match_simple ("\\A#!.*[/ ]bash\\s", text, G_REGEX_RAW, 0);

  if (needs_bash && !inf_image_find_program (software->manifest, "/bin", "bash"))
    return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                          "the script runs in image '%s', which has no bash" INF_HINT
                          "start the script with '#!/bin/sh'",
                          spec->image);
  return TRUE;
}

/* Gives the job its `apptainer`, which sets the image's variables for its command only. */
static void
add_stand_ins (InfSoftware *software, const InfJobSpec *spec)
{
  g_autofree char *script = inf_replay_dup_script ("apptainer.sh");
  g_autofree char *path = g_canonicalize_filename (spec->image, "/");
  g_autofree char *quoted = g_shell_quote (path);
  char **env = g_environ_setenv (NULL, "PATH", g_environ_getenv (software->env, "PATH"), TRUE);

  software->functions = g_strdup_printf ("%s_infinity_image=%s\n", script, quoted);
  inf_set_strv (&software->env, env);
}

/**
 * inf_image_find_for_job:
 * @spec: a job with an image
 * @programs: (array zero-terminated=1): the job's programs on this machine
 * @error: as for inf_image_read(); also #INF_ERROR_NOT_FOUND if the image lacks the program, and
 *   #INF_ERROR_UNSUPPORTED if it lacks Open MPI or a program has another architecture
 *
 * Reads the job's image, and checks before anything is paid that the job can start in it. Blocks.
 *
 * Returns: (transfer full) (nullable): the environment
 */
InfSoftware *
inf_image_find_for_job (const InfJobSpec *spec, const char *const *programs, InfFileCache *cache,
                        InfCopy *copy, GError **error)
{
  g_auto (InfContainerUse) use = { 0 };
  gboolean has_all_variables;

  /* The script may have changed since the client read it. */
  if (spec->is_script)
    inf_container_script_scan (spec, spec->software_env, &use);
  if (use.is_used && use.problem)
    {
      g_propagate_error (error, g_steal_pointer (&use.problem));
      return NULL;
    }
  if (!use.is_used && spec->is_image_from_script)
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "the script no longer uses image '%s'; submit it again", spec->image);
      return NULL;
    }
  g_autoptr (InfSoftware) software = inf_image_read (spec->image, cache, copy, error);
  if (!software)
    return NULL;
  if (!inf_image_variables_apply (software, spec->home_dir ?: g_get_home_dir (), &has_all_variables,
                                  copy, error))
    {
      g_prefix_error (error, "cannot read the variables of image '%s': ", spec->image);
      return NULL;
    }
  if (!has_all_variables && !use.is_used)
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
  if (!software->launcher && needs_launcher (spec, &use))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                   "cannot find Open MPI's mpiexec in the PATH of image '%s'; a job with several "
                   "processes needs it",
                   spec->image);
      return NULL;
    }
  if (use.is_used && !check_shell (software, spec, error))
    return NULL;
  if (use.is_used)
    add_stand_ins (software, spec);
  /* The image's own variables describe its software, so they take precedence. */
  for (char **entry = spec->software_env; entry && *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      software->env = g_environ_setenv (software->env, pair[0], pair[1], FALSE);
    }
  return g_steal_pointer (&software);
}
