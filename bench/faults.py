"""Suspends processes, stalls disks and limits CPU time. Each fault verifies its effect, and ends even if this process is killed."""
import contextlib
import os
import subprocess
import time
from pathlib import Path

from machine import Unavailable
from wire import WireError

DISK_SIZE = '8G'  # of a sparse file
CPU_PERIOD_US = 100_000


class FaultFailed(Exception):
    """A fault had no effect or could not be undone, or the cluster did not recover from it."""


def await_condition(condition, description, timeout_s=10):
    """Returns the first result of the condition that is true. Failed requests are retried."""
    deadline, last_error = time.monotonic() + timeout_s, ''
    while True:
        try:
            if result := condition():
                return result
        except (OSError, WireError) as failure:
            last_error = '; the last error was: %s' % failure
        if time.monotonic() > deadline:
            raise FaultFailed('timed out after %d s waiting until %s%s' % (timeout_s, description, last_error))
        time.sleep(0.1)


@contextlib.contextmanager
def _applied(apply, undo, *arguments, error=FaultFailed):
    """Runs two shell commands before and after the block. The shell has its own session, and runs the second when its input is closed."""
    script = 'trap "" HUP INT PIPE TERM; { %s; } >&2 || exit; echo applied; read _; %s' % (apply, undo)
    shell = subprocess.Popen(['sh', '-c', script, 'sh', *map(str, arguments)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                             text=True, start_new_session=True)
    try:
        if not shell.stdout.readline():
            raise error(' '.join(shell.stderr.read().split()) or '"%s" failed' % apply)
        yield
    finally:
        _, output = shell.communicate()
    if shell.returncode:
        raise FaultFailed('"%s" failed: %s' % (undo, output))


@contextlib.contextmanager
def suspended(pid):
    with _applied('kill -STOP $1', 'kill -CONT $1', pid):
        await_condition(lambda: 'State:\tT' in Path('/proc/%d/status' % pid).read_text(), 'process %d is suspended' % pid)
        yield


def own_disk(directory):
    """Mounts an empty file system on the directory. Its loop device and its space are released when it is unmounted."""
    os.makedirs(directory, exist_ok=True)
    mount = ('truncate -s $2 "$1.img" && mkfs.ext4 -q -E lazy_journal_init "$1.img" && mount -o loop,noinit_itable "$1.img" "$1"; rm "$1.img"; '
             'rmdir "$1/lost+found" 2> /dev/null')  # Kafka rejects unknown directories
    return _applied(mount, 'umount --lazy "$1"', directory, DISK_SIZE, error=Unavailable)


@contextlib.contextmanager
def frozen(directory):
    """Blocks all writes to a file system that own_disk has mounted."""
    # On any other directory, fsfreeze would freeze the machine's own disk. The working directory stays valid after a lazy unmount.
    with _applied('mountpoint "$1" && cd "$1" && fsfreeze --freeze .', 'fsfreeze --unfreeze .', directory):
        # A blocked thread would prevent this process from exiting, and the file system would then stay frozen.
        writer = subprocess.Popen(['touch', directory], start_new_session=True)
        yield
        if writer.poll() is not None:
            raise FaultFailed('a write to %s did not block' % directory)
    writer.wait()


@contextlib.contextmanager
def throttled(pid, cores):
    """Limits a process to a fraction of a core with its own control group, as the CPU limit of a container does."""
    paths = {controller: line.split(':', 2)[2] for line in Path('/proc/%d/cgroup' % pid).read_text().splitlines() for controller in line.split(':')[1].split(',')}
    if 'cpu' in paths:
        origin = parent = '/sys/fs/cgroup/cpu' + paths['cpu']
        limit = 'echo $2 > cpu.cfs_period_us && echo $1 > cpu.cfs_quota_us'
    else:  # in cgroup v2, a group that has processes cannot limit its subgroups
        origin, parent, limit = '/sys/fs/cgroup' + paths.get('', '/'), '/sys/fs/cgroup', 'echo $1 $2 > cpu.max'
    group = Path(parent, 'milena-bench-%d' % pid)
    apply = 'mkdir "$4" && { cd "$4" && test -e cpu.stat && %s && echo $3 > cgroup.procs || { rmdir "$4"; false; }; }' % limit
    undo = 'for _ in $(seq 60); do echo $3 > "$5/cgroup.procs"; rmdir "$4" && exit; sleep 1; done; false'  # an exiting process cannot be moved
    with _applied(apply, undo, round(cores * CPU_PERIOD_US), CPU_PERIOD_US, pid, group, origin, error=Unavailable):
        yield
        counts = dict(line.split() for line in (group / 'cpu.stat').read_text().splitlines())
        if not int(counts['nr_throttled']):
            raise FaultFailed('process %d was never throttled' % pid)
