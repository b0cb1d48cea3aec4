/*
 * An LD_PRELOAD library that blocks or fails file operations; see io.milena.disks.FaultyDisk.
 *
 * While the file that FAULTY_DISK names exists, its content "OPERATION ERRNO TEXT" applies to every
 * file whose path contains TEXT, or to the one whose inode is N if TEXT is #N.
 * OPERATION is write, read, sendfile, map, open or flush. With ERRNO 0
 * the call blocks until the control file is removed. Each affected call appends the name of its
 * thread to the file that FAULTY_DISK_HITS names.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Direct system calls keep this library from intercepting itself. */
static void record_hit(void) {
  char name[18] = "";
  prctl(PR_GET_NAME, name);
  strcat(name, "\n");
  int fd = syscall(SYS_openat, AT_FDCWD, getenv("FAULTY_DISK_HITS"), O_WRONLY | O_CREAT | O_APPEND, 0644);
  syscall(SYS_write, fd, name, strlen(name));
  close(fd);
}

/* Returns 1, with errno set, if the call must fail. The file is given by path or else by fd. */
static int fails(const char *operation, const char *path, int fd) {
  const char *control = getenv("FAULTY_DISK");
  char rule[512] = "", wanted[16], text[256], link[32], target[PATH_MAX] = "";
  int error, saved = errno;
  int in = control ? syscall(SYS_openat, AT_FDCWD, control, O_RDONLY) : -1;
  if (in >= 0) {
    syscall(SYS_read, in, rule, sizeof rule - 1);
    close(in);
  }
  errno = saved;
  if (sscanf(rule, "%15s %d %255s", wanted, &error, text) != 3 || strcmp(wanted, operation)) return 0;
  if (!path) {
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, target, sizeof target - 1) < 0) return 0;
    path = target;
  }
  struct stat status;
  int matches = text[0] == '#' ? fstat(fd, &status) == 0 && status.st_ino == strtoull(text + 1, NULL, 10) : strstr(path, text) != NULL;
  if (!matches) return 0;
  record_hit();
  while (!error && access(control, F_OK) == 0) usleep(10000);
  errno = error ? error : saved;
  return error != 0;
}

#define INTERCEPT(type, name, operation, file, parameters, arguments) \
  type name parameters {                                              \
    static type(*real) parameters;                                    \
    if (!real) real = dlsym(RTLD_NEXT, #name);                        \
    return fails(operation, NULL, file) ? (type)-1 : real arguments;  \
  }

/* Whether the JDK calls the names with or without "64" depends on how it was built. */
INTERCEPT(ssize_t, write, "write", fd, (int fd, const void *b, size_t n), (fd, b, n))
INTERCEPT(ssize_t, pwrite, "write", fd, (int fd, const void *b, size_t n, off_t at), (fd, b, n, at))
INTERCEPT(ssize_t, pwrite64, "write", fd, (int fd, const void *b, size_t n, off64_t at), (fd, b, n, at))
INTERCEPT(ssize_t, pread, "read", fd, (int fd, void *b, size_t n, off_t at), (fd, b, n, at))
INTERCEPT(ssize_t, pread64, "read", fd, (int fd, void *b, size_t n, off64_t at), (fd, b, n, at))
INTERCEPT(ssize_t, sendfile, "sendfile", fd, (int to, int fd, off_t *at, size_t n), (to, fd, at, n))
INTERCEPT(ssize_t, sendfile64, "sendfile", fd, (int to, int fd, off64_t *at, size_t n), (to, fd, at, n))
INTERCEPT(void *, mmap, "map", fd, (void *a, size_t n, int p, int f, int fd, off_t at), (a, n, p, f, fd, at))
INTERCEPT(void *, mmap64, "map", fd, (void *a, size_t n, int p, int f, int fd, off64_t at), (a, n, p, f, fd, at))
INTERCEPT(int, fsync, "flush", fd, (int fd), (fd))
INTERCEPT(int, fdatasync, "flush", fd, (int fd), (fd))

#define INTERCEPT_OPEN(name)                                                               \
  int name(const char *path, int flags, ...) {                                             \
    va_list more;                                                                          \
    va_start(more, flags);                                                                 \
    int mode = va_arg(more, int);                                                          \
    va_end(more);                                                                          \
    return fails("open", path, -1) ? -1 : syscall(SYS_openat, AT_FDCWD, path, flags, mode); \
  }

INTERCEPT_OPEN(open)
INTERCEPT_OPEN(open64)
