#include "common/inf-fd.h"
#include "discovery/link/inf-links-private.h"
#include "tests/system/lying/lying-message.h"
#include "tests/system/lying/lying-plan.h"
#include "tests/system/lying/lying-wrap.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

/* Lies about channels. The sites are "open SERVICE" (the header), "accept SERVICE",
 * and the data that this node sends as the "client SERVICE" or the "server SERVICE". A relay can
 * also lie about any large block in a "circuit", and about the "route". */

#define N_FLOODED_BLOCKS 16
#define LARGE_BLOCK_BYTES 8192

LYING_WRAP (inf_links_open_channel_async);
LYING_WRAP (inf_links_open_direct_channel_async);
LYING_WRAP (inf_links_add_service);
LYING_WRAP (inf_link_incoming_accept);

static const char *const stream_lies[]
    = { "empty", "truncate", "corrupt", "corrupt-header", "drop", "replay", "flood", "stall" };

typedef struct
{
  const char *lie;
  int from_fd, to_fd;
  gboolean is_circuit;
} Forwarder;

typedef struct
{
  const char *name;
  InfLinkServiceFunc func;
  gpointer user_data;
  GDestroyNotify destroy;
} Service;

static InfPeerId last_client;

/* Returns: the lie to tell at @site, or "" */
static const char *
take_stream_lie (const char *site)
{
  if (lying_plan_covers (site))
    for (guint i = 0; i < G_N_ELEMENTS (stream_lies); i++)
      if (lying_plan_take (site, "%s", stream_lies[i]))
        return stream_lies[i];
  return "";
}

/* Returns: 0 at the end of the data, or once the channel has closed */
static gsize
read_block (Forwarder *self, guint8 *data, gsize max_bytes)
{
  struct pollfd fds[] = { { self->from_fd, POLLIN }, { self->to_fd, 0 } };
  gssize size;

  do
    size = poll (fds, 2, -1) > 0 && fds[1].revents ? 0 : read (self->from_fd, data, max_bytes);
  while (size < 0 && (errno == EAGAIN || errno == EINTR));
  return MAX (size, 0);
}

/* Applies the lie to the first block, and copies the rest. */
static gpointer
forwarder_in_thread (gpointer user_data)
{
  g_autofree Forwarder *self = user_data;
  inf_autofd int from_fd = self->from_fd;
  inf_autofd int to_fd = self->to_fd;
  guint8 data[65536] = { 0 };
  gsize size = read_block (self, data, sizeof data);

  do
    {
      if (self->is_circuit)
        lying_plan_record (data, size);
      if (self->is_circuit && size >= LARGE_BLOCK_BYTES)
        self->lie = take_stream_lie ("circuit");
      if (g_str_equal (self->lie, "truncate"))
        send (to_fd, data, size / 2, MSG_NOSIGNAL);
      if (g_str_equal (self->lie, "truncate") || g_str_equal (self->lie, "empty"))
        return NULL;
      if (g_str_equal (self->lie, "corrupt"))
        data[size * 3 / 4] ^= 0x81;
      else if (g_str_equal (self->lie, "corrupt-header"))
        memset (data + 1, 0xff, 8);
      else if (g_str_equal (self->lie, "drop"))
        size = read_block (self, data, sizeof data);
      else if (g_str_equal (self->lie, "replay"))
        send (to_fd, data, size, MSG_NOSIGNAL);
      for (guint i = 0; g_str_equal (self->lie, "flood") && i < N_FLOODED_BLOCKS; i++)
        send (to_fd, data, sizeof data, MSG_NOSIGNAL);
      while (g_str_equal (self->lie, "stall") && lying_plan_is_stalling ())
        g_usleep (G_USEC_PER_SEC / 10);
      self->lie = "";
    }
  while (send (to_fd, data, size, MSG_NOSIGNAL) > 0
         && (size = read_block (self, data, sizeof data)) > 0);
  return NULL;
}

