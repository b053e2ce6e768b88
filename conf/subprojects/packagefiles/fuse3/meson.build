# Builds libfuse as a static library. Its own meson.build would install headers over those of the system.
project('fuse3', 'c',
  version: '3.17.2',
  license: 'LGPL-2.1-only',
  default_options: ['warning_level=0', 'werror=false'],
)

version = meson.project_version().split('.')
configure_file(output: 'libfuse_config.h', configuration: {
  'FUSE_MAJOR_VERSION': version[0].to_int(),
  'FUSE_MINOR_VERSION': version[1].to_int(),
  'FUSE_HOTFIX_VERSION': version[2].to_int(),
})

config = configuration_data()
config.set_quoted('PACKAGE_VERSION', meson.project_version())
config.set_quoted('FUSERMOUNT_DIR', '/usr/bin')
foreach feature : ['PIPE2', 'PTHREAD_SETNAME_NP', 'SPLICE', 'STRUCT_STAT_ST_ATIM', 'UTIMENSAT', 'VMSPLICE']
  config.set('HAVE_' + feature, true)
endforeach
configure_file(output: 'fuse_config.h', configuration: config)

sources = []
foreach name : ['buffer', 'compat', 'cuse_lowlevel', 'fuse', 'fuse_log', 'fuse_loop', 'fuse_loop_mt', 'fuse_lowlevel',
                'fuse_opt', 'fuse_signals', 'helper', 'modules/subdir', 'mount', 'mount_util', 'util']
  sources += 'lib' / name + '.c'
endforeach

threads = dependency('threads')
lib = static_library('fuse3', sources,
  c_args: ['-DFUSE_USE_VERSION=317', '-DHAVE_LIBFUSE_PRIVATE_CONFIG_H', '-D_REENTRANT', '-fno-strict-aliasing', '-w'],
  include_directories: include_directories('include', 'lib'),
  dependencies: threads,
)
meson.override_dependency('fuse3',
  declare_dependency(link_with: lib, include_directories: include_directories('.', 'include'), dependencies: threads))
