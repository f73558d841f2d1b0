grid_chat_lib = static_library('inf-grid-chat',
  'inf-chat-answer.c',
  'inf-chat-charter.c',
  'inf-chat-direct.c',
  'inf-chat-frame.c',
  'inf-chat-guest-pairs.c',
  'inf-chat-message.c',
  'inf-chat-pace.c',
  'inf-chat-pair-message.c',
  'inf-chat-pair.c',
  'inf-chat-people.c',
  'inf-chat-place.c',
  'inf-chat-rank.c',
  'inf-chat-room.c',
  'inf-chat-server.c',
  'inf-chat-store.c',
  'inf-chat-visit.c',
  'inf-chat-wire.c',
  'inf-chat.c',
  dependencies: [job_context_dep, grid_mpi_dep, table_dep, db_dep, sodium_dep])

grid_chat_dep = declare_dependency(
  link_with: grid_chat_lib,
  dependencies: [job_context_dep, grid_mpi_dep, table_dep])
