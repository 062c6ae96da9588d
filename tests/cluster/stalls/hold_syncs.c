// Preloaded into a node: its syncs hang while the file named by HOLD_SYNCS exists.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int held(long call, int descriptor) {
  while (access(getenv("HOLD_SYNCS"), F_OK) == 0) usleep(50000);
  return (int)syscall(call, descriptor);
}

int fdatasync(int descriptor) { return held(SYS_fdatasync, descriptor); }
int fsync(int descriptor) { return held(SYS_fsync, descriptor); }
int syncfs(int descriptor) { return held(SYS_syncfs, descriptor); }