/* Returns: @splice, or @buffer with a forwarder in place of the source of the data */
static const InfSplice *
intercept (const char *side, const char *service, const InfSplice *splice, InfSplice *buffer)
{
  g_autofree char *site = g_strjoin (" ", side, service, NULL);
  Forwarder forwarder = { .is_circuit = g_str_equal (site, "server relay") };
  int fds[2];

  if (!splice || splice->in_fd < 0)
    return splice;
  forwarder.lie = take_stream_lie (site);
  if (!*forwarder.lie && !forwarder.is_circuit)
    return splice;
  g_assert_no_errno (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds));
  forwarder.from_fd
      = splice->in_fd == splice->out_fd ? fcntl (splice->in_fd, F_DUPFD_CLOEXEC, 0) : splice->in_fd;
  forwarder.to_fd = fds[1];
  g_thread_unref (g_thread_new ("lying forwarder", forwarder_in_thread,
                                g_memdup2 (&forwarder, sizeof forwarder)));
  *buffer = (InfSplice){ fds[0], splice->out_fd };
  return buffer;
}

void
__wrap_inf_links_open_channel_async (InfLinks *links, const InfPeerId *peer_id, const char *service,
                                     GBytes *header, const InfSplice *splice,
                                     GCancellable *cancellable, GAsyncReadyCallback callback,
                                     gpointer user_data)
{
  g_autofree char *site = g_strconcat ("open ", service, NULL);
  gboolean is_covered = header && lying_plan_covers (site);
  g_autoptr (GBytes) changed = is_covered ? lying_message_mutate (site, header) : NULL;
  InfSplice buffer = { -1, -1 };

  __real_inf_links_open_channel_async (links, peer_id, service, changed ?: header,
                                       intercept ("client", service, splice, &buffer), cancellable,
                                       callback, user_data);
  if (is_covered && !changed && lying_plan_take (site, "repeat"))
    __real_inf_links_open_channel_async (links, peer_id, service, header, &(InfSplice){ -1, -1 },
                                         NULL, NULL, NULL);
}

/* Misroutes a circuit to the node that requested it, which is a member, but the wrong one. */
void
__wrap_inf_links_open_direct_channel_async (InfLinks *links, const InfPeerId *peer_id,
                                            const char *service, GBytes *header,
                                            const InfSplice *splice, guint timeout_ms,
                                            GCancellable *cancellable, GAsyncReadyCallback callback,
                                            gpointer user_data)
{
  if (g_str_equal (service, "relayed") && lying_plan_take ("route", "misroute"))
    peer_id = &last_client;
  __real_inf_links_open_direct_channel_async (links, peer_id, service, header, splice, timeout_ms,
                                              cancellable, callback, user_data);
}

static void
on_incoming (InfLinkIncoming *incoming, gpointer user_data)
{
  Service *service = user_data;
  g_autofree char *site = g_strconcat ("accept ", service->name, NULL);
  g_autoptr (GError) error = lying_plan_covers (site) ? lying_plan_take_error (site) : NULL;

  last_client = *inf_link_incoming_get_peer_id (incoming);
  g_dataset_set_data (incoming, "service", (char *)service->name);
  if (error)
    inf_link_incoming_reject (incoming, error);
  else
    service->func (incoming, service->user_data);
}

static void
service_free (gpointer data)
{
  g_autofree Service *service = data;

  if (service->destroy)
    service->destroy (service->user_data);
}

void
__wrap_inf_links_add_service (InfLinks *links, const char *name, InfLinkServiceFunc func,
                              gpointer user_data, GDestroyNotify destroy)
{
  Service service = { name, func, user_data, destroy };

  __real_inf_links_add_service (links, name, on_incoming, g_memdup2 (&service, sizeof service),
                                service_free);
}

InfLinkChannel *
__wrap_inf_link_incoming_accept (InfLinkIncoming *incoming, const InfSplice *splice)
{
  const char *service = g_dataset_get_data (incoming, "service");
  InfSplice buffer = { -1, -1 };

  return __real_inf_link_incoming_accept (incoming, intercept ("server", service, splice, &buffer));
}
