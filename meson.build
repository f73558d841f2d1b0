project('infinity', 'c',
  version: '0.13.0',
  license: 'MIT',
  meson_version: '>= 1.0.0',
  default_options: ['warning_level=2', 'buildtype=debugoptimized', 'b_pie=true'])

cc = meson.get_compiler('c')
# Clang builds only the fuzzers.
minimum_compilers = {'gcc': '16', 'clang': '22'}
if not cc.version().version_compare('>= ' + minimum_compilers.get(cc.get_id(), '0'))
  error('GCC 16 or newer is required, but the compiler is @0@ @1@; select another with CC'.format(
    cc.get_id(), cc.version()))
endif
# The option c_std has this value only from Meson 1.4 on.
add_project_arguments('-std=gnu23', language: 'c')

prefix = get_option('prefix')
bin_dir = prefix / get_option('bindir')
libexec_dir = prefix / get_option('libexecdir') / 'infinity'
data_dir = prefix / get_option('datadir') / 'infinity'

glib_dep = dependency('glib-2.0', version: '>= 2.74')
gio_dep = dependency('gio-unix-2.0', version: '>= 2.74')
archive_dep = dependency('libarchive')
zstd_dep = dependency('libzstd')
json_dep = dependency('json-glib-1.0')
ssh_dep = dependency('libssh', version: '>= 0.10')
sodium_dep = dependency('libsodium')
crypto_dep = dependency('libcrypto')
ssl_dep = dependency('openssl')
sqlite_dep = dependency('sqlite3')
gmp_dep = dependency('gmp')
curl_dep = dependency('libcurl', version: '>= 7.85')
microhttpd_dep = dependency('libmicrohttpd', version: '>= 0.9.75')
seccomp_dep = dependency('libseccomp')
mnl_dep = dependency('libmnl')
edit_dep = dependency('libedit')
systemd_dep = dependency('libsystemd')
wayland_dep = dependency('wayland-client')
wayland_protocols_dep = dependency('wayland-protocols', version: '>= 1.27')
xcb_deps = [dependency('xcb'), dependency('xcb-screensaver')]
mpi_dep = dependency('ompi-c', version: '>= 4.1')
pmix_dep = dependency('pmix', version: '>= 4.2', include_type: 'system')
gtk_dep = dependency('gtk4', version: '>= 4.8', required: get_option('apps'))
adwaita_dep = dependency('libadwaita-1', version: '>= 1.2', required: get_option('apps'))
secret_dep = dependency('libsecret-1', required: get_option('apps'))
has_apps = gtk_dep.found() and adwaita_dep.found() and secret_dep.found()
threads_dep = dependency('threads')
math_dep = cc.find_library('m')
gcrypt_dep = dependency('libgcrypt', version: '>= 1.10')
static_gcrypt_deps = [cc.find_library('gcrypt', static: true, required: false),
  cc.find_library('gpg-error', static: true, required: false)]
has_cipher = host_machine.cpu_family() == 'x86_64' and static_gcrypt_deps[0].found() and static_gcrypt_deps[1].found()
if not has_cipher
  warning('encrypted direct sockets need x86-64 and a static libgcrypt; MPI between hosts will be slower')
endif

add_project_arguments(
  '-D_GNU_SOURCE',
  '-DGLIB_VERSION_MIN_REQUIRED=GLIB_VERSION_2_74',
  '-DGLIB_VERSION_MAX_ALLOWED=GLIB_VERSION_2_74',
  cc.get_supported_arguments(
    '-Wmissing-prototypes', '-Wshadow', '-Wstrict-prototypes', '-Wformat=2', '-Wundef',
    '-Wpointer-arith', '-Wwrite-strings', '-Wimplicit-fallthrough', '-Wvla',
    '-Wno-unused-parameter', '-Wno-missing-field-initializers', '-fno-strict-aliasing'),
  language: 'c')

add_project_arguments(
  cc.get_supported_arguments('-fstack-protector-strong', '-fstack-clash-protection'),
  language: 'c')
# Without this, an initializer sets only one member of a union, and padding keeps old stack contents.
add_project_arguments(cc.get_supported_arguments('-fzero-init-padding-bits=all'), language: 'c')
add_project_link_arguments('-Wl,-z,relro,-z,now', language: 'c')

# _FORTIFY_SOURCE needs optimization and hides errors from AddressSanitizer. A level set by a
# packager is not overridden.
is_fortified = get_option('optimization') not in ['plain', '0'] and not get_option('sanitize')
if is_fortified and not ' '.join(get_option('c_args')).contains('_FORTIFY_SOURCE')
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=3', language: 'c')
endif

if get_option('sanitize')
  add_project_arguments('-fsanitize=address,undefined', '-fno-omit-frame-pointer',
    '-fno-sanitize-recover=undefined', language: 'c')
  add_project_link_arguments('-fsanitize=address,undefined', language: 'c')
endif

config = configuration_data()
config.set_quoted('INF_VERSION', meson.project_version())
config.set_quoted('INF_LIBEXEC_DIR', libexec_dir)
config.set_quoted('INF_DATA_DIR', data_dir)
config.set_quoted('INF_LOCALE_DIR', prefix / get_option('localedir'))
config.set_quoted('GETTEXT_PACKAGE', meson.project_name())
configure_file(output: 'config.h', configuration: config)

root_inc = include_directories('.')
# Meson precompiles a header once for each target, so only libraries with many sources gain from it.
# Use relative paths: with an absolute one, ccache could reuse nothing in another copy of the tree.
gio_pch = 'common/pch/inf-gio-pch.h'
gtk_pch = 'widgets/pch/inf-gtk-pch.h'
# Without this, ccache would not notice a change in a header that was precompiled.
add_project_arguments(cc.get_supported_arguments('-fpch-deps'), language: 'c')
gnome = import('gnome')
i18n = import('i18n')

# Each folder builds a static library and may depend only on the folders listed before it.
subdir('common')
subdir('assets')
subdir('libinfinity')
subdir('discovery')
subdir('results')
subdir('grid')
subdir('tasks')
subdir('daemon')
subdir('cli')
if has_apps
  subdir('widgets')
  subdir('host-app')
  subdir('client-app')
  subdir('assets/apps')
  subdir('assets/po')
endif
if get_option('tests')
  subdir('tests/lab')
  subdir('tests/bench')

  # The programs of a lab's nodes. The portable archive is packed from them too.
  grid_programs = [infinity_exe, infinityd, infinity_sandbox, infinity_step, infinity_tee, infinity_folder,
    infinity_gpu_test, infinity_chat_rank, lab_programs, task_programs, task_forms]
  # The programs that `./dev demo` and `./dev install` build.
  demo_programs = [grid_programs, reference_sum_product]
  alias_target('demo', demo_programs)
  if has_apps
    alias_target('demo-apps', demo_programs, infinity_client, infinity_host, app_schemas)
  endif

  subdir('tests')
endif
