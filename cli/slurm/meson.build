# Slurm's commands, as a translation into requests to mosixd.

slurmdir = get_option('prefix') / 'lib' / 'mosix' / 'slurm'
executable('mosix-slurm',
  'command.c', 'directives.c', 'fields.c', 'job_list.c', 'job_options.c', 'main.c', 'sacct.c', 'sbatch.c',
  'scancel.c', 'scontrol.c', 'sinfo.c', 'squeue.c', 'srun.c', 'step.c', 'step_room.c', 'step_streams.c',
  'submission.c', 'values.c', 'wrapper.c', '../../policy/queue/task_ranges.c',
  c_args: ['-DMOSIX_LIBEXECDIR="@0@"'.format(libexecdir), '-DMOSIX_BINDIR="@0@"'.format(
    get_option('prefix') / get_option('bindir')), '-DMOSIX_SLURMDIR="@0@"'.format(slurmdir)],
  include_directories: root_inc,
  dependencies: dep_deputy,
  install: true,
  install_dir: libexecdir,
)
foreach name : ['sacct', 'sbatch', 'scancel', 'scontrol', 'sinfo', 'squeue', 'srun']
  install_symlink(name, pointing_to: '../../..' / get_option('libexecdir') / 'mosix' / 'mosix-slurm',
    install_dir: slurmdir)
endforeach
