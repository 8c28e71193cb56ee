"""Logs in over TLS, and prints whether the broker accepts it.

python3 login.py PORT AUTHORITIES USER PASSWORD-FILE
python3 login.py PORT AUTHORITIES CERTIFICATE KEY external
"""

import ssl
import sys
from pathlib import Path

import pika


def connect(port: str, authorities: str, first: str, second: str, *mechanism: str) -> pika.BlockingConnection:
    context = ssl.create_default_context(cafile=authorities)
    credentials: pika.PlainCredentials | pika.credentials.ExternalCredentials
    if mechanism:
        context.load_cert_chain(first, second)
        credentials = pika.credentials.ExternalCredentials()
    else:
        credentials = pika.PlainCredentials(first, Path(second).read_text().strip())
    tls = pika.SSLOptions(context, "localhost")
    return pika.BlockingConnection(
        pika.ConnectionParameters("localhost", int(port), credentials=credentials, ssl_options=tls)
    )


if __name__ == "__main__":
    try:
        connect(*sys.argv[1:]).close()
        print("accepted")
    except pika.exceptions.AMQPConnectionError as error:
        print("refused:", type(error).__name__)
