# ckpt-drive tests the migration engine without a daemon; see drive.c.
executable('ckpt-drive', 'drive.c', 'copy.c',
  include_directories: root_inc,
  dependencies: [dep_ckpt, dep_common],
)
executable('ckpt-mem', 'mem.c')
