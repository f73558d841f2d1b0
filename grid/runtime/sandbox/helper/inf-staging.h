#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"

#define INF_STAGING_DIR "/tmp"
#define INF_STAGING_SECCOMP INF_STAGING_DIR "/seccomp"
#define INF_STAGING_JOB INF_STAGING_DIR "/job"
#define INF_STAGING_CACHE INF_STAGING_DIR "/cache"
#define INF_STAGING_SHARED INF_STAGING_DIR "/shared"
#define INF_STAGING_SYSTEM INF_STAGING_DIR "/system"
#define INF_STAGING_USR INF_STAGING_DIR "/usr"
#define INF_STAGING_ROOT INF_STAGING_DIR "/root"
#define INF_STAGING_EMPTY INF_STAGING_DIR "/empty"
#define INF_STAGING_LOOKUPS INF_STAGING_DIR "/lookups"
#define INF_STAGING_CLOCK INF_STAGING_DIR "/clock"
#define INF_STAGING_MEMINFO INF_STAGING_DIR "/meminfo"
#define INF_STAGING_INTERFACES INF_STAGING_DIR "/net"
#define INF_STAGING_FOLDER_PROGRAM INF_STAGING_DIR "/folder"
#define INF_STAGING_PORTABLE INF_STAGING_DIR "/helpers"
#define INF_STAGING_NODE_FORMAT INF_STAGING_DIR "/node-%u"
#define INF_STAGING_SYSFS INF_STAGING_DIR "/sys"
#define INF_STAGING_LOADER_CACHE INF_STAGING_DIR "/loader/cache"
#define INF_STAGING_PRELOAD_LIST INF_STAGING_DIR "/etc/ld.so.preload"
/* The path of infinity-mmap.so inside the sandbox. */
#define INF_MMAP_LIBRARY_PATH "/infinity/mmap.so"

guint64 inf_staging_count_scratch_bytes (void);
gboolean inf_staging_mount (InfSandboxConfig *config, GError **error);
