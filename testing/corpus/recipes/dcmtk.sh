# shellcheck shell=bash disable=SC2034,SC2154
about='scaling and windowing of a DICOM image'
packages='dcmtk cmake' native=/usr/bin/dcm2pnm
binary=build/bin/dcm2pnm libraries=zlib
build() {
    cmake -B build -DDCMTK_MODULES='ofstd;oflog;dcmdata;dcmimgle;dcmimage' \
        -DDCMTK_DEFAULT_DICT=builtin -DDCMTK_WITH_{TIFF,PNG,XML,OPENSSL,ICONV,ICU}=OFF \
        -DDCMTK_NO_TRY_RUN=ON -DDCMTK_FIXED_ICONV_CONVERSION_FLAGS=AbortTranscodingOnIllegalSequence \
        -DDCMTK_ICONV_FLAGS_ANALYZED=ON -DDCMTK_STDLIBC_ICONV_HAS_DEFAULT_ENCODING=OFF
    # Its cross builds need a description of the number types, which are those of the host.
    "$CXX_FOR_BUILD" -I{build/config/include,ofstd/include,ofstd/libsrc} config/tests/arith.cc
    ./a.out build/config/include/dcmtk/config/arith.h
    make -C build dcm2pnm
}
input() {
    awk 'BEGIN {
        srand(1)
        print "(0008,0016) UI =SecondaryCaptureImageStorage\n(0008,0018) UI [1.2.3]"
        print "(0028,0002) US 1\n(0028,0004) CS [MONOCHROME2]"
        print "(0028,0010) US 512\n(0028,0011) US 512\n(0028,0100) US 16\n(0028,0101) US 12"
        printf "(0028,0102) US 11\n(0028,0103) US 0\n(7fe0,0010) OW "
        for (i = 0; i < 512 * 512; i++) printf "%s%04x", i ? "\\" : "",
            2000 + 1500 * sin(i % 512 / 30) * cos(i / 20000) + rand() * 200
        print ""
    }' >image.txt
    dump2dcm +l 2000000 +te image.txt image.dcm && rm image.txt
}
job='args = ["+Wh", "2", "+i", "4", "+Sxf", "3.7", "+Rr", "image.dcm", "image.pgm"]
outputs = ["image.pgm"]'
