// flags: --sanitize
// log -m32: sanitizer.c:18:25: 100000 * 100000 overflows 'long'
// log -m32: sanitizer.c:19:26: 100000 * 6364136 overflows 'unsigned long'
// log -m32: sanitizer.c:20:21: shifting 1 by 40 overflows 'long'
// log -m32: sanitizer.c:21:18: 10000000000 does not fit 'long'
// log -m32: sanitizer.c:22:18: -1.5 is out of the range of 'unsigned char'
// log -m32: sanitizer.c:23:18: 1e+10 is out of the range of 'long'
// log: sanitizer.c:24:18: null pointer dereference of type 'int'
// log: sanitizer.c:25:18: null pointer used with offset 12
volatile long count = 100000, result;
volatile unsigned long state = 100000;
int bits = 40, *volatile nothing;
volatile float score = -1.5f;
volatile double large = 1e10;

int main(void) {
    for (int i = 0; i < 3; i++) {
        result = (count * count);
        result = ((state * 6364136));
        result = 1L << bits;
        result = 100000LL * count;
        result = (unsigned char)score;
        result = (long)large;
        result = *nothing;
        result = nothing[3];
    }
}
