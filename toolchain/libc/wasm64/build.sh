#!/usr/bin/env bash
# Builds the 64-bit sysroot from pinned sources: musl with our Linux layer, compiler-rt, libstdc++,
# the Fortran runtime, SIMDe and our BOINC library. `manyhands cc` embeds this, and runs it if it
# finds no release file.
#
#   build.sh SYSROOT WORK
#
# It needs make, patch and the GNU versions of tar and sed, and these variables:
#   CLANG, AR, NM   the absolute paths of clang 22 or newer, and of its llvm-ar and llvm-nm
#   MANYHANDS       the manyhands executable, which applies our passes on LLVM IR
#
# A second run with the same WORK folder continues after the last complete step.
set -euo pipefail
shopt -s inherit_errexit nullglob

here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1" "$2"
sysroot=$(cd "$1" && pwd) work=$(cd "$2" && pwd)
triple=wasm64-wasip1
include=$sysroot/include lib=$sysroot/lib/$triple
jobs=$(getconf _NPROCESSORS_ONLN)
if [[ $sysroot$work == *[[:space:]\'\"]* ]]; then
    echo "make cannot build in $work: use a path without spaces or quotes, also for TMPDIR" >&2
    exit 2
fi
cd "$work"
# The tools' own paths may have spaces.
mkdir -p bin
for tool in CLANG:clang AR:llvm-ar NM:llvm-nm MANYHANDS:manyhands; do
    variable=${tool%:*}
    ln -sf "${!variable}" "bin/${tool#*:}"
    declare "$variable=$work/bin/${tool#*:}"
done
unset CFLAGS CXXFLAGS CPPFLAGS LDFLAGS LIBS CPP CXXCPP CONFIG_SITE MAKEFLAGS MAKELEVEL MFLAGS
export LC_ALL=C MANYHANDS_CC_BUILDS_SYSROOT=1

target="--target=$triple --sysroot=$sysroot -O2 -msimd128 -matomics -ffp-contract=off -w"
target+=" -ffile-prefix-map=$work/= -ffile-prefix-map=$sysroot/= -D__linux__ -D__unix__"
exceptions="-mllvm -wasm-enable-sjlj -mllvm -wasm-use-legacy-eh=false"
clang="$CLANG $target"
with_passes="$MANYHANDS cc-clang $CLANG $target"

# step NAME [TEXT]: runs the function NAME, with its output in NAME.log, unless it has succeeded.
step() {
    [ ! -e "$1.done" ] || return 0
    [ $# = 1 ] || echo "$2"
    (set -e; "$1") >"$1.log" 2>&1 &
    wait $! || { tail -n 30 "$1.log" | cut -c 1-300 >&2; return 1; }
    touch "$1.done"
}

# unpack NAME [PATTERN...]: unpacks these parts of a pinned source into the folder NAME, and
# applies its patches.
unpack() {
    local archive
    archive=$("$here/../../../deploy/sources/fetch.sh" "$1")
    rm -rf "$1" && mkdir "$1"
    # Debian's archive of GCC contains the real one.
    if [ "$1" = gcc ] && [ "$(head -c 2 "$archive")" = $'\x1f\x8b' ]; then
        tar -xOf "$archive" --wildcards '*/gcc-*.tar.xz' >"$1.tar.xz"
        archive=$1.tar.xz
    fi
    tar -xf "$archive" -C "$1" --strip-components=1 --exclude=testsuite/'*'/'*' --wildcards "${@:2}"
    [ ! -d "$here/patches/$1" ] || "$here/patches/apply.sh" "$1" "$1"
}

# compile COMMAND FILE...: compiles each file to FILE.o, in parallel.
compile() { printf '%s\n' "${@:2}" | xargs -P "$jobs" -I '{}' sh -c "$1 -c '{}' -o '{}.o'"; }

defined_symbols() { "$NM" --defined-only --extern-only "$@"; }

unpack_c_sources() {
    unpack musl
    unpack glibc '*/misc/sys/queue.h'
    unpack wasi-libc-source '*/dlmalloc/src/malloc.c' '*/public/wasi/api.h' '*/LICENSE-MIT'
}

unpack_large_sources() {
    unpack llvm --no-wildcards-match-slash '*/compiler-rt/lib/builtins' '*/flang-rt' \
        '*/flang/include'
    unpack gcc --no-wildcards-match-slash '*/libstdc++-v3' '*/libgcc/*.[ch]' \
        '*/gcc/BASE-VER' '*/gcc/DATESTAMP' '*/config' '*/config-ml.in' '*/config.*' '*/include' \
        '*/*install*' '*/ltmain.sh' '*/libtool-ldflags' '*/missing' '*/libiberty/cp-demangle.*' \
        '*/COPYING*' '*/libgfortran' '*/gcc/fortran/libgfortran.h'
}

# The port has the types and constants of x86-64, except for the floating-point ones.
port_musl() {
    cd musl
    mkdir -p arch/wasm64/bits
    cp arch/x86_64/{kstat.h,ksigaction.h} arch/wasm64
    cp arch/x86_64/bits/{*.in,limits.h,mman.h,posix.h,sem.h,setjmp.h,signal.h,stat.h} \
        arch/aarch64/bits/float.h arch/wasm64/bits
    cp -R "$here"/musl/* .
    cp "$here/src/system_calls.h" arch/wasm64

    # WebAssembly has instructions for these, which `hypot` and others would compute in software.
    mkdir -p src/math/wasm64
    for name in ceil fabs floor rint sqrt trunc; do
        echo "double $name(double x) { return __builtin_$name(x); }" >src/math/wasm64/$name.c
        echo "float ${name}f(float x) { return __builtin_${name}f(x); }" >src/math/wasm64/${name}f.c
    done

    # Leave out what needs a kernel's threads, an ELF loader or another allocator.
    mkdir -p kept
    mv src/thread/{clone,default_attr,pthread_attr_{get,setsched*},pthread_barrierattr_*}.c kept
    (
        cd src
        rm -rf {aio,ldso,malloc,mq,thread}/* setjmp/*.c conf/sysconf.c exit/abort.c \
            env/__{libc_start_main,reset_tls,stack_chk_fail}.c internal/vdso.c \
            linux/{brk,sbrk,clone,membarrier}.c misc/{getauxval,wordexp,forkpty}.c \
            network/{res_*,lookup_*,getaddrinfo,getnameinfo,gethostby*,getservby*,resolvconf}.c \
            passwd/*getsp*.c process/{_Fork,fork,posix_spawn,system}.c \
            signal/{sigsetjmp*,siglongjmp,restore,sigaction,signal}.c \
            stdio/{__lockfile,flockfile,ftrylockfile,funlockfile}.c time/{__tz,__map_file,timer_*}.c
    )
    mv kept/* src/thread
    make -s ARCH=wasm64 prefix="$sysroot" install-headers
    "$here/patches/apply.sh" headers "$include"

    # Clang searches the target's folder first, so our headers go there.
    mkdir -p "$include"/{wasi,$triple}
    cp -R "$here"/../include/* "$here"/include/* "$include/$triple"
    cp ../glibc/misc/sys/queue.h "$include/sys"
    rm -rf "${include:?}"/{cxx,openmp,x86} && mv "$include/$triple"/{cxx,openmp,x86} "$include"
    cp ../wasi-libc-source/libc-bottom-half/headers/public/wasi/api.h "$include/wasi"
    "$here/patches/apply.sh" wasi "$include/wasi"
}

# Our functions take the names of those that they wrap, and `compile_musl` renames the originals.
# Their prefix is not the linker's, which would collide with a program's own use of `--wrap`.
compile_layer() {
    rm -rf layer && mkdir layer
    cp -R "$here"/../src/* "$here"/src/* "$here"/crt layer
    cd layer
    find . -type f -exec sed -i 's/\b__wrap_//g; s/\b__real_/__base_/g' {} +
    cp ../wasi-libc-source/dlmalloc/src/malloc.c dlmalloc.inc
    sed -nE 's/^#define (__WASI_ERRNO_[A-Z0-9]+) .*C\(([0-9]+)\).*/[\2] = \1,/p' \
        ../wasi-libc-source/libc-bottom-half/headers/public/wasi/api.h >wasi_errors.inc
    sed -nE 's/^#define __NR_([a-z0-9_]+)\s+([0-9]+)$/[\2] = "\1",/p' \
        ../musl/arch/wasm64/bits/syscall.h.in >system_call_names.inc
    compile "$with_passes -std=c11 -D_GNU_SOURCE -fno-strict-aliasing -mexception-handling \
        $exceptions -D__SSE2__ -isystem $include/x86 -isystem $include/openmp -I." ./*.c ./*/*.c
    mkdir -p "$lib"
    mv crt/crt1.c.o "$lib/crt1.o"
    mv crt/crt1-reactor.c.o "$lib/crt1-reactor.o"
}

# Compiles a file of musl. If OBJECT.sed exists, it is applied to the file's LLVM IR.
write_musl_compiler() {
    cat >musl-cc <<END
#!/bin/sh -e
for source; do object=\$previous previous=\$source; done
compiler="$clang"
if grep -qE 'va_(arg|list)|printf|syslog|strfmon' "\$source"; then compiler="$with_passes"; fi
[ -e "\$object.sed" ] || exec \$compiler "\$@"
\$compiler "\$@" -S -emit-llvm -o "\$object.ll"
sed -E -i -f "\$object.sed" "\$object.ll"
exec $clang -c "\$object.ll" -o "\$object"
END
    chmod +x musl-cc
}

compile_musl() {
    write_musl_compiler
    cd musl
    local make=(make -s -j"$jobs" ARCH=wasm64 CC="$work/musl-cc" CFLAGS_AUTO= AR="$AR" RANLIB=true)
    "${make[@]}" lib/libc.a
    # Each symbol that our layer defines too gets the prefix `__base_`.
    defined_symbols -j ../layer/{,*/}*.o >ours
    find obj/src -name '*.o' -print0 | xargs -0 "$NM" --defined-only --extern-only -A |
        awk 'NR == FNR { ours[$1]; next } $NF in ours { print $1, $NF }' ours - |
        while read -r object symbol; do
            printf 's/@%s\\b/@__base_%s/g\n' "$symbol" "$symbol" >>"${object%:}.sed"
            rm -f "${object%:}"
        done
    "${make[@]}" lib/libc.a
}

compile_builtins() {
    cd llvm/compiler-rt/lib/builtins
    rm -f ./*xf*.c ./*[lv]xc3.c ./*bf*.c apple_versioning.c atomic*.c clear_cache.c crt*.c \
        emutls.c enable_execute_stack.c eprintf.c gcc_personality_v0.c os_version_check.c \
        multi3.c trampoline_setup.c
    # Complex division comes from libgcc, because compiler-rt's rounds differently.
    sed -n '/^#if((defined(L_mulhc3)/,/all complex float routines/p' "$work/gcc/libgcc/libgcc2.c" \
        >libgcc_complex.inc
    for mode in s d t; do
        printf '#define L_div%sc3\n#include "%s"\n' $mode libgcc_modes.h >div${mode}c3.c
    done
    compile "$clang -fno-builtin -I. -I$work/layer" ./*.c
}

# Linking whole archives shows that no symbol is missing, doubled or called with the wrong types.
link_everything() {
    echo 'int main(int count, char **values, char **environment) { return 0; }' |
        $clang -x c - -nodefaultlibs --no-wasm-opt -o everything.wasm \
            -Wl,--whole-archive,--no-gc-sections,--fatal-warnings "$@" -lc
}

# All of C is in one archive.
archive_libc() {
    cp musl/lib/libc.a "$lib"
    "$AR" qs "$lib/libc.a" layer/{,*/}*.o llvm/compiler-rt/lib/builtins/*.o
    for name in crypt dl m pthread resolv rt util; do "$AR" rcs "$lib/lib$name.a"; done
    link_everything
}

configure_libstdcxx() {
    rm -rf cxx && mkdir -p cxx/{libgcc,libstdc++-v3}
    cp gcc/libgcc/gthr-posix.h cxx/libgcc/gthr-default.h
    cd cxx/libstdc++-v3
    # Plain clang is faster, and no test program is run.
    printf '#!/bin/sh\nexec %s -nostdinc++ -nodefaultlibs --no-wasm-opt "$@" -lc\n' "$clang" >../cc
    chmod +x ../cc
    ../../gcc/libstdc++-v3/configure --host=wasm64-unknown-linux-musl --prefix="$sysroot" \
        --build="$(uname -m)-linux-gnu" --with-gxx-include-dir="$include/c++/14" \
        --disable-{shared,multilib,nls,symvers,linux-futex} \
        --disable-libstdcxx-{pch,backtrace,filesystem-ts} \
        --enable-{tls,libstdcxx-threads,libstdcxx-time=yes} --with-libstdcxx-lock-policy=atomic \
        CC="$PWD/../cc" CXX="$PWD/../cc" CFLAGS= CXXFLAGS= AR="$AR" NM="$NM" RANLIB=true
}

compile_libstdcxx() {
    local cxx="$with_passes -fwasm-exceptions $exceptions -stdlib=libstdc++"
    cd cxx/libstdc++-v3
    make -s -j"$jobs" -C include
    for folder in libsupc++ src; do
        make -s -j"$jobs" -C $folder LIBTOOLFLAGS=--quiet CC="$with_passes" \
            CXX="$cxx -nostdinc++ -D__USING_SJLJ_EXCEPTIONS__ -D__cxa_throw=__base___cxa_throw"
    done
    make -s -C include install
    make -s -C libsupc++ install-stdHEADERS install-bitsHEADERS
    cp -R "$include"/c++/14/wasm64-unknown-linux-musl/* "$include/c++/14"
    rm -r "$include/c++/14/wasm64-unknown-linux-musl"
    cp src/.libs/libstdc++.a "$lib"

    cd "$work/layer/cxx"
    compile "$cxx" ./*.cc
    "$AR" d "$lib/libstdc++.a" atexit_thread.o guard.o vterminate.o
    "$AR" qs "$lib/libstdc++.a" ./*.o
}

# Threads never switch within an I/O statement, so libgfortran needs no locks.
gfortran_options="-std=gnu11 -D_GNU_SOURCE -I$here/fortran/config -I$work/gcc/libgcc \
    -I$work/gcc/libgfortran -I$work/gcc/libgfortran/io"
flang_options="-std=c++20 -stdlib=libstdc++ -fno-exceptions -fno-rtti -DNDEBUG \
    -DFLANG_LITTLE_ENDIAN -I$here/fortran/config -I$work/llvm/flang/include \
    -I$work/llvm/flang-rt/include"

# libgfortran does I/O, random numbers and GNU's extensions.
compile_libgfortran() {
    cd gcc/libgfortran
    cp ../libgcc/gthr-single.h gthr-default.h
    cp config/fpu-generic.h fpu-target.h
    echo '#include <stdint.h>' >gstdint.h
    : >c99_protos.h
    # I/O makes many small calls between its files, so they are optimised together.
    compile "$with_passes $gfortran_options -flto" io/*.c
    $clang -r -nostdlib --no-wasm-opt -flto io/*.c.o -o io.o && rm io/*.c.o && mv io.o io
    compile "$with_passes $gfortran_options" \
        runtime/{compile_options,environ,error,fpu,main,memory,pause,stop,string}.c \
        intrinsics/{access,args,chmod,ctime,date_and_time,dtime,env,etime,fnum,gerror,getlog}.c \
        intrinsics/{link,rand,random,size,stat,string_intrinsics,symlnk,system,umask}.c
}

# Flang's runtime does the rest: allocation, derived types and the intrinsic functions.
compile_flang_runtime() {
    cd llvm
    cp flang/include/flang/ISO_Fortran_binding.h "$include"
    cd flang-rt/lib/runtime
    rm -f {buffer,connection,descriptor-io,edit-*,extensions,file,format,io*,main,namelist}.cpp \
        {*unit*,random,stop,complex-powi,execute,findloc}.cpp
    # These take minutes to compile, and flang always generates their loops itself.
    rm -f {dot-product,matmul*}.cpp
    # The same goes for the usual cases of the reductions.
    local rare=({extrema,product,reduce,reduction,sum}.cpp)
    compile "$with_passes $flang_options -Oz" "${rare[@]}"
    # shellcheck disable=SC2035,SC2046
    compile "$with_passes $flang_options" $(printf '%s\n' *.cpp "${rare[@]}" | sort | uniq -u)
}

# `manyhands fc` links these functions into each source that calls them. Their loops are unrolled
# and vectorised there, when ranks and strides are known.
compile_fortran_arrays() {
    local later="-fno-vectorize -fno-slp-vectorize -mllvm -unroll-count=0"
    local convert="$clang -x ir -emit-llvm -Xclang -disable-llvm-passes"
    printf '#include "%s"\n' arrays/*.cc >arrays.cc
    compile "$with_passes $flang_options -flto $later -I." arrays.cc
    $convert -S arrays.cc.o -o - | sed 's/^define hidden /define linkonce_odr hidden /' |
        $convert -c - -o "$lib/manyhands-fortran-arrays.bc"
}

archive_fortran() {
    rm -rf fortran && cp -R "$here/fortran" . && cd fortran
    local c="$with_passes $gfortran_options -I../layer -isystem $include/openmp"
    local inlined=(arithmetic.c bounds.c openmp.c)
    # shellcheck disable=SC2035,SC2046
    compile "$c" $(printf '%s\n' *.c "${inlined[@]}" | sort | uniq -u)
    compile "$with_passes $flang_options" ./*.cc
    compile "$c -flto" openmp.c
    compile "$with_passes -flto -fcx-fortran-rules" arithmetic.c bounds.c
    compile_fortran_arrays
    rm -f "$lib/libmanyhands-fortran.a"
    "$AR" qcs "$lib/libmanyhands-fortran.a" ./*.o ../gcc/libgfortran/*/*.o \
        ../llvm/flang-rt/lib/runtime/*.o
    link_everything -lmanyhands-fortran
}

install_simde() { "$here/simde.sh" "$include/x86/manyhands-simde"; }

# Builds look for the library in the folders of BOINC's source tree, or in an installation's.
compile_boinc() {
    local tree=$sysroot/boinc folder header name
    rm -rf boinc "$tree" && cp -R "$here/boinc/src" boinc && cp -R "$here/boinc/include" "$tree"
    cd boinc
    compile "$with_passes -fwasm-exceptions $exceptions -stdlib=libstdc++ -std=c++20 -I$tree \
        -I../layer" ./*.cc
    "$AR" rcs "$lib/libmanyhands-boinc.a" ./*.o
    # Applications include these only for the headers that they bring.
    for name in common_defs coproc hostinfo prefs proc_control procinfo; do
        echo '#include "app_ipc.h"' >"$tree/$name.h"
    done
    for folder in api lib boinc include/boinc; do
        mkdir -p "$tree/$folder"
        for header in "$tree"/*.h; do
            name=${header##*/}
            echo "#include \"$(sed -E 's|[a-z]+|..|g' <<<$folder)/$name\"" >"$tree/$folder/$name"
        done
    done
    # `manyhands cc` replaces these in a link, but Makefiles need them to exist.
    for name in {api,lib}/libboinc{,_api,_graphics2,_opencl}.a; do "$AR" rcs "$tree/$name"; done
}

copy_licences() {
    local into=$sysroot/licences
    mkdir -p "$into"
    cp musl/COPYRIGHT "$into/musl.txt"
    sed '/\*\//q' glibc/misc/sys/queue.h >"$into/sys-queue.txt"
    cp wasi-libc-source/LICENSE-MIT "$into/wasi-libc.txt"
    cp llvm/flang-rt/LICENSE.TXT "$into/llvm.txt"
    cp "$include/x86/manyhands-simde/COPYING" "$into/simde.txt"
    cat gcc/COPYING.RUNTIME gcc/COPYING3 >"$into/gcc.txt"
    # The GPL asks for directions to the source, and for the scripts that change and build it.
    cp "$here/../../../deploy/sources/pins.txt" "$into/sources.txt"
    cp -R "$here/build.sh" "$here/patches" "$into"
}

step unpack_c_sources "[1/6] downloading the sources, about 330 MB"
step unpack_large_sources &
unpacking=$!
trap wait EXIT
step port_musl "[2/6] compiling the C library"
step compile_layer
step compile_musl
wait "$unpacking"
step compile_builtins "[3/6] compiling compiler-rt"
step archive_libc
step configure_libstdcxx "[4/6] configuring the C++ library"
step compile_libstdcxx "[5/6] compiling the C++ library"
step compile_libgfortran "[6/6] compiling the Fortran runtime"
step compile_flang_runtime
step archive_fortran
step compile_boinc
step install_simde
copy_licences
