# Stands in for criu.pc, whose includedir holds rpc.proto.
project('criu', version: '4.2.1', license: 'MIT')

configure_file(input: 'images/rpc.proto', output: 'rpc.proto', copy: true)
meson.override_dependency('criu', declare_dependency(variables: {'includedir': meson.current_build_dir()}))
