# shellcheck shell=bash disable=SC2034,SC2154
about='images of algebraic surfaces'
packages='surf-alggeo-nox automake bison flex libx11-dev' native=/usr/bin/surf-alggeo-nox
binary=surf libraries='gmp zlib' needs='flex libjpeg-turbo tiff'
build() {
    # One image format is declared in the headers of X11.
    mkdir x11 && ln -s /usr/include/X11 x11
    # Debian's archive lacks configure, which needs a macro of GTK 1.2.
    mkdir m4 && echo 'AC_DEFUN([AM_PATH_GTK], [AC_SUBST([GTK_CFLAGS])])' >m4/gtk.m4
    autoreconf -fi -I m4
    # Its `byte`, `min` and `max` clash with the C++ library, with GCC too.
    CXXFLAGS="$CXXFLAGS -std=gnu++11 -include iostream"
    ./configure --disable-{gui,cups} --without-x CUPS_TRUE=# CPPFLAGS="$CPPFLAGS -I$PWD/x11"
    make
}
# No antialiasing: Debian's build divides it among threads, and its result varies.
input() {
    echo 'width = 700; height = 700; rot_x = 0.5; rot_y = 0.3; antialiasing = 1;
        scale_x = 0.25; scale_y = 0.25; scale_z = 0.25;
        double p = (1 + sqrt(5)) / 2;
        surface = 4 * (p^2 * x^2 - y^2) * (p^2 * y^2 - z^2) * (p^2 * z^2 - x^2)
            - (1 + 2 * p) * (x^2 + y^2 + z^2 - 1)^2;
        clear_screen; draw_surface;
        color_file_format = ppm; filename = "barth"; save_color_image;' >barth.pic
}
# Debian's patches remove the banner, and add this option for the original file names.
job='args = ["--enable-auto-extension", "barth.pic"]
outputs = ["barth.ppm"]'
compare=(--skip stdout)
