# The tasks depend only on MPI and GMP, so that they run on hosts without the rest of Infinity.
# taskfetch also needs libcurl, and libcurl's own dependency OpenSSL.
tasks_pure_lib = static_library('inf-tasks-pure',
  '../common/inf-plain-text.c',
  'integers/inf-block-reader.c',
  'integers/inf-decimal.c',
  'integers/inf-integer-options.c',
  'integers/inf-integer-parser.c',
  'inf-input-file.c',
  'inf-json-text.c',
  'inf-option-error.c',
  'inf-option-number.c',
  'inf-output-file.c',
  'integers/inf-product.c',
  'integers/inf-random-integers.c',
  'integers/inf-short-decimal.c',
  'integers/inf-sum.c',
  'inf-builtin-error.c',
  'inf-builtin-memory.c',
  'inf-builtin-phase.c',
  include_directories: root_inc, dependencies: gmp_dep)
tasks_pure_dep = declare_dependency(link_with: tasks_pure_lib,
  include_directories: root_inc, dependencies: gmp_dep)

tasks_fetch_lib = static_library('inf-tasks-fetch',
  'fetch/inf-body-spool.c',
  'fetch/inf-body-store.c',
  'fetch/inf-fetch-line.c',
  'fetch/inf-fetch-list.c',
  'fetch/inf-fetch-options.c',
  'fetch/inf-fetch-request.c',
  'fetch/inf-fetch-totals.c',
  'fetch/inf-fetch-url.c',
  'fetch/inf-fetcher.c',
  'fetch/inf-file-names.c',
  'fetch/inf-robots.c',
  'fetch/inf-robots-cache.c',
  'fetch/inf-text-table.c',
  dependencies: [tasks_pure_dep, curl_dep, crypto_dep])
tasks_fetch_dep = declare_dependency(link_with: tasks_fetch_lib,
  dependencies: [tasks_pure_dep, curl_dep, crypto_dep])

tasks_lib = static_library('inf-tasks',
  'fetch/inf-body-printer.c',
  'fetch/inf-fetch-dispatcher.c',
  'fetch/inf-fetch-output.c',
  'integers/inf-integer-source.c',
  'integers/inf-integer-builtin.c',
  'integers/inf-mpi-integer.c',
  'inf-mpi-wait.c',
  'inf-builtin-context.c',
  dependencies: [tasks_fetch_dep, mpi_dep])

# Each task is a program and a translated catalog entry, which gettext reads as a desktop file.
# i18n.merge_file() would not rebuild an entry when a translation changes.
msgfmt = find_program('msgfmt')
translations = files('../assets/po/LINGUAS')
foreach language : import('fs').read('../assets/po/LINGUAS').split()
  translations += files('../assets/po' / language + '.po')
endforeach
task_programs = []
task_forms = []
foreach name : ['taskadd', 'taskmult', 'taskfetch']
  task_programs += executable(name, name + '.c', link_with: tasks_lib,
    dependencies: [name == 'taskfetch' ? tasks_fetch_dep : tasks_pure_dep, mpi_dep],
    install: true, install_dir: bin_dir)
  task_forms += custom_target(input: name + '.task.desktop.in', output: name + '.task',
    command: [msgfmt, '--desktop', '--template=@INPUT@', '-d', meson.project_source_root() / 'assets/po',
      '-o', '@OUTPUT@'],
    depend_files: translations, install: true, install_dir: data_dir / 'tasks')
endforeach

install_man('taskadd.1', 'taskmult.1', 'taskfetch.1')
