#pragma once

#include <glib.h>

typedef struct _InfLabCluster InfLabCluster;

InfLabCluster *inf_lab_cluster_new (const char *lab_dir, guint n_hosts, const char *const *share,
                                    const char *const *outside, GError **error);
gboolean inf_lab_cluster_handle (InfLabCluster *machines, const char *verb, guint host, guint other,
                                 double value, GError **error);
gboolean inf_lab_cluster_set_router (InfLabCluster *machines, guint host, guint site,
                                     const char *kind, GError **error);
GPtrArray *inf_lab_cluster_status (InfLabCluster *machines);
void inf_lab_cluster_reap (InfLabCluster *machines);
void inf_lab_cluster_free (InfLabCluster *machines);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLabCluster, inf_lab_cluster_free)
