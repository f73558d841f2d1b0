#pragma once

#include <glib.h>
#include <linux/fuse.h>

/* The messages are those of FUSE 7.31, with the differences that docs/folder.md lists. */
#define INF_FOLDER_FUSE_MINOR 31
#define INF_FOLDER_VERSION 1
#define INF_FOLDER_MAX_DATA_BYTES (1 << 20)
#define INF_FOLDER_MAX_MESSAGE_BYTES (INF_FOLDER_MAX_DATA_BYTES + 4096)
/* Among the flags of an open file: it does not change until it is recalled. */
#define INF_FOLDER_OPEN_LEASED (1u << 31)

/* Which files a client has to keep in its page cache, even without a lease, so that they can be
 * mapped. */
typedef enum
{
  INF_FOLDER_CACHES_READ_ONLY = 1,
  INF_FOLDER_CACHES_READ_WRITE = 2,
} InfFolderCaching;

/* The body of FUSE_INIT, a client's first message. */
typedef struct
{
  guint32 version;
  guint32 caching; /* InfFolderCaching */
} InfFolderHello;

/* The body of the server's only unasked message, and of FUSE_NOTIFY_REPLY, which confirms it:
 * somebody waits to write to a file that the client takes for unchanging. */
typedef struct
{
  guint64 node_id;
  guint64 handle_id;
} InfFolderRecall;

/**
 * InfFolderRequest:
 * @names: each names one entry of a directory, but for the second of FUSE_SYMLINK, which is any
 * path
 * @data: of FUSE_WRITE and FUSE_BATCH_FORGET; as long as the body says, not aligned
 *
 * It points into the message that it was decoded from.
 */
typedef struct
{
  struct fuse_in_header header;
  union
  {
    InfFolderHello hello;
    InfFolderRecall recall;
    struct fuse_access_in access;
    struct fuse_batch_forget_in batch_forget;
    struct fuse_create_in create;
    struct fuse_fallocate_in fallocate;
    struct fuse_flush_in flush;
    struct fuse_forget_in forget;
    struct fuse_fsync_in fsync;
    struct fuse_getattr_in getattr;
    struct fuse_interrupt_in interrupt;
    struct fuse_link_in link;
    struct fuse_lk_in lock;
    struct fuse_lseek_in lseek;
    struct fuse_mkdir_in mkdir;
    struct fuse_mknod_in mknod;
    struct fuse_open_in open;
    struct fuse_read_in read;
    struct fuse_release_in release;
    struct fuse_rename2_in rename;
    struct fuse_setattr_in setattr;
    struct fuse_write_in write;
    guint64 handle_id; /* see inf_folder_request_get_handle() */
  } in;
  const char *names[2];
  const guint8 *data;
} InfFolderRequest;

/* Takes one message, given in two parts. */
typedef void (*InfFolderSendFunc) (const void *head, gsize head_bytes, const void *body,
                                   gsize body_bytes, gpointer user_data);

int inf_folder_request_decode (InfFolderRequest *request, const guint8 *data, gsize size_bytes);
gboolean inf_folder_request_wants_answer (const InfFolderRequest *request);
gboolean inf_folder_request_get_handle (const InfFolderRequest *request, guint64 *ret_handle_id);
void inf_folder_send_answer (InfFolderSendFunc send, gpointer user_data, guint64 unique, int result,
                             const void *body);
