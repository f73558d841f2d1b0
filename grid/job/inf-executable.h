#pragma once

#include <glib.h>

/**
 * InfExecutable:
 * @machine: the processor that it is for, as ELF numbers them
 * @libraries: (element-type utf8): the shared libraries that it names, those with plain names
 * @has_own_path: whether it looks for them in places of its own that a job can have
 * @is_self_contained: whether it has no way to MPI: it uses the C library alone, and nothing there
 *   that loads code or starts processes
 * @uses_mpi_io: whether it calls MPI_File_open() itself, from C or Fortran
 *
 * What a program's file tells of what it needs.
 */
typedef struct
{
  guint machine;
  GPtrArray *libraries;
  gboolean has_own_path;
  gboolean is_self_contained;
  gboolean uses_mpi_io;
} InfExecutable;

InfExecutable *inf_executable_read (int fd);
void inf_executable_free (InfExecutable *self);

gboolean inf_library_name_is_plain (const char *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExecutable, inf_executable_free)
