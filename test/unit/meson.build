# Unit tests: one program per line, AREA_TOPIC: [further sources, dependencies]. Its own source is
# AREA/test_TOPIC.c.

unit_tests = {
  'common_array': [[], [dep_common]],
  'common_child': [[], [dep_common]],
  'common_launch': [[], [dep_common]],
  'common_change_log': [[], [dep_common]],
  'common_number': [[], [dep_common]],
  'common_pack': [[], [dep_common]],
  'common_sock_diag': [[], [dep_common]],
  'common_err': [[], [dep_common]],
  'common_exports': [[], [dep_common]],
  'common_fd': [[], [dep_common]],
  'common_channel': [[], [dep_common]],
  'common_log': [[], [dep_common]],
  'common_message': [[], [dep_common]],
  'common_settings': [[], [dep_common]],
  'common_tls': [[], [dep_tls]],
  'common_bulk_tls': [[], [dep_tls]],
  'common_cluster_key': [[], [dep_tls]],
  'common_join_token': [[], [dep_tls]],
  'common_cgroup': [[], [dep_common]],
  'common_proc': [[], [dep_common]],
  'common_wait_status': [[], [dep_common]],
  'common_user_count': [[], [dep_common]],
  'common_fail_point': [[], [dep_common]],
  'common_cgroup_limits': [[], [dep_common]],
  'common_cpu_demand': [[], [dep_common, dependency('threads')]],
  'common_ip_packet': [[], [dep_common, dep_policy]],
  'common_job_address': [[], [dep_common, dep_policy]],
  'common_published_port': [[], [dep_common, dep_policy]],
  'common_resolver': [[], [dep_common]],
  'policy_arbiter': [[], [dep_policy, dep_proto]],
  'policy_balance': [[], [dep_policy]],
  'policy_cluster': [[], [dep_policy]],
  'policy_cost': [[], [dep_policy]],
  'policy_facts': [[], [dep_policy]],
  'policy_gossip': [['policy/gossip_world.c'], [dep_policy]],
  'policy_load': [[], [dep_policy]],
  'policy_leave': [[], [dep_policy]],
  'policy_shortage': [[], [dep_policy]],
  'policy_memory': [[], [dep_policy]],
  'policy_participants': [[], [dep_policy]],
  'policy_placement': [[], [dep_policy]],
  'policy_cut': [[], [dep_policy]],
  'policy_programs': [[], [dep_policy]],
  'policy_line': [[], [dep_policy]],
  'policy_pid_blocks': [[], [dep_policy]],
  'policy_queue': [[], [dep_policy]],
  'policy_room': [[], [dep_policy]],
  'policy_reconcile': [[], [dep_policy]],
  'policy_share': [[], [dep_policy]],
  'job_endpoint': [[], [dep_link]],
  'job_family_frames': [[], [dep_link]],
  'job_init': [[], [dep_job]],
  'job_pid_range': [[], [dep_job]],
  'job_pieces': [[], [dep_job]],
  'job_receiver': [['../../job/guest/tether/receiver.c'], [dep_job, dependency('threads')]],
  'job_mounts': [[], [dep_job, dep_ckpt]],
  'job_split': [['../../job/split/plan.c', '../../job/split/ties.c', '../../job/split/tree.c'],
    [dep_job, dep_ckpt, declare_dependency(compile_args: job_args)]],
  'job_tether_filter': [['../../job/guest/job_copy.c', '../../job/guest/tether/filter.c',
    '../../job/guest/tether/shared_input.c'], [dep_job, dep_ckpt, dep_policy]],
  'ckpt_amx': [[], [dep_ckpt_worker]],
  'ckpt_page_batch': [[], [dep_ckpt_worker]],
  'ckpt_interrupted_calls': [[], [dep_ckpt]],
  'ckpt_checkpoint': [[], [dep_ckpt_worker]],
  'ckpt_cpu_features': [[], [dep_ckpt]],
  'ckpt_criu': [[], [dep_ckpt_worker]],
  'ckpt_engine': [[], [dep_ckpt]],
  'ckpt_inotify_queue': [[], [dep_ckpt_worker]],
  'ckpt_image_fix': [[], [dep_ckpt_worker]],
  'ckpt_inject': [[], [dep_ckpt_worker]],
  'ckpt_job_clocks': [[], [dep_ckpt_worker]],
  'ckpt_late_pages': [[], [dep_ckpt]],
  'ckpt_movable': [[], [dep_ckpt]],
  'ckpt_name_search': [[], [dep_ckpt_worker]],
  'ckpt_pages': [[], [dep_ckpt_worker]],
  'ckpt_criu_progress': [[], [dep_ckpt_worker]],
  'ckpt_reservation': [[], [dep_ckpt_worker]],
  'ckpt_shared_memory': [[], [dep_ckpt_worker]],
  'ckpt_shared_watch': [[], [dep_ckpt_worker]],
  'ckpt_written_pages': [[], [dep_ckpt_worker]],
  'ckpt_transfer': [[], [dep_ckpt_worker]],
  'cli_find_program': [[], [dep_deputy]],
  'cli_capacity': [[], [dep_cli]],
  'cli_check': [[], [dep_ctl]],
  'cli_daemon_client': [[], [dep_cli, dependency('threads')]],
  'cli_human': [[], [dep_cli]],
  'cli_job_tree': [[], [dep_ctl]],
  'cli_make': [[], [dep_make]],
  'cli_mon': [[], [dep_ctl]],
  'cli_node_list': [[], [dep_cli]],
  'cli_setup': [[], [dep_ctl]],
  'cli_past_time': [[], [dep_ctl]],
  'cli_screen': [[], [dep_ctl]],
  'cli_user_fd': [[], [dep_deputy]],
  'daemon_connection': [[], [dep_daemon]],
  'daemon_exit_statuses': [[], [dep_daemon]],
  'daemon_ledger': [[], [dep_daemon]],
  'daemon_firewall': [['../../daemon/check/firewall_rules.c'], [dep_common, dep_jansson]],
  'daemon_job': [[], [dep_daemon]],
  'daemon_metrics': [[], [dep_daemon]],
  'daemon_hang_detector': [[], [dep_daemon]],
  'daemon_move_steps': [[], [dep_daemon]],
  'daemon_notices': [[], [dep_daemon]],
  'daemon_own_nfs': [[], [dep_daemon]],
  'daemon_sample': [['../../daemon/sample/speed_benchmark.c'], [dep_daemon]],
  'daemon_samples': [[], [dep_daemon]],
  'daemon_sums': [[], [dep_daemon]],
  'daemon_tcp_bytes': [[], [dep_daemon]],
  'daemon_gossip_card': [[], [dep_daemon]],
  'daemon_gossip_session': [[], [dep_daemon]],
  'daemon_job_store': [[], [dep_daemon]],
  'daemon_job_numbers': [[], [dep_daemon]],
  'mfs_client_caches': [[], [dep_mfs_client]],
  'mfs_job_groups': [[], [dep_mfs_wire]],
  'mfs_kernel_features': [[], [dep_mfs_wire]],
  'mfs_local_files': [[], [dep_mfs_srv]],
  'mfs_name_set': [[], [dep_mfs_wire]],
  'mfs_page_copies': [[], [dep_mfs_client]],
  'mfs_recalls': [[], [dep_mfs_srv]],
  'mfs_wire': [[], [dep_mfs_wire]],
  'relay_closing_flows': [[], [dep_relay]],
  'relay_copies': [[], [dep_relay, dep_policy]],
  'relay_forward': [[], [dep_relay]],
  'relay_routes': [[], [dep_relay]],
  'relay_usage': [[], [dep_relay]],
  'sim_engine': [[], [dep_sim]],
  'sim_goals': [[], [dep_sim]],
  'proto_messages': [[], [dep_common]],
}

