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
 * @INF_ADMIT_ALL: every member
 * @INF_ADMIT_LISTED: those that the owner listed
 * @INF_ADMIT_ASK: the owner is asked about all but the listed
 *
 * Whose jobs the owner takes.
 */
typedef enum
{
  INF_ADMIT_ALL,
  INF_ADMIT_LISTED,
  INF_ADMIT_ASK,
} InfAdmission;

/**
 * InfSettings:
 * @port: TCP and UDP port, 0 for any free one
 * @connected: whether the node takes part in its grid
 * @hosting: whether the owner lends this machine
 * @slots: ranks at once; 0 for the number of cores
 * @memory_bytes: for all jobs together; 0 for three quarters of the machine's
 * @price_ucredits: asked per node and second
 * @max_lease_s: longest lease in seconds; 0 for no limit
 * @grace_s: from SIGTERM to the end of a program when the owner takes the machine back
 * @patience_s: how long a job runs on while its client is silent; 0 for a minute
 * @offers: names of installed programs that jobs may run, separated by commas
 * @disk_bytes: what all jobs together may write; 0 for no limit
 * @rules: when the machine is lent
 * @pause_stops: whether jobs that run end when a rule stops the lending
 * @snooze_stops: the same of the owner's present pause
 * @clients: whose jobs are taken
 * @allowed: the listed clients
 * @n_allowed: their number
 * @web_address: where HTTP is answered besides this machine: an IP address of it; "" for nowhere
 * @web_port: the port for HTTP; another one where it is taken
 * @web_is_plain: whether that is without TLS, too
 * @inhibits_suspend: whether the machine is kept awake while a job of others runs
 * @internet: what of the internet jobs may reach
 * @supernode: whether this node keeps a registry of what others share
 *
 * What the owner decided, kept in `settings.ini` in the state directory.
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
  guint patience_s;
  char offers[INF_SETTINGS_MAX_OFFERS_BYTES];
  guint64 disk_bytes;
  InfOwnerRules rules;
  gboolean pause_stops;
  gboolean snooze_stops;
  InfAdmission clients;
  InfPeerId allowed[INF_SETTINGS_MAX_ALLOWED];
  guint n_allowed;
  char web_address[INF_SETTINGS_MAX_ADDRESS_BYTES];
  guint16 web_port;
  gboolean web_is_plain;
  gboolean inhibits_suspend;
  InfInternetPolicy internet;
  InfSupernodeWish supernode;
} InfSettings;

gboolean inf_settings_load (InfSettings *settings, const char *state_dir, GError **error);
gboolean inf_settings_check (const InfSettings *settings, GError **error);
gboolean inf_settings_allows (const InfSettings *settings, const InfPeerId *client);
gboolean inf_settings_allow (InfSettings *settings, const InfPeerId *client, GError **error);
const char *inf_clients_to_text (InfAdmission clients);
gboolean inf_clients_from_text (const char *text, InfAdmission *ret_clients);
const char *inf_supernode_wish_to_text (InfSupernodeWish wish);
gboolean inf_supernode_wish_from_text (const char *text, InfSupernodeWish *ret_wish);
gboolean inf_settings_save (const InfSettings *settings, const char *state_dir, GError **error);
