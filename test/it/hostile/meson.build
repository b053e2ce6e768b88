# stranger sends invalid input to the daemons; test/it/hostile.t runs it on a node of the lab.
executable('stranger', 'stranger.c', 'stranger_fuzz.c',
  include_directories: root_inc,
  dependencies: [dep_mfs_wire, dep_tls, dep_common],
)
