test('docs-links', find_program('test-links.py'), suite: 'unit')
test('docs-layers', find_program('test-layers.py'), suite: 'unit')
test('docs-dev', find_program('test-dev.py'), suite: 'unit', timeout: 90)
test('docs-folders', find_program('test-folders.py'), args: meson.project_build_root(), suite: 'unit')

test('docs-commands', find_program('test-commands.py'), args: meson.project_build_root(),
  suite: 'lab', protocol: 'tap', env: test_env, timeout: 180, depends: grid_programs, priority: 1)

test('docs-generated', executable('generate-docs', 'generate-docs.c', dependencies: cli_dep),
  args: ['--check', meson.project_source_root()], suite: 'unit')
