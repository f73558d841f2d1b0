#include "grid/runtime/folder/inf-folder-message.h"

#include "grid/runtime/preload/inf-mapping-lock.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

typedef enum
{
  UNKNOWN,
  NOTICE, /* a request that gets no reply */
  NODE,   /* refers to a file */
  HANDLE, /* refers to an open file; the body starts with its handle */
} Kind;

typedef struct
{
  Kind kind;
  gsize body_bytes;
  guint n_names;
} Shape;

static const Shape shapes[] = {
  [FUSE_INIT] = { NOTICE, sizeof (InfFolderHello) },
  [FUSE_NOTIFY_REPLY] = { NOTICE, sizeof (InfFolderRecall) },
  [FUSE_INTERRUPT] = { NOTICE, sizeof (struct fuse_interrupt_in) },
  [FUSE_FORGET] = { NOTICE, sizeof (struct fuse_forget_in) },
  [FUSE_BATCH_FORGET] = { NOTICE, sizeof (struct fuse_batch_forget_in) },
  [FUSE_LOOKUP] = { NODE, 0, 1 },
  [FUSE_GETATTR] = { NODE, sizeof (struct fuse_getattr_in) },
  [FUSE_SETATTR] = { NODE, sizeof (struct fuse_setattr_in) },
  [FUSE_ACCESS] = { NODE, sizeof (struct fuse_access_in) },
  [FUSE_STATFS] = { NODE },
  [FUSE_READLINK] = { NODE },
  [FUSE_SYMLINK] = { NODE, 0, 2 },
  [FUSE_MKNOD] = { NODE, sizeof (struct fuse_mknod_in), 1 },
  [FUSE_MKDIR] = { NODE, sizeof (struct fuse_mkdir_in), 1 },
  [FUSE_LINK] = { NODE, sizeof (struct fuse_link_in), 1 },
  [FUSE_UNLINK] = { NODE, 0, 1 },
  [FUSE_RMDIR] = { NODE, 0, 1 },
  [FUSE_RENAME] = { NODE, sizeof (struct fuse_rename_in), 2 },
  [FUSE_RENAME2] = { NODE, sizeof (struct fuse_rename2_in), 2 },
  [FUSE_CREATE] = { NODE, sizeof (struct fuse_create_in), 1 },
  [FUSE_OPEN] = { NODE, sizeof (struct fuse_open_in) },
  [FUSE_READ] = { HANDLE, sizeof (struct fuse_read_in) },
  [FUSE_WRITE] = { HANDLE, sizeof (struct fuse_write_in) },
  [FUSE_FALLOCATE] = { HANDLE, sizeof (struct fuse_fallocate_in) },
  [FUSE_LSEEK] = { HANDLE, sizeof (struct fuse_lseek_in) },
  [FUSE_FSYNC] = { HANDLE, sizeof (struct fuse_fsync_in) },
  [FUSE_GETLK] = { HANDLE, sizeof (struct fuse_lk_in) },
  [FUSE_SETLK] = { HANDLE, sizeof (struct fuse_lk_in) },
  [FUSE_SETLKW] = { HANDLE, sizeof (struct fuse_lk_in) },
  [FUSE_FLUSH] = { HANDLE, sizeof (struct fuse_flush_in) },
  [FUSE_IOCTL] = { HANDLE, sizeof (struct fuse_ioctl_in) },
  [FUSE_RELEASE] = { NOTICE, sizeof (struct fuse_release_in) },
  [FUSE_OPENDIR] = { NODE, sizeof (struct fuse_open_in) },
  [FUSE_READDIRPLUS] = { HANDLE, sizeof (struct fuse_read_in) },
  [FUSE_FSYNCDIR] = { HANDLE, sizeof (struct fuse_fsync_in) },
  [FUSE_RELEASEDIR] = { NOTICE, sizeof (struct fuse_release_in) },
};

static Kind
kind_of (const InfFolderRequest *request)
{
  guint32 opcode = request->header.opcode;

  return opcode < G_N_ELEMENTS (shapes) ? shapes[opcode].kind : UNKNOWN;
}

static int
check_name (const char *name)
{
  if (!*name || strchr (name, '/') || g_str_equal (name, ".") || g_str_equal (name, ".."))
    return -EINVAL;
  return strlen (name) > NAME_MAX ? -ENAMETOOLONG : 0;
}

static int
check_extent (guint64 offset, guint64 size_bytes)
{
  return offset > G_MAXINT64 || size_bytes > G_MAXINT64 - offset ? -EFBIG : 0;
}

