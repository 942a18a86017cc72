"""Sends requests to the store at the address in its argument. It runs where gRPC is installed.

Each line of the input is JSON: the name of a method, such as "KV_GET", and the request's fields.
Each line of the output is the response.
"""

import json
import sys

import grpc
from google.protobuf.json_format import MessageToDict, ParseDict
from tinykv_client import _messages

TIMEOUT_SECONDS = 60


def main(address: str) -> None:
    """Answers each line of the input."""
    with grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]) as channel:
        for line in sys.stdin:
            name, fields = json.loads(line)
            method = getattr(_messages, name)
            request = ParseDict(fields, method.request()).SerializeToString()
            answer: bytes = channel.unary_unary(method.path)(request, timeout=TIMEOUT_SECONDS)
            response = method.response.FromString(answer)
            print(json.dumps(MessageToDict(response, preserving_proto_field_name=True)), flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
