// Stops the clocks of a process at its start, and advances them by one step for each SIGUSR2. Load it with LD_PRELOAD.
#define _GNU_SOURCE
#include <signal.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Longer than the random pause before a call's second attempt, so that the pause always takes one step.
#define STEP_US 250000
// Threads give the kernel absolute deadlines. With the monotonic clock this far ahead, the kernel never reaches them.
#define LEAD_SECONDS 86400

static struct timespec date, uptime;
static atomic_long steps, early_reads;
static sigset_t usual_mask;

int clock_gettime(clockid_t clock, struct timespec *now) {
    if (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC) return syscall(SYS_clock_gettime, clock, now);
    long start = clock == CLOCK_REALTIME ? date.tv_sec : uptime.tv_sec + LEAD_SECONDS;
    // At the start, the metrics library calibrates its clock in a loop that waits for 200 ms to pass.
    long us = steps ? steps * STEP_US : early_reads++;
    if (!steps && us > STEP_US) us = STEP_US;
    *now = (struct timespec){start + us / 1000000, us % 1000000 * 1000};
    return 0;
}

// The runtime waits for its timers here. Only this call takes the signal, so a step wakes the runtime, and real time does not.
int epoll_wait(int poll, struct epoll_event *events, int count, int timeout_ms) {
    return epoll_pwait(poll, events, count, timeout_ms ? -1 : 0, &usual_mask);
}

static void step(int number) {
    (void)number;
    steps++;
}

__attribute__((constructor)) static void set_up(void) {
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &date);
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &uptime);
    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR2);
    sigprocmask(SIG_BLOCK, &blocked, &usual_mask);
    sigdelset(&usual_mask, SIGUSR2);
    signal(SIGUSR2, step);
}
