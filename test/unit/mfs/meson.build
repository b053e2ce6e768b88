unit_tests += {
  'mfs_client_caches': [[], [dep_mfs_client]],
  'mfs_contents': [[], [dep_mfs_client]],
  'mfs_job_groups': [[], [dep_mfs_wire]],
  'mfs_kernel_features': [[], [dep_mfs_wire]],
  'mfs_local_files': [[], [dep_mfs_srv]],
  'mfs_name_set': [[], [dep_mfs_wire]],
  'mfs_page_copies': [[], [dep_mfs_client]],
  'mfs_recalls': [[], [dep_mfs_srv]],
  'mfs_server_exit': [[], [dep_mfs_srv]],
  'mfs_wire': [[], [dep_mfs_wire]],
}

# The client's rules in every order of events, and with bugs planted in them.
test('mfs_grants',
  executable('check_grants', 'grants/client.c', 'grants/main.c', 'grants/server.c',
    include_directories: root_inc,
    dependencies: dep_mfs_client,
    build_by_default: false,
  ),
  protocol: 'tap',
  suite: ['unit', 'mfs'],
  timeout: 180,
)
if find_program('python3', required: false).found()
  test('mfs_grants_bugs', find_program('grants/plant_bugs.py'),
    args: [meson.project_source_root(), cc.cmd_array()],
    protocol: 'tap',
    suite: ['unit', 'mfs', 'search', 'long'],
    timeout: 300,
  )
endif
