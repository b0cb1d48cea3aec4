"""TLS and SCRAM-SHA-512 (RFC 5802) for the requests that this process sends itself, configured by a client.properties file."""
import base64
import functools
import hashlib
import hmac
import os
import re
import ssl

MECHANISM = 'SCRAM-SHA-512'


def jaas(user, password):
    return 'org.apache.kafka.common.security.scram.ScramLoginModule required username="%s" password="%s";' % (user, password)


def write_properties(path, user, password, trusted):
    """Writes a client.properties file like the one that `bin/milena start --secure` creates."""
    with open(path, 'w') as file:
        file.write('security.protocol=SASL_SSL\nsasl.mechanism=%s\nssl.truststore.type=PEM\nssl.truststore.location=%s\nsasl.jaas.config=%s\n'
                   % (MECHANISM, trusted, jaas(user, password)))


@functools.cache
def tls():
    """Returns a TLS context that skips certificate verification, which is client-side work that would compete with the server for CPU."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ecdh_curve('X25519')  # the default of Java and OpenSSL, which a machine may have changed
    return context


def credentials(path):
    """Returns (user, password) from a client.properties file."""
    with open(path) as file:
        return re.search(r'username="(.*?)" password="(.*?)"', file.read()).groups()


@functools.cache
def _client_key(password, salt, iterations):
    """Cached, as the RFC allows. Deriving the key dominates the client's cost and involves no work on the server."""
    return hmac.digest(hashlib.pbkdf2_hmac('sha512', password.encode(), base64.b64decode(salt), iterations), b'Client Key', 'sha512')


class Scram:
    """Builds the two client messages of a SCRAM exchange."""

    def __init__(self, user, password):
        self._password = password
        self._bare = 'n=%s,r=%s' % (user, os.urandom(12).hex())

    def first(self):
        return 'n,,' + self._bare

    def final(self, challenge):
        fields = dict(field.split('=', 1) for field in challenge.split(','))
        key, final = _client_key(self._password, fields['s'], int(fields['i'])), 'c=biws,r=' + fields['r']
        signature = hmac.digest(hashlib.sha512(key).digest(), ','.join((self._bare, challenge, final)).encode(), 'sha512')
        proof = (int.from_bytes(key, 'big') ^ int.from_bytes(signature, 'big')).to_bytes(len(key), 'big')
        return '%s,p=%s' % (final, base64.b64encode(proof).decode())
