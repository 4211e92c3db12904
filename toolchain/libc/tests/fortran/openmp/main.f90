! A team of three threads.
program openmp
  implicit none
  include 'omp_lib.h'
  integer, save :: own = 100
  !$omp threadprivate(own)
  integer :: i, total, visits, owners(6), copies(0:2), histogram(2)
  call omp_set_num_threads(3)
  total = 0
  own = 1
  !$omp parallel do reduction(+: total) schedule(static)
  do i = 1, 6
    owners(i) = omp_get_thread_num()
    own = own + i
    total = total + i
  end do
  visits = 0
  !$omp parallel
  copies(omp_get_thread_num()) = own
  !$omp atomic
  visits = visits + 1
  !$omp atomic
  total = total + own - 1
  !$omp barrier
  !$omp critical (without_module_)
  total = total + visits
  !$omp end critical (without_module_)
  !$omp end parallel
  histogram = 0
  !$omp parallel do reduction(+: histogram) schedule(dynamic)
  do i = 1, 7
    histogram(mod(i, 2) + 1) = histogram(mod(i, 2) + 1) + i
  end do
  !$omp parallel
  !$omp single
  i = 10
  !$omp task firstprivate(i)
  visits = visits + i
  !$omp end task
  !$omp end single
  !$omp end parallel
  do i = 0, 1
    !$omp parallel if (i == 1) reduction(+: total)
    total = total + 1000 * omp_get_num_threads()
    !$omp end parallel
    !$omp parallel if (i == 1)
    !$omp master
    print *, omp_in_parallel()
    !$omp end master
    !$omp end parallel
  end do
  print *, total, visits, owners, copies, histogram
  call without_module
end program

subroutine without_module
  integer, external :: omp_get_max_threads
  !$ print *, omp_get_max_threads()
end subroutine
