#pragma once

#include "common/inf-slurm-options.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/preload/inf-lookup-table.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define INF_STEP_EXIT_LAUNCHER_CALLED 126
#define INF_STEP_MAPPING_CONFLICT_TEXT                                                             \
  "Two hosts tried to map one file for writing, which would lose data. Use one host, or "          \
  "ordinary writes; in SQLite, don't use WAL mode.\n"

/* Returns the line that explains why a program has failed, or NULL unless it has called one of the
 * stubs. The stub for sbatch writes its name to the file @marker_path, and mpirun writes XML. */
static inline const char *
inf_step_explain_marker (const char *marker_path)
{
  struct stat info;

  if (stat (marker_path, &info) != 0)
    return NULL;
  if (info.st_size == (off_t)strlen ("sbatch"))
    return INF_SLURM_NEEDS_WORKFLOW_TEXT "\n";
  return "The program called a launcher such as mpirun, which cannot run inside a job. "
         "Pass the MPI program itself to 'infinity run'.\n";
}

/* Returns: how many mappings were refused on this host, or by its server */
static inline uint32_t
inf_step_count_mapping_conflicts (void)
{
  int fd = open (INF_LOOKUP_TABLE_PATH, O_RDONLY | O_CLOEXEC);
  uint64_t value = 0;

  if (fd < 0)
    return 0;
  ssize_t n = pread (fd, &value, sizeof value, offsetof (InfLookupTable, mapping_conflicts));
  close (fd);
  uint32_t n_conflicts = (uint32_t)value;
  return n == sizeof value && value == INF_LOOKUP_CONFLICT_TAG + n_conflicts ? n_conflicts : 0;
}

/* Like execvp(), but searches the working directory after PATH, as Slurm and Open MPI do. */
static inline void
inf_step_exec (char **argv)
{
  char path[NAME_MAX + sizeof "./"];

  execvp (argv[0], argv);
  int saved = errno;
  int length = snprintf (path, sizeof path, "./%s", argv[0]);
  errno = saved;
  if (!strchr (argv[0], '/') && length < (int)sizeof path)
    execvp (path, argv);
  if (errno == ENOENT)
    errno = saved;
}

/* Makes every launcher that this rank may call create the marker file. */
static inline void
inf_step_intercept_launchers (const char *marker_path)
{
  const char *path = getenv ("PATH");
  char *new_path;

  if (asprintf (&new_path, "PATH=" INF_STEP_STUB_DIR ":%s", path ? path : "/usr/bin:/bin") > 0)
    putenv (new_path);
  /* The real mpirun can still be called by its path. Version 4 refuses to run inside a rank, but
   * creates its XML output file first. Version 5 runs the stub as its wrapper or remote shell. */
  setenv ("OMPI_MCA_orte_xml_file", marker_path, 1);
  setenv ("PRTE_MCA_odls_base_exec_agent", INF_STEP_STUB_DIR "/mpirun", 1);
  setenv ("PRTE_MCA_plm_ssh_agent", INF_STEP_STUB_DIR "/mpirun", 1);
}

/* Gives a job script's step or rank its own count, unless the user has chosen another. */
static inline void
inf_step_set_cpu_count (const char *count)
{
  static const char *const names[]
      = { "LOKY_MAX_CPU_COUNT", "PYTHON_CPU_COUNT", "INFINITY_CPU_COUNT" };
  const char *inherited = getenv ("INFINITY_CPU_COUNT");

  if (!inherited)
    return;
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    {
      const char *value = getenv (names[i]);

      if (!value || strcmp (value, inherited) == 0)
        setenv (names[i], count, 1);
    }
}
