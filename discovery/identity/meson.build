identity_lib = static_library('inf-identity',
  'inf-certificate.c',
  'inf-enrolment.c',
  'inf-grid.c',
  'inf-grid-order.c',
  'inf-identity-file.c',
  'inf-invite-book.c',
  'inf-invite.c',
  'inf-keypair.c',
  'inf-lockout.c',
  'inf-membership.c',
  'inf-membership-file.c',
  'inf-name.c',
  'inf-owned-id.c',
  'inf-peer-id.c',
  'inf-revocations.c',
  'inf-sealed-identity.c',
  'inf-secret-file.c',
  'inf-signed.c',
  dependencies: [common_dep, sodium_dep])

identity_dep = declare_dependency(
  link_with: identity_lib,
  dependencies: [common_dep, sodium_dep])
