"""kafka-python authenticates and produces. For the arguments and the exit status: see SaslClientsIT."""

import sys
from types import SimpleNamespace

from kafka import KafkaProducer
from kafka.errors import KafkaError

BOOTSTRAP, TRUSTED, MECHANISM, USER, RIGHT, WRONG = sys.argv[1:]


def produce(secret, patience_ms):
    producer = KafkaProducer(
        bootstrap_servers=BOOTSTRAP, security_protocol="SASL_SSL", ssl_cafile=TRUSTED, sasl_mechanism=MECHANISM,
        sasl_plain_username=USER, sasl_plain_password=secret, sasl_oauth_token_provider=SimpleNamespace(token=lambda: secret),
        api_version=(2, 4), max_block_ms=patience_ms,
    )
    try:
        producer.send("sasl", b"of kafka-python").get(30)
    finally:
        producer.close()


produce(RIGHT, 30_000)
try:
    produce(WRONG, 1_000)  # kafka-python does not report the failure, and retries until the timeout
    raise AssertionError("a wrong secret was taken")
except KafkaError:
    pass
