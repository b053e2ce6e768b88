# Manual pages: each part adds its own.

man_pages = [
  'mosix-batch.1',
  'mosix-make.1',
  'mosix-rsh.1',
  'mosix-run.1',
  'mosix-sim.1',
  'mosix-slurm.1',
  'mosix.7',
  'mosix-checkpoints.7',
  'mosix-consistency.7',
  'mosix-spread.7',
  'mosix-web.7',
  'mosix-exports.5',
  'mosixctl.1',
  'mosix-ckpt.8',
  'mosix-gateway.8',
  'mosix-guest.8',
  'mosix-init.8',
  'mosix-mfs.8',
  'mosix-mfsd.8',
  'mosix-relay.8',
  'mosix-store.8',
  'mosix-verify.8',
  'mosix.map.5',
  'mosixd.8',
  'mosixd.conf.5',
  'mount.mfs.8',
]

scdoc = find_program('scdoc', required: false)
if scdoc.found()
  foreach page : man_pages
    custom_target(page,
      input: page + '.scd',
      output: page,
      command: [find_program('page'), scdoc],
      feed: true,
      capture: true,
      install: true,
      install_dir: get_option('prefix') / get_option('mandir') / 'man' + page.split('.')[-1],
    )
  endforeach
  install_symlink('mount.fuse.mfs.8', pointing_to: 'mount.mfs.8',
    install_dir: get_option('prefix') / get_option('mandir') / 'man8')
endif

# mosixctl web serves these, and a browser can also open them as files.
if scdoc.found() and find_program('mandoc', required: false).found()
  html = find_program('./html')
  as_html = {'capture': true, 'install': true, 'install_dir': webdir / 'man'}
  page_sources = []
  foreach page : man_pages
    page_sources += page + '.scd'
    custom_target(input: page + '.scd', output: page + '.html', command: [html, '@INPUT@'], kwargs: as_html)
  endforeach
  custom_target(input: page_sources, output: 'index.html', command: [html, '--index', '@INPUT@'], kwargs: as_html)
  install_data('man.css', install_dir: webdir / 'man')
endif
