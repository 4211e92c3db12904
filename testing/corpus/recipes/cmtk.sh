# shellcheck shell=bash disable=SC2034,SC2154
about='affine registration of 3D images'
packages='cmtk cmake' native=/usr/lib/cmtk/bin/registration
binary=build/bin/registration libraries=zlib
build() {
    # Its build compiles these files even without DICOM support, and the program does not use them.
    truncate -s 0 libs/IO/cmtkImage{File,Stack}DICOM.cxx
    cmake -B build -DCMAKE_CXX_STANDARD=11 -DBUILD_TESTING=OFF -DCMTK_BUILD_MXML=ON \
        -DCMTK_USE_{DCMTK,FFTW,BZIP2,LZMA}=OFF
    make -C build registration
}
input() {
    phantom() { CMTK_WRITE_UNCOMPRESSED=1 cmtk mk_phantom_3d -D 40,40,40 -V 1,1,1 -o "$@"; }
    phantom fixed.nii sphere 20,20,20 12 100 box 10,12,14 20,26,22 200
    phantom moving.nii sphere 22,19,21 13 100 box 12,11,15 23,25,24 200
}
job='args = ["--dofs", "6,9", "--out-matrix", "matrix.txt", "fixed.nii", "moving.nii"]
env = { CMTK_NUM_THREADS = 1 }
outputs = ["matrix.txt"]'
