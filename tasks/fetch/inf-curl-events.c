#include "tasks/fetch/inf-curl-events.h"

#include "tasks/inf-task-memory.h"

#include <poll.h>
#include <stdlib.h>

struct InfCurlEvents
{
  CURLM *multi;
  struct pollfd *fds; /* fd is -1 if unused; entries must not move during dispatch */
  size_t n_fds;
};

static struct pollfd *
find_slot (InfCurlEvents *self, int fd)
{
  for (size_t i = 0; i < self->n_fds; i++)
    if (self->fds[i].fd == fd)
      return &self->fds[i];
  return NULL;
}

static int
on_socket (CURL *easy, curl_socket_t fd, int what, void *user_data, void *socket_data)
{
  InfCurlEvents *self = user_data;
  struct pollfd *slot = find_slot (self, fd);

  if (!slot && !(slot = find_slot (self, -1)))
    {
      self->fds = inf_task_realloc (self->fds, ++self->n_fds, sizeof *self->fds);
      slot = &self->fds[self->n_fds - 1];
    }
  *slot = (struct pollfd){
    .fd = what == CURL_POLL_REMOVE ? -1 : fd,
    .events = (what & CURL_POLL_IN ? POLLIN : 0) | (what & CURL_POLL_OUT ? POLLOUT : 0),
  };
  return 0;
}

/**
 * inf_curl_events_new:
 * @multi: must have no transfers yet
 *
 * Returns: (transfer full): the event loop; free it after @multi
 */
InfCurlEvents *
inf_curl_events_new (CURLM *multi)
{
  InfCurlEvents *self = inf_task_alloc (1, sizeof *self);

  *self = (InfCurlEvents){ .multi = multi };
  curl_multi_setopt (multi, CURLMOPT_SOCKETFUNCTION, on_socket);
  curl_multi_setopt (multi, CURLMOPT_SOCKETDATA, self);
  return self;
}

void
inf_curl_events_free (InfCurlEvents *self)
{
  free (self->fds);
  free (self);
}

/* Waits up to @max_ms for a transfer to become ready. */
void
inf_curl_events_wait (InfCurlEvents *self, int max_ms)
{
  long due_ms = -1;

  curl_multi_timeout (self->multi, &due_ms);
  poll (self->fds, self->n_fds, due_ms >= 0 && due_ms < max_ms ? (int)due_ms : max_ms);
}

/* Runs the transfers that are new, have an expired timer, or have a ready socket. */
void
inf_curl_events_dispatch (InfCurlEvents *self)
{
  int n_running;

  curl_multi_socket_action (self->multi, CURL_SOCKET_TIMEOUT, 0, &n_running);
  if (poll (self->fds, self->n_fds, 0) <= 0)
    return;
  for (size_t i = 0; i < self->n_fds; i++)
    {
      /* Report socket errors as readability, so that libcurl first reads the data that arrived
       * before the error. */
      int ready = (self->fds[i].revents & ~POLLOUT ? CURL_CSELECT_IN : 0)
                  | (self->fds[i].revents & POLLOUT ? CURL_CSELECT_OUT : 0);

      if (ready)
        curl_multi_socket_action (self->multi, self->fds[i].fd, ready, &n_running);
    }
}
