"""Sends the single requests of a transaction, so that a test can stop after any of them."""

import subprocess


def varint(number):
    encoded = bytearray()
    while number > 127:
        encoded.append(number & 127 | 128)
        number >>= 7
    return bytes([*encoded, number])


def field(number, value):
    """Encodes one field of a protobuf message."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def framed(message):
    """Returns the body of a request of gRPC."""
    return b"\0" + len(message).to_bytes(4, "big") + message


def curl_command(address, method, body="-"):
    """Returns the command that calls a method of gRPC. `body` is a file, or the standard input."""
    words = ["curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge"]
    words += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
    return [*words, "--data-binary", f"@{body}", f"http://{address}/{method}"]


def ask(address, method, message):
    """Makes a call of gRPC, and returns the encoded response."""
    command = curl_command(address, method)
    answer = subprocess.run(command, input=framed(message), capture_output=True, check=True).stdout
    assert answer, f"{method} has failed"
    return answer[5:]


def destroy_range(address, start, end):
    """Deletes a range with its history, for which tinykv-ctl has no command."""
    answer = ask(address, "tikvpb.Tikv/UnsafeDestroyRange", field(2, start) + field(3, end))
    assert answer == b"", answer


class DeadClient:
    """A transaction on one store. The first key is the primary. It needs curl.

    If the store has several regions, `regions` are the objects of `tinykv-ctl --json region list`.
    """

    def __init__(self, address, start, keys, regions=()):
        self.address, self.start, self.keys, self.regions = address, start, keys, regions

    def context(self, key):
        """Returns the field of a request that names the region of a key."""
        for region in reversed(self.regions):
            if region["start"].encode() <= key:
                epoch = field(1, region["conf_ver"]) + field(2, region["version"])
                return field(1, field(1, region["region"]) + field(2, epoch))
        return b""

    def prewrite(self, value, ttl_ms):
        """Locks all keys, which must be in one region."""
        mutations = b"".join(field(2, field(2, key) + field(3, value)) for key in self.keys)
        lock = field(3, self.keys[0]) + field(4, self.start) + field(5, ttl_ms)
        self.call("KvPrewrite", self.context(self.keys[0]) + mutations + lock)

    def prewrite_async(self, key, value, ttl_ms):
        """Gives one key the lock of an async commit. Returns its lowest commit timestamp."""
        message = field(2, field(2, key) + field(3, value)) + field(3, self.keys[0])
        message += field(4, self.start) + field(5, ttl_ms) + field(102, 1)
        if key == self.keys[0]:
            message += b"".join(field(103, secondary) for secondary in self.keys[1:])
        answer = ask(self.address, "tinykvpb.TinyKv/KvPrewrite", self.context(key) + message)
        lowest = sum((byte & 127) << (7 * i) for i, byte in enumerate(answer[2:]))
        assert answer == field(101, lowest), answer
        return lowest

    def commit_primary(self, timestamp):
        message = field(2, self.start) + field(3, self.keys[0]) + field(4, timestamp)
        self.call("KvCommit", self.context(self.keys[0]) + message)

    def call(self, name, message):
        """Makes a call of gRPC, whose response must be empty."""
        answer = ask(self.address, f"tinykvpb.TinyKv/{name}", message)
        assert answer == b"", answer