# These try very much. With sanitizers and coverage each takes half an hour, so they run without (test/run.d/items).
searches = ['policy_gossip', 'sim_engine', 'sim_goals']

test_env = environment()
test_env.set('CMOCKA_MESSAGE_OUTPUT', 'TAP')
test_env.set('FUZZ_CORPUS', meson.project_source_root() / 'test/fuzz/corpus')

if dep_cmocka.found()
  foreach name, what : unit_tests
    area = name.split('_')[0]
    source = ('/' + name).replace('/' + area + '_', area + '/test_') + '.c'
    test(name,
      executable('test_' + name, [source] + what[0],
        c_args: lax,
        include_directories: root_inc,
        dependencies: what[1] + [dep_cmocka],
        build_by_default: false,
      ),
      protocol: 'tap',
      env: test_env,
      suite: ['unit', area] + (name in searches ? ['search', 'long'] : []),
      timeout: name in searches ? 300 : 60,
    )
  endforeach
endif

test('light_programs', find_program('light-programs'),
  args: meson.project_build_root(),
  suite: 'unit',
)

if find_program('python3', required: false).found()
  test('cli_docs', find_program('cli/cli-docs'),
    args: [meson.project_source_root(), mosix_run, mosix_make, mosix_batch, mosixctl, mosixd, mosix_mfs, mosix_mfsd,
      mosix_sim],
    suite: ['unit', 'cli'],
  )
