# shellcheck shell=bash disable=SC2034,SC2154
about='detection and fitting of stars in an image'
packages=fitsh native=/usr/bin/fistar
binary=src/fistar
build() {
    ./configure
    make libastro libfits libpsn librandom
    make -C src dirs
    make -C src fistar
}
input() {
    firandom -s 1024,1024 -m 100 -d 5 --photon-noise --seed 1 -o sky.fits \
        -l 'f=3.2,e=0.1,p=30,1000*[x=r(-1,1),y=r(-1,1),m=r(7,12)]'
}
job='args = ["sky.fits", "--threshold", "30", "--model", "elliptic",
    "--format", "id,x,y,bg,amp,fwhm,ellip,pa,flux,s/n"]'
