#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "grid/host/run/inf-lease-log.h"
#include "grid/runtime/internet/inf-proxy.h"
#include "grid/runtime/sandbox/inf-sandbox.h"
#include "grid/software/inf-manifest.h"

typedef struct _InfLeaseInternet InfLeaseInternet;

InfLeaseInternet *inf_lease_internet_new (InfGossip *gossip, const InfInternetPolicy *policy,
                                          const char *names, guint slots,
                                          const char *submitter_name, InfLeaseLog *log);
void inf_lease_internet_free (InfLeaseInternet *internet);
void inf_lease_internet_attach (InfLeaseInternet *internet, InfSandbox *sandbox,
                                InfSandboxConfig *config, InfManifest *manifest);
