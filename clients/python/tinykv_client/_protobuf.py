"""Turns the declarations of _messages.py into classes of protobuf."""

import base64
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Self, dataclass_transform

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

DEFAULT: Any = None  # Tells type checkers that a field is optional.

if TYPE_CHECKING:

    @dataclass_transform(kw_only_default=True)
    class Message:
        """The methods of protobuf's messages that the client uses."""

        @classmethod
        def FromString(cls, data: bytes) -> Self: ...
        def SerializeToString(self) -> bytes: ...
        def HasField(self, name: str) -> bool: ...

else:
    Message = object


class Schema:
    """A private pool of descriptors. TiKV's clients use the same names for other messages."""

    def __init__(self, encoded: str) -> None:
        self._pool = descriptor_pool.DescriptorPool()
        for file in descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(encoded)).file:
            self._pool.AddSerializedFile(file.SerializeToString())

    def message[Class: type[Message]](self, name: str) -> Callable[[Class], Class]:
        """Returns a decorator that replaces a declaration by the real class."""
        real: Any = message_factory.GetMessageClass(self._pool.FindMessageTypeByName(name))
        return lambda _declaration: real


@dataclass(frozen=True, eq=False)
class Method[Request: Message, Response: Message]:
    """A call of gRPC. `batch_code` is its number in a CallBatch, if it can be part of one."""

    path: str
    request: type[Request]
    response: type[Response]
    batch_code: int | None
