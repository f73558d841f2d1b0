#pragma once

#include <glib.h>
#include <linux/fuse.h>

/* The protocol is FUSE 7.31, with the differences listed in docs/internals/shared-folder.md. */
#define INF_FOLDER_FUSE_MINOR 31
#define INF_FOLDER_VERSION 1
#define INF_FOLDER_MAX_DATA_BYTES (1 << 20)
#define INF_FOLDER_MAX_MESSAGE_BYTES (INF_FOLDER_MAX_DATA_BYTES + 4096)
/* A flag in the reply to an open: the server holds a file lease (F_SETLEASE), so the file will
 * not change until the server has notified the client. */
#define INF_FOLDER_OPEN_LEASED (1u << 31)

/* The kinds of open files that a client must always read through its page cache, even though
 * they may change, so that mmap() works on them. */
typedef enum
{
  INF_FOLDER_CACHES_READ_ONLY = 1,
  INF_FOLDER_CACHES_READ_WRITE = 2,
} InfFolderCaching;

/* The body of FUSE_INIT, a client's first message. */
typedef struct
{
  guint32 version;
  guint32 caching; /* InfFolderCaching flags */
} InfFolderHello;

/* Notifies a client that a process is waiting to write to a file, so that the file lease
 * (F_SETLEASE) that kept the file unchanged must end. This is the body of the server's only
 * unsolicited message, and of the FUSE_NOTIFY_REPLY with which the client confirms it. */
typedef struct
{
  guint64 node_id;
  guint64 handle_id;
} InfFolderRecall;

/**
 * InfFolderRequest:
 * @names: the file names in the request, each a single path component; only the second name of
 *   FUSE_SYMLINK can be any path
 * @data: the unaligned payload of FUSE_WRITE or FUSE_BATCH_FORGET; @in gives its length
 *
 * A decoded FUSE request. Its pointers point into the original message.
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
    struct fuse_ioctl_in ioctl;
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
    guint64 handle_id; /* the first field of any request about an open file */
  } in;
  const char *names[2];
  const guint8 *data;
} InfFolderRequest;

/* Sends one message that is split into a head and a body. */
typedef void (*InfFolderSendFunc) (const void *head, gsize head_bytes, const void *body,
                                   gsize body_bytes, gpointer user_data);

int inf_folder_request_decode (InfFolderRequest *request, const guint8 *data, gsize size_bytes);
gboolean inf_folder_request_wants_reply (const InfFolderRequest *request);
gboolean inf_folder_request_get_handle (const InfFolderRequest *request, guint64 *ret_handle_id);
void inf_folder_send_reply (InfFolderSendFunc send, gpointer user_data, guint64 unique, int result,
                            const void *body);
