C     Code that breaks the standard's rules, and GNU's extensions.
      PROGRAM OLD
      COMMON A(1)
      COMMON /GIVEN/ K(300)
      COMMON /NEXT/ M
      CHARACTER*8 WORD, TWICE, PATH*999
      REAL T(2)
      COMPLEX ROTATE
      EXTERNAL TWICE
      DO 10 I = 3, 300
   10 K(I) = I
      CALL FILL(7, 'unused', 1.0)
      PRINT *, K(1), K(2), K(300), M, A(1)
      IF (M .LT. 0) A(2) = 1
      X = 2
      PRINT *, K(X)
      CALL PICK(2, *20, *30)
   20 PRINT *, 'not reached'
   30 CALL NEXTID
      PRINT *, NEXTID2(), NEXTID2(), ROTATE((1., 2.))
      CALL APPLY('ab', TWICE, 4HCDEF)
      CALL FLUSH(6)
      CALL FLUSH
      CALL GETARG(1, WORD)
      CALL SRAND(5)
      PRINT *, WORD, RAND(), RAN(0), IRAND(0), ETIME(T) .GE. 0
      PRINT *, ACCESS('missing', 'r'), DGAMMA(DBLE(X + 3)),
     &  COMPLEX(X, 1D0 / 3)
      WORD = '(F2)'
      PATH = REPEAT('1', 999)
      READ (PATH, WORD) Y
      CALL GETCWD(PATH)
      PRINT *, Y, PATH(999:)
      CALL STRICT
      I = 3HA'B
      PRINT '(A4, "|")', I
      CALL GUARDS(K(1) - 11)
      CONTAINS
      SUBROUTINE GUARDS(N, L)
      OPTIONAL L
      IF (PRESENT(L) .AND. L .GT. 0) PRINT *, 'not reached'
      IF (N .GT. 0 .AND. MOD(M, N) .EQ. 0) PRINT *, 'not reached'
      PRINT *, MERGE(M / N, -1, N .NE. 0)
      END SUBROUTINE
      END

      SUBROUTINE STRICT
      IMPLICIT NONE
      INTRINSIC ABS, DCOSD
      INTEGER VALUES(13), STATUS
      OPEN (7, FILE='five')
      WRITE (7, '(A)') 'abcd'
      FLUSH 7
      CALL STAT('five', VALUES, STATUS)
      PRINT *, IARGC(), STATUS, VALUES(8), DCOSD(0D0)
      PRINT *, LSTAT('none', VALUES), ISATTY(7)
      CLOSE (7, STATUS='DELETE')
      END
