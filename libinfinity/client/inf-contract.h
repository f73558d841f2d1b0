#pragma once

#include "inf-dbus.h"

/**
 * InfContractPart:
 *
 * The D-Bus interfaces of infinityd, as defined in `assets/org.infinitygrid.xml`.
 */
typedef enum
{
  INF_CONTRACT_NODE,
  INF_CONTRACT_IDENTITY,
  INF_CONTRACT_RESOURCES,
  INF_CONTRACT_HOST,
  INF_CONTRACT_JOBS,
  INF_CONTRACT_RESULTS,
  INF_CONTRACT_FILES,
  INF_CONTRACT_COPIES,
  INF_CONTRACT_CREDITS,
  INF_CONTRACT_DHT,
  INF_CONTRACT_WEB,
  INF_CONTRACT_CHAT,
  INF_CONTRACT_N_PARTS
} InfContractPart;

char *inf_contract_dup_socket_path (void);
char *inf_contract_dup_address (void);
GDBusProxy *inf_contract_new_proxy (GDBusConnection *connection, InfContractPart part,
                                    GDBusProxyFlags flags);
