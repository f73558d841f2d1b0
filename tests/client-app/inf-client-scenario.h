#pragma once

#include "tests/widgets/inf-desktop-node.h"

/* The ID of the app's chat session. */
#define INF_CLIENT_SCENARIO_VISIT 7

void inf_client_scenario_register (InfDesktopNode *node);
void inf_client_scenario_ready (InfDesktopNode *node);
void inf_client_scenario_plan (InfDesktopNode *node);
void inf_client_scenario_refuse (InfDesktopNode *node, const char *reason);
void inf_client_scenario_own_some (InfDesktopNode *node);
void inf_client_scenario_open_rooms (InfDesktopNode *node);
void inf_client_scenario_talk (InfDesktopNode *node);
void inf_client_scenario_chat (InfDesktopNode *node, const char *event);
void inf_client_scenario_lack (InfDesktopNode *node);
