#include "tasks/integers/inf-integer-source.h"

#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-output-file.h"
#include "tasks/integers/inf-block-reader.h"
#include "tasks/integers/inf-mpi-integer.h"
#include "tasks/integers/inf-random-integers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Rank 0 reads the file in blocks and sends each to a rank that is ready, or parses it itself.
 * Each rank counts the lines in its blocks, so rank 0 does not have to scan every byte. The line
 * number of an error is computed from the counts of all earlier blocks. */

#define MIN_BLOCK_BYTES ((size_t)4 << 10)
#define MAX_BLOCK_BYTES ((size_t)256 << 10)
/* The limit on the memory that rank 0 uses for blocks in flight. */
#define MAX_HELD_BYTES ((size_t)64 << 20)
/* The number of input blocks that rank 0 keeps in flight to each rank: one being parsed and one
 * waiting. */
#define SLOTS_PER_RANK 2
#define NO_BLOCK UINT64_MAX

typedef struct
{
  uint64_t block; /* the block's index in the file */
  uint64_t n_newlines;
} BlockLines;

/* This rank's parsing state. */
typedef struct
{
  const InfBuiltinContext *task;
  const InfIntegerOptions *options;
  const InfIntegerSink *sink;
  BlockLines *lines;
  size_t n_blocks;
  uint64_t n_integers;
  uint64_t bad_block; /* index of the first block that failed, or NO_BLOCK */
  InfBuiltinStatus bad_status;
  char problem[INF_BUILTIN_MESSAGE_SIZE];
} Share;

static const char *
get_input_name (const InfIntegerOptions *options)
{
  return strcmp (options->input, "-") == 0 ? "standard input" : options->input;
}

static void
note_failure (Share *share, uint64_t number, InfBuiltinStatus status, const char *problem)
{
  share->bad_block = number;
  share->bad_status = status;
  snprintf (share->problem, sizeof share->problem, "%s", problem);
}

/* Parses block @number. Does nothing after a block has failed. */
static void
parse_block (Share *share, InfBlock *block, uint64_t number)
{
  InfIntegerParse parse;

  if (share->bad_block != NO_BLOCK)
    return;
  if (!inf_integers_parse (block->data, block->size_bytes, share->sink, &parse))
    note_failure (share, number, INF_BUILTIN_BAD_DATA, parse.problem);
  if (share->n_blocks % 64 == 0)
    share->lines = inf_builtin_realloc (share->lines, share->n_blocks + 64, sizeof *share->lines);
  share->lines[share->n_blocks++] = (BlockLines){ number, parse.n_newlines };
  share->n_integers += parse.n_integers;
}

static size_t
choose_block_size (const InfBuiltinContext *task, size_t file_size)
{
  size_t n_ranks = (size_t)task->n_ranks;
  size_t size = file_size > 0 ? file_size / (8 * n_ranks) : MAX_BLOCK_BYTES;
  size_t most = MAX_HELD_BYTES / (SLOTS_PER_RANK * n_ranks);

  if (size > MAX_BLOCK_BYTES)
    size = MAX_BLOCK_BYTES;
  if (size > most)
    size = most;
  return size < MIN_BLOCK_BYTES ? MIN_BLOCK_BYTES : size;
}

/* An input block that rank 0 is sending, with the MPI requests for the block's number and its
 * text. */
typedef struct
{
  InfBlock block;
  uint64_t number;
  MPI_Request requests[2];
} Slot;

/* Returns a send buffer whose MPI sends have completed, or NULL. The buffer at index i serves
 * rank (i / SLOTS_PER_RANK) + 1. */
static Slot *
find_free_slot (Slot *slots, int n_slots, int *ret_rank)
{
  for (int i = 0; i < n_slots; i++)
    {
      int is_free;

      MPI_Testall (2, slots[i].requests, &is_free, MPI_STATUSES_IGNORE);
      if (is_free)
        {
          *ret_rank = i / SLOTS_PER_RANK + 1;
          return &slots[i];
        }
    }
  return NULL;
}

static void
send_block (const InfBuiltinContext *task, Slot *slot, uint64_t number, int rank)
{
  slot->number = number;
  MPI_Isend (&slot->number, 1, MPI_UINT64_T, rank, INF_MPI_TAG_SIZE, task->comm,
             &slot->requests[0]);
  MPI_Isend (slot->block.data, (int)slot->block.size_bytes, MPI_BYTE, rank, INF_MPI_TAG_BLOCK,
             task->comm, &slot->requests[1]);
}

