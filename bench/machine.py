"""Operating system helpers for CPU time, memory and ports."""
import contextlib
import mmap
import os
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

_TICKS = os.sysconf('SC_CLK_TCK')


class Unavailable(Exception):
    """This machine lacks a program or a permission that a workload requires."""


def progress(text):
    print(text, file=sys.stderr, flush=True)


def cpu_seconds(*pids):
    """Returns the total user and system CPU time of the processes since they started."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)  # the ID from clock_getcpuclockid; /proc rounds to 10 ms


def jit_seconds(*pids):
    """Returns the part of cpu_seconds that the current compiler threads of JVMs have used."""
    total = 0
    for pid in pids:
        for thread in os.listdir('/proc/%d/task' % pid):
            with contextlib.suppress(OSError):  # the thread has ended
                name, seconds = _name_and_seconds('/proc/%d/task/%s/stat' % (pid, thread))
                total += seconds if name.startswith(('C1 Compiler', 'C2 Compiler')) else 0
    return total


def _name_and_seconds(path):
    with open(path) as stat:
        name, _, rest = stat.read().partition('(')[2].rpartition(')')
    fields = rest.split()
    return name, (int(fields[11]) + int(fields[12])) / _TICKS


def live_heap_bytes(pid):
    """Returns the size of the objects on a JVM's heap after a full garbage collection."""
    jcmd = os.path.join(os.path.dirname(os.readlink('/proc/%d/exe' % pid)), 'jcmd')
    return int(subprocess.run([jcmd, str(pid), 'GC.class_histogram'], check=True, capture_output=True, text=True).stdout.split()[-1])


def idle_cpu_ms_per_s(pids, seconds):
    """Sleeps for the given time, and returns the CPU time that the processes used meanwhile."""
    before, started_at = cpu_seconds(*pids), time.monotonic()
    time.sleep(seconds)
    return (cpu_seconds(*pids) - before) / (time.monotonic() - started_at) * 1000


def disk_read_bytes(*pids):
    """Returns how much the processes have read that was not in the page cache."""
    return sum(int(Path('/proc/%d/io' % pid).read_text().partition('read_bytes:')[2].split()[0]) for pid in pids)


def flush(paths, evict=False):
    """Writes files to the disk, and optionally removes them from the page cache."""
    for path in paths:
        with open(path) as file:
            os.fsync(file)
            if evict:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def connections(pid):
    """Returns the number of established TCP connections of a process."""
    sockets = [line.split() for table in Path('/proc/%d/net' % pid).glob('tcp*') for line in table.read_text().splitlines()]
    established = {'socket:[%s]' % fields[9] for fields in sockets if fields[3] == '01'}
    return len(established & {descriptor.resolve().name for descriptor in Path('/proc/%d/fd' % pid).iterdir()})


def open_files(*pids):
    return sum(len(os.listdir('/proc/%d/fd' % pid)) for pid in pids)


def busy_seconds():
    """Returns (CPU time of all processes on this machine, time stolen by the hypervisor)."""
    with open('/proc/stat') as stat:
        user, nice, system, _idle, _wait, irq, softirq, steal = map(int, stat.readline().split()[1:9])
    return (user + nice + system + irq + softirq) / _TICKS, steal / _TICKS


def resident_mib(*pids):
    """Returns the total (resident memory, anonymous part of it) of the processes in MiB."""
    resident = anonymous = 0
    for pid in pids:
        with open('/proc/%d/status' % pid) as status:
            sizes = {line.split(':')[0]: int(line.split()[1]) / 1024 for line in status if line.startswith(('VmRSS:', 'RssAnon:'))}
        resident, anonymous = resident + sizes['VmRSS'], anonymous + sizes['RssAnon']
    return resident, anonymous


class Sampler(threading.Thread):
    """Tracks the peak resident memory of processes by sampling them five times per second."""

    def __init__(self, pids):
        super().__init__(daemon=True)
        self._pids, self._ended, self.peak_mib = pids, threading.Event(), 0.0

    def run(self):
        while True:
            try:
                self.peak_mib = max(self.peak_mib, resident_mib(*self._pids)[0])
            except (OSError, KeyError):
                return
            if self._ended.wait(0.2):
                return

    def end(self):
        self._ended.set()
        self.join()
        return self.peak_mib


def await_idle(pids, timeout_s=8.0):
    """Waits until the processes use less than a tenth of a core each, which indicates that their deferred work is done."""
    deadline = time.monotonic() + timeout_s
    before = cpu_seconds(*pids)
    while time.monotonic() < deadline:
        time.sleep(0.3)
        now = cpu_seconds(*pids)
        if now - before <= 0.03 * len(pids):
            return
        before = now


def port_is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(('127.0.0.1', port))
        except OSError:
            return False
        return True


def await_exit(pid, timeout_s):
    """Waits until a process has exited or is a zombie. Returns False on a timeout."""
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        try:
            with open('/proc/%d/stat' % pid) as stat:
                if stat.read().rpartition(')')[2].split()[0] == 'Z':
                    return True
        except OSError:
            return True
        time.sleep(0.01)
    return False


def set_priority(pid, niceness):
    """Sets the niceness of all threads of a process, and of its session if it has its own, because Linux may schedule sessions as groups."""
    for thread in os.listdir('/proc/%d/task' % pid):
        with contextlib.suppress(ProcessLookupError):
            os.setpriority(os.PRIO_PROCESS, int(thread), niceness)
    group = '/proc/%d/autogroup' % pid
    if os.getsid(pid) == pid and os.path.exists(group):
        with open(group, 'w') as file:
            file.write(str(niceness))


def warm_memory(gib):
    """Makes that much free memory fast to allocate, until the returned mapping is closed or the kernel compacts its memory.

    A virtual machine may return free blocks of 2 MiB to its host within seconds. Writing a file into such memory costs two to three times
    the CPU, which would hide the differences between the systems. A block stays with the machine while one of its pages is in use, and
    the kernel allocates from incomplete blocks first.
    """
    block = 2 << 20
    size = max(1, int(gib * 512)) * block
    memory = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE)
    with contextlib.suppress(OSError):  # the kernel may have no huge pages
        memory.madvise(mmap.MADV_NOHUGEPAGE)
    for position in range(0, size, mmap.PAGESIZE):
        memory[position] = 1
    for position in range(0, size, block):
        memory.madvise(mmap.MADV_DONTNEED, position + mmap.PAGESIZE, block - mmap.PAGESIZE)
    return memory
