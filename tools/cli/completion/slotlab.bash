# Bash completion. Uses the candidates from `slotlab --complete`, or file names if there are none.
_slotlab() {
  local words=("${COMP_WORDS[@]:1:COMP_CWORD}")
  mapfile -t COMPREPLY < <(slotlab --complete "${words[@]}" 2>/dev/null | cut -f1)
}
complete -o default -F _slotlab slotlab
