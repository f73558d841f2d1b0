#include "grid/folder/inf-folder-wait.h"

#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/file.h>

/* The thread makes the blocking form of the call that failed, and keeps what it gets: the lock, or
 * an open file, beside which nobody gets a new lease. So the request succeeds when it is tried
 * again, and all of the server's state stays with one thread. */

#define WAKING_SIGNAL SIGURG
#define WAKE_AGAIN_US 200

struct _InfFolderWait
{
  InfFolderObstacle obstacle;
  InfFolderFd writer_fd;
  int event_fd;
  pthread_t thread;
  int is_over; /* atomic */
};

static void *
await_obstacle (void *data)
{
  InfFolderWait *self = data;
  InfFolderObstacle *obstacle = &self->obstacle;

  if (obstacle->awaited == INF_FOLDER_AWAITS_LEASES)
    self->writer_fd = inf_folder_fd_reopen (obstacle->fd, O_WRONLY);
  else if (obstacle->awaited == INF_FOLDER_AWAITS_RANGE)
    fcntl (obstacle->fd, F_OFD_SETLKW, &obstacle->range);
  else
    flock (obstacle->fd, obstacle->flock_operation);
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
 * @obstacle: what to wait for; its descriptor is duplicated
 * @event_fd: an eventfd, raised when the wait is over
 *
 * Returns: (transfer full) (nullable): the wait; %NULL when threads or descriptors have run out
 */
InfFolderWait *
inf_folder_wait_new (const InfFolderObstacle *obstacle, int event_fd)
{
  g_autofree InfFolderWait *self = g_new (InfFolderWait, 1);

  *self = (InfFolderWait){ .obstacle = *obstacle, .writer_fd = -EBADF, .event_fd = event_fd };
  self->obstacle.fd = inf_folder_fd_dup (obstacle->fd);
  sigaction (WAKING_SIGNAL, &(struct sigaction){ .sa_handler = on_woken }, NULL);
  if (self->obstacle.fd >= 0 && pthread_create (&self->thread, NULL, await_obstacle, self) == 0)
    return g_steal_pointer (&self);
  inf_folder_fd_clear (&self->obstacle.fd);
  return NULL;
}

/* Ends it, if it is not over. A lock that it got stays with the open file. */
void
inf_folder_wait_free (InfFolderWait *wait)
{
  /* A signal that comes before the call is lost. */
  while (!inf_folder_wait_is_over (wait))
    {
      pthread_kill (wait->thread, WAKING_SIGNAL);
      g_usleep (WAKE_AGAIN_US);
    }
  pthread_join (wait->thread, NULL);
  inf_folder_fd_clear (&wait->obstacle.fd);
  inf_folder_fd_clear (&wait->writer_fd);
  g_free (wait);
}

gboolean
inf_folder_wait_is_over (InfFolderWait *wait)
{
  return g_atomic_int_get (&wait->is_over);
}
