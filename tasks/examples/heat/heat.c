/* Solves the heat equation on a square plate with the explicit five-point scheme. The edges stay
 * cold, and a hot spot circles the center. Each rank computes a band of rows. */

#include <math.h>
#include <mpi.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SIZE 240 /* small enough for one deflate block; see write_picture() */
#define STEPS_PER_FRAME 200

/* The contents of a checkpoint. Temperatures range from 0 to 1. */
static struct
{
  long step;
  double plate[SIZE][SIZE];
} state;

static void
fail (const char *what)
{
  perror (what);
  MPI_Abort (MPI_COMM_WORLD, 1);
}

/* Renames the file when it is complete, so that nobody reads half of it. */
static void
write_file (const char *path, const void *data, size_t size)
{
  FILE *file = fopen ("heat.tmp", "wb");

  if (!file || fwrite (data, size, 1, file) != 1 || fclose (file) != 0
      || rename ("heat.tmp", path) != 0)
    fail (path);
}

static uint8_t *
put_uint32 (uint8_t *at, uint32_t value)
{
  for (int shift = 24; shift >= 0; shift -= 8)
    *at++ = value >> shift;
  return at;
}

static uint8_t *
put_png_chunk (uint8_t *at, const char *type, const void *data, size_t size)
{
  uint32_t crc = ~0u;

  at = put_uint32 (at, size);
  memcpy (at, type, 4);
  memcpy (at + 4, data, size);
  for (size_t i = 0; i < 4 + size; i++)
    {
      crc ^= *at++;
      for (int bit = 0; bit < 8; bit++)
        crc = crc >> 1 ^ (crc & 1 ? 0xedb88320 : 0);
    }
  return put_uint32 (at, ~crc);
}

/* Writes an uncompressed PNG (RFC 2083) with a palette, so that no library is needed. */
static void
write_picture (const char *path)
{
  enum
  {
    N_BYTES = SIZE * (SIZE + 1)
  }; /* each row starts with a zero */
  const uint8_t header[13] = { 0, 0, 0, SIZE, 0, 0, 0, SIZE, 8, 3 };
  uint8_t pixels[7 + N_BYTES + 4]
      = { 0x78, 1, 1, N_BYTES % 256, N_BYTES / 256, 255 - N_BYTES % 256, 255 - N_BYTES / 256 };
  uint8_t palette[256][3], png[N_BYTES + 1024] = "\x89PNG\r\n\x1a\n", *at = pixels + 7;
  uint32_t sum = 1, sum_of_sums = 0; /* the Adler-32 checksum */

  for (int i = 0; i < 256; i++)
    for (int color = 0; color < 3; color++)
      palette[i][color] = fmin (fmax (3 * i - 255 * color, 0), 255);
  for (int y = 0; y < SIZE; y++)
    for (int x = -1; x < SIZE; x++)
      {
        *at = x < 0 ? 0 : 255 * state.plate[y][x];
        sum = (sum + *at++) % 65521;
        sum_of_sums = (sum_of_sums + sum) % 65521;
      }
  put_uint32 (at, sum_of_sums << 16 | sum);

  at = put_png_chunk (png + 8, "IHDR", header, sizeof header);
  at = put_png_chunk (at, "PLTE", palette, sizeof palette);
  at = put_png_chunk (at, "IDAT", pixels, sizeof pixels);
  at = put_png_chunk (at, "IEND", "", 0);
  write_file (path, png, at - png);
}

static void
read_checkpoint (long n_steps)
{
  FILE *file = fopen ("checkpoint", "rb");

  if (!file)
    return;
  if (fread (&state, sizeof state, 1, file) != 1 || state.step >= n_steps)
    {
      fprintf (stderr, "the file 'checkpoint' does not fit this run; delete it\n");
      MPI_Abort (MPI_COMM_WORLD, 1);
    }
  fclose (file);
  printf ("Resuming at step %ld\n", state.step);
}

