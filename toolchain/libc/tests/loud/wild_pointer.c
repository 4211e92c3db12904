// only: -m64
// flags: --sanitize
// log: sanitizer: access to the address 0x100020000, which is above 4 GiB
// fails
/* Without the sanitizer, this reads the valid address 0x20000. */
int *volatile wild = (int *)0x100020000;

int main(void) { return *wild; }
