# shellcheck shell=sh
# Eigen has only headers. Programs include them with or without the folder `eigen3`.
into=$DESTDIR$PREFIX
mkdir -p "$into/include/eigen3/unsupported" "$into/lib/pkgconfig" "$into/lib/cmake/Eigen3"
cp -R Eigen signature_of_eigen3_matrix_library "$into/include/eigen3"
cp -R unsupported/Eigen "$into/include/eigen3/unsupported"
ln -s eigen3/Eigen eigen3/unsupported "$into/include"
printf 'Name: Eigen3\nDescription: linear algebra\nVersion: 3.4.0\nCflags: -I%s\n' \
    "$PREFIX/include/eigen3" >"$into/lib/pkgconfig/eigen3.pc"
cat >"$into/lib/cmake/Eigen3/Eigen3Config.cmake" <<END
set(EIGEN3_FOUND TRUE)
set(EIGEN3_INCLUDE_DIR "$PREFIX/include/eigen3")
set(EIGEN3_INCLUDE_DIRS "\${EIGEN3_INCLUDE_DIR}")
if(NOT TARGET Eigen3::Eigen)
  add_library(Eigen3::Eigen INTERFACE IMPORTED)
  target_include_directories(Eigen3::Eigen INTERFACE "\${EIGEN3_INCLUDE_DIR}")
endif()
END
cat >"$into/lib/cmake/Eigen3/Eigen3ConfigVersion.cmake" <<'END'
set(PACKAGE_VERSION 3.4.0)
if(PACKAGE_FIND_VERSION VERSION_LESS_EQUAL PACKAGE_VERSION)
  set(PACKAGE_VERSION_COMPATIBLE TRUE)
endif()
END
