#pragma once

#include "grid/submit/plan/inf-plan.h"

/* The steps of planning. Only this folder uses them. */

/* The default price limit, as a multiple of the usual price. */
#define INF_PLAN_MAX_PRICE_FACTOR 10

/* inf-plan.c */
int inf_plan_compare_numbers (guint64 a, guint64 b);
void inf_plan_set_impossible (InfPlan *plan, InfError code, const InfCause *cause);
void inf_plan_add_host (InfPlan *plan, const InfPlanRequest *request,
                        const InfPlanCandidate *candidate, guint slots);

/* inf-plan-match.c */
guint64 inf_plan_get_price (const InfPlanCandidate *candidate);
guint inf_plan_get_slots_per_rank (const InfPlanRequest *request);
guint inf_plan_get_capacity (const InfPlanRequest *request, const InfPlanCandidate *candidate);
guint64 inf_plan_get_rate (const InfPlanRequest *request, const InfPlanCandidate *candidate,
                           guint slots);
gboolean inf_plan_is_named (const InfPlanCandidate *candidate, const char *text);
gboolean inf_plan_is_listed (const char *const *entries, const InfPlanCandidate *candidate,
                             guint *ret_slots);
guint inf_plan_get_wanted_slots (const InfPlanRequest *request, const InfPlanCandidate *candidate);
gboolean inf_plan_is_excluded (const InfPlanRequest *request, const InfPlanCandidate *candidate);
gboolean inf_plan_is_allowed (const InfPlanRequest *request, const InfPlanCandidate *candidate);

/* inf-plan-ranking.c */
guint64 inf_plan_count_missing_us (const InfPlanCandidate *candidate, gint64 time_us);
GPtrArray *inf_plan_list_usable (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                                 guint n_candidates);

/* inf-plan-shortage.c */
void inf_plan_set_shortage (InfPlan *plan, InfCause cause, const InfPlanRequest *request,
                            const InfPlanCandidate *candidates, guint n_candidates);
void inf_plan_explain_missing_hosts (InfPlan *plan, const InfPlanRequest *request,
                                     const InfPlanCandidate *candidates, guint n_candidates,
                                     guint n_usable);

/* inf-plan-spread.c */
guint inf_plan_sum_capacity (const InfPlanRequest *request, GPtrArray *candidates, guint n);
bool inf_plan_can_spread (const InfPlanRequest *request, GPtrArray *usable);
void inf_plan_spread_ranks (InfPlan *plan, const InfPlanRequest *request,
                            const InfPlanCandidate *candidates, guint n_candidates,
                            GPtrArray *usable);

/* inf-plan-hardware.c */
void inf_plan_keep_best_processors (const InfPlanRequest *request, InfPlanCandidate *hosts,
                                    guint n_hosts);
void inf_plan_keep_best_gpus (const InfPlanRequest *request, InfPlanCandidate *hosts,
                              guint n_hosts);

/* inf-plan-cost.c */
void inf_plan_fund (InfPlan *plan, const InfPlanRequest *request);
