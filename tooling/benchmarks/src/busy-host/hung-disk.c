// A library for LD_PRELOAD. Once the file that HUNG_DISK_TRIGGER names exists, every sync and positioned write hangs, on any thread.
// The first such call removes the file, which shows that the fault has taken effect.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

static atomic_int is_hung;

static void hang_if_triggered(void) {
  if (unlink(getenv("HUNG_DISK_TRIGGER")) == 0) is_hung = 1;
  while (is_hung) pause();
}

#define INTERCEPT(name, ...) \
  hang_if_triggered(); \
  return ((__typeof__(&name))dlsym(RTLD_NEXT, #name))(__VA_ARGS__)

int fsync(int file) { INTERCEPT(fsync, file); }
int fdatasync(int file) { INTERCEPT(fdatasync, file); }
ssize_t pwrite(int file, const void *bytes, size_t count, off_t at) { INTERCEPT(pwrite, file, bytes, count, at); }
ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t at) { INTERCEPT(pwrite64, file, bytes, count, at); }
