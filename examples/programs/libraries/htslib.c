#include <htslib/kstring.h>
#include <htslib/sam.h>
#include <stdio.h>
#include <stdlib.h>

static int write_reads(const char *path, const char *mode, sam_hdr_t *header, bam1_t *read) {
    samFile *file = sam_open(path, mode);
    kstring_t line = KS_INITIALIZE;
    if (file == NULL) return 1;
    hts_set_opt(file, CRAM_OPT_NO_REF, 1);
    if (hts_set_threads(file, 2) < 0 || sam_hdr_write(file, header) < 0) return 1;
    for (int at = 0; at < 5000; at++) {
        ksprintf(ks_clear(&line), "read%d\t0\tchr1\t%d\t60\t8M\t*\t0\t0\t", at, 1 + 10 * at);
        for (int base = 0; base < 8; base++) kputc("ACGT"[rand() % 4], &line);
        kputs("\tIIIIFFFF", &line);
        if (sam_parse1(&line, header, read) < 0 || sam_write1(file, header, read) < 0) return 1;
    }
    return sam_close(file) < 0 || sam_index_build3(path, "index", 0, 0) < 0;
}

static int print_region(const char *path, bam1_t *read) {
    samFile *file = sam_open(path, "r");
    sam_hdr_t *header = sam_hdr_read(file);
    hts_itr_t *reads = sam_itr_querys(sam_index_load2(file, path, "index"), header, "chr1:700-730");
    kstring_t line = KS_INITIALIZE;
    while (sam_itr_next(file, reads, read) >= 0 && sam_format1(header, read, &line) >= 0) {
        puts(line.s);
    }
    // The compressed bytes depend on the library's version, and on whether it has libdeflate.
    return line.l == 0 || sam_close(file) < 0 || remove(path) || remove("index");
}

int main(void) {
    const char text[] = "@SQ\tSN:chr1\tLN:100000\n";
    sam_hdr_t *header = sam_hdr_parse(sizeof text - 1, text);
    bam1_t *read = bam_init1();
    return write_reads("reads.bam", "wb", header, read) || print_region("reads.bam", read) ||
           write_reads("reads.cram", "wc,version=3.1", header, read) ||
           print_region("reads.cram", read);
}
