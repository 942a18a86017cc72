"""Lets a workflow name the parts that were released last, so that no release has to change it."""

from collections.abc import Sequence

from .. import course
from ..grade import points
from ..workspace import Workspace

NEWEST = "newest"


def expanded(release: Workspace, words: Sequence[str]) -> list[str]:
    """Returns the names of parts and stages, with the word NEWEST replaced by its parts."""
    return [one for word in words for one in (newest_parts(release) if word == NEWEST else [word])]


def newest_parts(release: Workspace) -> list[str]:
    """Returns the part or the stage that `through` names, and the parts of a track.

    A track is released as a whole, and students may work on it at any time. Returns all graded
    parts if the whole course was released at once, or if none of the newest parts is graded.
    """
    through = course.of(release).through
    graded = [part.id for part in points.load(release).parts]
    return [one for one in graded if one.startswith(through) or not one[0].isdigit()] or graded
