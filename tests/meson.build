fs = import('fs')

# The environment of every test. Criticals and sanitizer reports are fatal.
test_env = environment({
  'G_DEBUG': 'fatal-criticals',
  'G_TEST_SRCDIR': meson.current_source_dir(),
  'G_TEST_BUILDDIR': meson.current_build_dir(),
  'INFINITY_TEST_ROOT': meson.project_build_root(),
  'INFINITY_NORMAL_PRIORITY': '1',
  'INFINITY_NO_STANDBY': '1',
  'INFINITY_LOAD': '/dev/null',
  'INFINITY_PROCESSOR': '500,1024,3',
  'G_SLICE': 'always-malloc', # GLib's own allocator would hide errors from AddressSanitizer
  # With the default of 256 MiB for freed blocks, page faults and fork() slow the tests down.
  'ASAN_OPTIONS': 'detect_leaks=1:abort_on_error=1:quarantine_size_mb=32',
  'UBSAN_OPTIONS': 'print_stacktrace=1:abort_on_error=1',
  'PYTHONUNBUFFERED': '', # jobs would inherit it, and mix the words of several ranks
  'PYTHONDONTWRITEBYTECODE': '',
})
# Jobs that named the developer's own python3, such as pyenv's, would stop at a question.
test_env.prepend('PATH', '/usr/bin')

# Tests start in the order of their priority: 2 if they take half a minute, 1 for ten seconds.
subdir('pch')
subdir('common')
subdir('libinfinity/views')
subdir('libinfinity/spec')
subdir('discovery')
subdir('grid')
subdir('results')
subdir('tasks')
subdir('lab/tests')
subdir('daemon')
subdir('cli')
subdir('sim')
if has_apps
  subdir('widgets')
  subdir('host-app')
  subdir('client-app')
endif
subdir('system')
subdir('docs')
subdir('install')
subdir('vm')
subdir('fuzz')
subdir('upgrade')