static int
check_numbers (const InfFolderRequest *request)
{
  const struct fuse_file_lock *lock = &request->in.lock.lk;

  switch (request->header.opcode)
    {
    case FUSE_READ:
    case FUSE_READDIRPLUS:
      return request->in.read.size > INF_FOLDER_MAX_DATA_BYTES
                     || request->in.read.offset > G_MAXINT64
                 ? -EINVAL
                 : 0;
    case FUSE_WRITE:
      return check_extent (request->in.write.offset, request->in.write.size);
    case FUSE_FALLOCATE:
      return check_extent (request->in.fallocate.offset, request->in.fallocate.length);
    case FUSE_SETATTR:
      return check_extent (0, request->in.setattr.size);
    case FUSE_GETLK:
    case FUSE_SETLK:
    case FUSE_SETLKW:
      return lock->start > lock->end || lock->end > G_MAXINT64 ? -EINVAL : 0;
    default:
      return 0;
    }
}

static gboolean
is_known_ioctl (guint32 command)
{
  return command == INF_MAPPING_IOCTL_LOCK || command == INF_MAPPING_IOCTL_FAIL;
}

static guint64
count_data_bytes (const InfFolderRequest *request)
{
  if (request->header.opcode == FUSE_BATCH_FORGET)
    return (guint64)request->in.batch_forget.count * sizeof (struct fuse_forget_one);
  return request->header.opcode == FUSE_WRITE ? request->in.write.size : 0;
}

/**
 * inf_folder_request_decode:
 * @request: (out): the header is set even on failure, for the reply
 * @data: one untrusted message
 *
 * Returns: 0, -EPROTO if the message is malformed, or the negative errno to reply with
 */
int
inf_folder_request_decode (InfFolderRequest *request, const guint8 *data, gsize size_bytes)
{
  const guint8 *end = data + size_bytes;

  memset (request, 0, sizeof *request);
  if (size_bytes < sizeof request->header || size_bytes > INF_FOLDER_MAX_MESSAGE_BYTES)
    return -EPROTO;
  memcpy (&request->header, data, sizeof request->header);
  data += sizeof request->header;
  guint32 opcode = request->header.opcode;
  if (kind_of (request) == UNKNOWN)
    return -ENOSYS;

  const Shape *shape = &shapes[opcode];
  if ((gsize)(end - data) < shape->body_bytes)
    return -EPROTO;
  memcpy (&request->in, data, shape->body_bytes);
  data += shape->body_bytes;
  if (opcode == FUSE_IOCTL && !is_known_ioctl (request->in.ioctl.cmd))
    return -ENOTTY;
  for (guint i = 0; i < shape->n_names; i++)
    {
      const guint8 *nul = memchr (data, '\0', (gsize)(end - data));
      if (!nul)
        return -EPROTO;
      request->names[i] = (const char *)data;
      data = nul + 1;
      int problem = opcode == FUSE_SYMLINK && i == 1 ? 0 : check_name (request->names[i]);
      if (problem)
        return problem;
    }
  request->data = data;
  return (guint64)(end - data) == count_data_bytes (request) ? check_numbers (request) : -EPROTO;
}

gboolean
inf_folder_request_wants_reply (const InfFolderRequest *request)
{
  return kind_of (request) != NOTICE;
}

/* Returns whether @request refers to an open file, and sets @ret_handle_id if so. */
gboolean
inf_folder_request_get_handle (const InfFolderRequest *request, guint64 *ret_handle_id)
{
  guint32 opcode = request->header.opcode;

  if (kind_of (request) == HANDLE)
    *ret_handle_id = request->in.handle_id;
  else if (opcode == FUSE_GETATTR && (request->in.getattr.getattr_flags & FUSE_GETATTR_FH))
    *ret_handle_id = request->in.getattr.fh;
  else if (opcode == FUSE_SETATTR && (request->in.setattr.valid & FATTR_FH))
    *ret_handle_id = request->in.setattr.fh;
  else
    return FALSE;
  return TRUE;
}

/**
 * inf_folder_send_reply:
 * @unique: the request id, or 0 for the unsolicited #InfFolderRecall message
 * @result: the length of @body, or a negative errno
 * @body: (nullable): the data after the header
 */
void
inf_folder_send_reply (InfFolderSendFunc send, gpointer user_data, guint64 unique, int result,
                       const void *body)
{
  gsize body_bytes = (gsize)MAX (result, 0);
  struct fuse_out_header header = { sizeof header + body_bytes, MIN (result, 0), unique };

  send (&header, sizeof header, body, body_bytes, user_data);
}
