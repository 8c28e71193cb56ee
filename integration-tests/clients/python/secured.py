"""Publishes a record to a secured broker, and prints "allowed" or "refused".

PYTHONPATH=stubs python3 secured.py localhost:7070 AUTHORITIES TOKEN-FILE TOPIC
"""

import sys
from pathlib import Path

import grpc
from millrace.v1 import produce_pb2, produce_pb2_grpc


def main(address: str, authorities: str, token: str, topic: str) -> None:
    credentials = grpc.composite_channel_credentials(
        grpc.ssl_channel_credentials(Path(authorities).read_bytes()),
        grpc.access_token_call_credentials(Path(token).read_text().strip()),
    )
    request = produce_pb2.PublishRequest(topic=topic, records=[produce_pb2.PublishRecord(value=b"a record")])
    with grpc.secure_channel(address, credentials, [("grpc.enable_http_proxy", 0)]) as channel:
        try:
            response = produce_pb2_grpc.ProduceServiceStub(channel).Publish(request, timeout=30)
            assert not response.results[0].HasField("error"), response
            print("allowed")
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.PERMISSION_DENIED:
                raise
            print("refused")


main(*sys.argv[1:])
