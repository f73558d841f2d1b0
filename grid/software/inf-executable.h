#pragma once

#include <glib.h>

/**
 * InfExecutable:
 * @machine: the ELF machine type (e_machine)
 * @needed: (element-type filename): all required shared libraries, unchecked
 * @interpreter: (nullable): the path of its dynamic loader
 * @rpath: (nullable): its RPATH
 * @runpath: (nullable): its RUNPATH
 * @is_self_contained: whether it cannot use MPI: it links only the C and C++ runtime libraries, and
 *   imports nothing that loads code or starts processes
 * @uses_mpi_io: whether it calls MPI_File_open() directly, from C or Fortran
 *
 * The requirements of a program, as read from its ELF file.
 */
typedef struct
{
  guint machine;
  GPtrArray *needed;
  char *interpreter;
  char *rpath;
  char *runpath;
  gboolean is_self_contained;
  gboolean uses_mpi_io;
} InfExecutable;

InfExecutable *inf_executable_read (int fd);
InfExecutable *inf_executable_read_path (const char *path);
InfExecutable *inf_executable_read_links (int fd);
void inf_executable_free (InfExecutable *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExecutable, inf_executable_free)
