schema_dir = prefix / get_option('datadir') / 'glib-2.0' / 'schemas'
icon_dir = prefix / get_option('datadir') / 'icons' / 'hicolor'
po_dir = meson.project_source_root() / 'assets/po'

app_ids = ['org.infinitygrid.Host', 'org.infinitygrid.Client']
desktop_validate = find_program('desktop-file-validate', required: false)
appstream = find_program('appstreamcli', required: false)
# appstreamcli 1.0 and later requires a homepage, which only the publisher of the apps can provide.
metainfo_options = []
if appstream.found() and appstream.version().version_compare('>=1.0')
  metainfo_options += '--override=url-homepage-missing=info'
endif
metainfo_program = find_program('metainfo.py')
app_schema_files = []
# Maps each app's name to its desktop file.
desktop_files = {}

foreach id : app_ids
  name = id.split('.')[-1].to_lower()
  desktop = i18n.merge_file(type: 'desktop', po_dir: po_dir,
    input: id + '.desktop.in', output: id + '.desktop',
    install: true, install_dir: prefix / get_option('datadir') / 'applications')
  desktop_files += {name: desktop}
  addressed = custom_target(id + '.metainfo', input: id + '.metainfo.xml.in',
    output: id + '.addressed.metainfo.xml.in',
    command: [metainfo_program, '@INPUT@', '@OUTPUT@', get_option('web')])
  published = custom_target(id + '.published', input: id + '.metainfo.xml.in',
    output: id + '.published.metainfo.xml', build_by_default: true,
    command: [metainfo_program, '@INPUT@', '@OUTPUT@', 'https://example.org'])
  metainfo = i18n.merge_file(type: 'xml', po_dir: po_dir,
    input: addressed, output: id + '.metainfo.xml',
    install: true, install_dir: prefix / get_option('datadir') / 'metainfo')
  configure_file(input: id + '.service.in', output: id + '.service',
    configuration: unit_config,
    install: true, install_dir: prefix / get_option('datadir') / 'dbus-1' / 'services')
  app_schema_files += files(id + '.gschema.xml')
  install_data(id + '.gschema.xml', install_dir: schema_dir)
  install_data('../icons' / id + '.svg', install_dir: icon_dir / 'scalable' / 'apps')
  install_data('../icons' / id + '-symbolic.svg', install_dir: icon_dir / 'symbolic' / 'apps')

  if desktop_validate.found()
    test(name + '-desktop-file', desktop_validate, args: [desktop], suite: 'unit')
  endif
  if appstream.found()
    foreach variant, file : {'': metainfo, '-published': published}
      test(name + '-metainfo' + variant, appstream, suite: 'unit',
        args: ['validate', '--no-net', '--explain', metainfo_options, file])
    endforeach
  endif
endforeach

# Compiled schemas for running the apps from the build tree.
app_schemas = gnome.compile_schemas(build_by_default: true, depend_files: app_schema_files)

install_data('org.infinitygrid.Client.xml',
  install_dir: prefix / get_option('datadir') / 'mime' / 'packages')
# A headless machine may have the GTK headers without these tools or their caches.
gnome.post_install(glib_compile_schemas: true,
  gtk_update_icon_cache: find_program('gtk4-update-icon-cache', 'gtk-update-icon-cache', required: false).found(),
  update_desktop_database: find_program('update-desktop-database', required: false).found(),
  update_mime_database: find_program('update-mime-database', required: false).found())

compile_schemas = find_program('glib-compile-schemas', required: false)
if compile_schemas.found()
  test('app-schemas', compile_schemas,
    args: ['--strict', '--dry-run', meson.current_source_dir()], suite: 'unit')
endif
