#pragma once

#include "tests/sim/inf-event-queue.h"
#include "tests/sim/inf-sim.h"

enum
{
  INF_SIM_EVENT_TIMER,
  INF_SIM_EVENT_SEALED,
  INF_SIM_EVENT_FIRST,
  INF_SIM_EVENT_CALL,
  INF_SIM_EVENT_TCP_PROBED,
};

typedef struct
{
  InfSwim *swim;
  InfSimState state;
  guint32 incarnation; /* the value that the driver would have saved */
  guint n_starts;
  gint64 timer_us; /* the pending timer event; others are stale */
  gint64 clock_us; /* the offset of its monotonic clock */
  gint64 skew_us;
  gint64 drift_ppb;
  GArray *inbox; /* queued InfEvent, or NULL */
  gsize inbox_bytes;
} InfSimNode;

typedef struct
{
  InfSimObserver observer;
  gpointer data;
} InfSimWatcher;

struct _InfSim
{
  InfSimConfig config;
  InfPopulation *population;
  InfVerifyCache *verify_cache; /* shared by all nodes */
  InfSimNode *nodes;
  InfSimNet *net;
  InfEventQueue *events;
  InfSimRandom random;
  gint64 now_us;
  guint64 trace;
  guint64 n_events;
  InfSimTraffic traffic;
  GArray *watchers;
};

/* inf-sim.c */
void inf_sim_add_to_trace (InfSim *sim, guint64 value);
void inf_sim_arm (InfSim *sim, guint number);

/* inf-sim-wire.c */
void inf_sim_deliver (InfSim *sim, const InfEvent *event);
void inf_sim_deliver_inbox (InfSim *sim, guint number);

/* inf-sim-tcp-probe.c */
void inf_sim_tcp_probe (InfSim *sim, guint from, guint to);
void inf_sim_report_tcp_probe (InfSim *sim, const InfEvent *event);
