# squash-fs stands in for an NFS mount, and records what root asks of it; see squash_fs.c.
executable('squash-fs', 'squash_fs.c',
  include_directories: root_inc,
  dependencies: [dep_fuse, dep_common],
)
