/* The minimum cost of forwarding between two hosts, as a reference for the job network. Two
 * endpoints communicate through two processes that only read, encrypt and write.
 *
 *   near end ── TCP ── tunnel ── TCP, TLS 1.3 ── tunnel ── TCP ── far end
 *
 * `tls-tunnel PORT` is the far half, `tls-tunnel ADDRESS PORT` the near one. Like ranks, the
 * endpoints poll and yield at the lowest priority. Prints tunnel_us, the median round trip of one
 * byte, and tunnel_mib_s, the throughput with 1 MiB messages. */
#include "tests/bench/stream-measure.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define WARM_UP_ROUNDS 1000
#define SMALL_ROUNDS 5000
#define LARGE_ROUNDS 100
#define LARGE_BYTES (1024 * 1024)
/* The maximum size of a TLS record. */
#define RECORD_BYTES 16384
#define AUTOGROUP_WAIT_US 70000
#define TIMEOUT_S 120

static void
fail (const char *what)
{
  perror (what);
  ERR_print_errors_fp (stderr);
  exit (1);
}

static void
connect_pair (int ret_fds[2])
{
  const int on = 1;
  struct sockaddr_in address
      = { .sin_family = AF_INET, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  socklen_t size = sizeof address;
  int listener = socket (AF_INET, SOCK_STREAM, 0);

  if (bind (listener, (struct sockaddr *)&address, size) != 0 || listen (listener, 1) != 0
      || getsockname (listener, (struct sockaddr *)&address, &size) != 0)
    fail ("listen");
  ret_fds[0] = socket (AF_INET, SOCK_STREAM, 0);
  if (connect (ret_fds[0], (struct sockaddr *)&address, size) != 0)
    fail ("connect");
  ret_fds[1] = accept (listener, NULL, NULL);
  for (int i = 0; i < 2; i++)
    setsockopt (ret_fds[i], IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  close (listener);
}

/* Opens the connection between the tunnels. Listens if @host is NULL. */
static int
connect_wire (const char *host, const char *port)
{
  const int on = 1;
  const struct sockaddr_in address = { .sin_family = AF_INET,
                                       .sin_port = htons ((uint16_t)atoi (port)),
                                       .sin_addr.s_addr = host ? inet_addr (host) : INADDR_ANY };
  int fd = socket (AF_INET, SOCK_STREAM, 0);

  setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (host)
    {
      if (connect (fd, (const struct sockaddr *)&address, sizeof address) != 0)
        fail ("connect");
      return fd;
    }
  if (bind (fd, (const struct sockaddr *)&address, sizeof address) != 0 || listen (fd, 1) != 0)
    fail ("listen");
  puts ("listening");
  fflush (stdout);
  int accepted = accept (fd, NULL, NULL);
  close (fd);
  return accepted;
}

/* Endpoints */

static void
take_lowest_priority (void)
{
  int fd;

  setsid ();
  fd = open ("/proc/self/autogroup", O_WRONLY);
  /* The kernel allows one autogroup change per 100 ms, system-wide. */
  for (int i = 0; fd >= 0 && i < 100 && write (fd, "19", 2) < 0; i++)
    usleep (AUTOGROUP_WAIT_US);
  close (fd);
  if (nice (19) < 0 || sched_setscheduler (0, SCHED_IDLE, &(struct sched_param){ 0 }) < 0)
    fail ("nice");
}

static void
receive_all (int fd, char *data, size_t size)
{
  while (size > 0)
    {
      ssize_t n = recv (fd, data, size, MSG_DONTWAIT);
      if (n == 0)
        exit (0);
      if (n < 0)
        sched_yield ();
      else
        data += n, size -= (size_t)n;
    }
}

static void
send_all (int fd, const char *data, size_t size)
{
  while (size > 0)
    {
      ssize_t n = send (fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
      if (n < 0)
        sched_yield ();
      else
        data += n, size -= (size_t)n;
    }
}

static void
answer (int fd, char *data, size_t size, int n_rounds)
{
  for (int i = 0; i < n_rounds; i++)
    {
      receive_all (fd, data, size);
      send_all (fd, data, size);
    }
}

static double
round_trip_us (int fd, char *data, size_t size, int n_rounds)
{
  static double times_us[SMALL_ROUNDS];

  for (int i = 0; i < n_rounds; i++)
    {
      double start_us = stream_measure_now_us ();
      send_all (fd, data, size);
      receive_all (fd, data, size);
      times_us[i] = stream_measure_now_us () - start_us;
    }
  return stream_measure_median_us (times_us, n_rounds);
}

/* Tunnels */

static unsigned
client_key (SSL *ssl, const char *hint, char *identity, unsigned max_identity, unsigned char *key,
            unsigned max_key)
{
  snprintf (identity, max_identity, "tunnel");
  memset (key, 7, 32);
  return 32;
}

static unsigned
server_key (SSL *ssl, const char *identity, unsigned char *key, unsigned max_key)
{
  memset (key, 7, 32);
  return 32;
}

static SSL *
encrypt (int fd, int is_server)
{
  SSL_CTX *context = SSL_CTX_new (is_server ? TLS_server_method () : TLS_client_method ());
  SSL *ssl;

  SSL_CTX_set_min_proto_version (context, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites (context, "TLS_AES_128_GCM_SHA256");
  /* A session ticket would make the socket readable without data, and the read would block
   * forever. */
  SSL_CTX_set_num_tickets (context, 0);
  SSL_CTX_set_psk_server_callback (context, server_key);
  SSL_CTX_set_psk_client_callback (context, client_key);
  ssl = SSL_new (context);
  SSL_set_fd (ssl, fd);
  if ((is_server ? SSL_accept (ssl) : SSL_connect (ssl)) != 1)
    fail ("TLS");
  return ssl;
}

static void
tunnel (int plain_fd, int wire_fd, int is_server)
{
  static char data[RECORD_BYTES];
  SSL *ssl = encrypt (wire_fd, is_server);
  struct pollfd fds[] = { { plain_fd, POLLIN, 0 }, { wire_fd, POLLIN, 0 } };

  while (poll (fds, 2, -1) > 0)
    {
      if (fds[0].revents)
        {
          ssize_t n = read (plain_fd, data, sizeof data);
          if (n <= 0 || SSL_write (ssl, data, (int)n) != n)
            exit (0);
        }
      if (fds[1].revents)
        do
          {
            int n = SSL_read (ssl, data, sizeof data);
            if (n <= 0)
              exit (0);
            for (int done = 0; done < n;)
              {
                ssize_t written = write (plain_fd, data + done, (size_t)(n - done));
                if (written <= 0)
                  exit (0);
                done += (int)written;
              }
          }
        while (SSL_pending (ssl) > 0);
    }
}

/* Forks a child that exits with its parent. Returns true in the child. */
static int
start_process (void)
{
  pid_t pid = fork ();

  if (pid < 0)
    fail ("fork");
  if (pid == 0)
    prctl (PR_SET_PDEATHSIG, SIGKILL);
  return pid == 0;
}

int
main (int argc, char **argv)
{
  static char data[LARGE_BYTES];
  int is_far = argc == 2, plain[2];

  if (argc != 2 && argc != 3)
    {
      fputs ("usage: tls-tunnel [ADDRESS] PORT\n", stderr);
      return 2;
    }
  signal (SIGPIPE, SIG_IGN);
  alarm (TIMEOUT_S);
  connect_pair (plain);
  int wire = connect_wire (is_far ? NULL : argv[1], argv[argc - 1]);
  if (start_process ())
    tunnel (plain[1], wire, is_far);
  close (plain[1]);
  take_lowest_priority ();
  if (is_far)
    {
      answer (plain[0], data, 1, WARM_UP_ROUNDS + SMALL_ROUNDS);
      answer (plain[0], data, LARGE_BYTES, LARGE_ROUNDS);
      wait (NULL); /* let the tunnel send the last reply */
      return 0;
    }
  round_trip_us (plain[0], data, 1, WARM_UP_ROUNDS);
  printf ("tunnel_us %.2f\n", round_trip_us (plain[0], data, 1, SMALL_ROUNDS));
  printf ("tunnel_mib_s %.1f\n", 2e6 / round_trip_us (plain[0], data, LARGE_BYTES, LARGE_ROUNDS));
  return 0;
}
