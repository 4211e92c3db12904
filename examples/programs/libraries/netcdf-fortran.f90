program rain
  use netcdf
  implicit none
  integer :: file, axes(2), variable, at
  real(8) :: written(4, 3)
  real :: row(4)
  character(8) :: unit = ''
  written = reshape([(at / 7d0, at = 1, 12)], [4, 3])
  call check(nf90_create('rain.nc', NF90_NETCDF4, file))
  call check(nf90_def_dim(file, 'station', 4, axes(1)))
  call check(nf90_def_dim(file, 'day', NF90_UNLIMITED, axes(2)))
  call check(nf90_def_var(file, 'rain', NF90_DOUBLE, axes, variable, deflate_level=3))
  call check(nf90_put_att(file, variable, 'unit', 'mm'))
  call check(nf90_put_var(file, variable, written))
  call check(nf90_close(file))
  call check(nf90_open('rain.nc', NF90_NOWRITE, file))
  call check(nf90_get_var(file, variable, row, start=[1, 2]))
  call check(nf90_get_att(file, variable, 'unit', unit))
  print *, row, unit, trim(nf90_strerror(nf90_inq_varid(file, 'snow', at)))
  call check(nf90_close(file))
  ! The file names the versions of the libraries.
  open (10, file='rain.nc')
  close (10, status='delete')
contains
  subroutine check(status)
    integer, intent(in) :: status
    if (status /= NF90_NOERR) error stop trim(nf90_strerror(status))
  end subroutine
end program
