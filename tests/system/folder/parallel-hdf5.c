/* Each rank writes one column of a data set, then reopens the file and reads all columns. */

#include <assert.h>
#include <hdf5.h>

#define N_RANKS 4
#define N_ROWS 10000

int
main (int argc, char **argv)
{
  static int column[N_ROWS], found[N_ROWS * N_RANKS];
  int rank;

  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  for (int i = 0; i < N_ROWS; i++)
    column[i] = i * N_RANKS + rank;

  hid_t access = H5Pcreate (H5P_FILE_ACCESS), transfer = H5Pcreate (H5P_DATASET_XFER);
  H5Pset_fapl_mpio (access, MPI_COMM_WORLD, MPI_INFO_NULL);
  H5Pset_dxpl_mpio (transfer, H5FD_MPIO_COLLECTIVE);
  hid_t file = H5Fcreate ("table.h5", H5F_ACC_TRUNC, H5P_DEFAULT, access);
  hid_t space = H5Screate_simple (2, (hsize_t[]){ N_ROWS, N_RANKS }, NULL);
  hid_t set
      = H5Dcreate2 (file, "table", H5T_NATIVE_INT, space, H5P_DEFAULT, H5P_DEFAULT, H5P_DEFAULT);
  H5Sselect_hyperslab (space, H5S_SELECT_SET, (hsize_t[]){ 0, rank }, NULL,
                       (hsize_t[]){ N_ROWS, 1 }, NULL);
  H5Dwrite (set, H5T_NATIVE_INT, H5Screate_simple (1, (hsize_t[]){ N_ROWS }, NULL), space, transfer,
            column);
  H5Dclose (set);
  H5Fclose (file);
  MPI_Barrier (MPI_COMM_WORLD);

  file = H5Fopen ("table.h5", H5F_ACC_RDONLY, H5P_DEFAULT);
  H5Dread (H5Dopen2 (file, "table", H5P_DEFAULT), H5T_NATIVE_INT, H5S_ALL, H5S_ALL, H5P_DEFAULT,
           found);
  for (int i = 0; i < N_ROWS * N_RANKS; i++)
    assert (found[i] == i);
  puts ("all there");
  return MPI_Finalize ();
}
