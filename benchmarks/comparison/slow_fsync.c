/* For LD_PRELOAD: adds DELAY_NANOS to each fsync and fdatasync, as a network disk does. Concurrent calls wait concurrently. */
#define _GNU_SOURCE
#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int delayed(long call, int file) {
    struct timespec rest = {DELAY_NANOS / 1000000000, DELAY_NANOS % 1000000000};
    while (nanosleep(&rest, &rest) != 0 && errno == EINTR) {
    }
    return (int) syscall(call, file);
}

int fsync(int file) {
    return delayed(SYS_fsync, file);
}

int fdatasync(int file) {
    return delayed(SYS_fdatasync, file);
}
