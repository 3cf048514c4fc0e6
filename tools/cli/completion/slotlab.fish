# Fish completion. Uses the candidates from `slotlab --complete` in addition to file names.
complete -c slotlab -a '(slotlab --complete (commandline -opc)[2..] (commandline -ct))'
