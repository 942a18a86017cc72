"""Sends the single requests of a transaction, so that a test can stop after any of them."""

import subprocess


def field(number, value):
    """Encodes one field of a protobuf message."""
    rest = value if isinstance(value, int) else len(value)
    encoded = bytearray([number << 3 | (0 if isinstance(value, int) else 2)])
    while rest > 127:
        encoded.append(rest & 127 | 128)
        rest >>= 7
    return bytes([*encoded, rest]) + (b"" if isinstance(value, int) else value)


class DeadClient:
    """A transaction on a store with one region. The first key is the primary. It needs curl."""

    def __init__(self, address, start, keys):
        self.address, self.start, self.keys = address, start, keys

    def prewrite(self, value, ttl_ms):
        mutations = b"".join(field(2, field(2, key) + field(3, value)) for key in self.keys)
        lock = field(3, self.keys[0]) + field(4, self.start) + field(5, ttl_ms)
        self.call("KvPrewrite", mutations + lock)

    def commit_primary(self, timestamp):
        self.call("KvCommit", field(2, self.start) + field(3, self.keys[0]) + field(4, timestamp))

    def call(self, name, message, service="tinykvpb.TinyKv"):
        """Makes a call of gRPC, whose response must be empty."""
        words = ["curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary", "@-"]
        words += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
        words.append(f"http://{self.address}/{service}/{name}")
        frame = b"\0" + len(message).to_bytes(4, "big") + message
        answer = subprocess.run(words, input=frame, capture_output=True, check=True).stdout
        assert answer == bytes(5), answer
