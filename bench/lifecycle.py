"""Measures startup, idle resource use and recovery after kill -9, on fresh processes and one system at a time."""
import os
import time

import machine
import wire


def start_and_idle(side, run, idle_s):
    """Measures a first start on an empty directory, an idle period, and a restart on the same directory."""
    side.wipe()
    first_s = side.start('first')
    try:
        time.sleep(idle_s)  # let the JVM finish its post-startup work before measuring
        resident, anonymous = machine.resident_mib(side.pid)
        before, started_at = machine.cpu_seconds(side.pid), time.monotonic()
        time.sleep(idle_s)
        idle = (machine.cpu_seconds(side.pid) - before) / (time.monotonic() - started_at) * 1000
        used = machine.cpu_seconds(side.pid)
        stop_s = side.stop()
        restart_s = side.start('second')
        used += machine.cpu_seconds(side.pid)
    finally:
        side.stop()
    return {'kind': 'start', 'side': side.name, 'run': run, 'first_s': round(first_s, 3), 'restart_s': round(restart_s, 3),
            'stop_s': round(stop_s, 3), 'idle_rss_mib': round(resident, 1), 'idle_anonymous_mib': round(anonymous, 1),
            'idle_cpu_ms_per_s': round(idle, 2), 'side_cpu_s': round(used, 2)}


def secured_start(side, run):
    """Measures a first start and a restart, with and without security, in alternating order."""
    line = {'kind': 'secured-start', 'side': side.name, 'run': run, 'side_cpu_s': 0}
    try:
        for side.secure in (True, False) if run % 2 else (False, True):
            side.wipe()
            for start in 'first', 'restart':
                line['%s_%s_s' % ('secured' if side.secure else 'open', start)] = round(side.start(start), 3)
                line['side_cpu_s'] += machine.cpu_seconds(side.pid)
                side.stop()
    finally:
        side.stop()
        side.secure = True
    return line


def recovery(side, gib, run):
    """Fills six partitions, kills the process, and measures the time from the restart until a record is acknowledged."""
    side.wipe()
    side.start('first')
    try:
        wire.create_topic(side.endpoint, 'filled', 6)
        records = int(gib * (1 << 20))
        _, tool_s, _, _ = side.tools.produce(side.endpoint, 'filled', records, 1024, {
            'acks': '1', 'batch.size': 262_144, 'linger.ms': 20, 'buffer.memory': 134_217_728})
        on_disk, fill_cpu_s = log_bytes(side.directory), machine.cpu_seconds(side.pid)
        side.kill()
        restart_s = side.start('second')
        cpu_s = machine.cpu_seconds(side.pid)
    finally:
        side.stop()
        side.wipe()
    return {'kind': 'recovery', 'side': side.name, 'run': run, 'gib': gib, 'log_bytes': on_disk,
            'ready_s': round(restart_s, 3), 'cpu_s': round(cpu_s, 2), 'side_cpu_s': round(fill_cpu_s + tool_s + cpu_s, 2)}


def log_bytes(directory):
    return sum(os.path.getsize(os.path.join(parent, name))
               for parent, _, names in os.walk(directory) for name in names if name.endswith('.log') and name[0].isdigit())
