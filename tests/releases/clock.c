// Moves the date of a process by CLOCK_OFFSET seconds, when loaded with LD_PRELOAD. Clocks that measure durations are left alone.
// If CLOCK_FILE is set, the seconds are the `long` in that file, which another process may change at any time.
//
// Unlike libfaketime, it needs nothing but the C compiler that builds Syncline.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long fixed_offset;
static const volatile long *offset = &fixed_offset;
static int (*read_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void set_up(void) {
    read_clock = dlsym(RTLD_NEXT, "clock_gettime");
    const char *text = getenv("CLOCK_OFFSET"), *name = getenv("CLOCK_FILE");
    fixed_offset = text ? atol(text) : 0;
    if (!name) return;
    int file = open(name, O_RDONLY);
    void *shared = mmap(NULL, sizeof(long), PROT_READ, MAP_SHARED, file, 0);
    if (shared == MAP_FAILED) abort();
    close(file);
    offset = shared;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    // An allocator may read the clock before `set_up` has run.
    int result = read_clock ? read_clock(clock, now) : syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *offset;
    return result;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone) {
    (void)zone;
    struct timespec precise;
    int result = clock_gettime(CLOCK_REALTIME, &precise);
    *now = (struct timeval){precise.tv_sec, precise.tv_nsec / 1000};
    return result;
}

time_t time(time_t *now) {
    struct timespec precise;
    clock_gettime(CLOCK_REALTIME, &precise);
    if (now) *now = precise.tv_sec;
    return precise.tv_sec;
}
