# Units and configuration.

systemd_units = '/usr/lib/systemd/system'
dep_systemd_dev = dependency('systemd', required: false)
if dep_systemd_dev.found()
  systemd_units = dep_systemd_dev.get_variable('systemd_system_unit_dir',
    pkgconfig_define: ['prefix', get_option('prefix')])
endif

foreach unit : ['mosixd.service', 'mosix-jobs.service', 'mosix-shutdown.service']
  configure_file(
    input: unit + '.in',
    output: unit,
    configuration: {'sbindir': sbindir, 'libexecdir': libexecdir},
    install: true,
    install_dir: systemd_units,
  )
endforeach
install_data('mfs.mount', install_dir: systemd_units)
install_data('sysusers.conf', rename: 'mosix.conf', install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
meson.add_install_script('install-config', meson.current_source_dir() / 'mosixd.conf',
  get_option('prefix') / get_option('sysconfdir') / 'mosix')
configure_file(
  input: 'pam.in',
  output: 'mosix',
  configuration: {
    'rules': import('fs').exists('/etc/pam.d/system-auth') ? 'system-auth' : 'common-account'},
  install: true,
  install_dir: get_option('prefix') / get_option('sysconfdir') / 'pam.d',
)
install_data('mosix-upgrade', 'mosix-line', install_dir: libexecdir, install_mode: 'rwxr-xr-x')
# The next package compares its own number with this one (debian/mosix.preinst).
custom_target('protocol',
  input: '../common/protocol.h',
  output: 'protocol',
  command: ['sed', '-n', 's/^#define MOSIX_PROTOCOL //p', '@INPUT@'],
  capture: true,
  install: true,
  install_dir: libexecdir,
)
install_data('mosix.map.example',
  install_dir: get_option('prefix') / get_option('datadir') / 'doc' / 'mosix')

completions = get_option('prefix') / get_option('datadir') / 'bash-completion' / 'completions'
install_data('bash-completion', rename: 'mosix-run', install_dir: completions)
install_symlink('mosix-batch', pointing_to: 'mosix-run', install_dir: completions)
install_symlink('mosix-make', pointing_to: 'mosix-run', install_dir: completions)
install_symlink('mosixctl', pointing_to: 'mosix-run', install_dir: completions)
