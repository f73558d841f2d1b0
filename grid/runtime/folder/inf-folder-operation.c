#include "grid/runtime/folder/inf-folder-operation.h"

#include "grid/runtime/preload/inf-first-access.h"
#include "grid/runtime/preload/inf-mapping-lock.h"
#include "grid/runtime/preload/inf-write-mark.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

/* The functions in this file return the length of their reply, or a negative errno. */

/* How long a client may cache the attributes of a file that a file lease (F_SETLEASE) protects.
 * The time is long, because the client is notified before the attributes change. */
#define LEASED_S 3600
/* How long a client may cache the lookup of a directory. Caching is safe, because the server
 * checks each use. The time is short, because meanwhile the client's kernel refuses to create or
 * remove a file of that name without asking the server. */
#define DIRECTORY_S 1
/* How long a client may cache the attributes from a directory listing. This is just long enough
 * for "ls -l" to stat the entries that it has listed. */
#define LISTED_NS (10 * 1000 * 1000)
/* A file modified this recently may change again without a change in its timestamps. */
#define RECENT_S 2
#define PERMISSIONS 01777
/* Where the server sees the job folder. */
#define FOLDER_ROOT "/job"
/* The st_blksize reported for all files. Programs size their buffers by it, and each read or
 * write is a network round trip. */
#define BLOCK_BYTES (128 * 1024)

static int
wait_for (InfFolderOperation *self, InfFolderAwaited awaited, int fd)
{
  self->blocker.awaited = awaited;
  self->blocker.fd = inf_folder_fd_dup (fd);
  return self->blocker.fd < 0 ? self->blocker.fd : -EINPROGRESS;
}

static InfFolderFd
reopen_or_wait (InfFolderOperation *self, int fd, int flags)
{
  InfFolderFd opened = inf_folder_fd_reopen (fd, flags | O_NONBLOCK);

  return opened == -EWOULDBLOCK ? wait_for (self, INF_FOLDER_AWAITS_LEASES, fd) : opened;
}

static struct fuse_attr
attributes_of (const struct statx *info)
{
  return (struct fuse_attr){
    .ino = info->stx_ino,
    .size = info->stx_size,
    .blocks = info->stx_blocks,
    .atime = info->stx_atime.tv_sec,
    .mtime = info->stx_mtime.tv_sec,
    .ctime = info->stx_ctime.tv_sec,
    .atimensec = info->stx_atime.tv_nsec,
    .mtimensec = info->stx_mtime.tv_nsec,
    .ctimensec = info->stx_ctime.tv_nsec,
    .mode = info->stx_mode,
    .nlink = info->stx_nlink,
    .uid = info->stx_uid,
    .gid = info->stx_gid,
    .blksize = BLOCK_BYTES,
  };
}

static int
get_attributes (InfFolderOperation *self, int fd)
{
  struct fuse_attr_out *out = self->reply;
  struct statx info;
  int result = inf_folder_fd_stat (fd, "", &info);

  if (result < 0)
    return result;
  *out = (struct fuse_attr_out){ .attr = attributes_of (&info) };
  if (inf_folder_handles_are_leased (self->handles, self->request->header.nodeid))
    out->attr_valid = LEASED_S;
  return sizeof *out;
}

/* The kernel sends GETATTR with a file handle before each cached read, and drops its cached
 * pages if the mtime differs. Report a fake new mtime for recently changed files, to force that.
 * stat() passes no handle, so stat() gets the real mtime. */
static int
get_attributes_to_read (InfFolderOperation *self, const InfFolderHandle *handle)
{
  struct fuse_attr_out *out = self->reply;
  int result = get_attributes (self, handle->fd);

  if (result > 0 && handle->is_cached && out->attr_valid == 0
      && (gint64)out->attr.ctime + RECENT_S >= g_get_real_time () / G_USEC_PER_SEC)
    out->attr.mtimensec = self->request->header.unique % 1000000000;
  return result;
}

static struct timespec
time_to_set (gboolean is_set, gboolean is_now, guint64 seconds, guint32 nanoseconds)
{
  return (struct timespec){ (time_t)seconds, !is_set  ? UTIME_OMIT
                                             : is_now ? UTIME_NOW
                                                      : (long)nanoseconds };
}

