#pragma once

#include "common/inf-error.h"
#include "discovery/gossip/message/inf-peer-info.h"
#include "discovery/identity/inf-membership.h"
#include "discovery/identity/inf-peer-id.h"
#include "libinfinity/views/inf-cause.h"

#include <glib.h>

/* A job starts only if the balance covers at least this much running time. */
#define INF_PLAN_MIN_FUNDED_US ((gint64)10 * G_USEC_PER_SEC)

/**
 * InfPlanCandidate:
 * @is_self: whether the node is the submitter itself, where a lease is free regardless of
 *   @price_ucredits
 * @is_alive: whether gossip has not declared the node dead or departed; a suspected failure still
 *   counts as alive
 * @lacks_address: whether the node has not yet published an address that the submitter can connect
 *   to
 * @is_hosting: whether the node accepts jobs
 * @release_order: from inf_protocols_compare(): 0 if the Infinity releases are compatible, negative
 *   if the node's release is too old, positive if the submitter's is
 * @has_failed: whether the node has refused or failed this job
 * @has_overbilled: whether the node has billed the submitter for more time than had passed
 * @unreachable: (nullable): the name of another host of this job that the node cannot reach
 * @memory_bytes: the memory available to jobs; 0 if unknown, which skips the check
 * @gpus: the cards that the node shares
 * @gpus_taken: how many of the cards that suit the request are unavailable
 * @load_milli: the load average times 1000
 * @arch: (nullable): the node's architecture, such as "x86_64"
 * @open_mpi_version: (nullable): the node's Open MPI version, such as "4.1.4"; %NULL if not
 *   installed
 * @price_ucredits: the node's price, in micro-credits per second
 * @stops_jobs: whether the node stops running jobs when its sharing hours end
 * @stops_in_us: the time until then
 * @rtt_us: the round-trip time, or -1 if unknown
 * @is_relayed: whether the submitter's link to the node goes through a relay
 * @info: (nullable): the node's place in the network; without it, the node is near all others
 * @offers: (nullable) (array zero-terminated=1): the installed programs that jobs may run
 * @internet: how much internet access the node allows jobs
 * @can_share_folder: whether the node can share one job folder with other hosts
 * @cached_bytes: how much of the job's software and inputs the node should have from earlier jobs
 *
 * A node that may be chosen as a host. All pointers are borrowed.
 */
typedef struct
{
  InfPeerId id;
  const char *name;
  gboolean is_self;
  gboolean is_alive;
  gboolean lacks_address;
  gboolean is_hosting;
  gboolean is_paused;
  int release_order;
  gboolean has_failed;
  gboolean has_overbilled;
  const char *unreachable;
  guint slots_total;
  guint slots_free;
  guint64 memory_bytes;
  InfGpuOffer gpus;
  guint gpus_taken;
  InfProcessor processor;
  guint load_milli;
  const char *arch;
  const char *open_mpi_version;
  guint64 price_ucredits;
  gboolean stops_jobs;
  gint64 stops_in_us;
  gint64 rtt_us;
  gboolean is_relayed;
  const InfPeerInfo *info;
  const char *const *offers;
  InfPeerInternet internet;
  gboolean can_share_folder;
  guint64 cached_bytes;
} InfPlanCandidate;

/**
 * InfPlanRequest:
 * @nodes: the number of hosts; 0 (only if @slots_per_node is 0) for as few as can hold @ranks
 * @slots_per_node: 0 to spread @ranks over the hosts as evenly as possible
 * @all_slots: whether to take every free slot of each host; @slots_per_node and @ranks are then 0
 * @is_exclusive: whether to take only idle hosts, and all of their slots
 * @ranks: the number of ranks; used only if @slots_per_node is 0, or with @is_exclusive
 * @cpus_per_rank: the slots that each rank takes; 0 means 1
 * @hosts: (nullable) (array zero-terminated=1): the names or full ids of the allowed hosts in order
 * of preference, or empty for any. It may instead have NAME:SLOTS for each of @nodes hosts
 * @excluded: (nullable) (array zero-terminated=1): the names or full ids of hosts to avoid
 * @dropped: (nullable) (array zero-terminated=1): likewise, because they cannot run the program
 * @memory_bytes: the memory needed on each host; 0 for any
 * @memory_per_slot_bytes: the memory needed for each slot; 0 if @memory_bytes is set
 * @gpus: the number of cards; @nodes is then 1
 * @gpu_memory_bytes: the least video memory of each
 * @gpu_type: (nullable): the preferred model
 * @time_limit_us: the maximum running time, greater than 0
 * @expected_us: how long the hosts should stay available, if there is a choice
 * @max_price_ucredits: the highest price per second of a whole node; 0 for the default
 * @default_max_price_ucredits: from inf_plan_get_default_max_price(); 0 for no limit
 * @balance_ucredits: the credits that the submitter can reserve
 * @reserved_ucredits: the credits that other leases hold, and may refund
 * @budget_ucredits: the most that the hosts may cost for @time_limit_us, if @has_budget
 * @min_run_us: a job that resumes waits until the balance covers this much running time
 * @program: (nullable): the installed program that hosts must offer
 * @arch: (nullable): the required architecture
 * @open_mpi_series: (nullable): the required Open MPI series, such as "4.1"
 * @internet: (nullable): the internet hosts that the job needs to reach (see
 *   common/inf-name-list.c)
 * @shares_folder: whether the job needs a shared folder if it has several hosts
 * @is_prepaid: whether the job should not depend on the submitter. It then runs there only if
 *   @hosts says so, or if it could never fit on the other nodes
 * @avoids_submitter: whether the job is known to fit on other nodes, even if they are now unknown
 * @needs_submitter: whether the job no longer fits on other nodes, because it has lost some
 * @lacks_open_mpi: whether the job needs the submitter's Open MPI, which is not installed
 * @membership: (nullable): tells offline @hosts from unknown ones
 * @lists_all_unusable: whether a shortage lists every unusable host, instead of the first few. That
 *   is too slow for scheduling, and a job's saved cause would change with any host
 */
