# Fuzz targets: NAME: [sources, dependencies]; the source fuzz_NAME.c is added. Each part adds its
# own lines. See fuzz.h for how to run them.

fuzz_targets = {
  'bulk_tls': [[], [dep_tls]],
  'card': [[], [dep_daemon]],
  'chan': [[], [dep_common]],
  'checkpoint': [[], [dep_ckpt_worker]],
  'conf': [[], [dep_common]],
  'elf_symbol': [[], [dep_ckpt_worker]],
  'endpoint': [[], [dep_link]],
  'exports': [[], [dep_common]],
  'firewall': [['../../daemon/check/firewall_rules.c'], [dep_common, dep_jansson]],
  'forked': [[], [dep_ckpt_worker]],
  'ghosts': [[], [dep_ckpt_worker]],
  'gossip': [[], [dep_policy]],
  'grafted': [[], [dep_ckpt_worker]],
  'http': [[], [dep_daemon]],
  'image': [[], [dep_ckpt_worker]],
  'inherited': [[], [dep_ckpt_worker]],
  'job_spec': [[], [dep_job]],
  'kept': [[], [dep_ckpt_worker]],
  'lane': [[], [dep_job, dep_ckpt]],
  'ld_cache': [[], [dep_job]],
  'ledger': [[], [dep_daemon]],
  'letter': [[], [dep_ctl]],
  'link': [[], [dep_link]],
  'map': [[], [dep_common]],
  'message': [[], [dep_common]],
  'mfs': [[], [dep_mfs_wire]],
  'nscd': [[], [dep_job]],
  'packet': [[], [dep_common]],
  'pam_text': [['../../daemon/admit/pam_text.c'], [dep_common]],
  'port': [[], [dep_common]],
  'preamble': [[], [dep_common]],
  'programs': [[], [dep_policy]],
  'processes': [[], [dep_job]],
  'refusal': [[], [dep_daemon]],
  'relay': [[], [dep_relay]],
  'resolver': [[], [dep_common]],
  'rsh': [[], [dep_rsh]],
  'saved_sessions': [[], [dep_mfs_srv]],
  'sbatch': [['../../cli/slurm/directives.c', '../../cli/slurm/values.c'], [dep_cli]],
  'session': [[], [dep_daemon]],
  'shared_file': [[], [dep_ckpt_worker]],
  'swf': [[], [dep_sim]],
  'trail': [[], [dep_mfs_srv]],
  'unread_input': [[], [dep_ckpt]],
  'vdso': [[], [dep_ckpt_worker]],
  'walkers': [[], [dep_common]],
  'web_access': [[], [dep_ctl]],
  'xfer': [[], [dep_ckpt_worker]],
}

fuzz_main = fuzzing ? [] : ['replay.c']
fuzz_args = fuzzing ? ['-fsanitize=fuzzer'] : []

foreach name, what : fuzz_targets
  fuzz_exe = executable('fuzz_' + name, ['fuzz_' + name + '.c'] + what[0] + fuzz_main,
    include_directories: root_inc,
    dependencies: what[1],
    link_args: fuzz_args,
    build_by_default: fuzzing,
  )
  # With libFuzzer or with replay.c, a target runs the files that it gets as arguments.
  test('fuzz_' + name, find_program('run-corpus'),
    args: [fuzz_exe, meson.current_source_dir() / 'corpus' / name],
    suite: ['unit', 'fuzz'],
    timeout: 120,
  )
endforeach
