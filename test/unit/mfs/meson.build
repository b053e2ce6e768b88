unit_tests += {
  'mfs_client_caches': [[], [dep_mfs_client]],
  'mfs_job_groups': [[], [dep_mfs_wire]],
  'mfs_kernel_features': [[], [dep_mfs_wire]],
  'mfs_local_files': [[], [dep_mfs_srv]],
  'mfs_name_set': [[], [dep_mfs_wire]],
  'mfs_page_copies': [[], [dep_mfs_client]],
  'mfs_recalls': [[], [dep_mfs_srv]],
  'mfs_wire': [[], [dep_mfs_wire]],
}