/* Distributes blocks until the end of the file or the first error. */
static void
distribute_all (Share *share, InfBlockReader *reader, Slot *slots, int n_slots,
                double progress_share)
{
  InfBuiltinError error = { .status = INF_BUILTIN_OK };
  InfBlock own = { .data = NULL };
  InfBuiltinPhase phase
      = inf_builtin_context_begin_phase (share->task, 0, progress_share, "reading integers");

  for (uint64_t number = 0; share->bad_block == NO_BLOCK; number++)
    {
      int rank = 0;
      Slot *slot = find_free_slot (slots, n_slots, &rank);
      InfBlock *block = slot ? &slot->block : &own;

      if (block->capacity_bytes > 2 * reader->block_size_bytes)
        inf_block_clear (block);
      if (!inf_block_reader_next (reader, block, &error))
        note_failure (share, number, error.status, error.message);
      if (error.status != INF_BUILTIN_OK || block->size_bytes == 0)
        break;
      if (slot)
        send_block (share->task, slot, number, rank);
      else
        parse_block (share, block, number);
      if (reader->file_size_bytes > 0)
        inf_builtin_phase_advance (&phase,
                                   (double)reader->n_read_bytes / (double)reader->file_size_bytes);
    }
  inf_block_clear (&own);
}

/* Runs on rank 0. Sends blocks to the other ranks, and parses a block itself when all of them
 * are busy. */
static void
distribute_blocks (Share *share, InfBlockReader *reader, double progress_share)
{
  const InfBuiltinContext *task = share->task;
  const uint64_t no_more = NO_BLOCK;
  int n_slots = SLOTS_PER_RANK * (task->n_ranks - 1);
  Slot *slots = inf_builtin_alloc ((size_t)n_slots + 1, sizeof *slots);

  for (int i = 0; i < n_slots; i++)
    slots[i] = (Slot){ .requests = { MPI_REQUEST_NULL, MPI_REQUEST_NULL } };
  distribute_all (share, reader, slots, n_slots, progress_share);
  for (int i = 0; i < n_slots; i++)
    {
      MPI_Waitall (2, slots[i].requests, MPI_STATUSES_IGNORE);
      inf_block_clear (&slots[i].block);
    }
  for (int rank = 1; rank < task->n_ranks; rank++)
    MPI_Send (&no_more, 1, MPI_UINT64_T, rank, INF_MPI_TAG_SIZE, task->comm);
  free (slots);
}

/* Runs on the other ranks. Parses the blocks that rank 0 sends. */
static void
receive_blocks (Share *share)
{
  MPI_Comm comm = share->task->comm;
  InfBlock block = { .data = NULL };

  for (;;)
    {
      uint64_t number;
      MPI_Status status;
      int size;

      MPI_Recv (&number, 1, MPI_UINT64_T, 0, INF_MPI_TAG_SIZE, comm, MPI_STATUS_IGNORE);
      if (number == NO_BLOCK)
        break;
      MPI_Probe (0, INF_MPI_TAG_BLOCK, comm, &status);
      MPI_Get_count (&status, MPI_BYTE, &size);
      inf_block_reserve (&block, (size_t)size);
      MPI_Recv (block.data, size, MPI_BYTE, 0, INF_MPI_TAG_BLOCK, comm, MPI_STATUS_IGNORE);
      block.size_bytes = (size_t)size;
      parse_block (share, &block, number);
    }
  inf_block_clear (&block);
}

/* Sets @error on all ranks to the first failure in file order, with its line number. Collective. */
static bool
agree (const Share *share, InfBuiltinError *error)
{
  const InfBuiltinContext *task = share->task;
  uint64_t first = share->bad_block, line = 0;
  int rank = 0;

  MPI_Allreduce (MPI_IN_PLACE, &first, 1, MPI_UINT64_T, MPI_MIN, task->comm);
  if (first == NO_BLOCK)
    return true;
  for (size_t i = 0; i < share->n_blocks; i++)
    if (share->lines[i].block <= first)
      line += share->lines[i].n_newlines;
  MPI_Allreduce (MPI_IN_PLACE, &line, 1, MPI_UINT64_T, MPI_SUM, task->comm);
  /* Find the rank that recorded the first failure. The block number does not identify that rank,
   * because rank 0 records all read errors, even in a block meant for another rank. */
  if (share->bad_block == first)
    rank = task->rank;
  MPI_Allreduce (MPI_IN_PLACE, &rank, 1, MPI_INT, MPI_MAX, task->comm);
  if (share->bad_block == first && share->bad_status == INF_BUILTIN_BAD_DATA)
    inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA, "%.256s, line %" PRIu64 ": %.200s",
                           get_input_name (share->options), line + 1, share->problem);
  else if (share->bad_block == first)
    inf_builtin_error_set (error, share->bad_status, "%s", share->problem);
  MPI_Bcast (error, sizeof *error, MPI_BYTE, rank, task->comm);
  return false;
}

