// Preloaded into a node, this adds 1 ms to each fdatasync, and prints a line whenever a flush of the commit journal
// starts on one lane while another lane's is running. Each such flush belongs to its own round of commits.
//
// It is not instrumented and takes no lock, so TSan sees no synchronization here that could hide a race.
#define _GNU_SOURCE
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static bool is_journal_flush_on_lane(int descriptor) {
  char thread[16] = "";
  char link[32];
  char path[PATH_MAX] = "";
  prctl(PR_GET_NAME, thread);
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  return strstr(thread, "flush ") == thread && readlink(link, path, sizeof path - 1) > 0 &&
         strstr(path, "/.dohle-journal-") != NULL;
}

int fdatasync(int descriptor) {
  static const char kLine[] = "journal flushes overlap\n";
  static atomic_int running;
  const bool is_counted = is_journal_flush_on_lane(descriptor);
  // TSan treats write() as synchronization, but does not see the system call.
  if (is_counted && running++ > 0) syscall(SYS_write, STDERR_FILENO, kLine, sizeof kLine - 1);
  syscall(SYS_nanosleep, &(struct timespec){.tv_nsec = 1000000}, NULL);
  const int result = (int)syscall(SYS_fdatasync, descriptor);
  if (is_counted) --running;
  return result;
}
