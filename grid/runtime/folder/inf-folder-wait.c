#include "grid/runtime/folder/inf-folder-wait.h"

#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/file.h>

/* The thread repeats the failed call in blocking mode and holds the result: either the lock, or
 * a writable descriptor that prevents new file leases (F_SETLEASE). The request therefore
 * succeeds when it is retried, and all server state stays in one thread. */

#define WAKING_SIGNAL SIGURG
#define WAKE_RETRY_US 200

struct _InfFolderWait
{
  InfFolderBlocker blocker;
  InfFolderFd writer_fd;
  int event_fd;
  pthread_t thread;
  int is_over; /* atomic */
};

static void *
await_blocker (void *data)
{
  InfFolderWait *self = data;
  InfFolderBlocker *blocker = &self->blocker;

  if (blocker->awaited == INF_FOLDER_AWAITS_LEASES)
    self->writer_fd = inf_folder_fd_reopen (blocker->fd, O_WRONLY);
  else if (blocker->awaited == INF_FOLDER_AWAITS_RANGE)
    fcntl (blocker->fd, F_OFD_SETLKW, &blocker->range);
  else
    flock (blocker->fd, blocker->flock_operation);
  g_atomic_int_set (&self->is_over, TRUE);
  eventfd_write (self->event_fd, 1);
  return NULL;
}

static void
on_woken (int number)
{
}

/**
 * inf_folder_wait_new:
 * @blocker: the lock or file lease to wait for; its descriptor is duplicated
 * @event_fd: an eventfd that is signaled when the wait ends
 *
 * Returns: (transfer full) (nullable): the wait, or %NULL if no thread or descriptor is available
 */
InfFolderWait *
inf_folder_wait_new (const InfFolderBlocker *blocker, int event_fd)
{
  g_autofree InfFolderWait *self = g_new (InfFolderWait, 1);

  *self = (InfFolderWait){ .blocker = *blocker, .writer_fd = -EBADF, .event_fd = event_fd };
  self->blocker.fd = inf_folder_fd_dup (blocker->fd);
  sigaction (WAKING_SIGNAL, &(struct sigaction){ .sa_handler = on_woken }, NULL);
  if (self->blocker.fd >= 0 && pthread_create (&self->thread, NULL, await_blocker, self) == 0)
    return g_steal_pointer (&self);
  inf_folder_fd_clear (&self->blocker.fd);
  return NULL;
}

/* Interrupts the wait if necessary and frees it. An acquired lock stays with the open file. */
void
inf_folder_wait_free (InfFolderWait *wait)
{
  /* Repeat, because a signal that arrives before the blocking call is lost. */
  while (!inf_folder_wait_is_over (wait))
    {
      pthread_kill (wait->thread, WAKING_SIGNAL);
      g_usleep (WAKE_RETRY_US);
    }
  pthread_join (wait->thread, NULL);
  inf_folder_fd_clear (&wait->blocker.fd);
  inf_folder_fd_clear (&wait->writer_fd);
  g_free (wait);
}

gboolean
inf_folder_wait_is_over (InfFolderWait *wait)
{
  return g_atomic_int_get (&wait->is_over);
}
