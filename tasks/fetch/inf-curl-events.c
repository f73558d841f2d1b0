#include "tasks/fetch/inf-curl-events.h"

#include "tasks/inf-task-memory.h"

#include <poll.h>
#include <stdlib.h>

struct InfCurlEvents
{
  CURLM *multi;
  struct pollfd *fds; /* a free place has -1: none moves, as libcurl changes them in mid-round */
  size_t n_fds;
};

static struct pollfd *
find_place (InfCurlEvents *self, int fd)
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
  struct pollfd *place = find_place (self, fd);

  if (!place && !(place = find_place (self, -1)))
    {
      self->fds = inf_task_realloc (self->fds, ++self->n_fds, sizeof *self->fds);
      place = &self->fds[self->n_fds - 1];
    }
  *place = (struct pollfd){
    .fd = what == CURL_POLL_REMOVE ? -1 : fd,
    .events = (what & CURL_POLL_IN ? POLLIN : 0) | (what & CURL_POLL_OUT ? POLLOUT : 0),
  };
  return 0;
}

/**
 * inf_curl_events_new:
 * @multi: without transfers so far
 *
 * Returns: (transfer full): its events, to be freed after it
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

/* Waits until a transfer can go on, for @max_ms at most. */
void
inf_curl_events_wait (InfCurlEvents *self, int max_ms)
{
  long due_ms = -1;

  curl_multi_timeout (self->multi, &due_ms);
  poll (self->fds, self->n_fds, due_ms >= 0 && due_ms < max_ms ? (int)due_ms : max_ms);
}

/* Lets those transfers go on that are new, whose time has come, or whose sockets are ready. */
void
inf_curl_events_dispatch (InfCurlEvents *self)
{
  int n_running;

  curl_multi_socket_action (self->multi, CURL_SOCKET_TIMEOUT, 0, &n_running);
  if (poll (self->fds, self->n_fds, 0) <= 0)
    return;
  for (size_t i = 0; i < self->n_fds; i++)
    {
      /* an error is found by reading, after what has arrived before it */
      int ready = (self->fds[i].revents & ~POLLOUT ? CURL_CSELECT_IN : 0)
                  | (self->fds[i].revents & POLLOUT ? CURL_CSELECT_OUT : 0);

      if (ready)
        curl_multi_socket_action (self->multi, self->fds[i].fd, ready, &n_running);
    }
}
