# Unit tests. Each folder lists its programs, one per line: AREA_TOPIC: [further sources, dependencies].
# The program's own source is AREA/test_TOPIC.c.

unit_tests = {}
foreach area : ['common', 'policy', 'job', 'ckpt', 'cli', 'daemon', 'mfs', 'relay', 'sim', 'proto']
  subdir(area)
endforeach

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
