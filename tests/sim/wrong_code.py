# SPDX-License-Identifier: BSD-3-Clause
"""Puts the edits of wrong_code.txt into a copy of the tree, from which the mutants are built."""

import dataclasses
import os
import pathlib
import re

TABLE = "tests/sim/wrong_code.txt"
# In the copy only; meson.build looks for it.
MARK = "has-wrong-code"


class Stale(Exception):
    """An edit of the table does not fit the tree; the text says which."""


@dataclasses.dataclass
class Edit:
    """In the file `path`, `wrong` takes the place of `sound`. It stands at `line` of the table."""

    path: str
    line: int
    sound: str = ""
    wrong: str = ""

    def apply(self, text):
        """The edited text. White space does not count, so that a new layout outdates nothing."""
        words = re.findall(r"\w+|\S", self.sound)
        found = list(re.finditer(r"(?<!\w)" + r"\s*".join(map(re.escape, words)), text))
        if len(found) != 1:
            raise Stale(f"{TABLE}:{self.line}: {self.path} has these lines {len(found)} times; "
                        "adapt the edit to the file")
        return text[:found[0].start()] + self.wrong.strip() + text[found[0].end():]


def edits(root):
    """Those of the table, in its order."""
    found = []
    for number, line in enumerate(pathlib.Path(root, TABLE).read_text("utf-8").splitlines(), 1):
        sign, text = line[:1], line[1:] + "\n"
        if sign == "@":
            found.append(Edit(text.strip(), number))
        elif sign in (" ", "-", "+") and found:
            found[-1].sound += text * (sign != "+")
            found[-1].wrong += text * (sign != "-")
        elif sign not in ("", "#"):
            raise Stale(f"{TABLE}:{number}: the line belongs to no edit")
    return found


def edited_files(root):
    """{path: text with its edits}."""
    texts = {}
    for edit in edits(root):
        source = pathlib.Path(root, edit.path)
        if not source.is_file():
            raise Stale(f"{TABLE}:{edit.line}: there is no file {edit.path}")
        texts[edit.path] = edit.apply(texts.get(edit.path) or source.read_text("utf-8"))
    return texts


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
    copy, texts = pathlib.Path(copy), {**edited_files(root), MARK: ""}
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
