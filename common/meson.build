# The libraries that all parts share. Loading GnuTLS takes milliseconds, which is too slow for the
# programs that start with every job, so all code that needs it goes into common-tls.

configure_file(input: 'version.h.in', output: 'version.h',
  configuration: {'version': meson.project_version()})

dep_gcrypt = dependency('libgcrypt').as_system()
dep_nl = dependency('libnl-3.0').as_system()

lib_common = static_library('common',
  'system/cgroup.c',
  'system/child.c',
  'net/channel.c',
  'checkpoint_head.c',
  'clock.c',
  'config/settings.c',
  'err.c',
  'system/cpu_demand.c',
  'config/exports.c',
  'fail_point.c',
  'fd.c',
  'config/hosts.c',
  'config/ini.c',
  'job_id.c',
  'system/cgroup_limits.c',
  'log.c',
  'config/node_map.c',
  'change_log/file.c',
  'mount_point.c',
  'system_trees.c',
  'config/quantity.c',
  'config/resolver.c',
  'net/interface.c',
  'net/ip_packet.c',
  'net/job_address.c',
  'net/published_port.c',
  'net/message.c',
  'net/own_address.c',
  'net/preamble.c',
  'system/kernel_file.c',
  'system/launch.c',
  'system/mountinfo.c',
  'system/old_code.c',
  'system/proc.c',
  'system/proc_files.c',
  'system/proc_maps.c',
  'system/sock_diag.c',
  'safe_text.c',
  'step_times.c',
  'net/stream.c',
  'config/text_file.c',
  'system/task_times.c',
  'user_count.c',
  'system/wait_status.c',
  include_directories: root_inc,
  dependencies: [dep_proto, dep_nl],
)
dep_common = declare_dependency(
  link_with: lib_common,
  include_directories: root_inc,
  dependencies: [dep_proto, dep_nl],
)

lib_tls = static_library('common-tls',
  'checkpoint_sign.c',
  'net/cluster_key.c',
  'config/node_config.c',
  'net/seal.c',
  'net/stream_bulk_tls.c',
  'net/stream_tls.c',
  'net/tls_record.c',
  'net/join_token.c',
  include_directories: root_inc,
  dependencies: [dep_common, dep_gnutls, dep_gcrypt],
)
dep_tls = declare_dependency(
  link_with: lib_tls,
  dependencies: [dep_common, dep_gnutls, dep_gcrypt],
)
