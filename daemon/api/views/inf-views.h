#pragma once

#include "daemon/node/inf-node.h"
#include "grid/submit/job/inf-job-status.h"
#include "libinfinity/views/inf-dht-view.h"
#include "libinfinity/views/inf-file-view.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-node-view.h"
#include "libinfinity/views/inf-peer-view.h"
#include "libinfinity/views/inf-plan-view.h"
#include "libinfinity/views/inf-web-view.h"

#include "grid/submit/inputs/inf-input-check.h"
#include <gio/gio.h>

/* Builds the `a{sv}` dictionaries that D-Bus and HTTP clients receive. They are declared in
 * libinfinity/views/. Every returned GVariant is floating; lists are `aa{sv}`. */

GVariant *inf_view_describe_node (InfNode *node);
GVariant *inf_view_describe_standby (InfNode *node);
GVariant *inf_view_list_guests (InfNode *node);
GPtrArray *inf_view_list_capabilities (InfNode *node);
char **inf_view_list_chat_ranks (InfNode *node);
guint inf_view_count_peers (InfNode *node);
InfCreditsView inf_view_get_credits (InfNode *node);
gboolean inf_view_require_grid (InfNode *node, GError **error);

GVariant *inf_view_describe_peer (InfNode *node, const InfPeerInfo *info);
GVariant *inf_view_list_peers (InfNode *node, GError **error);
char *inf_view_get_peer_name (InfNode *node, const InfPeerId *id);

GVariant *inf_view_describe_job (InfNode *node, InfJob *job);
GVariant *inf_view_describe_job_in_part (InfNode *node, InfJob *job, const InfRecordType *type);
GBytes *inf_view_summarize_job (InfJobQueue *jobs, const InfJobRows *rows, guint index);
GVariant *inf_view_describe_job_in_full (InfNode *node, InfJob *job);
char **inf_view_list_missed_software (const InfJob *job);
GPtrArray *inf_view_list_notices (InfNode *node, const InfJob *job, const InfJobStatus *status,
                                  const InfRemedy *remedy, const GArray *shares);
char *inf_view_dup_gpu_model (const InfJob *job);
InfRemedy *inf_view_choose_remedy (InfNode *node, const InfJob *job, const InfCause *cause,
                                   gboolean can_retry);
GVariant *inf_view_describe_plan (const InfPlan *plan, const InfJobSpec *spec,
                                  const InfJobFindings *findings, const InfInputCheck *inputs);
InfPreviewView *inf_view_describe_preview (const InfJobSpec *spec, InfJobFindings *findings,
                                           const InfJobContext *context, InfCopy *copy,
                                           GError **error);

GVariant *inf_view_describe_result (InfNode *node, const char *name, char **undelivered,
                                    GError **error);
GVariant *inf_view_list_results (InfNode *node, guint limit, bool has_files, char **undelivered,
                                 GError **error);

GVariant *inf_view_describe_file (InfNode *node, const InfStoreObject *object);
GVariant *inf_view_list_files (InfNode *node);
GVariant *inf_view_describe_transfer (const InfTransfer *transfer);
GVariant *inf_view_list_transfers (InfNode *node);
GVariant *inf_view_list_recipients (InfNode *node);
GVariant *inf_view_describe_shared_folders (InfNode *node);
GVariant *inf_view_list_findings (GPtrArray *findings);

GVariant *inf_view_describe_entry (InfNode *node, const InfDhtEntry *entry);
GVariant *inf_view_list_keys (const InfDhtPage *page);
GVariant *inf_view_list_replicas (InfNode *node, const char *key);
InfDhtStats inf_view_get_dht_stats (InfNode *node);
GVariant *inf_view_describe_dht (InfNode *node);

GVariant *inf_view_get_core_time (InfNode *node, guint n_days, GError **error);
GVariant *inf_view_get_usual_price (InfNode *node, GError **error);
GVariant *inf_view_list_transactions (InfNode *node, guint offset, guint limit, GError **error);

GVariant *inf_view_describe_lease (InfNode *node, InfHostedJob *job);
GVariant *inf_view_list_gpus (InfNode *node);
GVariant *inf_view_list_leases (InfNode *node);
GVariant *inf_view_list_past_leases (InfNode *node, guint offset, guint limit, GError **error);

GVariant *inf_view_list_samples (InfNode *node, const char *kind_text, gint64 since_unix_us,
                                 guint step_s, GError **error);
GVariant *inf_view_list_earnings (InfNode *node, guint n_days, GError **error);
