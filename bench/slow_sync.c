// An LD_PRELOAD library that imitates a disk without a write cache. While the file that SLOW_SYNC_FILE names exists, fsync, fdatasync
// and msync sleep for SLOW_SYNC_US microseconds. They then sync nothing, so that the real disk adds no noise.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_delayed(void) {
  const char *file = getenv("SLOW_SYNC_FILE"), *microseconds = getenv("SLOW_SYNC_US");
  if (!file || !microseconds || access(file, F_OK)) return 0;
  usleep(atoi(microseconds));
  return 1;
}

int fsync(int fd) { return is_delayed() ? 0 : syscall(SYS_fsync, fd); }

int fdatasync(int fd) { return is_delayed() ? 0 : syscall(SYS_fdatasync, fd); }

int msync(void *address, size_t length, int flags) { return is_delayed() ? 0 : syscall(SYS_msync, address, length, flags); }
