# Benchmarks that need parts of the daemon; test/bench/* run them.
executable('sample_cost', 'sample_cost.c',
  include_directories: root_inc,
  dependencies: dep_daemon,
  build_by_default: false,
)

# test/bench/away compiles this on a node; here it gets the warnings and linters.
executable('memory_fs', 'memory_fs.c', dependencies: dep_fuse)
