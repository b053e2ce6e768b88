unit_tests += {
  'job_endpoint': [[], [dep_link]],
  'job_family_frames': [[], [dep_link]],
  'job_init': [[], [dep_job]],
  'job_mounts': [[], [dep_job, dep_ckpt]],
  'job_mounts_below': [[], [dep_job]],
  'job_pid_range': [[], [dep_job]],
  'job_pieces': [[], [dep_job]],
  'job_receiver': [files('../../../job/guest/tether/receiver.c'), [dep_job, dependency('threads')]],
  'job_split': [files('../../../job/split/plan.c', '../../../job/split/ties.c', '../../../job/split/tree.c'),
    [dep_job, dep_ckpt, declare_dependency(compile_args: job_args)]],
  'job_tether_filter': [files('../../../job/guest/job_copy.c', '../../../job/guest/tether/filter.c',
    '../../../job/guest/tether/shared_input.c'), [dep_job, dep_ckpt, dep_policy]],
}