static int
set_attributes (InfFolderOperation *self, int fd)
{
  const struct fuse_setattr_in *in = &self->request->in.setattr;
  const struct timespec times[] = {
    time_to_set ((in->valid & FATTR_ATIME) != 0, (in->valid & FATTR_ATIME_NOW) != 0, in->atime,
                 in->atimensec),
    time_to_set ((in->valid & FATTR_MTIME) != 0, (in->valid & FATTR_MTIME_NOW) != 0, in->mtime,
                 in->mtimensec),
  };

  if (((in->valid & FATTR_UID) && in->uid != getuid ())
      || ((in->valid & FATTR_GID) && in->gid != getgid ()))
    return -EPERM;
  if (in->valid & FATTR_SIZE)
    {
      g_auto (InfFolderFd) writer
          = in->valid & FATTR_FH ? inf_folder_fd_dup (fd) : reopen_or_wait (self, fd, O_WRONLY);
      int result = writer < 0 ? writer : inf_folder_result (ftruncate (writer, (off_t)in->size));
      if (result < 0)
        return result;
      inf_write_mark_note_truncation (writer);
    }
  if (((in->valid & FATTR_MODE) && chmod (inf_folder_fd_path (fd).text, in->mode & PERMISSIONS) < 0)
      || utimensat (AT_FDCWD, inf_folder_fd_path (fd).text, times, 0) < 0)
    return -errno;
  return get_attributes (self, fd);
}

static int
get_free_space (InfFolderOperation *self, int fd)
{
  struct fuse_statfs_out *out = self->reply;
  struct statvfs disk;

  if (fstatvfs (fd, &disk) < 0)
    return -errno;
  out->st = (struct fuse_kstatfs){ disk.f_blocks, disk.f_bfree, disk.f_bavail, disk.f_files,
                                   disk.f_ffree,  disk.f_bsize, NAME_MAX,      disk.f_frsize };
  return sizeof *out;
}

static struct fuse_entry_out
make_entry (InfFolderOperation *self, const char *name, const struct statx *info)
{
  return (struct fuse_entry_out){
    .nodeid = inf_folder_nodes_add (self->nodes, self->request->header.nodeid, name, info),
    .entry_valid = S_ISDIR (info->stx_mode) ? DIRECTORY_S : 0,
    .attr = attributes_of (info),
  };
}

/* Writes the lookup reply for @fd, the file that the request's name refers to. */
static int
describe_entry (InfFolderOperation *self, int fd)
{
  struct fuse_entry_out *out = self->reply;
  struct statx info;
  int result = inf_folder_fd_stat (fd, "", &info);

  if (result < 0)
    return result;
  *out = make_entry (self, self->request->names[0], &info);
  return out->nodeid == 0 ? -ENFILE : (int)sizeof *out;
}

static int
look_up (InfFolderOperation *self, int dir_fd)
{
  const struct fuse_entry_out *out = self->reply;
  g_auto (InfFolderFd) fd = inf_folder_fd_find (dir_fd, self->request->names[0]);
  int result = fd < 0 ? fd : describe_entry (self, fd);

  if (result > 0 && !S_ISDIR (out->attr.mode))
    inf_folder_nodes_pin (self->nodes, out->nodeid, g_steal_fd (&fd));
  return result;
}

static int
make_special (InfFolderOperation *self, int dir_fd)
{
  mode_t mode = self->request->in.mknod.mode & (S_IFMT | PERMISSIONS);

  if (!S_ISREG (mode) && !S_ISFIFO (mode) && !S_ISSOCK (mode))
    return -EPERM;
  return mknodat (dir_fd, self->request->names[0], mode, 0) < 0 ? -errno : look_up (self, dir_fd);
}

static int
make_hard_link (InfFolderOperation *self, int dir_fd)
{
  g_auto (InfFolderFd) fd = inf_folder_nodes_open (self->nodes, self->request->in.link.oldnodeid);

  if (fd < 0)
    return fd;
  /* AT_SYMLINK_FOLLOW follows only the /proc link, not a symbolic link that the descriptor
   * refers to. */
  if (linkat (AT_FDCWD, inf_folder_fd_path (fd).text, dir_fd, self->request->names[0],
              AT_SYMLINK_FOLLOW)
      < 0)
    return -errno;
  return look_up (self, dir_fd);
}

