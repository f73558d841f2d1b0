chat_fixture = static_library('chat-fixture', 'chat-fixture.c', dependencies: grid_chat_dep)

foreach name : ['inf-chat-author', 'inf-chat-message', 'inf-chat-room', 'inf-chat-wire']
  test(name,
    executable('test-' + name, 'test-' + name + '.c',
      link_with: chat_fixture, dependencies: grid_chat_dep),
    suite: 'unit', protocol: 'tap', env: test_env)
endforeach

test('inf-rank-limits',
  executable('test-inf-rank-limits', 'test-inf-rank-limits.c',
    '../../../grid/chat/rank/inf-rank-limits.c', dependencies: [common_dep, seccomp_dep]),
  suite: 'unit', protocol: 'tap', env: test_env)
