#pragma once

#include "common/record/inf-record.h"

/* The values of the setting `standby`, besides the name of a node. */
#define INF_STANDBY_AUTO "auto"
#define INF_STANDBY_NONE "none"

/**
 * InfStandbyState:
 * @INF_STANDBY_IDLE: this node has no unfinished jobs
 * @INF_STANDBY_READY: the standby has confirmed the latest state of every job
 * @INF_STANDBY_COPYING: it will have that once the copy is complete
 * @INF_STANDBY_NEEDED: some jobs need this node, whatever is copied
 * @INF_STANDBY_RETURNING: this node waits for its standby, or is getting its results
 */
typedef enum
{
  INF_STANDBY_IDLE,
  INF_STANDBY_READY,
  INF_STANDBY_COPYING,
  INF_STANDBY_NEEDED,
  INF_STANDBY_RETURNING,
} InfStandbyState;

/* Why a job needs its submitter. */
typedef enum
{
  INF_NEED_NONE,
  INF_NEED_STANDBY_OFF, /* the setting is `none` */
  INF_NEED_NO_STANDBY,  /* no host is willing, or the named one is not */
  INF_NEED_ATTACHED,    /* it is from `infinity run` */
  INF_NEED_STDIN,       /* it reads standard input */
  INF_NEED_OWN_SLOTS,   /* it runs on this node, or fits nowhere else */
  INF_NEED_EXCLUDED,    /* --host or --exclude keeps it from the standby */
  INF_NEED_LATER_FILES, /* its program, or the files or lines of its tasks, don't exist yet */
  INF_NEED_ANSWER,      /* it has a question for the user */
  INF_NEED_UNREADABLE,  /* its files or software cannot be read, or have changed */
  INF_NEED_DEPENDENCY,  /* it waits for a job that needs this node */
  INF_NEED_SPACE,       /* the standby has no space for it */
  INF_NEED_CREDITS,     /* the prepaid credits don't cover its start */
  INF_NEED_DHT,         /* it uses the distributed hash table */
} InfStandbyNeed;

typedef struct
{
  char *job;
  InfStandbyNeed reason;
} InfStandbyNeedView;

#define INF_STANDBY_VIEW_MAX_NAMES 100

/* Whether the submitter can switch off. The table in inf-standby-view.c documents each field. */
typedef struct
{
  InfStandbyState state;
  char *name;
  guint n_running;
  guint n_waiting;
  guint64 left_bytes;
  GPtrArray *needs; /* of InfStandbyNeedView */
  guint n_needs;
  guint n_away_done;
  guint n_away_failed;
  char **away_failed;
} InfStandbyView;

/* A submitter whose jobs this node holds as its standby. */
typedef struct
{
  char *submitter;
  guint n_jobs;
  guint64 size_bytes;
  guint64 prepaid_ucredits;
  guint64 spent_ucredits;
  gboolean is_acting;
} InfGuestView;

extern const InfRecordType inf_standby_view_type, inf_standby_need_view_type, inf_guest_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStandbyView, inf_record_unref)
