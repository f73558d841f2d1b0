#pragma once

#include "libinfinity/client/inf-service.h"
#include "widgets/files/inf-file-item.h"

/* Nodes to show, besides the id of a peer. */
#define INF_FILE_BROWSER_ALL_NODES ""
#define INF_FILE_BROWSER_THIS_NODE "self"

#define INF_TYPE_FILE_BROWSER (inf_file_browser_get_type ())
G_DECLARE_FINAL_TYPE (InfFileBrowser, inf_file_browser, INF, FILE_BROWSER, InfItem)

void inf_file_browser_set_service (InfFileBrowser *self, InfService *service);
void inf_file_browser_set_active (InfFileBrowser *self, gboolean is_active);
void inf_file_browser_set_node (InfFileBrowser *self, const char *node, const char *name);
void inf_file_browser_set_text (InfFileBrowser *self, const char *text);
void inf_file_browser_set_removing (InfFileBrowser *self, const char *sha256, gboolean is_removing);
void inf_file_browser_refresh (InfFileBrowser *self);

gboolean inf_file_browser_is_searching (InfFileBrowser *self);
GListModel *inf_file_browser_get_items (InfFileBrowser *self);
InfFileItem *inf_file_browser_find (InfFileBrowser *self, const char *sha256);
