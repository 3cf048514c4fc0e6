# slotlab_literals(<text> <variable>): formats the text as adjacent C++ string literals.
function(slotlab_literals text variable)
  # Compilers limit the length of a single literal.
  string(LENGTH "${text}" left)
  set(at 0)
  set(literals "")
  while(left GREATER 0)
    string(SUBSTRING "${text}" ${at} 8000 part)
    string(APPEND literals "    R\"SLOTLABTEXT(${part})SLOTLABTEXT\"\n")
    math(EXPR at "${at} + 8000")
    math(EXPR left "${left} - 8000")
  endwhile()
  set(${variable} "${literals}" PARENT_SCOPE)
endfunction()
