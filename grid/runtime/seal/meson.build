# The parts that tests link too.
seal_record_sources = files('inf-seal-cipher.c', 'inf-seal-reader.c', 'inf-seal-writer.c')
sealed_socket_sources = files('../preload/inf-intercept.c', 'inf-sealed-socket.c')
aead_sources = files('infinity-cipher.c')

cipher_sources = aead_sources + files('inf-cipher-libc.c')

seal_sources = seal_record_sources + sealed_socket_sources + files(
  'inf-seal-calls.c',
  'inf-seal-table.c',
  'inf-seal-transport.c',
  'infinity-seal.c')
