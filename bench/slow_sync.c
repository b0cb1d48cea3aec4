// An LD_PRELOAD library that imitates a slow disk. While the file that SLOW_SYNC_FILE names exists, fsync, fdatasync and msync take at
// least SLOW_SYNC_US microseconds.
//
// Without SLOW_SYNCS_PER_S, it is a disk without a write cache, and the calls sync nothing, so that the real disk adds no noise.
// With it, it is a cloud volume: at most that many syncs start per second, and the real sync runs within the delay.
// Bandwidth is not limited, and writes with O_SYNC or O_DSYNC are not delayed.
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S 1000000000L

// Returns the time at which a sync that is requested now may start.
static long reserve_start_ns(long interval_ns) {
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  static long next_start_ns;
  struct timespec now;
  pthread_mutex_lock(&lock);
  clock_gettime(CLOCK_MONOTONIC, &now);
  long start_ns = now.tv_sec * NS_PER_S + now.tv_nsec;
  if (next_start_ns > start_ns) start_ns = next_start_ns;
  next_start_ns = start_ns + interval_ns;
  pthread_mutex_unlock(&lock);
  return start_ns;
}

static int slow_sync(long call, long first, long second, long third) {
  const char *file = getenv("SLOW_SYNC_FILE"), *microseconds = getenv("SLOW_SYNC_US"), *per_second = getenv("SLOW_SYNCS_PER_S");
  if (!file || !microseconds || access(file, F_OK)) return syscall(call, first, second, third);
  long end_ns = reserve_start_ns(per_second ? NS_PER_S / atol(per_second) : 0) + atol(microseconds) * 1000;
  int result = per_second ? syscall(call, first, second, third) : 0;
  struct timespec end = {end_ns / NS_PER_S, end_ns % NS_PER_S};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {}  // it leaves errno unchanged
  return result;
}

int fsync(int fd) { return slow_sync(SYS_fsync, fd, 0, 0); }

int fdatasync(int fd) { return slow_sync(SYS_fdatasync, fd, 0, 0); }

int msync(void *address, size_t length, int flags) { return slow_sync(SYS_msync, (long) address, length, flags); }
