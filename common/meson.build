# What every part needs. Programs that start with every job must not load GnuTLS, which takes
# milliseconds: whatever needs it is in common-tls.

dep_inih = dependency('inih').as_system()

lib_common = static_library('common',
  'cgroup.c',
  'chan.c',
  'checkpoint_head.c',
  'clock.c',
  'conf.c',
  'err.c',
  'demand.c',
  'exports.c',
  'fail.c',
  'fd.c',
  'hosts.c',
  'jobid.c',
  'limits.c',
  'log.c',
  'map.c',
  'mount_point.c',
  'msg.c',
  'own_address.c',
  'preamble.c',
  'proc.c',
  'proc_files.c',
  'proc_maps.c',
  'steps.c',
  'stream.c',
  'text.c',
  'times.c',
  'user_count.c',
  implicit_include_directories: false, # our limits.h would hide the system's
  include_directories: root_inc,
  dependencies: [dep_proto, dep_inih],
)
dep_common = declare_dependency(
  link_with: lib_common,
  include_directories: root_inc,
  dependencies: [dep_proto, dep_inih],
)

lib_tls = static_library('common-tls',
  'checkpoint_sign.c',
  'key.c',
  'node_config.c',
  'seal.c',
  'stream_tls.c',
  'token.c',
  implicit_include_directories: false,
  include_directories: root_inc,
  dependencies: [dep_common, dep_gnutls],
)
dep_tls = declare_dependency(
  link_with: lib_tls,
  dependencies: [dep_common, dep_gnutls],
)
