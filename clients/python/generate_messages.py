"""Prints tinykv_client/_messages.py, from the files in proto/. Needs protoc and protobuf.

    python generate_messages.py > tinykv_client/_messages.py

A test fails if that file differs from the output. Unlike protoc's own Python code, the output does
not depend on a version of protobuf, and registers nothing in the descriptor pool of the process.
"""

import base64
import re
import subprocess
import tempfile
import textwrap
from pathlib import Path

from google.protobuf import descriptor_pb2 as pb

PROTO = Path(__file__).resolve().parents[2] / "proto"

# The output has these calls, and the messages that they need.
CALLS = {
    "schedulerpb.Scheduler": """
        GetMembers Tso GetAllStores ScanRegions GetGCSafePoint UpdateGCSafePoint""",
    "tinykvpb.TinyKv": """
        RawGet RawPut RawDelete RawScan RawPutWithTTL RawGetKeyTTL RawCompareAndSwap
        KvGet KvBatchGet KvScan KvChanges KvLock KvPrewrite KvCommit KvBatchRollback
        KvCheckTxnStatus KvResolveLock KvTxnHeartBeat KvCheckReads KvReserve
        BatchCalls StoreStatus""",
}
ENUMS = (".kvrpcpb.Op", ".kvrpcpb.RawMode", ".kvrpcpb.Refusal")
BATCH = ".kvextpb.CallBatch"

# These names are ambiguous without their packages.
RENAMED = {
    ".errorpb.Error": "RegionError",
    ".kvrpcpb.KeyError": "KeyProblem",
    ".schedulerpb.ClockHistory.Period": "ClockPeriod",
    ".schedulerpb.Error": "SchedulerError",
}

Field = pb.FieldDescriptorProto
TYPES = {Field.TYPE_BYTES: "bytes", Field.TYPE_STRING: "str", Field.TYPE_BOOL: "bool"}

HEAD = '''"""The messages and calls of proto/. Do not edit: generate_messages.py writes them."""

from ._protobuf import DEFAULT, Message, Method, Schema
'''


def compile_files() -> pb.FileDescriptorSet:
    """Returns the descriptors of the services, each file after those that it imports."""
    files = [f"{service.partition('.')[0]}.proto" for service in CALLS]
    with tempfile.NamedTemporaryFile() as output:
        command = ["protoc", "--include_imports", f"--descriptor_set_out={output.name}", *files]
        subprocess.run(command, cwd=PROTO, check=True)
        return pb.FileDescriptorSet.FromString(Path(output.name).read_bytes())


def messages_of(files: pb.FileDescriptorSet) -> dict[str, pb.DescriptorProto]:
    """Returns the messages by their full names."""
    outer = {f".{file.package}.{one.name}": one for file in files.file for one in file.message_type}
    return outer | {f"{name}.{one.name}": one for name in outer for one in outer[name].nested_type}


def calls_of(files: pb.FileDescriptorSet) -> dict[str, pb.MethodDescriptorProto]:
    """Returns CALLS by their paths."""
    known = {
        f"/{file.package}.{service.name}/{call.name}": call
        for file in files.file
        for service in file.service
        for call in service.method
    }
    paths = [f"/{service}/{name}" for service, names in CALLS.items() for name in names.split()]
    return {path: known[path] for path in paths}


def pruned(files: pb.FileDescriptorSet) -> pb.FileDescriptorSet:
    """Returns only the types that CALLS need."""
    messages = messages_of(files)
    names = [name for one in calls_of(files).values() for name in (one.input_type, one.output_type)]
    for name in names:  # The list grows meanwhile.
        for field in messages[name].field if name in messages else ():
            field.ClearField("json_name")
            if field.type_name and field.type_name not in names:
                names.append(field.type_name)
    result = pb.FileDescriptorSet()
    for file in files.file:
        kept = result.file.add(name=file.name, package=file.package, syntax=file.syntax)
        kept.dependency.extend(file.dependency)
        prefix = f".{file.package}."
        kept.message_type.extend(one for one in file.message_type if prefix + one.name in names)
        kept.enum_type.extend(one for one in file.enum_type if prefix + one.name in names)
    return result


def class_name(name: str) -> str:
    return RENAMED.get(name, name.rpartition(".")[2])


def constant_name(name: str) -> str:
    return re.sub(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name).upper()


def class_text(name: str, message: pb.DescriptorProto) -> str:
    """Returns the declaration from which type checkers learn the fields of a message."""
    lines = [f'@_SCHEMA.message("{name[1:]}")', f"class {class_name(name)}(Message):"]
    for field in message.field:
        is_message = field.type == Field.TYPE_MESSAGE
        kind = class_name(field.type_name) if is_message else TYPES.get(field.type, "int")
        if field.label == Field.LABEL_REPEATED:
            kind = f"list[{kind}]"
        lines.append(f"    {field.name}: {kind} = DEFAULT")
    return "\n".join(lines if message.field else [*lines, "    pass"])


def constants_text(files: pb.FileDescriptorSet) -> str:
    """Returns the values of ENUMS, and the calls."""
    lines = [
        f"{constant_name(enum.name)}_{constant_name(value.name)} = {value.number}"
        for file in files.file
        for enum in file.enum_type
        if f".{file.package}.{enum.name}" in ENUMS
        for value in enum.value
    ]
    codes = {value.name: value.number for value in messages_of(files)[BATCH].enum_type[0].value}
    # A batch occupies a thread until its last answer, and a request for a lock may wait long.
    del codes["KvLock"]
    for path, call in calls_of(files).items():
        types = f"{class_name(call.input_type)}, {class_name(call.output_type)}"
        arguments = f'"{path}",\n    {types}, {codes.get(call.name)}'
        lines.append(f"{constant_name(call.name)} = Method(\n    {arguments}\n)")
    return "\n".join(lines)


def main() -> None:
    files = compile_files()
    needed = pruned(files)
    encoded = base64.b64encode(needed.SerializeToString(deterministic=True)).decode()
    schema = "".join(f'    "{line}"\n' for line in textwrap.wrap(encoded, 92))
    classes = [class_text(name, message) for name, message in messages_of(needed).items()]
    print(f"{HEAD}\n_SCHEMA = Schema(\n{schema})", *classes, constants_text(files), sep="\n\n\n")


if __name__ == "__main__":
    main()
