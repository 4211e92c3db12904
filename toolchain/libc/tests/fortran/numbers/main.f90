! Random numbers, rounding, intrinsic functions and procedures as arguments.
module closures
  implicit none
contains
  ! Each level passes on a procedure that uses its own frame, and those of all outer levels.
  recursive integer function nested(depth, outer) result(total)
    integer, intent(in) :: depth
    integer, external :: outer
    integer :: large(40000)
    large = depth
    total = own(1)
    if (depth > 0) total = nested(depth - 1, own) + large(total / total)
  contains
    recursive integer function own(x)
      integer :: x
      own = 10 * outer(x) + depth
    end function
  end function

  ! Neither array would fit on the stack.
  real function large_arrays(n)
    integer, intent(in) :: n
    real :: fixed(3000000), automatic(n)
    call random_number(fixed(::1000))
    call random_number(automatic(::1000))
    large_arrays = maxval(fixed(::1000) - automatic(::1000))
  end function
end module

program numbers
  use, intrinsic :: ieee_arithmetic
  use closures
  implicit none
  integer, allocatable :: seed(:)
  integer :: n, i, table(2, 3)
  real :: single(3)
  real(8) :: x(4)
  real(10) :: extended
  complex(8) :: z

  call random_init(.true., .true.)
  call random_number(single)
  call random_seed(size=n)
  seed = [(37 * i, i = 1, n)]
  call random_seed(put=seed)
  call random_number(extended)
  call random_seed(get=seed)
  print *, single, extended, seed
  do i = 1, 20
    call random_number(x)
    z = cmplx(x(1), x(2), 8)
    print *, x(1)**4, x(1)**5, x(2)**6, x(2)**7, x(3)**9, x(3)**11, x(4)**12, x(4)**(-13)
    print *, x(1)**15, x(1)**17, x(2)**19, x(2)**21, x(3)**23, x(3)**25, x(4)**27, x(4)**29
    print *, x(1)**31, x(2)**i, z / cmplx(x(3), x(4), 8), z / x(3), z**(i - 10)
    print *, mod(-9 * x(1), x(2)), modulo(-9 * x(1), x(2)), nint(i / 2. - 5), anint(5 - i / 2d0)
  end do
  print *, nint(nearest(n / 16., -1.)), ieee_class(extended) == ieee_positive_normal
  print '(3f20.15)', sin(extended), sqrt(cmplx(-extended, 1, 10))

  table = reshape([n, 2, n, n, 5, 6], shape(table))
  print *, findloc(table, 8.), findloc(table, n, back=.true.), findloc(table, n, dim=2)
  print *, findloc(table, n, dim=1, mask=table > 8), findloc(['a ', achar(90 + n) // ' '], 'b', 1)
  print *, matmul(transpose(table), table), maxloc(table, dim=n / 4), norm2(real(table)) > 16
  print *, nested(3, first), large_arrays(3000000)
contains
  integer function first(x)
    integer :: x
    first = x + n
  end function
end program
