test('bench-cpu-time', find_program('python3'),
  args: ['-B', files('test-cpu-time.py'), meson.project_source_root() / 'bench'], suite: 'unit')
