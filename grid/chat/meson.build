grid_chat_lib = static_library('inf-grid-chat',
  'inf-chat-author.c',
  'inf-chat-direct.c',
  'inf-chat-event.c',
  'inf-chat-frame.c',
  'inf-chat-message.c',
  'inf-chat-rate-limit.c',
  'inf-chat-pair.c',
  'inf-chat-listing.c',
  'inf-chat-rank.c',
  'inf-chat-room.c',
  'inf-chat-server.c',
  'inf-chat-store.c',
  'inf-chat-session.c',
  'inf-chat-wire.c',
  'inf-chat.c',
  c_pch: '../..' / gio_pch,
  dependencies: [job_context_dep, grid_mpi_dep, rpc_dep, db_dep, sodium_dep])

grid_chat_dep = declare_dependency(
  link_with: grid_chat_lib,
  dependencies: [job_context_dep, grid_mpi_dep, rpc_dep, db_dep])
