"""What is to be known of the machine that a benchmark runs on, and how it is put into the state of one that has run a broker for a while."""
import contextlib
import mmap
import multiprocessing
import os
import pathlib
import platform
import struct
import subprocess
import threading
import time

TICKS = os.sysconf('SC_CLK_TCK')


def processor():
    for line in pathlib.Path('/proc/cpuinfo').read_text().splitlines():
        if line.startswith('model name'):
            return line.split(':', 1)[1].strip()
    return platform.machine()


def description(directory):
    """One phrase, with the file system of `directory`."""
    kind = 'a virtual machine' if ' hypervisor' in pathlib.Path('/proc/cpuinfo').read_text() else 'a machine'
    file_system = subprocess.check_output(['df', '--output=fstype', directory], text=True).split()[-1]
    gib = os.sysconf('SC_PHYS_PAGES') * os.sysconf('SC_PAGE_SIZE') / 2**30
    return f'{kind} with {os.cpu_count()} cores ({processor()}), {gib:.0f} GiB of memory, Linux {platform.release()} and {file_system}'


def busy_s():
    """CPU time of all processes, kernel threads and interrupts."""
    user, nice, system, _, _, irq, softirq = map(int, pathlib.Path('/proc/stat').read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / TICKS


def wait_until_idle(max_share, attempts=20):
    """The busy share of all cores in the first second in which it is at most `max_share`, or else in the last attempt."""
    for _ in range(attempts):
        before = busy_s()
        time.sleep(1)
        if (share := (busy_s() - before) / os.cpu_count()) <= max_share:
            break
    return share


def returned_pages_kib():
    """How much memory this guest has given back to its host: what is touched anew costs system time that is not the broker's."""
    with contextlib.suppress(OSError, ValueError):
        return int(pathlib.Path('/sys/module/page_reporting/parameters/reported_kib').read_text())
    return None


def free_memory():
    return os.sysconf('SC_AVPHYS_PAGES') * os.sysconf('SC_PAGE_SIZE')


def stolen_s():
    """Processor time that the host gave to others."""
    return int(pathlib.Path('/proc/stat').read_text().split('\n', 1)[0].split()[8]) / TICKS


def share_stolen(run):
    """What the host took of this machine's processors during `run()`, as a share, and the result."""
    stolen, began = stolen_s(), time.monotonic()
    result = run()
    return (stolen_s() - stolen) / os.cpu_count() / max(time.monotonic() - began, 1 / TICKS), result


def spin(seconds):
    """The times, over a millisecond, that were taken from this process while it asked for nothing but its core."""
    gaps = []
    last = time.monotonic()
    end = last + seconds
    while last < end:
        now = time.monotonic()
        if now - last > 0.001:
            gaps.append(now - last)
        last = now
    return gaps


def stops(seconds=2):
    """What a host does to a machine whose cores are all busy: the longest that it stopped it, in ms, and the share of the time that it did."""
    cores = os.cpu_count()
    with multiprocessing.get_context('fork').Pool(cores) as pool:
        gaps = pool.map(spin, [seconds] * cores, chunksize=1)
    return max((gap for each in gaps for gap in each), default=0) * 1000, sum(sum(each) for each in gaps) / cores / seconds


def keep_cores_awake():
    """Asks the kernel to wait for work without putting cores to sleep (PM QoS: 0 us to wake up), until the returned file is closed; None where it may not.

    A virtual machine's core that sleeps is given back to its host. To wake it took 10 us on one host and 40 on the next, and the CPU of who wakes it: more than a
    request costs.
    """
    with contextlib.suppress(OSError):
        wish = open('/dev/cpu_dma_latency', 'wb', buffering=0)  # pylint: disable=consider-using-with
        wish.write(struct.pack('i', 0))
        return wish
    return None


def disk_writes(path):
    """The writes and the bytes that the block device under `path` has completed; zeros if it has no such device."""
    device = os.stat(path).st_dev
    try:
        with open(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat') as file:
            fields = file.read().split()
    except FileNotFoundError:
        return 0, 0
    return int(fields[4]), int(fields[6]) * 512


class SpareMemory:
    """Memory that this process holds between runs and lets go right before each, so that the broker finds it free.

    A virtual machine's free pages go back to its host within seconds. Who takes them again pays in system time, on some hosts 2.7 s for each GiB: four times what a
    broker needs. A machine that has run for a while would have its page cache to take from, but some guests give that back too, every few seconds.

    No more than the broker takes: the host may count its work on the rest as this machine's, and stop it. 1 GiB let go before 10,000 requests a second made their p99
    30 ms, 64 MiB left it at 0.2.
    """

    PIECE = 2**26
    POPULATE_WRITE = 23  # of madvise(); Python has no name for it

    def __init__(self, size):
        self.size = min(size, os.sysconf('SC_PHYS_PAGES') * os.sysconf('SC_PAGE_SIZE') // 2)
        self.pieces = []

    def hold(self):
        while (len(self.pieces) + 1) * self.PIECE <= self.size:
            piece = mmap.mmap(-1, self.PIECE, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS)
            piece.madvise(mmap.MADV_HUGEPAGE)
            piece.madvise(self.POPULATE_WRITE)
            self.pieces.append(piece)

    def let_go(self):
        for piece in self.pieces:
            piece.close()
        self.pieces.clear()

    @contextlib.contextmanager
    def lent(self):
        """Lets go piece by piece as memory is taken: for what lasts longer than free pages stay."""
        ended = threading.Event()
        enough = free_memory() + 8 * self.PIECE

        def lend():
            while self.pieces and not ended.wait(0.01):
                while self.pieces and free_memory() < enough:
                    self.pieces.pop().close()

        lender = threading.Thread(target=lend)
        lender.start()
        try:
            yield
        finally:
            ended.set()
            lender.join()
