! SYSTEM and EXECUTE_COMMAND_LINE: their statuses, and files that are still open.
program commands
  implicit none
  integer :: status, error, total
  character(80) :: line
  line = 'mkdir -p runs/one'
  call system(line)
  open (10, file='runs/one/sum.txt')
  write (10, *) 42
  print *, 'before the copy'
  call execute_command_line('cp -r runs/one runs/two && cat runs/*/sum.txt')
  open (11, file='runs/two/sum.txt')
  read (11, *) total
  call execute_command_line('rm missing 2>/dev/null', exitstat=status)
  print *, total, status
  call execute_command_line('cat missing > a 2>&1', exitstat=status, cmdstat=error)
  print *, status, error
  call system('rm missing 2>/dev/null', status)
  print *, status
  call print_status('rm -r runs')
end program

subroutine print_status(line)
  implicit none
  character(*) :: line
  integer :: status
  status = system(line)
  print *, status
end subroutine
