"""Suspends processes, stalls disks and limits CPU time. Each fault verifies its effect, and ends even if this process is killed."""
import contextlib
import fcntl
import os
import shutil
import struct
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from machine import Unavailable
from wire import WireError

DISK_SIZE = '8G'  # of a sparse file
CPU_PERIOD_US = 100_000
FS_IOC_SHUTDOWN, SHUTDOWN_WITHOUT_FLUSH = 0x8004587D, 2  # the same for ext4 and XFS
MKFS_OPTIONS = {'ext4': '-E lazy_journal_init', 'xfs': ''}
MOUNT_OPTIONS = {'ext4': 'noinit_itable', 'xfs': 'defaults'}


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


class LoopDisk:
    """A mounted file system that can lose power."""

    def __init__(self, directory: Path, file_system: str) -> None:
        self._directory, self._file_system, self._number = directory, file_system, directory.stat().st_dev
        device = Path(f'/sys/dev/block/{os.major(self._number)}:{os.minor(self._number)}').resolve()
        self._device = f'/dev/{device.name}'
        self.is_direct = (device / 'loop' / 'dio').read_text().strip() == '1'

    def cut_power(self) -> None:
        """Discards everything that has not been flushed. All further I/O fails."""
        descriptor = os.open(self._directory, os.O_RDONLY)
        try:
            if os.fstat(descriptor).st_dev != self._number:  # the call would shut down the machine's own disk
                raise FaultFailed(f'{self._device} is no longer mounted on {self._directory}')
            fcntl.ioctl(descriptor, FS_IOC_SHUTDOWN, struct.pack('I', SHUTDOWN_WITHOUT_FLUSH))
        finally:
            os.close(descriptor)
        if self._is_writable():
            raise FaultFailed(f'{self._directory} is still writable after its power was cut')

    def restore_power(self) -> None:
        """Mounts the file system again, as soon as no process uses it."""
        await_condition(lambda: not subprocess.run(['umount', self._directory], capture_output=True, check=False).returncode,
                        f'{self._directory} is unmounted')
        subprocess.run(['mount', '-o', MOUNT_OPTIONS[self._file_system], self._device, self._directory], check=True)
        if not self._is_writable():
            raise FaultFailed(f'{self._directory} is still shut down: another mount namespace probably holds it')

    def _is_writable(self) -> bool:
        try:
            (self._directory / 'probe').write_text('probe')
        except OSError:
            return False
        return True


@contextlib.contextmanager
def loop_disk(directory: Path, file_system: str, size_gib: int) -> Iterator[LoopDisk]:
    """Mounts an empty file system on a sparse file, with direct I/O if possible. Unlike own_disk, it can be mounted again."""
    if not shutil.which(f'mkfs.{file_system}'):
        raise Unavailable(f'mkfs.{file_system} is not installed')
    directory.mkdir(parents=True, exist_ok=True)
    # The kernel detaches the device when its last user has gone. The shell's descriptor keeps it while it is not mounted.
    mount = ('truncate -s $2G "$1.img" && device=$(losetup --find --show "$1.img"); rm "$1.img"; '
             'test -n "$device" && exec 3< $device && losetup --detach $device && { losetup --direct-io=on $device; '
             'mkfs.$3 -q $4 $device && mount -o $5 $device "$1"; }')
    with _applied(mount, '! mountpoint -q "$1" || umount --lazy "$1"', directory, size_gib, file_system, MKFS_OPTIONS[file_system],
                  MOUNT_OPTIONS[file_system], error=Unavailable):
        yield LoopDisk(directory, file_system)


def killed_afterwards(processes: list[int]) -> contextlib.AbstractContextManager[None]:
    """Kills processes after the block. A negative ID denotes a process group."""
    return _applied('true', 'kill -s KILL -- "$@"; true', *processes)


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
