#pragma once

#include "daemon/api/ops/inf-op.h"
#include "daemon/api/views/inf-views.h"

/* The operations. Unless a definition says otherwise, the arguments, results and errors are those
 * of the D-Bus method in assets/org.infinitygrid.xml. Several results form a tuple. */

void inf_ops_test_gpus (InfOp *op, GError **error);
void inf_ops_list_cache (InfOp *op, GError **error);
void inf_ops_clear_cache (InfOp *op, GError **error);

InfChat *inf_ops_require_chat (InfNode *node, GError **error);
void inf_ops_open_room (InfOp *op, const char *room, GError **error);
gboolean inf_ops_close_room (InfNode *node, const char *room, GError **error);
void inf_ops_list_rooms (InfOp *op, GError **error);
void inf_ops_get_display_name (InfOp *op, GError **error);
gboolean inf_ops_set_display_name (InfNode *node, const char *name, GError **error);

typedef void (*InfSendProgressFunc) (InfOp *op, const char *copy_id, guint64 sent_bytes,
                                     guint64 size_bytes);

void inf_ops_add_file (InfOp *op, const char *path, const char *copy_id, GError **error);
void inf_ops_save_file (InfOp *op, const char *file, const char *path, const char *copy_id,
                        GError **error);
void inf_ops_remove_file (InfOp *op, const char *file, GError **error);
void inf_ops_set_shared (InfOp *op, const char *path, gboolean is_shared, GError **error);
void inf_ops_send_file (InfOp *op, const char *path, const char *peer_text, const char *copy_id,
                        InfSendProgressFunc progress, GError **error);

/**
 * InfFileFilter:
 * @hashes: SHA-256 hashes or their prefixes
 * @names: parts of file or folder names
 * @nodes: names of members or guests
 *
 * Selects the shared files that match at least one item of each non-empty list.
 */
typedef struct
{
  const char *const *hashes;
  const char *const *names;
  const char *const *nodes;
} InfFileFilter;

gboolean inf_ops_is_live (const InfPeerInfo *info);
void inf_ops_search (InfOp *op, const char *const *terms, GError **error);
void inf_ops_search_matching (InfOp *op, const InfFileFilter *filter, GError **error);
void inf_ops_list_shared (InfOp *op, const char *node, const char *after, GError **error);
void inf_ops_fetch_for_client (InfOp *op, const InfObjectId *id, gboolean is_cached,
                               GError **error);
void inf_ops_fetch (InfOp *op, const char *file, const char *name, const char *to, GError **error);

gboolean inf_ops_set_policy (InfNode *node, GVariant *policy, GError **error);
gboolean inf_ops_pause (InfNode *node, const char *until, guint seconds, const char *running,
                        GError **error);
gboolean inf_ops_resume (InfNode *node, GError **error);
gboolean inf_ops_pause_remotely (InfNode *node, const char *until, guint seconds,
                                 const char *running, GError **error);
gboolean inf_ops_resume_remotely (InfNode *node, GError **error);
void inf_ops_call_nodes (InfOp *op, const char *target, GVariant *request, GError **error);
void inf_ops_serve_remote_calls (InfNode *node);
GVariant *inf_ops_list_changes (InfNode *node, GError **error);
gboolean inf_ops_withdraw_lease (InfOp *op, const char *prefix, InfCauseCode code, GError **error);
void inf_ops_stop_lease (InfOp *op, const char *prefix, GError **error);
GVariant *inf_ops_read_lease_log (InfNode *node, const char *prefix, guint64 offset,
                                  GError **error);

typedef GVariant *(*InfDescribeJobFunc) (InfNode *node, InfJob *job);

InfJobSpec *inf_ops_read_spec (InfNode *node, GVariant *dictionary, GError **error);
void inf_ops_diff (InfOp *op, const char *first, const char *second, GError **error);
void inf_ops_inspect (InfOp *op, GVariant *dictionary, GError **error);
void inf_ops_plan (InfOp *op, GVariant *dictionary, GError **error);
void inf_ops_preview (InfOp *op, GVariant *dictionary, const char *copy_id, GError **error);
void inf_ops_list_missing (InfOp *op, const char *text, GError **error);
void inf_ops_approve (InfOp *op, GVariant *dictionary, GVariant *list, GError **error);
void inf_ops_list_places (InfOp *op, const char *project, GError **error);
void inf_ops_add_places (InfOp *op, const char *project, GVariant *list, const char *const *env,
                         GError **error);
