! The radius and the mass of a star whose pressure is a power of its density.
module lane_emden
  use, intrinsic :: iso_fortran_env, only: real64
  implicit none
  private
  public :: shell, surface

  ! A radius and the mass within it, both without dimensions.
  type shell
    real(real64) :: radius, mass
  end type

contains

  ! Integrates outwards with the classical Runge-Kutta method, until the density is zero.
  type(shell) function surface(index, step)
    real(real64), intent(in) :: index, step
    ! The density is y(1)**index, and y(2) is the mass.
    real(real64) :: r, y(2), k(2, 4)

    ! The equation is singular at the centre, so the first step uses its series.
    r = step
    y = [1 - r**2 / 6, r**3 / 3]
    do while (y(1) > 0)
      k(:, 1) = slope(r, y)
      k(:, 2) = slope(r + step / 2, y + step / 2 * k(:, 1))
      k(:, 3) = slope(r + step / 2, y + step / 2 * k(:, 2))
      k(:, 4) = slope(r + step, y + step * k(:, 3))
      y = y + step / 6 * matmul(k, [1, 2, 2, 1])
      r = r + step
    end do
    surface = shell(r, y(2))

  contains

    pure function slope(r, y)
      real(real64), intent(in) :: r, y(2)
      real(real64) :: slope(2)
      slope = [-y(2) / r**2, r**2 * abs(y(1))**index]
    end function
  end function
end module

program polytrope
  use, intrinsic :: iso_fortran_env, only: real64
  use lane_emden
  implicit none
  real(real64) :: index = 1, step = 1d-4
  namelist /star/ index, step
  type(shell) :: outermost
  integer :: unit

  open (newunit=unit, file='star.nml', status='old', action='read')
  read (unit, star)
  if (index < 0 .or. index >= 5) error stop 'the index must be at least 0 and below 5'
  if (step <= 0) error stop 'the step must be positive'
  outermost = surface(index, step)
  print '("index", f4.1, "  radius", f8.4, "  mass", f7.4)', index, outermost%radius, outermost%mass
end program
