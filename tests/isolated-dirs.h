#pragma once

#include <glib.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

/* With G_TEST_OPTION_ISOLATE_DIRS, GLib leaks the directory names of each test on purpose. This
 * setup function hides them from LeakSanitizer. A suppression would need a full stack trace of
 * every allocation, which makes a test many times slower. */
static inline void
isolated_dirs_set_up (gpointer fixture, gconstpointer data)
{
#ifdef __SANITIZE_ADDRESS__
  gconstpointer names[] = {
    g_get_home_dir (),           g_get_user_cache_dir (),   g_get_user_config_dir (),
    g_get_user_data_dir (),      g_get_user_state_dir (),   g_get_user_runtime_dir (),
    g_get_system_config_dirs (), g_get_system_data_dirs (),
  };

  for (gsize i = 0; i < G_N_ELEMENTS (names); i++)
    __lsan_ignore_object (names[i]);
#endif
}

/* Like g_test_add_func(), for a program that isolates directories. */
static inline void
isolated_dirs_add_test (const char *path, GTestFunc func)
{
  g_test_add_vtable (path, 0, NULL, isolated_dirs_set_up, (GTestFixtureFunc)func, NULL);
}
