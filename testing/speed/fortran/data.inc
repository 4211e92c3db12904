! The variables and procedures of the kernels. The script fills in the names in braces.
type point
  real(8) :: x = 0, y = 0
  integer :: kind = 1
end type
type series
  real(8), allocatable :: values(:)
  integer :: id = 0
end type

! Inputs: vectors, matrices and masks. `reversed` is a permutation.
real(8) :: v, w, x, y, a, b, big_a
integer :: k, j, reversed, shifts, length, along
logical :: m, mm
character(20) :: words
type(point) :: points
type(series) :: first
complex(8) :: wave_a

! Results.
real(8) :: s, u, z, c, cube, big_c
complex(8) :: wave_c
real(8), allocatable :: grown(:), table(:, :)
integer :: i, found, place(2), bits
logical :: yes, flags
character(400) :: line
character(:), allocatable :: text
type(point) :: moved
type(series) :: second
class(*), allocatable :: anything

{declaration}

real(8) :: own({extent}), unused({extent})
integer :: calls
!$omp threadprivate(own, unused, calls)
namelist /settings/ s, i, z

contains

subroutine set_up
  integer :: e
  {allocation}
  u = 0; z = 0; c = 0; cube = 0; found = 0; bits = 0; flags = .false.
  v = [(sin(real(e, 8)) + 2, e = 1, n * n)]
  w = v(n * n:1:-1)
  k = nint(1000 * v)
  reversed = [(e, e = n * n, 1, -1)]
  x = v(:n); y = w(:n); shifts = mod(k(:n), 3); length = n; along = min(length, 2)
  a = reshape(v, [n, n]); b = reshape(w, [n, n]); j = reshape(k, [n, n])
  m = mod(k, 3) /= 0; mm = mod(j, 3) /= 0
  words = '  word'; points%x = x; first%values = x; grown = x; table = a; text = ''
  own = x; big_a = reshape(v, shape(big_a), v); wave_a = cmplx(a, b, 8)
  open (10, status='scratch')
  open (11, status='scratch', form='unformatted')
  open (12, status='scratch', form='unformatted', access='stream')
  open (13, status='scratch', form='unformatted', access='direct', recl=8 * n)
  open (14, status='scratch')
  do e = 1, 100
    write (14, '(4es24.15)') x
  end do
end subroutine

! Rewinding is slow natively, and would hide the cost of the formatting.
subroutine wrap(unit)
  integer :: unit
  integer, save :: uses = 0
  if (mod(uses, merge(100, 1000, unit == 14)) == 0) rewind (unit)
  uses = uses + 1
end subroutine

subroutine print_results
  print '(6es14.6)', s, sum(u), sum(z), sum(c), sum(cube), sum(grown), sum(table), sum(moved%x)
  print *, i, sum(found), place, iparity(bits), yes, count(flags), trim(line), text
end subroutine

function scaled(values)
  real(8), intent(in) :: values(:)
  real(8) :: scaled(size(values))
  scaled = 2 * values
end function

function allocated_copy(values) result(copy)
  real(8), intent(in) :: values(:)
  real(8), allocatable :: copy(:)
  copy = values
end function

function as_series(values)
  real(8), intent(in) :: values(:)
  type(series) :: as_series
  as_series%values = values
end function

elemental real(8) function squared(value)
  real(8), intent(in) :: value
  squared = value * value
end function

subroutine negate(values, count)
  integer :: count
  real(8) :: values(count)
  values = -values
end subroutine

subroutine add_up(values)
  real(8), intent(in) :: values(:)
  s = sum(values)
end subroutine

subroutine use_automatic_array(count)
  integer :: count
  real(8) :: work(count)
  work = x(:count) + y(:count)
  z(:count) = work(count:1:-1)
end subroutine

recursive subroutine count_calls(depth)
  integer :: depth
  calls = calls + 1
  if (depth > 1) call count_calls(depth - 1)
  s = own(depth)
end subroutine
