"""A temporary PostgreSQL server."""
import contextlib
import glob
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator

from machine import Unavailable


@contextlib.contextmanager
def server(port: int | None = None) -> Iterator[Callable[[str], str]]:
    """Yields a function that runs a script with psql, and returns the rows that it prints. With a port, connectors can capture its changes on loopback."""
    path = os.pathsep.join([*glob.glob('/usr/lib/postgresql/*/bin'), os.environ['PATH']])  # Debian keeps the server's programs off the PATH
    if not shutil.which('initdb', path=path):
        raise Unavailable('PostgreSQL was not found: install the package postgresql')
    user = 'postgres' if os.geteuid() == 0 else None  # It does not run as root.
    with tempfile.TemporaryDirectory() as directory:
        def run(*command: str, script: str = '') -> str:
            return subprocess.run(command, input=script, stdout=subprocess.PIPE, text=True, check=True, user=user, cwd=directory,
                                  env={'PATH': path, 'PGDATA': f'{directory}/data', 'PGHOST': directory, 'PGPORT': str(port or 5432), 'PGUSER': 'postgres', 'PGTZ': 'UTC'}).stdout

        if user:
            shutil.chown(directory, user)
        run('initdb', '--no-sync', '--no-locale', '--auth=trust', '--username=postgres')
        access = '-h 127.0.0.1 -c wal_level=logical' if port else "-h ''"
        run('pg_ctl', 'start', '--log=log', '--options', f'-k {directory} {access} -c fsync=off -c work_mem=256MB -c jit=off')
        try:
            yield lambda script: run('psql', '--no-psqlrc', '--quiet', '--tuples-only', '--no-align', '--set=ON_ERROR_STOP=1', 'postgres', script=script)
        finally:
            run('pg_ctl', 'stop', '--mode=immediate')
