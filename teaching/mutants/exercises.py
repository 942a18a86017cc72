"""Finds the code that students write: holes, and the classes of the open level and of the track."""

from collections.abc import Iterator, Mapping

from tinykv import cpp_text, holes
from tinykv.mutations import Body

from ..handout import open_classes
from ..handout.tree import TRACK_MANIFEST, File, exercises_of, holes_of, texts_of


def classes_of(reference: Mapping[str, File]) -> list[open_classes.OpenClass]:
    """Returns the exercises of the open level and of the engine track."""
    manifests = (open_classes.MANIFEST, TRACK_MANIFEST)
    return [one for manifest in manifests for one in exercises_of(reference, manifest)]


def files_of(reference: Mapping[str, File]) -> dict[str, set[str]]:
    """Returns each exercise with the files that hold our solution, including its helpers."""
    found: dict[str, set[str]] = {}
    for name, there in holes_of(reference).items():
        for hole in there:
            found[hole.id] = {name}
    for one in classes_of(reference):
        found.setdefault(one.id, set()).update(one.files, one.removed, one.trimmed, one.interface)
    return found


def bodies_of(reference: Mapping[str, File]) -> dict[str, list[Body]]:
    """Returns the bodies in each file that has any. Of the headers, only holes count."""
    texts = texts_of(reference)
    classes = classes_of(reference)
    names = {name for one in classes for name in (*one.sources, *one.removed, *one.trimmed)}
    sources = {name for name in names if name.endswith(".cc") and not name.endswith("_test.cc")}
    every_file = sorted(sources | holes_of(reference).keys())
    return {name: list(bodies_in(name, texts, classes)) for name in every_file}


def bodies_in(
    name: str, texts: Mapping[str, str], classes: list[open_classes.OpenClass]
) -> Iterator[Body]:
    """Yields the bodies of one file."""
    there = holes.find(texts[name])[0]
    for function in cpp_text.functions(texts[name]):
        inside = [one for one in there if function.first_line < one.first_line < function.last_line]
        short = function.name.rpartition("::")[2]
        owners = [
            one
            for one in classes
            if (name in (*one.sources, *one.removed) and short not in one.kept)
            or (name in one.trimmed and short in one.dropped)
        ]
        if inside:
            yield Body(inside[0].id, function, is_hole=True)
        elif owners:
            scope = function.name.partition("::")[0]
            owner = next((one for one in owners if scope in one.name.split()), owners[0])
            yield Body(owner.id, function, is_hole=False)
