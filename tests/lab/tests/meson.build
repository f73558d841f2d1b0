lab_net = executable('lab-net', 'lab-net.c')
lab_fixture = static_library('lab-fixture', 'lab-fixture.c', dependencies: lab_dep)
lab_fixture_dep = declare_dependency(link_with: lab_fixture, dependencies: lab_dep)

foreach name : ['inf-lab-command', 'inf-lab-hosts', 'inf-lab-lifetime', 'inf-lab-wires']
  program = executable('test-' + name, 'test-' + name + '.c', 
    dependencies: [lab_fixture_dep, json_dep])
  few = name == 'inf-lab-hosts' ? 'namespaces' : []
  test(name, program, suite: ['lab', 'root', few], protocol: 'tap', env: test_env, timeout: 120,
    depends: [lab_programs, infinity_exe, lab_net])
endforeach

foreach name : ['inf-lab-names', 'inf-lab-rules']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: lab_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('lab-routers', find_program('test-routers.py'), args: meson.project_build_root(),
  suite: ['lab', 'long'], protocol: 'tap', env: test_env, timeout: 120, depends: [lab_programs, infinity_exe])
