"""Puts the addresses of a published release into its pages. The release workflow sets these variables; a local build has none.

REPOSITORY_URL  the web address of the repository
SITE_URL        the documentation site
IMAGE_NAME      the container image, without a tag
MAVEN_URL       the Maven repository of the test library
"""
import os

LINKED_PHRASES = {
    'releases page': ('REPOSITORY_URL', '/releases'),
    'issue tracker': ('REPOSITORY_URL', '/issues'),
    'private vulnerability report': ('REPOSITORY_URL', '/security/advisories/new'),
    'documentation site': ('SITE_URL', '/'),
}
PLACEHOLDERS = ['IMAGE_NAME', 'MAVEN_URL']


def insert(page):
    """Returns the text of a Markdown page with those addresses that are known."""
    for phrase, (variable, path) in LINKED_PHRASES.items():
        if os.environ.get(variable):
            page = page.replace(phrase, '[%s](%s%s)' % (phrase, os.environ[variable], path))
    for name in PLACEHOLDERS:
        page = page.replace(name, os.environ.get(name) or name)
    return page
