lib_rsh = static_library('rsh', 'pump.c', 'wire.c',
  include_directories: root_inc,
  dependencies: dep_tls,
)
dep_rsh = declare_dependency(link_with: lib_rsh, include_directories: root_inc,
  dependencies: dep_tls)

executable('mosix-rsh', 'main.c', 'call.c', 'job_nodes.c',
  c_args: ['-DMOSIX_BINDIR="@0@"'.format(get_option('prefix') / get_option('bindir'))],
  dependencies: dep_rsh,
  install: true,
)

executable('mosix-rshd', 'server.c', 'session.c',
  dependencies: dep_rsh,
  install: true,
  install_dir: libexecdir,
)
