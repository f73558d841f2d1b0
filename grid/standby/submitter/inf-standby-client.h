#pragma once

#include "grid/standby/inf-standby-store.h"
#include "grid/submit/inf-job-queue.h"
#include "libinfinity/views/inf-standby-view.h"

/**
 * InfStandbyRecord:
 * @lease: (nullable): the signed standby lease
 * @job_ids: (array zero-terminated=1): the jobs that the standby may have
 *
 * What a submitter remembers about its standby.
 */
typedef struct
{
  InfPeerId id;
  InfGridId grid;
  GBytes *lease;
  char **job_ids;
} InfStandbyRecord;

extern const InfRecordType inf_standby_record_type;

#define INF_TYPE_STANDBY_CLIENT (inf_standby_client_get_type ())
G_DECLARE_FINAL_TYPE (InfStandbyClient, inf_standby_client, INF, STANDBY_CLIENT, GObject)

/**
 * InfStandbyClient:
 *
 * Keeps a standby ready to run this node's jobs, and takes them back from it.
 *
 * Signals:
 * `changed`: inf_standby_client_describe() has another result
 */

InfStandbyClient *inf_standby_client_new (InfJobQueue *queue, InfStandbyStore *store);
void inf_standby_client_set_choice (InfStandbyClient *self, const char *setting);
InfStandbyView *inf_standby_client_describe (InfStandbyClient *self);

void inf_standby_client_set_asleep (InfStandbyClient *self, bool is_asleep);
bool inf_standby_client_prepare_stop (InfStandbyClient *self);
void inf_standby_client_flush_async (InfStandbyClient *self, GAsyncReadyCallback callback,
                                     gpointer user_data);
void inf_standby_client_leave_async (InfStandbyClient *self, bool will_return,
                                     GAsyncReadyCallback callback, gpointer user_data);
void inf_standby_client_stop (InfStandbyClient *self);