void inf_ops_remove_places (InfOp *op, const char *project, const char *const *paths,
                            GError **error);
void inf_ops_submit (InfOp *op, InfJobSpec *spec, InfJobStdin *in, gboolean needs_stdin,
                     const char *copy_id, InfDescribeJobFunc describe, GError **error);
InfJob *inf_ops_find_job (InfNode *node, const char *text, GError **error);
GVariant *inf_ops_get_job (InfNode *node, const char *text, GError **error);
void inf_ops_summarize_job (InfOp *op, const char *text, GError **error);
void inf_ops_list_jobs (InfOp *op, const char *filter, GError **error);
void inf_ops_list_job_summaries (InfOp *op, const char *filter, guint offset, guint limit,
                                 GError **error);
void inf_ops_list_job_fields (InfOp *op, const char *filter, guint offset, guint limit,
                              const char *const *keys, GError **error);
void inf_ops_list_job_range (InfOp *op, const char *filter, guint offset, guint limit,
                             GError **error);
void inf_ops_cancel_job (InfOp *op, const char *text, GError **error);
void inf_ops_retry_job (InfOp *op, const char *text, GVariant *dictionary, const char *copy_id,
                        GError **error);
void inf_ops_extend_job (InfOp *op, const char *text, guint64 extra_us, GError **error);
char *inf_ops_find_job_log (InfNode *node, const char *text, GError **error);
void inf_ops_list_job_files (InfOp *op, const char *text, GError **error);
void inf_ops_read_job_file (InfOp *op, const char *text, const char *host, const char *file,
                            guint64 offset, GError **error);
void inf_ops_list_array_tasks (InfOp *op, const char *text, const char *state, guint offset,
                               guint limit, GError **error);
GVariant *inf_ops_read_task_log (InfNode *node, const char *text, guint index, guint64 offset,
                                 GError **error);
void inf_ops_cancel_tasks (InfOp *op, const char *text, const char *indices, GError **error);

void inf_ops_list_results (InfOp *op, guint limit, GError **error);
void inf_ops_summarize_results (InfOp *op, GError **error);
void inf_ops_get_result (InfOp *op, const char *name, GError **error);
void inf_ops_verify_result (InfOp *op, const char *name, GError **error);
void inf_ops_export_result (InfOp *op, const char *name, const char *const *outputs,
                            const char *directory, gboolean force, const char *copy_id,
                            GError **error);
void inf_ops_get_output_offer (InfOp *op, const char *name, const char *copy_id, GError **error);
void inf_ops_deliver_outputs (InfOp *op, const char *name, const char *code, const char *copy_id,
                              GError **error);
void inf_ops_decline_outputs (InfOp *op, const char *name, GError **error);
void inf_ops_check_disk (InfOp *op, GError **error);
void inf_ops_remove_result (InfOp *op, const char *name, GError **error);

void inf_ops_get_key (InfOp *op, const char *key, GError **error);
void inf_ops_watch_key (InfOp *op, const char *key, guint64 version, GError **error);
void inf_ops_put_key (InfOp *op, const char *key, GBytes *value, const InfDhtWriteOptions *options,
                      GError **error);
void inf_ops_delete_key (InfOp *op, const char *key, const InfDhtWriteOptions *options,
                         GError **error);
void inf_ops_audit_credits (InfOp *op, GError **error);
void inf_ops_list_keys (InfOp *op, const char *prefix, const char *after, GError **error);
GVariant *inf_ops_list_replicas (InfNode *node, const char *key, GError **error);
GVariant *inf_ops_get_dht_stats (InfNode *node, GError **error);

void inf_ops_invite (InfOp *op, guint lifetime_s, guint uses, gboolean gives_grant, GError **error);
void inf_ops_resolve_invite (InfOp *op, const char *text, GError **error);
GVariant *inf_ops_withdraw_invites (InfNode *node, GError **error);
GVariant *inf_ops_list_members (InfNode *node);
gboolean inf_ops_remove_member (InfNode *node, const char *member, GError **error);
gboolean inf_ops_appoint (InfNode *node, const char *member, const char *recovery_key,
                          GError **error);
void inf_ops_dismiss (InfOp *op, const char *member, const char *recovery_key, GVariant *options,
                      GError **error);
gboolean inf_ops_grant_credits (InfNode *node, const char *const *members, guint64 amount_ucredits,
                                const char *recovery_key, GError **error);
GVariant *inf_ops_get_peer (InfNode *node, const char *text, GError **error);
