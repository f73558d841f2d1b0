#include "grid/runtime/step/inf-step-slots.h"

#include "grid/runtime/step/inf-step-file.h"

#include <fcntl.h>
#include <unistd.h>

/* Tracks the slots that a script's steps use. Each slot is one locked byte of a file, so the kernel
 * frees it however its step ends. Byte 0 serializes the steps that are choosing slots. */

#define MAX_SLOTS_PER_HOST 1024

/* Whether this process last opened %INF_STEP_SLOTS_QUEUE. The queue takes the slots of many steps,
 * so its locks belong to a descriptor instead of the process. */
static bool is_queue;

static struct flock
describe_slot (unsigned position, unsigned slot)
{
  return (struct flock){ .l_type = F_WRLCK,
                         .l_start = 1 + (off_t)position * MAX_SLOTS_PER_HOST + slot,
                         .l_len = 1 };
}

bool
inf_step_slots_is_free (int fd, unsigned position, unsigned slot)
{
  struct flock lock = describe_slot (position, slot);

  if (fcntl (fd, F_GETLK, &lock) != 0)
    return false;
  return lock.l_type == F_UNLCK;
}

/* Waits until no other step is choosing slots. Returns a descriptor to keep open, or -1. */
int
inf_step_slots_open (InfStepSlotPool pool)
{
  const char *name = pool == INF_STEP_SLOTS_MPIRUN ? "mpirun-slots" : "srun-slots";
  struct flock choosing = { .l_type = F_WRLCK, .l_start = 0, .l_len = 1 };
  int fd = open (inf_step_get_path (name), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

  is_queue = pool == INF_STEP_SLOTS_QUEUE;
  if (fd < 0)
    return -1;
  if (fcntl (fd, is_queue ? F_SETLK : F_SETLKW, &choosing) != 0)
    {
      close (fd);
      return -1;
    }
  return fd;
}

/* Returns how many of the first @n_slots of the host at @position are free. */
unsigned
inf_step_slots_count_free (int fd, unsigned position, unsigned n_slots)
{
  unsigned n_free = 0;

  for (unsigned slot = 0; slot < n_slots && slot < MAX_SLOTS_PER_HOST; slot++)
    if (inf_step_slots_is_free (fd, position, slot))
      n_free++;
  return n_free;
}

/* Returns whether the slot was free. It is then taken until this process exits. */
bool
inf_step_slots_take_one (int fd, unsigned position, unsigned slot)
{
  struct flock lock = describe_slot (position, slot);

  return fcntl (fd, is_queue ? F_OFD_SETLK : F_SETLK, &lock) == 0;
}

/* Takes the host's first @n_slots free slots, until this process exits. */
void
inf_step_slots_take (int fd, unsigned position, unsigned n_slots)
{
  for (unsigned slot = 0; n_slots > 0 && slot < MAX_SLOTS_PER_HOST; slot++)
    if (inf_step_slots_take_one (fd, position, slot))
      n_slots--;
}

/* Lets the next step choose. */
void
inf_step_slots_commit (int fd)
{
  struct flock choosing = { .l_type = F_UNLCK, .l_start = 0, .l_len = 1 };

  fcntl (fd, F_SETLK, &choosing);
}
