/*
 * Faults of a machine for one process, which is started with this library in LD_PRELOAD: a disk that is full, slow, fails or hangs, and a wall clock that has jumped.
 *
 * FAULTS_SWITCHES names a file of five 64-bit numbers, which the test changes while the process runs; FAULTS_DIRECTORY the directory below which the disk is meant.
 * The monotonic clock stays as it is, as on a real machine.
 * For 64-bit Linux, where off_t and off64_t are the same.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

struct switches {
    volatile int64_t clock_offset_millis;
    volatile int64_t write_error; /* the errno of each write and force; 0: none */
    volatile int64_t hangs;       /* writes and forces wait until it is 0 */
    volatile int64_t free_bytes;  /* room on the disk, which writes use up; -1: as much as there is */
    volatile int64_t fsync_delay_micros;
};

static struct switches healthy = {0, 0, 0, -1, 0};
static struct switches *now = &healthy;
static const char *directory = "";

#define REAL(name) \
    static __typeof__(name) *real; \
    if (real == NULL) real = (__typeof__(name) *)dlsym(RTLD_NEXT, #name)

#define SAME(name, as) extern __typeof__(name) name __attribute__((alias(#as)))

__attribute__((constructor)) static void begin(void) {
    const char *file = getenv("FAULTS_SWITCHES");
    const char *below = getenv("FAULTS_DIRECTORY");
    int fd = file == NULL || below == NULL ? -1 : open(file, O_RDWR | O_CLOEXEC);
    if (fd < 0) return;
    void *mapped = mmap(NULL, sizeof(struct switches), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    if (mapped == MAP_FAILED) return;
    directory = below;
    now = mapped;
}

static int is_meant(int fd) {
    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path);
    size_t prefix = strlen(directory);
    return length > (ssize_t)prefix && strncmp(path, directory, prefix) == 0 && path[prefix] == '/';
}

/* Whether an operation on a file fails, after it has waited as long as the disk hangs; errno says why. */
static int fails(int fd) {
    if ((now->hangs == 0 && now->write_error == 0) || !is_meant(fd)) return 0;
    while (now->hangs != 0) usleep(2000);
    errno = (int)now->write_error;
    return errno != 0;
}

/* Whether a write fails, also for want of room: that is used up by what lies behind the end of the file. */
static int fails_to_write(int fd, int64_t bytes, int64_t position) {
    if (fails(fd)) return 1;
    if (now->free_bytes < 0 || !is_meant(fd)) return 0;
    struct stat file;
    if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode)) return 0;
    int64_t grown = (position < 0 ? file.st_size : position) + bytes - file.st_size;
    if (grown <= 0) return 0;
    if (now->free_bytes < grown) {
        errno = ENOSPC;
        return 1;
    }
    __atomic_fetch_sub(&now->free_bytes, grown, __ATOMIC_RELAXED);
    return 0;
}

static int64_t length(const struct iovec *parts, int count) {
    int64_t bytes = 0;
    for (int i = 0; i < count; i++) bytes += parts[i].iov_len;
    return bytes;
}

ssize_t write(int fd, const void *bytes, size_t count) {
    REAL(write);
    return fails_to_write(fd, count, -1) ? -1 : real(fd, bytes, count);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    REAL(writev);
    return fails_to_write(fd, length(parts, count), -1) ? -1 : real(fd, parts, count);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t position) {
    REAL(pwrite);
    return fails_to_write(fd, count, position) ? -1 : real(fd, bytes, count, position);
}
SAME(pwrite64, pwrite);

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t position) {
    REAL(pwritev);
    return fails_to_write(fd, length(parts, count), position) ? -1 : real(fd, parts, count, position);
}
SAME(pwritev64, pwritev);

static void delay_fsync(int fd) {
    int64_t micros = now->fsync_delay_micros;
    if (micros > 0 && is_meant(fd)) usleep(micros);
}

int fsync(int fd) {
    REAL(fsync);
    delay_fsync(fd);
    return fails(fd) ? -1 : real(fd);
}

int fdatasync(int fd) {
    REAL(fdatasync);
    delay_fsync(fd);
    return fails(fd) ? -1 : real(fd);
}

int sync_file_range(int fd, off64_t from, off64_t count, unsigned int flags) {
    REAL(sync_file_range);
    return fails(fd) ? -1 : real(fd, from, count, flags);
}

int ftruncate(int fd, off_t size) {
    REAL(ftruncate);
    return fails(fd) ? -1 : real(fd, size);
}
SAME(ftruncate64, ftruncate);

static void cap(struct statvfs *answer) {
    int64_t left = now->free_bytes;
    if (left >= 0 && (uint64_t)left / answer->f_frsize < answer->f_bavail) {
        answer->f_bavail = answer->f_bfree = (uint64_t)left / answer->f_frsize;
    }
}

int statvfs(const char *path, struct statvfs *answer) {
    REAL(statvfs);
    int result = real(path, answer);
    if (result == 0 && strncmp(path, directory, strlen(directory)) == 0) cap(answer);
    return result;
}

int statvfs64(const char *path, struct statvfs64 *answer) {
    return statvfs(path, (struct statvfs *)answer);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    REAL(clock_gettime);
    int result = real(clock, time);
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) time->tv_sec += now->clock_offset_millis / 1000;
    return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    REAL(gettimeofday);
    int result = real(time, zone);
    time->tv_sec += now->clock_offset_millis / 1000;
    return result;
}

time_t time(time_t *answer) {
    struct timespec read;
    clock_gettime(CLOCK_REALTIME, &read);
    if (answer != NULL) *answer = read.tv_sec;
    return read.tv_sec;
}

/*
 * Who waits for an instant of the wall clock means that of this library, and the kernel knows the real one alone: with a clock that is behind, each such wait would end at once, and its thread turn round and round.
 * RocksDB has one in each process. Instants of the monotonic clock, by which the JVM waits, are small.
 */
int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex, const struct timespec *restrict until) {
    static __typeof__(pthread_cond_timedwait) *real;
    /* Without its version, older machines give the one of another structure. */
    if (real == NULL) real = (__typeof__(real))dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
    if (real == NULL) real = (__typeof__(real))dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    struct timespec meant = *until;
    if (meant.tv_sec > 1000000000) meant.tv_sec -= now->clock_offset_millis / 1000;
    return real(condition, mutex, &meant);
}
