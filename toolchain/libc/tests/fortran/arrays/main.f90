! Array intrinsics, allocations and assignments: on sections, empty arrays, several ranks and types.
module types
  type point
    real :: x = 1
    integer :: k = 2
  end type
  type, extends(point) :: labelled
    integer :: label = 0
  end type
  type series
    integer :: id = 0
    real(8), allocatable :: values(:), table(:, :)
    character(:), allocatable :: name
    type(point) :: origin
  end type
  type nested
    type(series) :: inner
    type(point), allocatable :: points(:)
  end type
contains
  function numbered(count) result(made)
    integer :: count
    type(series) :: made
    made%values = [(1d0 * i, i = 1, count)]
    made%name = repeat('n', count)
  end function

  subroutine negate(values, count)
    integer :: count, values(count)
    values = -values
  end subroutine

  ! Each level has two packed sections in use, and an overlapping assignment.
  recursive subroutine exchange(one, other, count)
    integer :: count, one(count), other(count), kept(count)
    kept = one; one = other + count; other = kept
    if (count > 1) call exchange(one(::2), other(count:1:-2), (count + 1) / 2)
    one = one(count:1:-1)
  end subroutine

  recursive integer function paths(down, right) result(count)
    integer :: down, right
    count = 1
    if (down > 0 .and. right > 0) count = paths(down - 1, right) + paths(down, right - 1)
  end function

  recursive complex function spiral(steps, label) result(point)
    integer :: steps
    character(*) :: label
    point = len(label)
    if (steps > 0) point = point + (0, 1) * spiral(steps - 1, label(2:))
  end function
end module

program arrays
  use types
  integer :: cube(2, 3, 4), n

  cube = reshape([(mod(7 * i, 11), i = 1, 24)], shape(cube))
  do n = 0, 3, 3
    call intrinsics(cube(:, :n, :), n)
    call intrinsics(cube(2:1:-1, n:1:-1, ::2), n)
    call along_each_dimension(cube(:, :n, :))
    call along_each_dimension(cube(2:1:-1, n:1:-1, ::2))
    call assignments(cube(2, :n, :), n)
  end do
  call along_each_dimension(cube)
  call extrema
  call products(7, 9, 8)
  call products(8, 8, 8)
  call products(13, 131, 259)
  call structures
  call negate(cube(2, 2:, ::2), 4)
  print *, cube
  call recursion
