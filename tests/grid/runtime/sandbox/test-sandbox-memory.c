/* Tests the memory limit. Root usually has a cgroup, and an ordinary user without systemd has
 * none. */

#include "test-job.h"

#include <string.h>

typedef struct
{
  const char *name; /* see hold-memory.c */
  gboolean may_be_denied;
  guint limit_mib; /* 32 by default; the job holds half as much again */
} Kind;

static const Kind kinds[] = {
  { "shared" },
  { "shared-dontneed" },
  { "shared-unmapped" },
  { "shared-raw", TRUE },
  { "zero" },
  { "zero-raw", TRUE },
  { "thread" },
  { "unix" },
  { "unix-closed" },
  { "tcp" },
  { "tcp-reset" },
  { "udp" },
  { "pipes" },
  { "spliced", TRUE },
  { "undumpable" },
  { "semaphores", TRUE },
  { "messages", TRUE },
  { "posix-messages", TRUE },
  { "page-tables" },
  { "inodes" },
  { "epoll" },
  { "briefly-shared", .limit_mib = 200 },
  { "clone-hops", .limit_mib = 200 },
  { "thread-hops", .limit_mib = 200 },
  { "fork-hops", .limit_mib = 200 },
  { "unstoppable-hops", .limit_mib = 200 },
};

static void
on_ended (InfSandbox *sandbox, const InfCause *cause, gpointer user_data)
{
  *(char **)user_data = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
}

static void
test_limit_holds (gconstpointer data)
{
  const Kind *kind = data;
  g_autofree char *reason = NULL;
  g_autofree char *output = NULL;
  guint limit_mib = kind->limit_mib ?: 32;
  g_autofree char *held_mib = g_strdup_printf ("%u", limit_mib * 3 / 2);
  g_autoptr (TestJob) job
      = test_job_new (0, 1, &(InfSandboxLimits){ .memory_bytes = limit_mib << 20 });
  g_autofree char *built
      = g_test_build_filename (G_TEST_BUILT, "grid", "runtime", "sandbox", "hold-memory", NULL);
  g_autoptr (GFile) from = g_file_new_for_path (built);
  g_autoptr (GFile) to = g_file_new_build_filename (test_job_get_dir (job, 1), "program", NULL);
  /* The job must own the program to change its mode. */
  const char *argv[]
      = { "sh", "-c", "cp program own && exec ./own $0 $1 25", kind->name, held_mib, NULL };

  g_assert_true (g_file_copy (from, to, G_FILE_COPY_NONE, NULL, NULL, NULL, NULL));
  g_signal_connect (test_job_get_sandbox (job, 1), "ended", G_CALLBACK (on_ended), &reason);
  test_job_run (job, 1, argv, &output);
  if (kind->may_be_denied && g_str_has_prefix (output, "denied"))
    return;
  if (!reason || !g_str_has_prefix (reason, "over its memory limit: "))
    g_test_fail ();
}

/* Eight workers share 80 MiB, a sparse mapping of 1 GiB, and 600 empty sockets. They also close
 * many sockets, which the kernel frees with a delay. */
static void
test_python_is_not_overcounted (void)
{
  static const char script[] = "import mmap, multiprocessing, shutil, socket, time\n"
                               "data = b'x' * (80 << 20)\n"
                               "shared = mmap.mmap(-1, 1 << 30)\n"
                               "pairs = [socket.socketpair() for _ in range(300)]\n"
                               "def work(i):\n"
                               "    shared[i] = data[i]\n"
                               "    for _ in range(1000):\n"
                               "        socket.if_nameindex()\n"
                               "        time.sleep(0.001)\n"
                               "with multiprocessing.get_context('fork').Pool(8) as pool:\n"
                               "    pool.map(work, range(8))\n"
                               "shutil.copy('/etc/hosts', '/tmp')\n"
                               "print(shared[:8], open('/dev/zero', 'rb').read(1))\n";
  g_autoptr (TestJob) job = test_job_new (0, 1, &(InfSandboxLimits){ .memory_bytes = 200 << 20 });
  g_autofree char *output = NULL;

  test_job_run (job, 1, (const char *[]){ "/usr/bin/python3", "-c", script, NULL }, &output);
  g_assert_cmpstr (output, ==, "b'xxxxxxxx' b'\\x00'\n");
}

/* Short processes keep sharing 80 MiB with their parents, so only a pause allows an exact scan. A
 * process that the job has stopped stays stopped, and one that catches SIGCONT doesn't get it. */
static void
test_short_forks_are_not_overcounted (void)
{
  static const char script[] = "import os, signal, subprocess, time\n"
                               "sleeper = subprocess.Popen(['sleep', '100'])\n"
                               "sleeper.send_signal(signal.SIGSTOP)\n"
                               "data = b'x' * (80 << 20)\n"
                               "end = time.monotonic() + 5\n"
                               "is_first = all([os.fork(), os.fork()])\n"
                               "while time.monotonic() < end:\n"
                               "    os.waitpid(os.fork() or os._exit(0), 0)\n"
                               "if is_first:\n"
                               "    os.waitpid(sleeper.pid, os.WUNTRACED)\n"
                               "    print('done')\n";
  g_autoptr (TestJob) job = test_job_new (0, 1, &(InfSandboxLimits){ .memory_bytes = 200 << 20 });
  g_autofree char *output = NULL;
  const char *argv[]
      = { "sh", "-c", "trap 'echo paused' CONT; /usr/bin/python3 -c \"$0\"; :", script, NULL };

  test_job_run (job, 1, argv, &output);
  g_assert_cmpstr (output, ==, "done\n");
}

