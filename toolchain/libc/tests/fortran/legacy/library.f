      SUBROUTINE FILL(N)
      COMMON B(50000)
      DO 10 I = 1, 50000
   10 B(I) = N
      END

      BLOCK DATA
      COMMON /GIVEN/ K(300)
      COMMON /NEXT/ M
      DATA K(1), K(2) /11, 12/, M /13/
      END

      SUBROUTINE PICK(N, *, *, ABSENT)
      RETURN N
      END

      FUNCTION NEXTID()
      NEXTID = NEXTID2()
      END

C     gfortran makes an array of this size static.
      FUNCTION NEXTID2()
      INTEGER COUNTS(20000)
      COUNTS(9) = COUNTS(9) + 1
      NEXTID2 = COUNTS(9)
      END

      COMPLEX FUNCTION ROTATE(Z)
      COMPLEX Z
      ROTATE = Z * (0, 1)
      END

      CHARACTER*(*) FUNCTION TWICE(S)
      CHARACTER*(*) S
      TWICE = S // S
      END

      SUBROUTINE APPLY(S, F, IWORD)
      CHARACTER F*8, S*(*)
      PRINT '(2A, A4)', F(S), '|', IWORD
      END