static int
get_first_row (int rank, int n_ranks)
{
  return 1 + (SIZE - 2) * rank / n_ranks;
}

static void
advance (int rank, int n_ranks)
{
  static double next[SIZE][SIZE];
  double (*plate)[SIZE] = state.plate;
  int first = get_first_row (rank, n_ranks), end = get_first_row (rank + 1, n_ranks);
  int above = rank > 0 ? rank - 1 : MPI_PROC_NULL;
  int below = rank < n_ranks - 1 ? rank + 1 : MPI_PROC_NULL;
  double spot_x = SIZE * (0.5 + 0.3 * cos (state.step / 600.0));
  double spot_y = SIZE * (0.5 + 0.3 * sin (state.step / 600.0));

  MPI_Sendrecv (plate[first], SIZE, MPI_DOUBLE, above, 0, plate[end], SIZE, MPI_DOUBLE, below, 0,
                MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  MPI_Sendrecv (plate[end - 1], SIZE, MPI_DOUBLE, below, 0, plate[first - 1], SIZE, MPI_DOUBLE,
                above, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  for (int y = first; y < end; y++)
    for (int x = 1; x < SIZE - 1; x++)
      if (pow (x - spot_x, 2) + pow (y - spot_y, 2) < 100)
        next[y][x] = 1;
      else
        next[y][x]
            = (plate[y][x] + plate[y - 1][x] + plate[y + 1][x] + plate[y][x - 1] + plate[y][x + 1])
              / 5;
  memcpy (plate[first], next[first], (end - first) * sizeof *next);
  state.step++;
}

/* Collects all bands on rank 0. */
static void
gather (int rank, int n_ranks)
{
  int counts[SIZE], offsets[SIZE];

  for (int i = 0; i < n_ranks; i++)
    {
      offsets[i] = SIZE * get_first_row (i, n_ranks);
      counts[i] = SIZE * get_first_row (i + 1, n_ranks) - offsets[i];
    }
  MPI_Gatherv (rank == 0 ? MPI_IN_PLACE : state.plate[get_first_row (rank, n_ranks)], counts[rank],
               MPI_DOUBLE, state.plate, counts, offsets, MPI_DOUBLE, 0, MPI_COMM_WORLD);
}

static void
save (long n_steps)
{
  char path[64];

  mkdir ("frames", 0777);
  snprintf (path, sizeof path, "frames/%06ld.png", state.step);
  write_picture (path);
  if (state.step < n_steps)
    write_file ("checkpoint", &state, sizeof state);
  else
    remove ("checkpoint"); /* the next run starts from a cold plate */
  printf ("@infinity progress %.3f step %ld\n", (double)state.step / n_steps, state.step);
  fflush (stdout);
}

int
main (int argc, char **argv)
{
  long n_steps = argc == 2 ? atol (argv[1]) : 0;
  int rank, n_ranks;

  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_Comm_size (MPI_COMM_WORLD, &n_ranks);
  if (rank == 0 && (n_steps < 1 || n_ranks > SIZE - 2))
    {
      fprintf (stderr, "usage: heat STEPS, with at most %d ranks\n", SIZE - 2);
      MPI_Abort (MPI_COMM_WORLD, 2);
    }
  if (rank == 0)
    read_checkpoint (n_steps);
  MPI_Bcast (&state, sizeof state, MPI_BYTE, 0, MPI_COMM_WORLD);

  while (state.step < n_steps)
    {
      advance (rank, n_ranks);
      if (state.step % STEPS_PER_FRAME != 0 && state.step < n_steps)
        continue;
      gather (rank, n_ranks);
      if (rank == 0)
        save (n_steps);
    }
  if (rank == 0)
    printf ("Temperature at the center after %ld steps: %.4f\n", n_steps,
            state.plate[SIZE / 2][SIZE / 2]);
  MPI_Finalize ();
  return 0;
}
