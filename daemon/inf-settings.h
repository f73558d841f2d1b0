#pragma once

#include "daemon/owner/inf-owner-rules.h"
#include "discovery/identity/inf-peer-id.h"
#include "discovery/registry/inf-registry.h"
#include "grid/internet/inf-internet-policy.h"

#include <glib.h>

#define INF_SETTINGS_MAX_OFFERS_BYTES 1024
#define INF_SETTINGS_MAX_ALLOWED 256
#define INF_SETTINGS_MAX_ADDRESS_BYTES 64

/**
 * InfAdmission:
 * @INF_ADMIT_ALL: every member of the grid
 * @INF_ADMIT_LISTED: only submitters on the allow list
 * @INF_ADMIT_ASK: submitters on the allow list; the owner must approve all others
 *
 * The submitters whose jobs this host accepts.
 */
typedef enum
{
  INF_ADMIT_ALL,
  INF_ADMIT_LISTED,
  INF_ADMIT_ASK,
} InfAdmission;

/**
 * InfSettings:
 * @port: the TCP and UDP port; 0 for any free port
 * @connected: whether the node connects to its grid
 * @hosting: whether this node accepts jobs
 * @slots: the number of concurrent ranks; 0 for the number of cores
 * @memory_bytes: the memory limit for all jobs together; 0 for three quarters of the machine's
 *   memory
 * @price_ucredits: the price per node and second, in micro-credits
 * @max_lease_s: the longest lease; 0 for no limit
 * @grace_s: the time a job has to exit after SIGTERM when the owner reclaims the machine
 * @submitter_timeout_s: how long a job keeps running while its submitter is unreachable; 0 for 60
 * @offers: comma-separated names of installed programs that jobs may run
 * @disk_bytes: the disk space limit for all jobs together; 0 for no limit
 * @rules: the conditions under which the machine hosts jobs
 * @pause_stops: whether running jobs are stopped when a rule pauses sharing
 * @snooze_stops: whether the owner's current manual pause stops running jobs
 * @submitters: whose jobs are accepted
 * @allowed: the allow list of submitters
 * @web_address: an IP address on which to serve HTTP in addition to localhost; "" for none
 * @web_port: the preferred HTTP port
 * @web_is_plain: whether @web_address is served without TLS
 * @inhibits_suspend: whether to keep the machine awake while it hosts a job
 * @internet: the internet access that jobs get
 * @supernode: whether this node keeps a search index of the files that other nodes share
 *
 * The owner's settings, saved in `settings.ini` in the state directory.
 */
typedef struct
{
  guint16 port;
  gboolean connected;
  gboolean hosting;
  guint slots;
  guint64 memory_bytes;
  guint64 price_ucredits;
  guint max_lease_s;
  guint grace_s;
  guint submitter_timeout_s;
  char offers[INF_SETTINGS_MAX_OFFERS_BYTES];
  guint64 disk_bytes;
  InfOwnerRules rules;
  gboolean pause_stops;
  gboolean snooze_stops;
  InfAdmission submitters;
  InfPeerId allowed[INF_SETTINGS_MAX_ALLOWED];
  guint n_allowed;
  char web_address[INF_SETTINGS_MAX_ADDRESS_BYTES];
  guint16 web_port;
  gboolean web_is_plain;
  gboolean inhibits_suspend;
  InfInternetPolicy internet;
  InfSupernodeMode supernode;
} InfSettings;

gboolean inf_settings_load (InfSettings *settings, const char *state_dir, GError **error);
gboolean inf_settings_check (const InfSettings *settings, GError **error);
gboolean inf_settings_allows (const InfSettings *settings, const InfPeerId *submitter);
gboolean inf_settings_allow (InfSettings *settings, const InfPeerId *submitter, GError **error);
const char *inf_admission_to_text (InfAdmission submitters);
gboolean inf_admission_from_text (const char *text, InfAdmission *ret_submitters);
const char *inf_supernode_mode_to_text (InfSupernodeMode mode);
gboolean inf_supernode_mode_from_text (const char *text, InfSupernodeMode *ret_mode);
gboolean inf_settings_save (const InfSettings *settings, const char *state_dir, GError **error);
