# mosix-relay carries the packets of jobs that have their own network. mosix-gateway prepares their
# home node.

# Everything but main(), so that tests can link it.
lib_relay = static_library('relay',
  'backlog.c', 'busy_wait.c', 'closing_flows.c', 'copies.c', 'forward.c', 'frame.c',
  'half_closed.c', 'links.c', 'local.c', 'name_service.c', 'privileged.c', 'routes.c', 'usage.c', 'wire.c',
  include_directories: root_inc,
  dependencies: [dep_tls, dep_ev, dependency('threads')],
)
dep_relay = declare_dependency(
  link_with: lib_relay,
  dependencies: [dep_tls, dep_ev, dependency('threads')],
)

executable('mosix-relay', 'main.c',
  dependencies: dep_relay,
  install: true,
  install_dir: libexecdir,
)

executable('mosix-gateway', 'gateway/conntrack.c', 'gateway/device.c', 'gateway/main.c', 'gateway/rules.c',
  'gateway/host_routes.c', 'gateway/source_ports.c',
  dependencies: [dep_common, dependency('libnftables').as_system(),
                 dependency('libnetfilter_conntrack').as_system()],
  install: true,
  install_dir: libexecdir,
)
