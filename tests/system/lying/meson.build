lying_link_args = []
foreach function : ['inf_chat_wire_send', 'inf_dht_item_sign', 'inf_link_call_return',
  'inf_link_incoming_accept', 'inf_links_add_method',
  'inf_links_add_service', 'inf_links_call_async', 'inf_links_call_bulk_async',
  'inf_links_open_channel_async', 'inf_manifest_encode', 'inf_message_encode', 'inf_signed_encode',
  'inf_links_open_direct_channel_async', 'inf_queue_copier_run_async', 'inf_stored_bytes_put',
  'inf_stored_list_put', 'inf_wire_encode']
  lying_link_args += '-Wl,--wrap=' + function
endforeach
lying_node = executable('lying-node', '../../../daemon/infinityd.c',
  'lying-calls.c', 'lying-channels.c', 'lying-message.c', 'lying-objects.c', 'lying-payloads.c', 'lying-plan.c',
  link_args: lying_link_args, dependencies: daemon_dep)

lying_test = find_program('test-lying-node.py')
lying_options = {'protocol': 'tap', 'env': test_env, 'depends': [grid_programs, lying_node], 'priority': 1}

test('grid-lying-regressions', lying_test, args: [meson.project_build_root(), 'regressions'],
  suite: ['lab', 'long'], timeout: 240, kwargs: lying_options)
foreach role : ['standby', 'guest']
  test('grid-lying-' + role + '-guards', lying_test, args: [meson.project_build_root(), role + '_guards'],
    suite: ['lab', 'long'], timeout: 240, kwargs: lying_options)
endforeach
test('grid-lying-relay', lying_test, args: [meson.project_build_root(), 'relay'],
  suite: ['lab', 'long', 'sanitized'], timeout: 400, kwargs: lying_options)

# Most of the faults that the sweeps provoke are visible only to a sanitizer.
foreach role : get_option('sanitize') ? ['host', 'submitter', 'prepaid', 'suspension', 'array', 'direct', 'replica', 'supernode', 'chat', 'member',
    'standby', 'guest'] : []
  if role != 'member'
    test('grid-lying-' + role, lying_test, args: [meson.project_build_root(), role],
      suite: ['lab', 'long', 'sanitized'], timeout: 300, kwargs: lying_options)
  endif
  test('grid-lying-' + role + '-slow', lying_test, args: [meson.project_build_root(), role, '--slow'],
    suite: ['slow', 'lying'], timeout: 1800, kwargs: lying_options)
endforeach