static int
remove_entry (InfFolderOperation *self, int dir_fd, int flags)
{
  const char *name = self->request->names[0];
  struct statx info;
  int result = inf_folder_fd_stat (dir_fd, name, &info);

  if (result == 0)
    result = inf_folder_result (unlinkat (dir_fd, name, flags));
  if (result == 0 && (S_ISDIR (info.stx_mode) || info.stx_nlink == 1))
    inf_folder_nodes_retire (self->nodes, &info);
  return result;
}

static int
rename_entry (InfFolderOperation *self, int from_fd)
{
  const struct fuse_rename2_in *in = &self->request->in.rename;
  const char *from = self->request->names[0], *to = self->request->names[1];
  g_auto (InfFolderFd) to_fd = inf_folder_nodes_open (self->nodes, in->newdir);
  struct statx info;

  if (to_fd < 0)
    return to_fd;
  if (in->flags & ~(RENAME_NOREPLACE | RENAME_EXCHANGE))
    return -EINVAL;
  if (renameat2 (from_fd, from, to_fd, to, in->flags) < 0)
    return -errno;
  inf_first_access_note_path (from_fd, from, INF_ACCESS_READ, FOLDER_ROOT);
  inf_first_access_note_path (to_fd, to, INF_ACCESS_REPLACE, FOLDER_ROOT);
  if (inf_folder_fd_stat (to_fd, to, &info) == 0)
    inf_folder_nodes_move (self->nodes, in->newdir, to, &info);
  if ((in->flags & RENAME_EXCHANGE) && inf_folder_fd_stat (from_fd, from, &info) == 0)
    inf_folder_nodes_move (self->nodes, self->request->header.nodeid, from, &info);
  return 0;
}

