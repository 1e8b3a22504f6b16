# bash-completion loads the file that has the name of the command being typed.
completion_dir = get_option('datadir') / 'bash-completion' / 'completions'
install_data('coronet.bash', rename: 'coronet', install_dir: completion_dir)
foreach name : ['coronetd', 'coronet-bench']
  install_symlink(name, pointing_to: 'coronet', install_dir: completion_dir)
endforeach
