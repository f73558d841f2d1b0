/* All ranks write to one file with each MPI-IO method, and each rank reads the whole file back.
 * The argument "atomic" also tests atomic mode. */

#include <assert.h>
#include <mpi.h>
#include <stdio.h>

#define N_RANKS 4
#define N_EACH 500

static int rank;

static MPI_File
open_file (const char *name)
{
  MPI_File file;

  MPI_File_open (MPI_COMM_WORLD, name, MPI_MODE_CREATE | MPI_MODE_RDWR, MPI_INFO_NULL, &file);
  return file;
}

static void
read_back (MPI_File *file, const char *name, int *ret_numbers)
{
  MPI_File_close (file);
  MPI_Barrier (MPI_COMM_WORLD);
  *file = open_file (name);
  MPI_File_read_at_all (*file, 0, ret_numbers, N_RANKS * N_EACH, MPI_INT, MPI_STATUS_IGNORE);
  MPI_File_close (file);
}

static void
write_strided (const char *name,
               int (*write) (MPI_File, const void *, int, MPI_Datatype, MPI_Status *))
{
  int numbers[N_EACH], found[N_RANKS * N_EACH] = { 0 };
  MPI_File file = open_file (name);
  MPI_Datatype strided;

  for (int i = 0; i < N_EACH; i++)
    numbers[i] = i * N_RANKS + rank;
  MPI_Type_vector (N_EACH, 1, N_RANKS, MPI_INT, &strided);
  MPI_Type_commit (&strided);
  MPI_File_set_view (file, rank * sizeof (int), MPI_INT, strided, "native", MPI_INFO_NULL);
  for (int i = 0; i < N_EACH; i += 10)
    write (file, numbers + i, 10, MPI_INT, MPI_STATUS_IGNORE);
  read_back (&file, name, found);
  for (int i = 0; i < N_RANKS * N_EACH; i++)
    assert (found[i] == i);
}

static void
write_by_shared_pointer (void)
{
  int found[N_RANKS * N_EACH] = { 0 }, n_own = 0, mark = rank + 1;
  MPI_File file = open_file ("pointer");

  for (int i = 0; i < N_EACH; i++)
    MPI_File_write_shared (file, &mark, 1, MPI_INT, MPI_STATUS_IGNORE);
  read_back (&file, "pointer", found);
  for (int i = 0; i < N_RANKS * N_EACH; i++)
    n_own += found[i] == mark;
  assert (n_own == N_EACH);
}

/* Each write is large enough to need two messages to the server. */
static void
write_atomically (void)
{
  static int numbers[300000];
  const int n = sizeof numbers / sizeof *numbers;
  MPI_File file = open_file ("atomic");

  MPI_File_set_atomicity (file, 1);
  for (int round = 0; round < 20; round++)
    {
      for (int i = 0; i < n; i++)
        numbers[i] = rank;
      MPI_File_write_at (file, 0, numbers, n, MPI_INT, MPI_STATUS_IGNORE);
      MPI_File_read_at (file, 0, numbers, n, MPI_INT, MPI_STATUS_IGNORE);
      for (int i = 0; i < n; i++)
        assert (numbers[i] == numbers[0]);
    }
  MPI_File_close (&file);
}

int
main (int argc, char **argv)
{
  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_File_set_errhandler (MPI_FILE_NULL, MPI_ERRORS_ARE_FATAL);
  write_strided ("collective", MPI_File_write_all);
  write_strided ("individual", MPI_File_write);
  write_by_shared_pointer ();
  if (argc > 1)
    write_atomically ();
  puts ("all there");
  return MPI_Finalize ();
}
