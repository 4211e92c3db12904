# The arguments of GCC's intrinsics may contain commas, since those are functions. So a macro that
# only forwards its arguments becomes a plain name.
/^ *# *define (mh_simde)?_m+[0-9]*_\w+\(/! b
# Join a continued definition, and drop the casts and parentheses around its arguments.
/^ *# *define _.*\\$/ { N; s/ *\\\n */ / }
s/\w+_CAST\([^()]*, (mem_addr|\(mem_addr\))\)/mem_addr/
s/([(,] ?)\((\w+)\)([,)])/\1\2\3/g
s//\1\2\3/g
s/(define \w+)\(([^()]*)\) +\(?(mh_simde\w+) ?\(\2\)\)? *$/\1 \3/
