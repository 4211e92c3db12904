define void @f(double %x, float %y) {
  %int = call i32 @llvm.fptosi.sat.i32.f64(double %x)
  %byte = call i8 @llvm.fptoui.sat.i8.f32(float %y)
  %size = call i64 @llvm.fptoui.sat.i64.f64(double %x)
  %constant = call i32 @llvm.fptosi.sat.i32.f64(double 1.0e+20)
  ret void
}
; becomes
define void @f(double %x, float %y) {
  %cast.1.signed = call i32 @llvm.fptosi.sat.i32.f64(double %x)
  %cast.1.fits = fcmp olt double %x, 0x41E0000000000000
  %int = select i1 %cast.1.fits, i32 %cast.1.signed, i32 -2147483648
  %cast.2.signed = call i32 @llvm.fptosi.sat.i32.f32(float %y)
  %cast.2.fits = fcmp olt float %y, 0x41E0000000000000
  %cast.2 = select i1 %cast.2.fits, i32 %cast.2.signed, i32 -2147483648
  %byte = trunc i32 %cast.2 to i8
  %cast.3.signed = call i64 @llvm.fptosi.sat.i64.f64(double %x)
  %cast.3.fits = fcmp olt double %x, 0x43E0000000000000
  %cast.3 = select i1 %cast.3.fits, i64 %cast.3.signed, i64 -9223372036854775808
  %cast.3.unsigned = call i64 @llvm.fptoui.sat.i64.f64(double %x)
  %cast.3.bounded = fcmp olt double %x, 0x43F0000000000000
  %cast.3.upper = select i1 %cast.3.bounded, i64 %cast.3.unsigned, i64 0
  %cast.3.large = fcmp oge double %x, 0x43E0000000000000
  %size = select i1 %cast.3.large, i64 %cast.3.upper, i64 %cast.3
  %constant = call i32 @llvm.fptosi.sat.i32.f64(double 1.0e+20)
  ret void
}
