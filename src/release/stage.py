#!/usr/bin/env python3
"""Copies the scripts and pages of the archives from the current directory, and adapts them: stage.py OUTPUT VERSION

A link to a file that the archives lack leads to SOURCE_URL, or becomes plain text without that variable. See also addresses.py.
"""
import os
import re
import shutil
import sys
from pathlib import Path

import addresses

DIRECTORIES = ['config', 'deploy', 'docs', 'examples']
# The examples download Apache Kafka with bench/pom.xml.
FILES = ['LICENSE', 'NOTICE', 'CHANGELOG.md', 'SECURITY.md', 'bin/milena', 'bin/java-home.sh', 'bench/pom.xml']
RELATIVE_LINK = re.compile(r'\[([^][]+)]\(([^)#:\s]+)(#[^)]*)?\)')


def copy(output):
    for directory in DIRECTORIES:
        shutil.copytree(directory, output / directory, ignore=shutil.ignore_patterns('target'))
    for file in FILES:
        (output / file).parent.mkdir(exist_ok=True)
        shutil.copy(file, output / file)
    shutil.copy('src/release/README.md.in', output / 'README.md')


def adapt_page(page, output):
    def rewrite(link):
        text, path, anchor = link.groups('')
        target = Path(os.path.normpath(page.parent.relative_to(output) / path))
        if (output / target).exists() or not target.exists():  # A broken link stays, so that test-archive reports it.
            return link.group()
        source_url = os.environ.get('SOURCE_URL')
        return '[%s](%s/%s%s)' % (text, source_url, target, anchor) if source_url else text

    page.write_text(addresses.insert(RELATIVE_LINK.sub(rewrite, page.read_text('utf-8'))), 'utf-8')


def replace(file, old, new):
    text = file.read_text('utf-8')
    if old not in text:
        sys.exit('stage.py: %s no longer contains %r: update this script' % (file, old))
    file.write_text(text.replace(old, new), 'utf-8')


def main(output, version):
    copy(output)
    for page in output.rglob('*.md'):
        adapt_page(page, output)
    if image := os.environ.get('IMAGE_NAME'):
        replace(output / 'deploy/helm/milena/values.yaml', 'repository: milena\n', 'repository: %s\n' % image)
        for file in output.glob('deploy/compose/*/compose.yaml'):
            replace(file, ':-milena}', ':-%s:%s}' % (image, version))


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), sys.argv[2])
