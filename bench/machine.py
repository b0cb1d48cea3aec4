"""Operating system helpers for CPU time, memory, ports and warming the page cache."""
import os
import socket
import sys
import threading
import time

_TICKS = os.sysconf('SC_CLK_TCK')


def progress(text):
    print(text, file=sys.stderr, flush=True)


def cpu_seconds(pid):
    """Returns the user and system CPU time of a process since it started."""
    with open('/proc/%d/stat' % pid) as stat:
        fields = stat.read().rpartition(')')[2].split()
    return (int(fields[11]) + int(fields[12])) / _TICKS


def busy_seconds():
    """Returns (CPU time of all processes on this machine, time stolen by the hypervisor)."""
    with open('/proc/stat') as stat:
        user, nice, system, _idle, _wait, irq, softirq, steal = map(int, stat.readline().split()[1:9])
    return (user + nice + system + irq + softirq) / _TICKS, steal / _TICKS


def resident_mib(pid):
    """Returns (resident memory, the anonymous part of it) in MiB."""
    found = {}
    with open('/proc/%d/status' % pid) as status:
        for line in status:
            if line.startswith(('VmRSS:', 'RssAnon:')):
                found[line.split(':')[0]] = int(line.split()[1]) / 1024
    return found['VmRSS'], found['RssAnon']


class Sampler(threading.Thread):
    """Tracks the peak resident memory of a process by sampling it five times per second."""

    def __init__(self, pid):
        super().__init__(daemon=True)
        self._pid, self._ended, self.peak_mib = pid, threading.Event(), 0.0

    def run(self):
        while True:
            try:
                self.peak_mib = max(self.peak_mib, resident_mib(self._pid)[0])
            except (OSError, KeyError):
                return
            if self._ended.wait(0.2):
                return

    def end(self):
        self._ended.set()
        self.join()
        return self.peak_mib


def await_idle(pid, timeout_s=8.0):
    """Waits until a process uses less than a tenth of a core, which indicates that its deferred work is done."""
    deadline = time.monotonic() + timeout_s
    before = cpu_seconds(pid)
    while time.monotonic() < deadline:
        time.sleep(0.3)
        now = cpu_seconds(pid)
        if now - before <= 0.03:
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


def fill_page_cache(directory, gib):
    """Writes and deletes a file. The first write to memory that has been free for a long time can be slow (a virtual
    machine may have to fetch it from its host), and whichever system ran first would pay that cost."""
    path = os.path.join(directory, 'page-cache-fill')
    block = os.urandom(1 << 20) * 16
    try:
        with open(path, 'wb', buffering=0) as file:
            for _ in range(int(gib * 1024) // 16):
                file.write(block)
    finally:
        if os.path.exists(path):
            os.remove(path)
