#include "grid/runtime/folder/inf-folder-client.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* The test source directory serves as the staged inputs. */

#define UNIQUE 2
#define HANDLE 7

typedef struct
{
  int inputs_fd;
  InfFolderClient *client;
  gboolean is_killed;
  guint n_replies;
  struct fuse_out_header reply; /* the last reply to the kernel */
  guint32 opcode;               /* the last request to the server */
} Fixture;

static void
to_kernel (const void *head, gsize head_bytes, const void *body, gsize body_bytes, gpointer data)
{
  Fixture *f = data;

  memcpy (&f->reply, head, sizeof f->reply);
  f->n_replies++;
}

static void
to_server (const void *head, gsize head_bytes, const void *body, gsize body_bytes, gpointer data)
{
  ((Fixture *)data)->opcode = ((const struct fuse_in_header *)head)->opcode;
}

static gboolean
is_killed (guint32 pid, gpointer data)
{
  return ((Fixture *)data)->is_killed;
}

static void
set_up (Fixture *f, gconstpointer data)
{
  static const InfFolderClientFuncs funcs = { to_kernel, to_server, is_killed };

  f->inputs_fd = open (g_test_get_dir (G_TEST_DIST), O_PATH);
  f->client = inf_folder_client_new (f->inputs_fd, FALSE, &funcs, f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_folder_client_free (f->client);
  close (f->inputs_fd);
}

static void
send_from_kernel (Fixture *f, guint32 opcode, const void *body, gsize body_bytes)
{
  struct fuse_in_header message[4] = { { sizeof *message + body_bytes, opcode, UNIQUE } };

  memcpy (message + 1, body, body_bytes);
  inf_folder_client_handle_request (f->client, (guint8 *)message, message->len, 0);
}

static gboolean
send_from_server (Fixture *f, guint64 unique, const void *body, gsize body_bytes)
{
  struct fuse_out_header message[8] = { { sizeof *message + body_bytes, 0, unique } };

  memcpy (message + 1, body, body_bytes);
  return inf_folder_client_handle_reply (f->client, (guint8 *)message, message->len);
}

static void
open_input (Fixture *f, const char *path)
{
  struct fuse_open_out opened[4] = { { HANDLE, INF_FOLDER_OPEN_LEASED } };

  send_from_kernel (f, FUSE_OPEN, &(struct fuse_open_in){ 0 }, sizeof (struct fuse_open_in));
  memcpy (opened + 1, path, strlen (path));
  g_assert_true (send_from_server (f, UNIQUE, opened, sizeof *opened + strlen (path)));
}

static gboolean
reads_own_copy (Fixture *f)
{
  struct fuse_read_in in = { .fh = HANDLE, .size = 1 };

  send_from_kernel (f, FUSE_READ, &in, sizeof in);
  return f->opcode != FUSE_READ;
}

static void
test_own_copy_is_read_until_recalled (Fixture *f, gconstpointer data)
{
  open_input (f, "meson.build");
  g_assert_true (reads_own_copy (f));
  g_assert_true (
      send_from_server (f, 0, &(InfFolderRecall){ 1, HANDLE }, sizeof (InfFolderRecall)));
  g_assert_cmpuint (f->opcode, ==, FUSE_NOTIFY_REPLY);
  g_assert_false (reads_own_copy (f));
}

static void
test_server_cannot_name_outside_files (Fixture *f, gconstpointer data)
{
  open_input (f, "../meson.build");
  g_assert_false (reads_own_copy (f));
  open_input (f, "/etc/passwd");
  g_assert_false (reads_own_copy (f));
}

static void
test_only_killed_processes_stop_waiting (Fixture *f, gconstpointer data)
{
  send_from_kernel (f, FUSE_UNLINK, "f", 2);
  g_assert_cmpint (inf_folder_client_expire (f->client, G_TIME_SPAN_DAY), ==, -1);
  send_from_kernel (f, FUSE_INTERRUPT, &(guint64){ UNIQUE }, sizeof (guint64));
  g_assert_cmpint (inf_folder_client_expire (f->client, G_TIME_SPAN_DAY), >, 0);
  g_assert_cmpuint (f->n_replies, ==, 0);
  f->is_killed = TRUE;
  inf_folder_client_expire (f->client, G_TIME_SPAN_DAY + INF_FOLDER_INTERRUPT_TIMEOUT_US);
  g_assert_cmpint (f->reply.error, ==, -EINTR);

  g_assert_true (send_from_server (f, UNIQUE, "", 0));
  g_assert_cmpuint (f->n_replies, ==, 1);
  g_assert_false (send_from_server (f, UNIQUE, "", 0));
}

static void
test_file_opened_too_late_is_closed (Fixture *f, gconstpointer data)
{
  struct fuse_open_out opened = { HANDLE };

  send_from_kernel (f, FUSE_OPEN, &(struct fuse_open_in){ 0 }, sizeof (struct fuse_open_in));
  send_from_kernel (f, FUSE_INTERRUPT, &(guint64){ UNIQUE }, sizeof (guint64));
  f->is_killed = TRUE;
  inf_folder_client_expire (f->client, INF_FOLDER_INTERRUPT_TIMEOUT_US);
  g_assert_true (send_from_server (f, UNIQUE, &opened, sizeof opened));
  g_assert_cmpuint (f->opcode, ==, FUSE_RELEASE);
}

static void
test_flush_is_sent_only_while_locked (Fixture *f, gconstpointer data)
{
  struct fuse_flush_in other = { HANDLE + 1 };

  send_from_kernel (f, FUSE_SETLK, &(struct fuse_lk_in){ HANDLE }, sizeof (struct fuse_lk_in));
  send_from_kernel (f, FUSE_FLUSH, &other, sizeof other);
  g_assert_cmpuint (f->opcode, ==, FUSE_FLUSH);
  send_from_kernel (f, FUSE_RELEASE, &(struct fuse_release_in){ HANDLE },
                    sizeof (struct fuse_release_in));
  send_from_kernel (f, FUSE_FLUSH, &other, sizeof other);
  g_assert_cmpuint (f->opcode, ==, FUSE_RELEASE);
}

#define ADD(name, func) g_test_add ("/folder-client/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("own-copy-is-read-until-recalled", test_own_copy_is_read_until_recalled);
  ADD ("server-cannot-name-outside-files", test_server_cannot_name_outside_files);
  ADD ("only-killed-processes-stop-waiting", test_only_killed_processes_stop_waiting);
  ADD ("file-opened-too-late-is-closed", test_file_opened_too_late_is_closed);
  ADD ("flush-is-sent-only-while-locked", test_flush_is_sent_only_while_locked);
  return g_test_run ();
}
