identity_lib = static_library('inf-identity',
  'inf-certificate.c',
  'inf-enrollment.c',
  'inf-grid.c',
  'inf-grid-command.c',
  'inf-identity-file.c',
  'inf-invite-store.c',
  'inf-invite.c',
  'inf-keypair.c',
  'inf-lockout.c',
  'inf-membership.c',
  'inf-name.c',
  'inf-owned-id.c',
  'inf-peer-id.c',
  'inf-revocations.c',
  'inf-sealed-identity.c',
  'inf-secret-file.c',
  'inf-signed.c',
  c_pch: gio_pch,
  dependencies: [common_dep, sodium_dep])

identity_dep = declare_dependency(
  link_with: identity_lib,
  dependencies: [common_dep, sodium_dep])
