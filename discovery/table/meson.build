table_lib = static_library('inf-table',
  'inf-dht-codec.c',
  'inf-dht-core.c',
  'inf-dht-epoch.c',
  'inf-dht-item.c',
  'inf-dht-listing.c',
  'inf-dht-news.c',
  'inf-dht-order-message.c',
  'inf-dht-orders.c',
  'inf-dht-page.c',
  'inf-dht-peek.c',
  'inf-dht-planner.c',
  'inf-dht-proof.c',
  'inf-dht-recovery.c',
  'inf-dht-replica.c',
  'inf-dht-takeover.c',
  'inf-dht.c',
  c_pch: gio_pch,
  dependencies: [gossip_dep, link_dep, db_dep])

table_dep = declare_dependency(
  link_with: table_lib,
  dependencies: [gossip_dep, link_dep, db_dep])
