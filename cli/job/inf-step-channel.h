#pragma once

#include "common/inf-step-wire.h"
#include "libinfinity/client/inf-client.h"

/**
 * InfJobChannel:
 * @in_fd: the source of the input, or -1 after its end
 * @on_output: gets the host's untrusted data, which is empty when a port's server has sent all. It
 *   sets errno on failure
 * @on_poll: (nullable): called before any input is read, and several times a second
 * @last_input: the last byte that was read from @in_fd, or 0
 *
 * A connection to the step server of a running job. Its functions block.
 */
typedef struct _InfJobChannel InfJobChannel;
struct _InfJobChannel
{
  int in_fd;
  gboolean (*on_output) (InfJobChannel *channel, gboolean is_error, const guint8 *data,
                         gsize size_bytes);
  void (*on_poll) (InfJobChannel *channel);
  gpointer user_data;
  guint8 last_input;

  /*< private >*/
  int fd;
  GByteArray *unsent;
};

gboolean inf_job_channel_open (InfJobChannel *self, InfDBusJobs1 *jobs, const char *job,
                               GError **error);
void inf_job_channel_queue (InfJobChannel *self, InfStepFrameType type, const char *data,
                            gsize size_bytes);
int inf_job_channel_run (InfJobChannel *self, GError **error);