contains
  subroutine recursion
    integer :: rows(2, 300)

    rows = reshape([(i, i = 1, size(rows))], shape(rows))
    do n = 3, 300, 99
      call exchange(rows(1, :n), rows(2, :n), n)
      print *, rows(:, :n)
    end do
    print *, (paths(n, 9 - n), spiral(n, 'abcdefghijk'), n = 0, 9)
  end subroutine

  subroutine intrinsics(a, n)
    integer :: a(:, :, :), n, dim
    character(3) :: words(4) = ['a  ', 'bb ', 'ccc', 'bb ']
    real(8) :: x(size(a, 1), size(a, 2), size(a, 3))

    x = a / 0.7d0
    do dim = 1, 4
      print *, shape(spread(a, dim, 2)), spread(a, dim, 2), spread(x, dim, n)
    end do
    print *, spread(n, 1, n), spread(words(::2), 1, 2), spread(int(a(1, :, 1), 2), 2, 2)
    print *, pack(a, a > 4), pack(x, logical(a < 3, 1)), pack(a, n > 0), pack(words, words > 'a')
    print *, pack(a, a > 8, [(i, i = 1, 9)]), pack(cmplx(x, 1, 8), a == 7)
    print *, unpack([(i, i = 48, 1, -2)], a > 4, a), unpack(words, a(:, :, 1) == 7, '-  ')
    print *, reshape(a, [size(a, 3), 2, n], order=[3, 1, 2]), reshape(x, [n, 2], order=[2, 1])
    print *, reshape(a, [5, 6], [-1, -2], [2, 1]), reshape(a, [5_8, 7_8], [-1, -2, -3])
    print *, reshape(a + 1, [n, 40], [-1, -2, -3]), reshape(words, [2, n], words(2:3))
    print *, reshape(x * 2, [1, 2], [0d0]), reshape([1, 2], [5, n], cube(1, :, ::2))
    print *, reshape([n], [5, 5], cube), any(a > 8), all(a > 0), any(a > 10), all(a < 11)
    print *, any(a > 8, 2), all(a > 2, 3), all(any(a > 8, 1)), any(words == 'ccc')
    print *, transfer(a, [0_8]), transfer(x, [0]), transfer(real(n), 0), transfer(words, 'xxxxx')
    print *, iall(a + 16), iany(a, a > 8), iparity(int(a, 8)), parity(a > 4), iany(a, n > 0)
    print '(*(es25.16e3))', norm2(x), norm2(real(x)), norm2(x * 1d300)
    print *, findloc(a, 7), findloc(a, 99), findloc(x, 7 / 0.7d0)
    ! In several dimensions, gfortran 12 misses matches with BACK, or with DIM and MASK.
    print *, findloc(a(1, 1:n, 1), 7, 1, a(2, 1:n, 1) > 0, back=.true.)
    print *, findloc(a, 7, a > 7), findloc(words, 'bb', back=.true.), findloc(a, 3_8, kind=2)
    print *, findloc(words, 'ccc '), findloc(words, 'cccc'), findloc(words, 'b'), findloc(words, '')
    do dim = 1, 3
      ! gfortran 12 departs from the standard for empty lines.
      if (n > 0) print *, iall(a, dim), iany(int(a, 8), dim, a > 3)
      print *, iparity(int(a, 2), dim)
      print '(*(es25.16e3))', norm2(x, dim), norm2(real(x), dim)
      print *, findloc(a, 7, dim, back=.true.), findloc(x, 0d0, dim, kind=8)
    end do
  end subroutine

  subroutine along_each_dimension(a)
    integer :: a(:, :, :), dim, shift
    integer, allocatable :: each(:, :)
    real(8) :: x(size(a, 1), size(a, 2), size(a, 3))
    character(2) :: words(size(a, 1), size(a, 2), size(a, 3))

    x = a / 0.7d0 + 1d9 * mod(a, 2)
    words = achar(65 + a) // '.'
    do dim = 1, 3
      print *, sum(a, dim), sum(int(a, 2), dim), sum(x, dim), sum(cmplx(x, a, 8), dim)
      print *, product(x, dim), maxval(a, dim), minval(x, dim)
      print *, maxloc(a, dim), minloc(a, dim, kind=8)
      print *, all(a > 2, dim), any(a > 8, dim), count(a > 4, dim), count(logical(a > 4, 1), dim)
      ! With a MASK, gfortran 12 gives no elements for an empty dimension.
      if (size(a) == 0) cycle
      print *, product(int(a, 8), dim, a > 2), sum(real(x), dim, a > 2), minloc(x, dim, a > 6)
      print *, minval(x, dim, a > 6), maxval(real(x), dim, a > 6)
      each = sum(a, dim) - 4 * size(a, dim)
      do shift = -5, 5, 2
        print *, cshift(a, shift, dim), eoshift(a, int(shift, 8), dim=dim)
        print *, eoshift(x, shift, -1d0, dim), eoshift(words, shift, dim=dim)
        print *, cshift(words, shift, dim), eoshift(a, shift, each, dim)
      end do
      print *, cshift(x, each, dim), eoshift(a, each, 99, dim), eoshift(cmplx(a), each, dim=dim)
    end do
  end subroutine

  ! The elements are small integers, so the order of the additions does not matter.
  subroutine products(rows, columns, depth)
    integer :: rows, columns, depth, order(rows)
    real(8) :: a(rows, depth), b(depth, columns), turned(depth, rows), c(rows, columns)
    real(8), allocatable :: wide(:, :)
    complex(8) :: y(rows, depth), z(depth, columns), y_turned(depth, rows), w(rows, columns)
    real :: a4(rows, depth), b4(depth, columns)
    complex :: y4(rows, depth), z4(depth, columns)

    a = reshape([(mod(i * 7, 11) - 5, i = 1, size(a))], shape(a))
    b = reshape([(mod(i * 5, 13) - 6, i = 1, size(b))], shape(b))
    y = cmplx(a, a(rows:1:-1, :) + 1, 8); z = cmplx(b, 2 - b(:, columns:1:-1), 8)
    turned = transpose(a); y_turned = transpose(y); a4 = a; b4 = b; y4 = y; z4 = z
    order = [(mod(i * i, rows) + 1, i = 1, rows)]
    c = matmul(a, b); call summarise(c)
    c = matmul(transpose(turned), b); call summarise(c)
    c = matmul(a(rows:1:-1, :), b(depth:1:-1, :)); call summarise(c)
    c = matmul(y%im, z%re); call summarise(c)
    allocate (wide(-2:2 * rows - 3, 3:columns + 2), source=1d0)
    wide(::2, :) = matmul(transpose(turned), b); call summarise(wide)
    wide = matmul(wide, transpose(wide)); call summarise(wide)
    wide = mod(wide, 16d0); wide = matmul(transpose(wide), wide); call summarise(wide)
    call summarise(dble(matmul(a4, b4)))
    w = matmul(y, z); call summarise(w%re + 3 * w%im)
    w = matmul(transpose(y_turned), z); call summarise(w%re + 3 * w%im)
    w = matmul(y4, z4); call summarise(w%re + 3 * w%im)
    ! These loops look alike, but compute something else.
    c = matmul(a(order, :), b); call summarise(c)
    c = matmul(-a, b) + matmul(a4, b); call summarise(c)
    c = matmul(merge(a, 1d0, rows < 0), b); call summarise(c)
    w = matmul(conjg(y), z) + matmul(a, z); call summarise(w%re + 3 * w%im)
    w = matmul(cmplx(aimag(y), real(y), 8), z); call summarise(w%re + 3 * w%im)
  end subroutine

  subroutine summarise(values)
    real(8), intent(in) :: values(:, :)
    integer(8) :: weights(size(values))

    weights = [(mod(i * 37, 101), i = 1, size(values))]
    print *, shape(values), sum(weights * pack(nint(values, 8), .true.))
  end subroutine

  subroutine extrema
    use ieee_arithmetic
    real :: nan, infinity, v(3, 5)
    integer :: dim

    nan = ieee_value(nan, ieee_quiet_nan)
    infinity = ieee_value(nan, ieee_positive_inf)
    v = reshape([nan, nan, nan, nan, 2., 1., 1., nan, 1., -infinity, -infinity, nan, 3., 4., 4.], &
                shape(v))
    do i = 1, 5
      print *, maxval(v(:, i)), minval(v(:, i)), maxloc(v(:, i)), minloc(v(:, i), v(:, 5) > 3)
    end do
    do dim = 1, 2
      print *, maxval(v, dim), minval(v, dim), maxloc(v, dim), minloc(v, dim)
    end do
  end subroutine

  subroutine assignments(a, n)
    integer :: a(:, :), n, status
    integer, allocatable :: list(:), other(:), table(:, :)
    character(:), allocatable :: text, texts(:)

    table = a
    allocate (list(-1:n + 3), source=[(i, i = 1, n + 5)])
    allocate (list(2), stat=status)
    other = list
    print *, table, shape(table), lbound(other), other, status /= 0
    list(0:) = list(:n + 2)
    list = list(n + 3:-1:-1)
    print *, lbound(list), list
    list = list(1::2)
    list = [list, pack(a, a > 0), (list, i = 1, 3 * n), n]
    table(:, ::2) = table(n:1:-1, 2::2)
    table = transpose(table)
    call move_alloc(other, list)
    print *, table, shape(table), lbound(list), list, allocated(other)
    call move_alloc(other, list)
    deallocate (list, stat=status)
    print *, allocated(list), status /= 0, [(a(:, i), i, i = 1, 4), (-i, i = 1, 10 * n)]
    text = 'abcdef'
    text = text(2:n + 1) // '.'
    texts = [text, text]
    texts = [text // '-']
    print *, text, len(texts), texts
  end subroutine

  subroutine structures
    type(series) :: one, other
    type(nested) :: outer, copy
    type(point), allocatable :: points(:)
    class(*), allocatable :: anything
    integer, allocatable :: number
    class(point), allocatable :: shapes(:)

    one = numbered(3)
    allocate (other%table(0:1, 2), source=1d0)
    other = one
    one%values = -1
    one = one
    print *, other%values, other%name, allocated(other%table), one%values
    allocate (one%table(0:1, 2), source=2d0)
    other = one
    one%values = [4, 5, 6]; one%name = 'abc'; one%id = 7; one%origin%k = 8
    deallocate (one%table); allocate (one%table(4, -1:-1), source=3d0)
    outer%inner = other; outer%inner = one
    print *, outer%inner%id, outer%inner%values, outer%inner%name, outer%inner%origin
    print *, lbound(outer%inner%table), ubound(outer%inner%table), outer%inner%table
    one = numbered(0)
    print *, lbound(other%table), other%table, size(one%values), len(one%name)
    points = [point(3, 4), point()]
    points = [points, points(2:1:-1)]
    outer = nested(other, points)
    copy = outer
    outer%inner = one
    print *, points, copy%points, copy%inner%name, outer%inner%name
    anything = other; call show(anything)
    anything = numbered(2); call show(anything)
    anything = point(5, 6); call show(anything)
    anything = 7; call show(anything)
    anything = 8; call show(anything)
    deallocate (anything); allocate (real :: anything); number = 9
    call move_alloc(number, anything); call show(anything)
    deallocate (anything); allocate (anything, source='ab'); anything = 'xyz'; call show(anything)
    deallocate (anything); allocate (real :: anything); anything = 10; call show(anything)
    shapes = points; print *, shapes%k
    shapes = points(:2); print *, shapes%k
    shapes = [labelled(1, 2, 3), labelled(4, 5, 6)]; print *, same_type_as(shapes, points), shapes%k
    shapes = points(:2); print *, same_type_as(shapes, points), shapes%k
  end subroutine

  subroutine show(anything)
    class(*) :: anything

    select type (anything)
    type is (series); print *, anything%values, anything%name
    type is (point); print *, anything
    type is (integer); print *, anything
    type is (character(*)); print *, anything
    end select
  end subroutine
end program
