/*
 * Faults of a machine for one process, which is started with this library in LD_PRELOAD: a disk that is full, slow, fails or hangs, and a wall clock that has jumped.
 *
 * FAULTS_SWITCHES names a file of six 64-bit numbers, which the test changes while the process runs; FAULTS_DIRECTORY the directory below which the disk is meant.
 * FAULTS_MOUNT_SWITCHES and FAULTS_MOUNT are optional, and do the same for a directory that several processes share.
 * The monotonic clock stays as it is, as on a real machine.
 * For 64-bit Linux, where off_t and off64_t are the same.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE /* It would define pread in the headers. */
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
    volatile int64_t hung_calls;  /* the number of calls that have met a disk that hangs */
};

static struct switches healthy = {0, 0, 0, -1, 0, 0};
static struct switches *now = &healthy;
static const char *directory = "";

enum mount_failure { NONE, STALL, IO_ERROR, NO_SPACE, CORRUPTION };

struct mount_switches {
    volatile int64_t failure;
    volatile int64_t hits; /* the number of affected calls */
    char path_part[32];    /* only files with this text in their path are affected */
};

static struct mount_switches healthy_mount;
static struct mount_switches *shared = &healthy_mount;
static const char *mount_point = "";

#define REAL(name) \
    static __typeof__(name) *real; \
    if (real == NULL) real = (__typeof__(name) *)dlsym(RTLD_NEXT, #name)

#define SAME(name, as) extern __typeof__(name) name __attribute__((alias(#as)))

/* Returns the mapped switches of a directory, or the fallback if there are none. */
static void *map_switches(const char *file, const char *below, size_t size, void *fallback) {
    int fd = file == NULL || below == NULL ? -1 : open(file, O_RDWR | O_CLOEXEC);
    if (fd < 0) return fallback;
    void *mapped = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return mapped == MAP_FAILED ? fallback : mapped;
}

__attribute__((constructor)) static void begin(void) {
    const char *disk = getenv("FAULTS_DIRECTORY"), *mount = getenv("FAULTS_MOUNT");
    if (disk != NULL) directory = disk;
    if (mount != NULL) mount_point = mount;
    now = map_switches(getenv("FAULTS_SWITCHES"), disk, sizeof *now, now);
    shared = map_switches(getenv("FAULTS_MOUNT_SWITCHES"), mount, sizeof *shared, shared);
}

static int is_below(int fd, const char *root, const char *path_part) {
    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    size_t prefix = strlen(root);
    if (length <= (ssize_t)prefix) return 0;
    path[length] = 0;
    return strncmp(path, root, prefix) == 0 && path[prefix] == '/' && strstr(path + prefix, path_part) != NULL;
}

static int is_meant(int fd) {
    return is_below(fd, directory, "");
}

/* Returns whether this failure of the shared directory affects a call, and counts the call if so. */
static int meets(int fd, enum mount_failure failure) {
    if (shared->failure != failure || !is_below(fd, mount_point, shared->path_part)) return 0;
    __atomic_fetch_add(&shared->hits, 1, __ATOMIC_RELAXED);
    return 1;
}

/* Waits while the shared directory stalls. Returns whether the call fails, and then sets errno. */
static int mount_fails(int fd, int writes) {
    if (meets(fd, STALL)) {
        while (shared->failure == STALL) usleep(2000);
    }
    int error = meets(fd, IO_ERROR) ? EIO : writes && meets(fd, NO_SPACE) ? ENOSPC : 0;
    if (error != 0) errno = error;
    return error != 0;
}

/* Returns a copy with one flipped bit in every 8 KiB, which the caller frees. */
static char *corrupted(const void *bytes, size_t count) {
    const size_t distance = 8192;
    char *copy = memcpy(malloc(count), bytes, count);
    for (size_t at = random() % count % distance; at < count; at += distance) copy[at] ^= 1 << random() % 8;
    return copy;
}

/* Whether an operation on a file fails, after it has waited as long as the disk hangs; errno says why. */
static int fails(int fd) {
    if ((now->hangs == 0 && now->write_error == 0) || !is_meant(fd)) return 0;
    if (now->hangs != 0) __atomic_fetch_add(&now->hung_calls, 1, __ATOMIC_RELAXED);
    while (now->hangs != 0) usleep(2000);
    errno = (int)now->write_error;
    return errno != 0;
}

/* Whether a write fails, also for want of room: that is used up by what lies behind the end of the file. */
static int fails_to_write(int fd, int64_t bytes, int64_t position) {
    if (fails(fd) || mount_fails(fd, 1)) return 1;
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
    if (fails_to_write(fd, count, -1)) return -1;
    if (count == 0 || !meets(fd, CORRUPTION)) return real(fd, bytes, count);
    char *copy = corrupted(bytes, count);
    ssize_t written = real(fd, copy, count);
    free(copy);
    return written;
}

ssize_t pread(int fd, void *bytes, size_t count, off_t position) {
    REAL(pread);
    return mount_fails(fd, 0) ? -1 : real(fd, bytes, count, position);
}
SAME(pread64, pread);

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
    /* The host's disk appears at most half full, so that no test depends on the files of others. */
    if (now != &healthy && answer->f_blocks > 2 * answer->f_bavail) answer->f_blocks = 2 * answer->f_bavail;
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
