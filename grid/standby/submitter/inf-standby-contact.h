#pragma once

#include "grid/inf-job-context.h"
#include "grid/standby/inf-standby-protocol.h"

#define INF_TYPE_STANDBY_CONTACT (inf_standby_contact_get_type ())
G_DECLARE_FINAL_TYPE (InfStandbyContact, inf_standby_contact, INF, STANDBY_CONTACT, GObject)

/**
 * InfStandbyContact:
 * @status: the standby's last one
 *
 * Keeps a standby from taking over, and knows whether it may have. The fields are read-only.
 *
 * Signals:
 * `replied`: there is a new @status
 * `forgotten`: the standby has lost its copy
 * `was-away`: this node has been asleep or offline
 */
struct _InfStandbyContact
{
  GObject parent;

  InfPeerId id;
  InfStandbyStatus status;

  /*< private >*/
  InfJobContext *context;
  GCancellable *call;        /* NULL unless a sync is pending */
  gint64 asked_boottime_us;  /* when the last one was sent */
  gint64 synced_boottime_us; /* likewise, of those that have succeeded; 0 if it no longer counts */
  bool has_failed;
  gint64 waiting_us; /* the monotonic time since which this node could have reached the standby */
  gint64 suspended_us;
  bool had_peers;
};

InfStandbyContact *inf_standby_contact_new (InfJobContext *context, const InfPeerId *id);
void inf_standby_contact_stop (InfStandbyContact *self);
void inf_standby_contact_doubt (InfStandbyContact *self);
void inf_standby_contact_poll (InfStandbyContact *self, bool is_watched);
void inf_standby_contact_note_status (InfStandbyContact *self, const InfStandbyStatus *status);
void inf_standby_contact_leave (InfStandbyContact *self, GAsyncReadyCallback callback,
                                gpointer user_data);

bool inf_standby_contact_is_recent (InfStandbyContact *self);
bool inf_standby_contact_is_good (InfStandbyContact *self);
bool inf_standby_contact_is_lost (InfStandbyContact *self);