static int
open_listing (InfFolderOperation *self, int dir_fd)
{
  struct fuse_open_out *out = self->reply;
  g_auto (InfFolderFd) fd = openat (dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR *listing = fd >= 0 ? fdopendir (fd) : NULL;

  if (!listing)
    return -errno;
  InfFolderHandle *handle
      = inf_folder_handles_add (self->handles, self->request->header.nodeid, g_steal_fd (&fd));
  handle->listing = listing;
  *out = (struct fuse_open_out){ .fh = handle->id };
  return sizeof *out;
}

static int
read_listing (InfFolderOperation *self, InfFolderHandle *handle)
{
  const struct fuse_read_in *in = &self->request->in.read;
  gsize used_bytes = 0;
  struct statx info;

  if (!handle->listing)
    return -ENOTDIR;
  if (in->offset != handle->listing_offset)
    {
      seekdir (handle->listing, (long)in->offset);
      handle->listing_offset = in->offset;
      handle->unsent = NULL;
    }
  while (handle->unsent || (handle->unsent = readdir (handle->listing)))
    {
      const char *name = handle->unsent->d_name;
      gsize size_bytes = FUSE_DIRENT_ALIGN (FUSE_NAME_OFFSET_DIRENTPLUS + strlen (name));
      if (used_bytes + size_bytes > in->size)
        break;

      const struct dirent *entry = g_steal_pointer (&handle->unsent);
      struct fuse_direntplus *out = memset ((guint8 *)self->reply + used_bytes, 0, size_bytes);
      out->dirent
          = (struct fuse_dirent){ entry->d_ino, entry->d_off, strlen (name), entry->d_type };
      memcpy (out->dirent.name, name, strlen (name));
      if (!g_str_equal (name, ".") && !g_str_equal (name, "..")
          && inf_folder_fd_stat (handle->fd, name, &info) == 0)
        {
          out->entry_out = make_entry (self, name, &info);
          /* Let the client cache the attributes only if it does not have the file open.
           * Otherwise its kernel would also rely on the cached attributes when reading the file. */
          if (!inf_folder_handles_find_any (self->handles, out->entry_out.nodeid))
            {
              out->entry_out.entry_valid_nsec = LISTED_NS;
              out->entry_out.attr_valid_nsec = LISTED_NS;
            }
        }
      handle->listing_offset = entry->d_off;
      used_bytes += size_bytes;
    }
  return (int)used_bytes;
}

/* Returns whether the client should read a file through its page cache. An open file stays
 * cached even after another process starts writing to it, and a reader may then get stale bytes
 * or zeros. So do not cache likely logs and counters: files that fit in one read, and files that
 * have changed while being read. */
static gboolean
is_worth_caching (InfFolderOperation *self, const InfFolderHandle *handle)
{
  struct statx info;

  if (inf_folder_nodes_was_recalled (self->nodes, handle->node_id))
    return FALSE;
  return (inf_folder_fd_stat (handle->fd, "", &info) == 0 && info.stx_size > BLOCK_BYTES)
         || inf_folder_inputs_find (self->inputs, handle->fd);
}

/* Registers an open file, decides whether the client may cache it, and fills in @ret_out. Takes
 * ownership of @fd. */
static InfFolderHandle *
add_handle (InfFolderOperation *self, guint64 node_id, int fd, guint32 flags,
            struct fuse_open_out *ret_out)
{
  gboolean was_leased = inf_folder_handles_are_leased (self->handles, node_id);
  InfFolderHandle *handle = inf_folder_handles_add (self->handles, node_id, fd);
  guint32 access = flags & (O_ACCMODE | O_APPEND);
  gboolean is_leased = access == O_RDONLY && fcntl (fd, F_SETLEASE, F_RDLCK) == 0;

  inf_first_access_note_open (fd, AT_FDCWD, "", (int)flags, FOLDER_ROOT);
  inf_write_mark_note_open (fd, (int)flags, FOLDER_ROOT);
  handle->lease = is_leased ? INF_FOLDER_LEASED : INF_FOLDER_UNLEASED;
  handle->is_cached = (is_leased && is_worth_caching (self, handle))
                      || (access == O_RDONLY && (self->caching & INF_FOLDER_CACHES_READ_ONLY))
                      || (access == O_RDWR && (self->caching & INF_FOLDER_CACHES_READ_WRITE));
  *ret_out = (struct fuse_open_out){ handle->id, is_leased ? INF_FOLDER_OPEN_LEASED : 0 };
  if (!handle->is_cached)
    ret_out->open_flags |= FOPEN_DIRECT_IO;
  else if (is_leased && (inf_folder_nodes_renew_cache (self->nodes, node_id, fd) || was_leased))
    ret_out->open_flags |= FOPEN_KEEP_CACHE;
  return handle;
}

static int
open_file (InfFolderOperation *self, int node_fd)
{
  guint32 flags = self->request->in.open.flags;
  struct fuse_open_out *out = self->reply;
  InfFolderFd fd = reopen_or_wait (self, node_fd, flags & (O_ACCMODE | O_TRUNC));

  if (fd < 0)
    return fd;
  InfFolderHandle *handle = add_handle (self, self->request->header.nodeid, fd, flags, out);
  const char *input
      = handle->lease == INF_FOLDER_LEASED ? inf_folder_inputs_find (self->inputs, fd) : NULL;
  if (!input)
    return sizeof *out;
  out->open_flags |= FOPEN_KEEP_CACHE;
  memcpy (out + 1, input, strlen (input));
  return (int)(sizeof *out + strlen (input));
}

static InfFolderFd
create_or_open (InfFolderOperation *self, int dir_fd)
{
  const struct fuse_create_in *in = &self->request->in.create;
  const char *name = self->request->names[0];
  g_auto (InfFolderFd) found = -ENOENT;
  InfFolderFd fd;

  /* Loop, because another host may create the file between the lookup and openat(), and remove
   * it again before the next lookup. */
  while (found == -ENOENT)
    {
      fd = inf_folder_result (openat (dir_fd, name,
                                      (in->flags & O_ACCMODE) | O_CREAT | O_EXCL | O_CLOEXEC,
                                      in->mode & PERMISSIONS));
      if (fd != -EEXIST || (in->flags & O_EXCL))
        return fd;
      found = inf_folder_fd_find (dir_fd, name);
    }
  fd = found < 0 ? found : reopen_or_wait (self, found, in->flags & (O_ACCMODE | O_TRUNC));
  /* If the name is not a regular file, make the client's kernel repeat the lookup. */
  return fd == -EINVAL ? -ESTALE : fd;
}

static int
create_file (InfFolderOperation *self, int dir_fd)
{
  struct fuse_entry_out *entry = self->reply;
  g_auto (InfFolderFd) fd = create_or_open (self, dir_fd);
  int result = fd < 0 ? fd : describe_entry (self, fd);
  if (result < 0)
    return result;
  add_handle (self, entry->nodeid, g_steal_fd (&fd), self->request->in.create.flags,
              (struct fuse_open_out *)(entry + 1));
  return sizeof *entry + sizeof (struct fuse_open_out);
}

static int
write_data (InfFolderOperation *self, int fd)
{
  const struct fuse_write_in *in = &self->request->in.write;
  const struct iovec data = { (void *)self->request->data, in->size };
  struct fuse_write_out *out = self->reply;
  /* Append on the server, because only the server's kernel knows where the end of the file is. */
  int flags = (in->flags & O_APPEND ? RWF_APPEND : 0) | (in->flags & O_DSYNC ? RWF_DSYNC : 0);
  gssize n = pwritev2 (fd, &data, 1, (off_t)in->offset, flags);

  if (n < 0)
    return -errno;
  *out = (struct fuse_write_out){ .size = n };
  return sizeof *out;
}

static int
seek_hole_or_data (InfFolderOperation *self, int fd)
{
  const struct fuse_lseek_in *in = &self->request->in.lseek;
  struct fuse_lseek_out *out = self->reply;
  off_t offset = lseek (fd, (off_t)in->offset, (int)in->whence);

  out->offset = offset;
  return offset < 0 ? -errno : (int)sizeof *out;
}

static int
lock_whole (InfFolderOperation *self, int fd)
{
  guint32 type = self->request->in.lock.lk.type;
  int operation = type == F_RDLCK ? LOCK_SH : type == F_WRLCK ? LOCK_EX : LOCK_UN;
  int result = inf_folder_result (flock (fd, operation | LOCK_NB));

  if (result != -EWOULDBLOCK || self->request->header.opcode != FUSE_SETLKW)
    return result;
  self->blocker.flock_operation = operation;
  return wait_for (self, INF_FOLDER_AWAITS_FLOCK, fd);
}

static int
test_range (InfFolderOperation *self, int fd, struct flock range)
{
  struct fuse_lk_out *out = self->reply;

  if (fcntl (fd, F_OFD_GETLK, &range) < 0)
    return -errno;
  out->lk = (struct fuse_file_lock){ .start = range.l_start,
                                     .end = range.l_len == 0 ? G_MAXINT64
                                                             : range.l_start + (range.l_len - 1),
                                     .type = range.l_type };
  return sizeof *out;
}

static int
lock_range (InfFolderOperation *self, InfFolderHandle *handle)
{
  const struct fuse_lk_in *in = &self->request->in.lock;
  struct flock range = { .l_type = (short)in->lk.type,
                         .l_start = in->lk.start,
                         .l_len = in->lk.end == G_MAXINT64 ? 0 : in->lk.end - in->lk.start + 1 };
  int fd = inf_folder_handles_get_lock_fd (self->handles, handle, in->owner);

  if (fd < 0)
    return fd == -EWOULDBLOCK ? wait_for (self, INF_FOLDER_AWAITS_LEASES, handle->fd) : -ENOLCK;
  if (self->request->header.opcode == FUSE_GETLK)
    return test_range (self, fd, range);
  int result = inf_folder_result (fcntl (fd, F_OFD_SETLK, &range));
  if (result != -EAGAIN || self->request->header.opcode != FUSE_SETLKW)
    return result;
  self->blocker.range = range;
  return wait_for (self, INF_FOLDER_AWAITS_RANGE, fd);
}

static int
control_mapping (InfFolderOperation *self, InfFolderHandle *handle)
{
  struct fuse_ioctl_out *out = self->reply;

  *out = (struct fuse_ioctl_out){ 0 };
  if (self->request->in.ioctl.cmd == INF_MAPPING_IOCTL_FAIL)
    {
      inf_mapping_lock_note_conflict ();
      return sizeof *out;
    }
  /* Each client has its own server process. */
  if (handle->mapping_lock_fd < 0)
    handle->mapping_lock_fd = inf_mapping_lock_take (handle->fd, (unsigned)getpid ());
  return handle->mapping_lock_fd < 0 ? handle->mapping_lock_fd : (int)sizeof *out;
}

static int
perform_on_handle (InfFolderOperation *self, guint64 handle_id)
{
  const InfFolderRequest *request = self->request;
  InfFolderHandle *handle
      = inf_folder_handles_find (self->handles, request->header.nodeid, handle_id);

  if (!handle)
    return -EBADF;
  switch (request->header.opcode)
    {
    case FUSE_GETATTR:
      return get_attributes_to_read (self, handle);
    case FUSE_SETATTR:
      return set_attributes (self, handle->fd);
    case FUSE_READ:
      return inf_folder_result (
          pread (handle->fd, self->reply, request->in.read.size, (off_t)request->in.read.offset));
    case FUSE_WRITE:
      return write_data (self, handle->fd);
    case FUSE_FALLOCATE:
      return inf_folder_result (fallocate (handle->fd, (int)request->in.fallocate.mode,
                                           (off_t)request->in.fallocate.offset,
                                           (off_t)request->in.fallocate.length));
    case FUSE_LSEEK:
      return seek_hole_or_data (self, handle->fd);
    case FUSE_FSYNC:
    case FUSE_FSYNCDIR:
      return inf_folder_result (fsync (handle->fd));
    case FUSE_GETLK:
    case FUSE_SETLK:
    case FUSE_SETLKW:
      return request->in.lock.lk_flags & FUSE_LK_FLOCK ? lock_whole (self, handle->fd)
                                                       : lock_range (self, handle);
    case FUSE_IOCTL:
      return control_mapping (self, handle);
    case FUSE_READDIRPLUS:
      return read_listing (self, handle);
    case FUSE_FLUSH:
      inf_folder_handles_unlock (self->handles, handle, request->in.flush.lock_owner);
      return 0;
    default:
      return -ENOSYS;
    }
}

static int
perform_on_node (InfFolderOperation *self)
{
  const InfFolderRequest *request = self->request;
  /* An open file may have been unlinked, so reach it through its handle. A directory is always
   * reached by its path, which checks that it has not moved. */
  InfFolderHandle *handle = inf_folder_handles_find_any (self->handles, request->header.nodeid);
  g_auto (InfFolderFd) fd = handle && !handle->listing
                                ? inf_folder_fd_dup (handle->fd)
                                : inf_folder_nodes_open (self->nodes, request->header.nodeid);

  if (fd < 0)
    return fd;
  switch (request->header.opcode)
    {
    case FUSE_GETATTR:
      return get_attributes (self, fd);
    case FUSE_SETATTR:
      return set_attributes (self, fd);
    case FUSE_ACCESS:
      return inf_folder_result (
          access (inf_folder_fd_path (fd).text, (int)request->in.access.mask));
    case FUSE_STATFS:
      return get_free_space (self, fd);
    case FUSE_LOOKUP:
      return look_up (self, fd);
    case FUSE_READLINK:
      return inf_folder_result (readlinkat (fd, "", self->reply, PATH_MAX - 1));
    case FUSE_SYMLINK:
      return symlinkat (request->names[1], fd, request->names[0]) < 0 ? -errno : look_up (self, fd);
    case FUSE_MKDIR:
      return mkdirat (fd, request->names[0], request->in.mkdir.mode & PERMISSIONS) < 0
                 ? -errno
                 : look_up (self, fd);
    case FUSE_MKNOD:
      return make_special (self, fd);
    case FUSE_LINK:
      return make_hard_link (self, fd);
    case FUSE_UNLINK:
      return remove_entry (self, fd, 0);
    case FUSE_RMDIR:
      return remove_entry (self, fd, AT_REMOVEDIR);
    case FUSE_RENAME:
    case FUSE_RENAME2:
      return rename_entry (self, fd);
    case FUSE_CREATE:
      return create_file (self, fd);
    case FUSE_OPEN:
      return open_file (self, fd);
    case FUSE_OPENDIR:
      return open_listing (self, fd);
    default:
      return -ENOSYS;
    }
}

/**
 * inf_folder_operation_perform:
 *
 * Executes a decoded request that expects a reply. Blocks on disk I/O, but never on another
 * process.
 *
 * Returns: the length of the reply, -EINPROGRESS if the request must be retried once the lock or
 *   file lease in `operation->blocker` is released, or the negative errno to reply with
 */
int
inf_folder_operation_perform (InfFolderOperation *operation)
{
  guint64 handle_id;

  if (inf_folder_request_get_handle (operation->request, &handle_id))
    return perform_on_handle (operation, handle_id);
  return perform_on_node (operation);
}
