results_lib = static_library('inf-results',
  'inf-append-journal.c',
  'inf-array-result.c',
  'inf-export-report.c',
  'inf-export-rules.c',
  'inf-merge-journal.c',
  'inf-result-manifest.c',
  'inf-result-manifest-json.c',
  'inf-result-notice.c',
  'inf-result-path.c',
  'inf-result-file.c',
  'inf-results.c',
  'inf-results-archive.c',
  'inf-results-export.c',
  c_pch: gio_pch,
  dependencies: [grid_job_dep, json_dep, archive_dep])

results_dep = declare_dependency(
  link_with: results_lib,
  dependencies: [grid_job_dep, json_dep])