static bool
feed_file (Share *share, double progress_share, InfBuiltinError *error)
{
  const InfBuiltinContext *task = share->task;
  InfBlockReader reader = { .fd = -1 };
  bool is_fed;

  if (task->rank == 0)
    inf_block_reader_open (&reader, share->options->input, error);
  if (!inf_builtin_context_agree (task, error))
    return false;
  reader.block_size_bytes = choose_block_size (task, reader.file_size_bytes);
  if (task->rank == 0)
    distribute_blocks (share, &reader, progress_share);
  else
    receive_blocks (share);
  is_fed = agree (share, error);
  inf_block_reader_close (&reader);
  return is_fed;
}

/* Generates this rank's share of the random integers. */
static void
feed_generated (Share *share, double progress_share)
{
  const InfBuiltinContext *task = share->task;
  unsigned __int128 n = share->options->n_generated;
  uint64_t from = (uint64_t)(n * (unsigned)task->rank / (unsigned)task->n_ranks);
  uint64_t to = (uint64_t)(n * ((unsigned)task->rank + 1) / (unsigned)task->n_ranks);
  int64_t batch[1024];
  size_t n_batch = 0;
  InfBuiltinPhase phase
      = inf_builtin_context_begin_phase (task, 0, progress_share, "generating integers");

  share->n_integers = to - from;
  for (uint64_t i = from; i < to; i++)
    {
      batch[n_batch++] = inf_random_integer (share->options->seed, i);
      if (n_batch == sizeof batch / sizeof batch[0] || i + 1 == to)
        {
          share->sink->add_words (share->sink->data, batch, n_batch);
          n_batch = 0;
          inf_builtin_phase_advance (&phase, (double)(i + 1 - from) / (double)(to - from));
        }
    }
}

static bool
write_generated (const InfIntegerOptions *options, InfBuiltinError *error)
{
  InfOutputFile file;
  char text[1 << 16];
  size_t size = 0;

  if (!inf_output_file_open (&file, options->write_input, error))
    return false;
  for (uint64_t i = 0; i < options->n_generated; i++)
    {
      size += (size_t)snprintf (text + size, sizeof text - size, "%" PRId64 "\n",
                                inf_random_integer (options->seed, i));
      if (size < sizeof text - 32 && i + 1 < options->n_generated)
        continue;
      if (!inf_output_file_write (&file, text, size, error))
        {
          inf_output_file_discard (&file);
          return false;
        }
      size = 0;
    }
  return inf_output_file_commit (&file, error);
}

/**
 * inf_integer_source_feed:
 * @sink: receives this rank's share of the integers
 * @progress_share: the fraction of the task's progress, from 0 to 1, that reading accounts for
 * @ret_n_integers: (out): the total over all ranks
 * @error: (out): the same on all ranks: %INF_BUILTIN_BAD_DATA with file and line, or
 * %INF_BUILTIN_IO
 *
 * Reads the input on rank 0 and distributes it, or generates each rank's share. Collective.
 */
bool
inf_integer_source_feed (const InfBuiltinContext *task, const InfIntegerOptions *options,
                         const InfIntegerSink *sink, double progress_share,
                         uint64_t *ret_n_integers, InfBuiltinError *error)
{
  Share share = { .task = task, .options = options, .sink = sink, .bad_block = NO_BLOCK };
  bool is_fed;

  if (options->input)
    is_fed = feed_file (&share, progress_share, error);
  else
    {
      if (options->write_input && task->rank == 0)
        write_generated (options, error);
      is_fed = inf_builtin_context_agree (task, error);
      if (is_fed)
        feed_generated (&share, progress_share);
    }
  free (share.lines);
  if (!is_fed)
    return false;
  MPI_Allreduce (&share.n_integers, ret_n_integers, 1, MPI_UINT64_T, MPI_SUM, task->comm);
  if (*ret_n_integers == 0 && options->input)
    return inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA,
                                  "%.256s, line 1: expected at least one integer, found none",
                                  get_input_name (options));
  if (*ret_n_integers == 0)
    return inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA,
                                  "--generate 0: expected at least one integer");
  return true;
}
