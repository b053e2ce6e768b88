# The model checker of the hand-over (see world.h), and the generator of handover.md.
handover_check = executable('handover_check',
  'act.c',
  'explore.c',
  'guest.c',
  'handover_check.c',
  'home.c',
  'judge.c',
  'life.c',
  'life_check.c',
  'mutants.c',
  'node.c',
  'split.c',
  'starts.c',
  'world.c',
  include_directories: root_inc,
  link_args: ['-Wl,--wrap=handover_table,--wrap=guest_table,--wrap=life_table'],
  dependencies: dep_policy,
  build_by_default: false,
)
test('handover_check', handover_check, args: ['--states=20000', '--walks=500'], protocol: 'tap',
  suite: ['sim', 'policy', 'search'], timeout: 180)
# Skip the full search under sanitizers: it takes minutes there, and they look for other bugs.
if not sanitized
  test('handover_search', handover_check, protocol: 'tap', suite: ['sim', 'policy', 'campaign'],
    timeout: 180)
  test('life_search', handover_check, args: ['--lives'], protocol: 'tap',
    suite: ['sim', 'policy', 'campaign'], timeout: 180)
  test('split_search', handover_check, args: ['--splits'], protocol: 'tap',
    suite: ['sim', 'policy', 'campaign'], timeout: 180)
endif
test('split_check', handover_check, args: ['--splits', '--states=20000', '--walks=300'], protocol: 'tap',
  suite: ['sim', 'policy', 'search'], timeout: 180)
test('split_mutants', handover_check, args: ['--split-mutants', '--states=10000'], protocol: 'tap',
  suite: ['sim', 'policy', 'search'], timeout: 180)
test('life_check', handover_check, args: ['--lives', '--states=10000', '--walks=300'], protocol: 'tap',
  suite: ['sim', 'policy', 'search'], timeout: 180)
test('life_mutants', handover_check, args: ['--life-mutants'], protocol: 'tap',
  suite: ['sim', 'policy', 'search'], timeout: 180)
test('start_check', handover_check, args: ['--starts'], protocol: 'tap', suite: ['sim', 'policy', 'search'])
test('guest_mutants', handover_check, args: ['--guest-mutants', '--states=5000'], protocol: 'tap',
  suite: ['sim', 'policy', 'search'], timeout: 180)
test('handover_mutants', handover_check, args: ['--mutants'], protocol: 'tap',
  suite: ['sim', 'policy', 'campaign', 'long'], timeout: 180)

handover_doc = executable('handover_doc', 'handover_doc.c', include_directories: root_inc,
  dependencies: dep_policy, build_by_default: false)
custom_target('handover.md', command: handover_doc, capture: true, output: 'handover.md')
test('handover_doc', handover_doc, suite: ['sim', 'policy'])
