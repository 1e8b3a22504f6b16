# SPDX-License-Identifier: BSD-3-Clause
"""Reads the mutants of tests/sim/mutants/, and makes a copy of the tree that has them all.

A build for each mutant would take too long. So in the copy a function has one body for each mutant
that edits it, and its own last; the simulator's option --mutant chooses among them. Every edit thus
applies to the product's text, whatever other mutants do to the same lines."""

import collections
import dataclasses
import functools
import os
import pathlib
import re

FOLDER = "tests/sim/mutants"
HOOKS = "rings/base/mutant.h"
SWITCHES = "tests/sim/mutants.c"
COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+')""", re.S)


class Stale(Exception):
    """Mutants are malformed or do not fit the tree; the text has a line for each."""


@dataclasses.dataclass
class Edit:
    """In a function of the file `path`, `wrong` takes the place of `sound`."""

    place: str  # begins its error messages
    path: str
    function: str
    sound: str = ""
    wrong: str = ""

    def find_body(self, text):
        """(start, end) of the function's body, whose braces stand in column 0."""
        found = re.search(rf"^(?:\w[^\n;]*)?\b{self.function}\([^;{{}}]*^({{$.*?^}})$", text,
                          re.M | re.S)
        if not found:
            raise Stale(f"{self.place}: {self.path} has no function {self.function}()")
        return found.span(1)

    def apply(self, body):
        """The edited body. White space does not count, so that a new layout outdates nothing."""
        if self.sound.split() == self.wrong.split():
            raise Stale(f"{self.place}: the edit changes nothing")
        words = re.findall(r"\w+|\S", self.sound)
        found = list(re.finditer(r"(?<!\w)" + r"\s*".join(map(re.escape, words)), body))
        if len(found) != 1:
            raise Stale(f"{self.place}: {self.function}() of {self.path} has these lines "
                        f"{len(found)} times; adapt the edit")
        return body[:found[0].start()] + self.wrong.strip() + body[found[0].end():]


@dataclasses.dataclass
class Mutant:
    """A deliberate fault. `predicate` must report it; that may be the name of a directed play."""

    place: str
    name: str
    fault: str
    predicate: str = ""
    edits: list = dataclasses.field(default_factory=list)


def hooked(root):
    """Names of the mutants that have a hook in the product instead of an edit."""
    return re.findall(r"\bX\((\w+)\)", pathlib.Path(root, HOOKS).read_text("utf-8"))


def _parse(file):
    found = []
    for number, line in enumerate(file.read_text("utf-8").splitlines(), 1):
        place, last = f"{FOLDER}/{file.name}:{number}", found[-1] if found else None
        if head := re.fullmatch(r"(\w+): (.+)", line):
            found.append(Mutant(f"{place}: {head[1]}", *head.groups()))
        elif last and (caught := re.fullmatch(r"caught by (\S+)", line)):
            last.predicate = caught[1]
        elif last and (target := re.fullmatch(r"@ (\S+) (\w+)", line)):
            last.edits.append(Edit(f"{place}: {last.name}", *target.groups()))
        elif last and last.edits and line[:1] in (" ", "-", "+"):
            last.edits[-1].sound += f"{line[1:]}\n" * (line[0] != "+")
            last.edits[-1].wrong += f"{line[1:]}\n" * (line[0] != "-")
        elif line[:1] not in ("", "#"):
            raise Stale(f"{place}: expected `NAME: FAULT`, `caught by PREDICATE`, "
                        "`@ FILE FUNCTION` or a line of an edit")
    return found


def mutants(root):
    """{name: Mutant} of all files."""
    found, hooks = {}, hooked(root)
    for file in sorted(pathlib.Path(root, FOLDER).glob("*.txt")):
        for mutant in _parse(file):
            if found.setdefault(mutant.name, mutant) is not mutant:
                raise Stale(f"{mutant.place}: the name is taken by {found[mutant.name].place}")
            if not mutant.predicate or bool(mutant.edits) == (mutant.name in hooks):
                raise Stale(f"{mutant.place}: it needs a predicate, and either edits or a hook")
    if unlisted := [name for name in hooks if name not in found]:
        raise Stale(f"{HOOKS}: no file of {FOLDER} has {', '.join(unlisted)}")
    return found


@functools.cache
def _code(root, path):
    """A file without its comments, or nothing if it does not exist."""
    file = pathlib.Path(root, path)
    text = file.read_text("utf-8") if file.is_file() else ""
    return COMMENT_OR_LITERAL.sub(lambda m: m[1] or " ", text)


def _switched(sound, wrong):
    """A body that runs the chosen one of `wrong`, {mutant: body}, or else `sound`."""
    def block(body):
        # Labels must be local to each copy, or they would be defined twice.
        labels = re.findall(r"(?m)^(?!default:)(\w+):", body)
        return "{" + "".join(f" __label__ {label};" for label in labels) + body[1:]
    branches = (f"if (CN_MUTANT({name})) {block(body)} else " for name, body in wrong.items())
    return "{\n" + "".join(branches) + block(sound) + "\n}"


def edited_files(root):
    """{path: its text in the copy}. Raises Stale with every edit that does not fit."""
    bodies, problems = collections.defaultdict(dict), []
    edited = [mutant for mutant in mutants(root).values() if mutant.edits]
    for mutant in edited:
        try:
            for edit in mutant.edits:
                code = _code(root, edit.path)
                start, end = edit.find_body(code)
                wrong = bodies[edit.path, start, end]
                wrong[mutant.name] = edit.apply(wrong.get(mutant.name, code[start:end]))
        except Stale as error:
            problems.append(str(error))
    if problems:
        raise Stale("\n".join(problems))
    texts = {}
    for (path, start, end), wrong in sorted(bodies.items(), reverse=True):
        text = texts.get(path) or _code(root, path)
        texts[path] = text[:start] + _switched(text[start:end], wrong) + text[end:]
    names = " ".join(f"X({mutant.name})" for mutant in edited)
    return {**{path: f'#include "{HOOKS}"\n{text}' for path, text in texts.items()},
            SWITCHES: f"#define EDITED_MUTANTS(X) {names}\n{_code(root, SWITCHES)}"}


def _sources(root, copy):
    for base, folders, names in os.walk(root):
        if "build.ninja" in names or pathlib.Path(base) == copy or base == f"{root}/out":
            folders.clear()
            continue
        folders[:] = [name for name in folders if name not in (".git", "__pycache__")]
        yield from (os.path.relpath(os.path.join(base, name), root) for name in names)


def make_copy(root, copy):
    """Brings the copy up to date: links to the tree's files, and edited ones. A file that has not
    changed is not written, so that it is not compiled again."""
    copy, texts = pathlib.Path(copy), edited_files(root)
    linked = set(_sources(root, copy)) - set(texts) - {".git"}
    for file in list(copy.rglob("*")):
        wanted = linked if file.is_symlink() else texts
        if not file.is_dir() and str(file.relative_to(copy)) not in wanted:
            file.unlink()
    for path in (*linked, *texts):
        file = copy / path
        file.parent.mkdir(parents=True, exist_ok=True)
        if path in linked and not file.is_symlink():
            file.symlink_to(os.path.join(root, path))
        elif path in texts and not (file.exists() and file.read_text("utf-8") == texts[path]):
            file.write_text(texts[path], "utf-8")
