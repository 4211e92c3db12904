# In C89, a loop's variable belongs to the enclosing block, so each loop gets its own.
!end && /^ +for \(size_t .*\{$/ { end = $0; sub(/for.*/, "}", end); print "{" }
{ print }
end && $0 == end { print "}"; end = "" }
