# shellcheck shell=bash disable=SC2034,SC2154
about='reconstruction of a magnetic resonance image'
packages='ismrmrd-tools cmake hdf5-tools' native=/usr/bin/ismrmrd_recon_cartesian_2d
binary=utilities/ismrmrd_recon_cartesian_2d libraries=fftw needs='boost1.74 hdf5'
build() {
    # The recipe of Boost installs only its headers, and this program uses none of its libraries.
    cmake -DBUILD_{TESTS,EXAMPLES}=OFF -DBoost_NO_BOOST_CMAKE=ON \
        -DBoost_{PROGRAM_OPTIONS,RANDOM}_LIBRARY="$prefix/lib/libhdf5.a" .
    make ismrmrd_recon_cartesian_2d
}
input() { ismrmrd_generate_cartesian_shepp_logan -n 0 -o phantom.h5 >/dev/null; }
job='args = ["phantom.h5"]
outputs = ["phantom.h5"]'
# HDF5 stores the time of each change. The pixels are floats of up to 900.
compare=(--skip phantom.h5)
verify() { h5diff --delta=1e-3 {native,sandbox}/phantom.h5; }
