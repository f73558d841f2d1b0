#pragma once

#include "common/record/inf-record.h"
#include "libinfinity/views/inf-notice-list-view.h"

/**
 * InfResultCheck:
 * @INF_RESULT_VERIFIED: the file matches the manifest
 * @INF_RESULT_CHANGED: the file differs from the manifest
 * @INF_RESULT_MISSING: the file does not exist
 */
typedef enum
{
  INF_RESULT_VERIFIED,
  INF_RESULT_CHANGED,
  INF_RESULT_MISSING,
} InfResultCheck;

extern const char *const inf_result_check_names[];

typedef struct
{
  const char *name;
  guint64 size_bytes;
  const char *sha256;
  const char *host;
  const char *task;
} InfOutputFileView;

typedef struct
{
  const char *name;
  const char *reason;
  const char *host;
} InfMissingOutputView;

/* The output files of a finished job. */
typedef struct
{
  const char *name;
  const char *job;
  const char *program;
  const char *directory;
  gint64 finished_unix;
  gboolean is_complete;
  GPtrArray *outputs; /* of InfOutputFileView */
  GPtrArray *missing; /* of InfMissingOutputView */
  guint64 n_missing;
  guint64 size_bytes;
  GPtrArray *notices;
  const char *notice;
  GPtrArray *notice_lists; /* of InfNoticeListView */
  gboolean has_originals;
  gboolean has_undelivered;
  guint64 n_outputs;
} InfResultView;

typedef struct
{
  const char *name;
  InfResultCheck state;
} InfOutputCheckView;

typedef struct
{
  const char *name;
  const char *target;
} InfLinkView;

/* The outcome of copying a result to a directory. */
typedef struct
{
  gboolean is_complete;
  GPtrArray *notices; /* abridged */
  const char *notice;
  GPtrArray *notice_lists;        /* of InfNoticeListView */
  const GPtrArray *whole_notices; /* fill the other keys; NULL in a decoded view */
} InfExportView;

typedef struct
{
  const char *path;
  guint64 size_bytes;
  gboolean replaces;
  guint64 old_size_bytes;
  gboolean is_in_new_folder;
} InfOfferedOutputView;

/* The outputs outside a job's folders that the user can have put at their paths. */
typedef struct
{
  GPtrArray *files; /* of InfOfferedOutputView */
  char *code;
} InfOutputOfferView;

/* The outcome of a yes to that. */
typedef struct
{
  guint n_delivered;
  char **folders;
  guint n_replaced;
  const char *backup_directory;
  guint n_failed;
  const char *error;
} InfOutputDeliveryView;

extern const InfRecordType inf_offered_output_view_type, inf_output_offer_view_type,
    inf_output_delivery_view_type;
extern const InfRecordType inf_output_file_view_type, inf_missing_output_view_type,
    inf_result_view_type, inf_output_check_view_type, inf_link_view_type, inf_export_view_type;

bool inf_export_view_has_conflicts (const InfExportView *view);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExportView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfOutputOfferView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfOutputDeliveryView, inf_record_unref)