typedef struct
{
  guint nodes;
  guint slots_per_node;
  gboolean all_slots;
  gboolean is_exclusive;
  guint ranks;
  guint cpus_per_rank;
  const char *const *hosts;
  const char *const *excluded;
  const char *const *dropped;
  guint64 memory_bytes;
  guint64 memory_per_slot_bytes;
  guint gpus;
  guint64 gpu_memory_bytes;
  const char *gpu_type;
  gint64 time_limit_us;
  gint64 expected_us;
  guint64 max_price_ucredits;
  guint64 default_max_price_ucredits;
  guint64 balance_ucredits;
  guint64 reserved_ucredits;
  guint64 budget_ucredits;
  gboolean has_budget;
  gint64 min_run_us;
  const char *program;
  const char *arch;
  guint level; /* the submitter's x86-64 level, which hosts should have too */
  const char *open_mpi_series;
  const char *internet;
  gboolean shares_folder;
  gboolean is_prepaid;
  gboolean avoids_submitter;
  gboolean needs_submitter;
  gboolean lacks_open_mpi;
  const InfMembership *membership;
  gboolean lists_all_unusable;
  InfCause *credits_forecast; /* nullable; follows the cause if credits are lacking */
} InfPlanRequest;

/**
 * InfPlanHost:
 * @price_ucredits: the rate per second for the job's share; 0 for the submitter itself
 * @escrow_ucredits: the credits to reserve for this host: its cost for the `funded_us` of the
 *   #InfPlan
 */
typedef struct
{
  InfPeerId id;
  char *name;
  guint slots;
  guint64 price_ucredits;
  guint64 escrow_ucredits;
} InfPlanHost;

/**
 * InfPlan:
 * @hosts: (element-type InfPlanHost): the chosen hosts, best first; empty if there are not enough
 * @price_per_second_ucredits: the price per second of all hosts together
 * @worst_case_ucredits: the cost of all hosts for the whole time limit
 * @quote_ucredits: the job's maximum cost; only set by inf_job_queue_plan()
 * @affordable_us: how long the balance lasts, at most the time limit
 * @funded_us: how long credits are reserved for: the time limit, or else half of @affordable_us
 * @is_underfunded: whether @funded_us is less than the time limit
 * @uses_submitter: whether the submitter is one of @hosts, or may be once there are enough
 * @overpriced: (nullable): the names of the nodes that were skipped for exceeding the default
 *   maximum price
 * @far_hosts: (nullable): the names of the two most distant hosts, unless all are near each other
 * @far_rtt_us: the round-trip time between them, or 0 if unknown
 * @code: the error code, if the plan is impossible
 * @reason: (nullable): why the plan is impossible and what would help, or %NULL if it is possible
 * @cause: (nullable): the source of @reason. A possible plan has one
 *   only if it comes from inf_dispatcher_plan()
 */
typedef struct
{
  GPtrArray *hosts;
  guint64 price_per_second_ucredits;
  guint64 worst_case_ucredits;
  guint64 quote_ucredits;
  gint64 affordable_us;
  gint64 unattended_us; /* as in #InfPlanView, like the next */
  guint64 unattended_bytes;
  gint64 funded_us;
  gboolean is_underfunded;
  gboolean uses_submitter;
  char **overpriced;
  char **far_hosts;
  guint far_rtt_us;
  InfError code;
  char *reason;
  InfCause *cause;
} InfPlan;

InfPlan *inf_plan_new (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                       guint n_candidates);
InfPlan *inf_plan_new_estimate (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                                guint n_candidates);
guint64 inf_plan_find_max_rate (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                                guint n_candidates, guint64 missing_price_ucredits);
InfPlan *inf_plan_new_busy (const InfCause *cause);
InfPlan *inf_plan_new_too_large (const InfCause *cause);
InfPlan *inf_plan_ref (InfPlan *plan);
void inf_plan_unref (InfPlan *plan);
gboolean inf_plan_is_possible (const InfPlan *plan);

gboolean inf_plan_should_avoid_submitter (const InfPlanRequest *request,
                                          const InfPlanCandidate *candidates, guint n_candidates);
guint64 inf_plan_get_usual_price (const InfPlanCandidate *candidates, guint n_candidates);
guint64 inf_plan_get_default_max_price (const InfPlanCandidate *candidates, guint n_candidates);
InfCause inf_plan_find_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate);
gboolean inf_plan_can_use (const InfPlanRequest *request, const InfPlanCandidate *candidate);
guint64 inf_plan_request_get_memory_bytes (const InfPlanRequest *request, guint slots);
gboolean inf_plan_request_equal (const InfPlanRequest *one, const InfPlanRequest *other);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPlan, inf_plan_unref)
