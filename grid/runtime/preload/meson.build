write_mark_source = files('inf-first-access.c', 'inf-lookups.c', 'inf-mapping-lock.c', 'inf-write-mark.c')

opens_sources = write_mark_source + files(
  'inf-byte-code.c',
  'inf-directory-move.c',
  'inf-fortran.c',
  'inf-intercept.c',
  'inf-job-control.c',
  'inf-listing.c',
  'inf-lookup-calls.c',
  'inf-mapping-calls.c',
  'inf-memory-calls.c',
  'inf-resolver-calls.c',
  'inf-seeks.c',
  'inf-yield.c',
  'infinity-opens.c')
opens_versions = meson.current_source_dir() / 'infinity-opens.map'
