results_lib = static_library('inf-results',
  'inf-append-journal.c',
  'inf-array-result.c',
  'inf-export-report.c',
  'inf-export-rules.c',
  'inf-merge-journal.c',
  'inf-output-filter.c',
  'inf-output-rule.c',
  'inf-provenance.c',
  'inf-result-file.c',
  'inf-result-manifest-json.c',
  'inf-result-manifest.c',
  'inf-result-notice.c',
  'inf-result-path.c',
  'inf-results-archive.c',
  'inf-results-deletion.c',
  'inf-results-export.c',
  'inf-results.c',
  c_pch: '..' / gio_pch,
  dependencies: [identity_dep, db_dep, spec_dep, json_dep, archive_dep])

results_dep = declare_dependency(
  link_with: results_lib,
  dependencies: [identity_dep, db_dep, spec_dep, json_dep])
