#include "tests/system/fixture/grid-checks.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* Hostile input for a node: garbage on its socket, and a second daemon on the same state
 * directory. Neither may crash the node. */

#define GARBAGE_BYTES 65536

static Grid *grid;

static void
send_garbage (const char *bytes, gsize size)
{
  g_autofree char *home = inf_lab_dup_infinity_home (grid->lab, "oak");
  g_autofree char *path = g_build_filename (home, "bus", NULL);
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

  g_strlcpy (address.sun_path, path, sizeof address.sun_path);
  g_assert_cmpint (connect (fd, (struct sockaddr *)&address, sizeof address), ==, 0);
  /* The node may close the connection at any point. */
  while (size > 0)
    {
      gssize n = send (fd, bytes, size, MSG_NOSIGNAL);
      if (n <= 0)
        break;
      bytes += n;
      size -= (gsize)n;
    }
  close (fd);
}

static void
test_garbage_on_the_socket (void)
{
  GPid pid = grid_node_pid (grid, "oak");
  g_autoptr (GRand) random = g_rand_new_with_seed (1);
  g_autofree char *bytes = g_malloc (GARBAGE_BYTES);
  static const char handshake[] = "\0AUTH EXTERNAL 30\r\nNEGOTIATE_UNIX_FD\r\nBEGIN\r\n";

  for (guint round = 0; round < 20; round++)
    {
      for (guint i = 0; i < GARBAGE_BYTES; i++)
        bytes[i] = (char)g_rand_int (random);
      if (round % 4 == 1)
        bytes[0] = '\0';
      else if (round % 4 == 2)
        memcpy (bytes, handshake, sizeof handshake - 1);
      else if (round % 4 == 3)
        memcpy (bytes, "l\1\0\1\377\377\377\377", 8);
      send_garbage (bytes, round == 0 ? 0 : GARBAGE_BYTES);
    }
  grid_must (grid, "oak", "status", NULL);
  g_assert_cmpint (grid_node_pid (grid, "oak"), ==, pid);
}

static void
test_a_second_node (void)
{
  g_autofree char *program = grid_built ("daemon/infinityd");
  const char *argv[] = { program, NULL };
  GPid pid = grid_node_pid (grid, "oak");
  g_autofree char *err = NULL;
  g_autoptr (GError) error = NULL;
  int status = 0;

  inf_lab_run (grid->lab, "oak", argv, GRID_TIMEOUT_MS, NULL, &err, &status, &error);
  g_assert_no_error (error);
  g_assert_true (WIFEXITED (status));
  g_assert_cmpint (WEXITSTATUS (status), ==, 3);
  g_test_message ("%s", err);
  g_assert_nonnull (strstr (err, "already"));
  g_assert_cmpint (grid_node_pid (grid, "oak"), ==, pid);
}

static void
add_tests (void)
{
  grid = grid_start (1);
  grid_must (grid, "oak", "host", "set", "--slots", "2", NULL);
  g_test_add_func ("/hostile/garbage-on-the-socket", test_garbage_on_the_socket);
  g_test_add_func ("/hostile/a-second-node", test_a_second_node);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
