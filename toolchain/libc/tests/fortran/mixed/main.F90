! Calls between Fortran and C, with and without BIND(C).
module shared
  use, intrinsic :: iso_c_binding
  implicit none
  integer :: counter = 5
  type, bind(c) :: pair
    integer(c_int8_t) :: a
    real(c_double) :: b
  end type
  type, bind(c) :: single
    real(c_float) :: a
  end type
  interface
    type(pair) function combine(p, s, z, letter, small) bind(c)
      import
      type(pair), value :: p
      type(single), value :: s
      complex(c_float), value :: z
      character(c_char), value :: letter
      integer(c_short), value :: small
    end function
    integer(c_long) function stride(array) bind(c)
      import
      real(c_float) :: array(:)
    end function
    subroutine qsort(array, count, bytes, compare) bind(c)
      import
      integer(c_int) :: array(*)
      integer(c_size_t), value :: count, bytes
      type(c_funptr), value :: compare
    end subroutine
    ! The C function returns a value.
    subroutine touch() bind(c)
    end subroutine
  end interface
contains
  type(single) function product_of(p) bind(c)
    type(pair), value :: p
    product_of%a = p%a * p%b
  end function
end module

subroutine greet(first, number, second)
  character(*) :: first, second
  print *, first, number, second
end subroutine

subroutine initial(letter)
  character :: letter
  print *, letter
end subroutine

program mixed
  use iso_c_binding
  use shared
  implicit none
  complex(8), external :: conjugate
  integer :: values(4) = [3, 1, 4, 2], direction, head
  real :: array(9)
  common /block/ head
  print *, combine(pair(-2, 1.5d0), single(4.), (5., 6.), 'A', -7_c_short), stride(array(::3))
  print *, conjugate((1d0, 2d0))
  call call_back('text')
  call touch
  direction = -counter
  call qsort(values, 4_c_size_t, 4_c_size_t, c_funloc(compare))
#if defined(__GFORTRAN__) && !defined(__flang__)
#define NAMED(x) "x", x
  print *, NAMED(counter), he/**/ad, values
#endif
contains
  integer(c_int) function compare(a, b) bind(c)
    integer(c_int) :: a, b
    compare = direction * (a - b)
  end function
end program
