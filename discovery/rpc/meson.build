rpc_lib = static_library('inf-rpc', 'inf-rpc.c', dependencies: [link_dep, db_dep])

rpc_dep = declare_dependency(link_with: rpc_lib, dependencies: [link_dep, db_dep])
