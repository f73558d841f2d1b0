#include "grid/runtime/step/inf-step-slots.h"

#include "grid/runtime/step/inf-step-frame.h"

#include <fcntl.h>
#include <unistd.h>

/* Tracks the slots that a script's steps use. Each slot is one locked byte of a file, so the kernel
 * frees it however its step ends. Byte 0 serializes the steps that are choosing slots. */

#define MAX_SLOTS_PER_HOST 1024

static bool is_queue;

static struct flock
describe_slot (unsigned position, unsigned slot)
{
  return (struct flock){ .l_type = F_WRLCK,
                         .l_start = 1 + (off_t)position * MAX_SLOTS_PER_HOST + slot,
                         .l_len = 1 };
}

static bool
is_free (int fd, unsigned position, unsigned slot)
{
  struct flock lock = describe_slot (position, slot);

  return fcntl (fd, F_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
}

/* Waits until no other step is choosing slots. Returns a descriptor to keep open, or -1. */
int
inf_step_slots_open (InfStepSlotPool pool)
{
  int fd = open (inf_step_get_path (pool == INF_STEP_SLOTS_MPIRUN ? "mpirun-slots" : "srun-slots"),
                 O_RDWR | O_CREAT | O_CLOEXEC, 0600);

  is_queue = pool == INF_STEP_SLOTS_QUEUE;
  if (fd < 0
      || fcntl (fd, is_queue ? F_SETLK : F_SETLKW, &(struct flock){ .l_type = F_WRLCK, .l_len = 1 })
             == 0)
    return fd;
  close (fd);
  return -1;
}

/* Returns how many of the first @n_slots of the host at @position are free. */
unsigned
inf_step_slots_count_free (int fd, unsigned position, unsigned n_slots)
{
  unsigned n_free = 0;

  for (unsigned slot = 0; slot < n_slots && slot < MAX_SLOTS_PER_HOST; slot++)
    n_free += is_free (fd, position, slot);
  return n_free;
}

/* Takes the host's first @n_slots free slots, until this process exits. */
void
inf_step_slots_take (int fd, unsigned position, unsigned n_slots)
{
  for (unsigned slot = 0; n_slots > 0 && slot < MAX_SLOTS_PER_HOST; slot++)
    {
      struct flock lock = describe_slot (position, slot);

      n_slots -= fcntl (fd, is_queue ? F_OFD_SETLK : F_SETLK, &lock) == 0;
    }
}

/* Lets the next step choose. */
void
inf_step_slots_commit (int fd)
{
  fcntl (fd, F_SETLK, &(struct flock){ .l_type = F_UNLCK, .l_len = 1 });
}
