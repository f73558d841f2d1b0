foreach name : ['inf-bounded-glob', 'inf-hash-cache', 'inf-learned-software', 'inf-replay',
                'inf-script-scan', 'inf-script-survey']
  test(name,
    executable('test-' + name, 'test-' + name + '.c', dependencies: grid_detect_dep),
    suite: 'unit', protocol: 'tap', env: software_test_env, timeout: 90, depends: infinity_sandbox)
endforeach

subdir('script')

finder_test = executable('test-inf-software-finder', 'test-inf-software-finder.c',
  dependencies: grid_detect_dep)
root_case = '/software-finder/administrators-link'
test('inf-software-finder', finder_test, args: ['-s', root_case], suite: ['unit', 'long'],
  protocol: 'tap', env: software_test_env, depends: infinity_sandbox, timeout: 300, priority: 1)
test('inf-software-finder-root', finder_test, args: ['-p', root_case], suite: ['unit', 'root'],
  protocol: 'tap', env: software_test_env, depends: infinity_sandbox, timeout: 300)
