install_data('mosix-rsh', install_dir: get_option('bindir'))
