#!/usr/bin/env python3
"""Copies the pages and their images for mdBook, and derives the navigation from docs/README.md: collect.py OUTPUT SOURCE_URL"""
import os
import re
import shutil
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parent.parent / 'release'))
import addresses

INDEX = Path('docs/README.md')
FRONT_PAGES = [Path('README.md'), INDEX]
# The sections for the pages that the index does not link to.
OTHER_SECTIONS = {'Internals': ['docs/**/*.md'], 'Examples': ['examples/*/README.md'], 'Project': ['*.md', 'bench/README.md']}
RELATIVE_LINK = re.compile(r'(?<=\]\()[^)#:\s]+(?=[)#])')


def resolve(page, link):
    return Path(os.path.normpath(page.parent / link))


def sections():
    """Returns the title of each page's section, in the order of the navigation."""
    found = dict.fromkeys(FRONT_PAGES)
    for text in INDEX.read_text().split('\n## ')[1:]:
        for link in RELATIVE_LINK.findall(text):
            found.setdefault(resolve(INDEX, link), text.splitlines()[0])
    for title, patterns in OTHER_SECTIONS.items():
        for page in (page for pattern in patterns for page in sorted(Path().glob(pattern))):
            found.setdefault(page, title)
    return found


def summary(pages):
    lines, current = [], None
    for page, section in pages.items():
        if section != current:
            lines.append('\n# %s\n' % section)
            current = section
        title = re.search(r'^# (.+)', page.read_text(), re.MULTILINE).group(1)
        lines.append('- [%s](%s)' % (title, page))
    return '\n'.join(lines) + '\n'


def copy_page(page, pages, output, source_url):
    def destination(path):
        (output / path.parent).mkdir(parents=True, exist_ok=True)
        return output / path

    def rewrite(link):
        target = resolve(page, link.group())
        if target.suffix in ('.png', '.svg'):
            shutil.copy(target, destination(target))
        elif target not in pages and target.exists():
            return '%s/%s' % (source_url, target)
        return link.group()

    destination(page).write_text(addresses.insert(RELATIVE_LINK.sub(rewrite, page.read_text())))


def main(output, source_url):
    pages = sections()
    for page in pages:
        copy_page(page, pages, output, source_url)
    (output / 'SUMMARY.md').write_text(summary(pages))


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), sys.argv[2])
