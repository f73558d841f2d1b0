#include "daemon/node/inf-machine.h"
#include "tests/isolated-dirs.h"

static void
test_a_machine_has_cores_memory_and_names (void)
{
  InfMachine machine;

  inf_machine_init (&machine);
  g_assert_cmpuint (machine.cores, >, 0);
  g_assert_cmpuint (machine.memory_bytes, >, 1 << 20);
  g_assert_cmpstr (machine.arch, !=, "");
  g_assert_cmpstr (machine.os, !=, "");
  g_unsetenv ("INFINITY_PROCESSOR");
  InfProcessor processor = inf_machine_measure_processor (&machine);
  g_test_message ("speed %u, level %u", processor.speed, processor.level);
  g_assert_cmpuint (processor.physical_cores, >, 0);
  g_assert_cmpuint (processor.physical_cores, <=, machine.cores);
  g_assert_cmpint (processor.level > 0, ==, g_str_equal (machine.arch, "x86_64"));
  inf_machine_clear (&machine);
  g_assert_null (machine.arch);
}

static void
test_only_installed_programs_are_offered (void)
{
  g_auto (GStrv) found = inf_machine_list_offers (" sh ,no-such-program,,/bin/sh,../bin/sh, cat");
  const char *const expected[] = { "sh", "cat", NULL };
  g_auto (GStrv) none = inf_machine_list_offers ("");

  g_assert_cmpstrv (found, expected);
  g_assert_cmpuint (g_strv_length (none), ==, 0);
}

static void
check_limit (const char *name, const char *text, guint cores, guint64 memory_bytes)
{
  g_autofree char *path = g_build_filename (g_get_user_cache_dir (), name, NULL);
  g_autofree char *dir = g_path_get_dirname (path);
  InfMachine machine = { .cores = 8, .memory_bytes = 4000 };

  g_assert_no_errno (g_mkdir_with_parents (dir, 0700));
  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  inf_machine_confine (&machine, g_get_user_cache_dir ());
  g_assert_cmpuint (machine.cores, ==, cores);
  g_assert_cmpuint (machine.memory_bytes, ==, memory_bytes);
}

static void
test_a_container_has_its_limits (void)
{
  check_limit ("cpu/cpu.cfs_period_us", "100000\n", 8, 4000);
  check_limit ("cpu/cpu.cfs_quota_us", "300000\n", 3, 4000);
  check_limit ("cpu/cpu.cfs_quota_us", "-1\n", 8, 4000);
  check_limit ("memory/memory.limit_in_bytes", "2000\n", 8, 2000);
  check_limit ("memory/memory.limit_in_bytes", "9223372036854771712\n", 8, 4000);
  check_limit ("cpu.max", "250000 100000\n", 2, 4000);
  check_limit ("cpu.max", "50000 100000\n", 1, 4000);
  check_limit ("cpu.max", "max 100000\n", 8, 4000);
  check_limit ("memory.max", "1000\n", 8, 1000);
  check_limit ("memory.max", "max\n", 8, 4000);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/machine/a-container-has-its-limits", test_a_container_has_its_limits);
  isolated_dirs_add_test ("/machine/has-cores-memory-and-names",
                          test_a_machine_has_cores_memory_and_names);
  isolated_dirs_add_test ("/machine/only-installed-programs-are-offered",
                          test_only_installed_programs_are_offered);
  return g_test_run ();
}
