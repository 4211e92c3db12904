# The names get a prefix, because a program may include a SIMDe of its own.
/# *include +"/! s/(simde|SIMDE|HEDLEY)_/mh_&/g