static void
test_shell_loops_are_not_paused (void)
{
  static const char script[]
      = "import os, subprocess\n"
        "loop = ['timeout', '4', 'sh', '-c', 'while :; do /bin/true; done']\n"
        "idle = subprocess.Popen(['sleep', '100'])\n"
        "for process in [subprocess.Popen(loop) for _ in range(4)]:\n"
        "    process.wait()\n"
        "print(os.waitpid(idle.pid, os.WCONTINUED | os.WNOHANG))\n";
  g_autoptr (TestJob) job = test_job_new (0, 1, &(InfSandboxLimits){ .memory_bytes = 100 << 20 });
  g_autofree char *output = NULL;

  test_job_run (job, 1, (const char *[]){ "/usr/bin/python3", "-c", script, NULL }, &output);
  g_assert_cmpstr (output, ==, "(0, 0)\n");
}

static void
assert_prints (const char *script, const char *expected)
{
  g_autoptr (TestJob) job = test_job_new (0, 1, &(InfSandboxLimits){ .memory_bytes = 300 << 20 });
  g_autofree char *output = NULL;

  test_job_run (job, 1, (const char *[]){ "/usr/bin/python3", "-c", script, NULL }, &output);
  g_assert_cmpstr (output, ==, expected);
}

static void
test_limit_is_total_memory (void)
{
  assert_prints ("import ctypes, os, struct, subprocess\n"
                 "libc, page = ctypes.CDLL(None), os.sysconf('SC_PAGESIZE')\n"
                 "info = ctypes.create_string_buffer(256)\n"
                 "libc.sysinfo(info)\n"
                 "fields = struct.unpack_from('l9LHHLLI', info)\n"
                 "print(fields[4] * fields[-1] >> 20, fields[8])\n"
                 "print(os.sysconf('SC_PHYS_PAGES') * page >> 20)\n"
                 "print(libc.get_phys_pages() * page >> 20)\n"
                 "print(subprocess.getoutput('free -m').split()[7])\n"
                 "print(os.access('/proc/meminfo', os.W_OK))\n",
                 "300 0\n300\n300\n300\nFalse\n");
}

static void
test_available_memory_follows_use (void)
{
  assert_prints (
      "import os, time\n"
      "def await_available(is_expected):\n"
      "    while True:\n"
      "        kib = int(open('/proc/meminfo').read().split('Available:')[1].split()[0])\n"
      "        size = os.sysconf('SC_AVPHYS_PAGES') * os.sysconf('SC_PAGESIZE')\n"
      "        assert kib <= 300 << 10 and size <= 300 << 20\n"
      "        if is_expected(kib >> 10) and is_expected(size >> 20):\n"
      "            return\n"
      "        time.sleep(0.01)\n"
      "data = b'x' * (150 << 20)\n"
      "await_available(lambda mib: mib < 150)\n"
      "del data\n"
      "await_available(lambda mib: mib > 150)\n"
      "print('done')\n",
      "done\n");
}

/* MPI libraries read this line. */
static void
test_huge_page_size_is_kept (void)
{
  g_autofree char *own = NULL;

  g_assert_true (g_file_get_contents ("/proc/meminfo", &own, NULL, NULL));
  const char *line = strstr (own, "Hugepagesize:") ?: "\n";
  g_autofree char *expected = g_strndup (line, strcspn (line, "\n") + 1);
  assert_prints ("print(''.join(line for line in open('/proc/meminfo')\n"
                 "              if line.startswith('Hugepagesize:')).strip())\n",
                 expected);
}

static void
test_java_heap_fits (void)
{
  if (!g_file_test ("/usr/bin/java", G_FILE_TEST_IS_EXECUTABLE))
    {
      g_test_skip ("Java is not installed");
      return;
    }
  assert_prints ("import re, subprocess\n"
                 "flags = subprocess.getoutput('/usr/bin/java -XX:+PrintFlagsFinal -version')\n"
                 "print(int(re.search(r' MaxHeapSize +:?= (\\d+)', flags)[1]) < 300 << 20)\n",
                 "True\n");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (kinds); i++)
    {
      g_autofree char *path = g_strconcat ("/memory/limit-holds/", kinds[i].name, NULL);
      g_test_add_data_func (path, &kinds[i], test_limit_holds);
    }
  g_test_add_func ("/memory/python-is-not-overcounted", test_python_is_not_overcounted);
  g_test_add_func ("/memory/visible/limit-is-total-memory", test_limit_is_total_memory);
  g_test_add_func ("/memory/visible/available-memory-follows-use",
                   test_available_memory_follows_use);
  g_test_add_func ("/memory/visible/huge-page-size-is-kept", test_huge_page_size_is_kept);
  g_test_add_func ("/memory/visible/java-heap-fits", test_java_heap_fits);
  g_test_add_func ("/memory/busy/short-forks-are-not-overcounted",
                   test_short_forks_are_not_overcounted);
  g_test_add_func ("/memory/busy/shell-loops-are-not-paused", test_shell_loops_are_not_paused);
  return g_test_run ();
}
