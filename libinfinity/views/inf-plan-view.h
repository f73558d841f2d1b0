#pragma once

#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-notice-list-view.h"
#include "libinfinity/views/inf-software-view.h"

typedef struct
{
  const char *name;
  guint slots;
  guint64 price;
} InfPlanHostView;

/* Where a job would run, and at what cost. */
typedef struct
{
  gboolean is_possible;
  gboolean is_busy; /* possible, with hosts and a price, but only once other jobs end */
  const char *reason;
  const char *unusable_hosts;
  InfCause *cause;  /* NULL if there is none, or if it is unknown */
  GPtrArray *hosts; /* of InfPlanHostView */
  guint64 price;
  guint64 worst_case;
  guint64 time_limit_us;
  gint64 funded_us;
  gboolean is_underfunded;
  gint64 prepaid_us;
  gboolean has_separate_folders;
  gboolean is_on_submitter;
  char **overpriced;
  char **far_hosts;
  guint far_rtt_us;
  gboolean has_slow_folder;
  guint n_tasks;
  gboolean lists_tasks_later;
  const char *first_file;
  guint n_input_files;
  guint64 input_bytes;
  const char *project;
  gboolean has_outside_inputs;
  guint n_left_out;
  gboolean sends_no_files;
  guint64 large_result_bytes;
  gint64 unattended_us;
  guint64 unattended_bytes;
} InfPlanView;

typedef struct
{
  const char *path;
  guint n_files;
  guint64 size_bytes;
} InfInputView;

typedef enum
{
  INF_OFFER_REPOSITORY,
  INF_OFFER_PROJECT,
  INF_OFFER_NAMED,
  INF_OFFER_LINKED,
  INF_OFFER_SOFTWARE,
  INF_OFFER_FOLDER,   /* in place of many paths in it */
  INF_OFFER_REPORTED, /* a host has named it; the source is the path before links are resolved */
  INF_OFFER_REPORTED_SOFTWARE,
  INF_OFFER_INSTALLATION,
  INF_OFFER_PRIVATE,     /* a private file or folder, or a folder with many private files */
  INF_OFFER_STARTUP,     /* a file that an interpreter reads at its start; the source is the tool */
  INF_OFFER_VARIABLE,    /* the path is its name, and the source is a file that names it */
  INF_OFFER_DESTINATION, /* a job file starts or writes there. The job cannot read it */
  INF_OFFER_GUESS,       /* a match of a pattern, or the folder of an uncertain path */
} InfOfferKind;

/* A path that a job gets only with the user's approval. */
typedef struct
{
  const char *path;
  InfOfferKind kind;
  const char *source;
  guint n_files;
  guint64 size_bytes;
  gboolean is_approved; /* it has been answered */
  gboolean is_left_out; /* the answer, if inf_offer_view_may_be_left_out() */
  gboolean is_for_all_projects;
} InfOfferView;

/* Everything that a job would send to its hosts. */
typedef struct
{
  InfSoftwareView software;
  gboolean has_software;
  GPtrArray *parts; /* of InfSoftwarePartView */
  char **variables;
  char **withheld;
  char **unsent_variables;
  GPtrArray *inputs; /* of InfInputView */
  char **files;
  char **skipped;
  char **unsent;
  GPtrArray *notice_lists; /* of InfNoticeListView */
  GPtrArray *offers;       /* of InfOfferView */
  const char *approval_file;
  InfPlanView plan;
  gboolean uses_mpi;
} InfPreviewView;

extern const InfRecordType inf_plan_host_view_type, inf_plan_view_type, inf_input_view_type,
    inf_offer_view_type, inf_preview_view_type;

gboolean inf_offer_view_is_software (const InfOfferView *offer);
gboolean inf_offer_view_is_private (const InfOfferView *offer);
gboolean inf_offer_view_may_be_left_out (const InfOfferView *offer);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPlanView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPreviewView, inf_record_unref)