endif

# The deputy against a daemon that runs jobs as plain children.
fake_mosixd = executable('fake_mosixd', 'cli/fake_mosixd.c',
  c_args: lax,
  include_directories: root_inc,
  dependencies: [dep_common, dep_link, cc.find_library('util', required: false)],
  build_by_default: false,
)
if find_program('python3', required: false).found() and find_program('less', required: false).found()
  foreach modes : [[], ['cut'], ['relay', 'cut'], ['restart']]
    # The longer lists of modes do what the others do, too.
    test('_'.join(['deputy_fake'] + modes), find_program('cli/deputy_fake.sh'),
      args: [fake_mosixd, mosix_run] + modes,
      protocol: 'tap',
      suite: ['unit', 'cli'] + (modes in [[], ['cut']] ? ['campaign'] : []),
      timeout: 180,
    )
  endforeach
endif

if find_program('python3', required: false).found()
  test('cli_batch', find_program('cli/test_batch.py'),
    args: [fake_mosixd, mosix_batch],
    protocol: 'tap',
    suite: ['unit', 'cli'],
    timeout: 180,
  )
endif

# The commands against a daemon of a cluster that does not exist.
fake_cluster = executable('fake_cluster', 'cli/fake_cluster.c',
  c_args: lax,
  include_directories: root_inc,
  dependencies: [dep_common],
)
if find_program('python3', required: false).found()
  test('cli_queue', find_program('cli/test_queue.py'),
    args: [mosixctl, mosix_run, mosix_batch],
    env: {'PYTHONDONTWRITEBYTECODE': '1'},
    protocol: 'tap',
    suite: ['unit', 'cli'],
    timeout: 180,
  )
  foreach name : ['fake', 'help', 'screens']
    test('cli_' + name, find_program('cli/test_@0@.py'.format(name)),
      args: [fake_cluster, mosixctl, mosix_run],
      protocol: 'tap',
      suite: ['unit', 'cli'],
      timeout: 180,
    )
  endforeach
endif

if find_program('python3', required: false).found()
  test('sim_program', find_program('sim/test_program.py'),
    args: mosix_sim,
    env: {'PYTHONPATH': meson.current_source_dir() / 'cli'},
    protocol: 'tap',
    suite: ['unit', 'sim', 'search'],
    timeout: 60,
  )
endif

# Not a test: what a large cluster costs a daemon (see there).
executable('gossip_peers', 'daemon/gossip_peers.c',
  c_args: lax,
  include_directories: root_inc,
  dependencies: [dep_daemon],
)
