# SPDX-License-Identifier: BSD-3-Clause
"""What the lints share: which files belong to the tree, and a C scanner that knows comments,
strings and where a function begins and ends. It leans on the format that format.sh enforces: the
braces of a function's body stand in column 0."""

import argparse
import os
import re
import shutil
import sys

# First-level folders that hold code, and what is not ours to judge below any folder.
CODE = ("apps", "controlplane", "dataplane", "ipc-shm", "perf", "python", "rings", "tests")
SKIP_DIRS = {".git", "out", "__pycache__", "bad", "data", "corpus"}

COMMENT_OR_STRING = re.compile(
    r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.DOTALL)


def root_option(description):
    """The command line that every lint has: --root DIR, the tree to look at."""
    parser = argparse.ArgumentParser(description=description)
    here = os.path.dirname(os.path.abspath(__file__))
    parser.add_argument("--root", default=os.path.dirname(os.path.dirname(here)))
    return parser


def need(program):
    """Ends the check as one that cannot run, unless the program is installed."""
    if shutil.which(program) is None:
        print(f"not installed: {program}")
        sys.exit(77)


def files(root, suffixes, folders=CODE, all_files=False):
    """Paths below root, relative to it, sorted; only the given folders unless all_files."""
    found = []
    for base, dirs, names in os.walk(root):
        rel = os.path.relpath(base, root)
        dirs[:] = sorted(d for d in dirs if d not in SKIP_DIRS and not d.startswith("build"))
        if rel == "." and not all_files:
            dirs[:] = [d for d in dirs if d in folders]
            names = []
        found += [os.path.normpath(os.path.join(rel, n)) for n in names
                  if n.endswith(suffixes) and n != ".git"]
    return sorted(found)


def read(root, path):
    """Text of a file of the tree."""
    with open(os.path.join(root, path), encoding="utf-8") as f:
        return f.read()


def blank(text):
    """The text with comments and the inside of strings replaced by blanks; lines stay in place."""
    def wipe(match):
        s = match.group(0)
        if s[0] in "\"'":
            return s[0] + " " * (len(s) - 2) + s[0]
        return re.sub(r"[^\n]", " ", s)
    return COMMENT_OR_STRING.sub(wipe, text)


def split_parameters(text):
    """The parameters of 'a, b(c, d), e' as a list; empty for nothing and for void."""
    parts, depth, last = [], 0, 0
    for i, c in enumerate(text):
        depth += {"(": 1, ")": -1}.get(c, 0)
        if c == "," and depth == 0:
            parts.append(text[last:i].strip())
            last = i + 1
    parts.append(text[last:].strip())
    return [] if parts in (["void"], [""]) else parts


class Signature:
    """A function's head: its return type, name and parameters."""

    def __init__(self, head):
        head = re.sub(r"\s+", " ", head).strip()
        plain = re.sub(r"__attribute__ ?\(\((?:[^()]|\([^()]*\))*\)\)", "", head)
        plain = re.sub(r"\bCN_(?!MUST_CHECK)[A-Z_]+ ?\([^()]*\)", "", plain)
        match = re.match(r"^([\w* ]*?)\b(\w+) ?\(", plain)
        self.ok = match is not None and bool(match.group(1).strip())
        if not self.ok:
            return
        self.type = match.group(1).strip()
        self.name = match.group(2)
        self.static = bool(re.search(r"\bstatic\b", self.type))
        depth, start = 1, match.end()
        end = start
        while depth and end < len(plain):
            depth += {"(": 1, ")": -1}.get(plain[end], 0)
            end += 1
        self.parameters = split_parameters(plain[start:end - 1])
        words = re.sub(r"\b(static|inline|extern|CN_MUST_CHECK|CN_API|const)\b", "", self.type)
        self.void = words.split() == ["void"]


class Function:
    """A function with a body: head, first line of the head (from 1), doc comment or '', the body
    without comments, its lines, deepest nesting."""

    def __init__(self, signature, line, comment, body, nesting):
        self.signature, self.line, self.comment, self.nesting = signature, line, comment, nesting
        self.body, self.lines = "\n".join(body), len(body)


def functions(text):
    """The functions of a C file."""
    rows, plain = blank(text).split("\n"), text.split("\n")
    found, i = [], 0
    while i < len(rows):
        if rows[i] != "{":
            i += 1
            continue
        first = i
        while first > 0 and rows[first - 1].strip() and rows[first - 1][0] not in "}#{":
            first -= 1
        end = i
        depth = deepest = 0
        while end < len(rows):
            for c in rows[end]:
                depth += {"{": 1, "}": -1}.get(c, 0)
                deepest = max(deepest, depth)
            if depth == 0:
                break
            end += 1
        signature = Signature(" ".join(rows[first:i]))
        if signature.ok:
            comment = doc_comment("\n".join(plain[:first]))
            found.append(Function(signature, first + 1, comment, rows[i + 1:end], deepest - 1))
        i = end + 1
    return found


def prototypes(text):
    """(line, Signature, comment before it) of each function that a header declares, outside of
    structs and bodies."""
    plain = re.sub(r"(?m)^[ \t]*#(?:.*\\\n)*.*$", lambda m: re.sub(r"[^\n]", " ", m.group(0)),
                   blank(text))
    found, depth, start = [], 0, 0
    shared, last = "", -1  # a comment holds for all prototypes that follow it without a blank line
    for i, c in enumerate(plain):
        if c == "{":
            depth += 1
        elif c == "}":
            depth -= 1
            start = i + 1
        elif c == ";" and depth == 0:
            head = plain[start:i]
            begin = start + len(head) - len(head.lstrip())
            signature = Signature(head) if "(" in head and "typedef" not in head else None
            if signature and signature.ok and "=" not in head.split("(")[0]:
                comment = doc_comment(text[:begin])
                if not comment and last >= 0 and text[last:begin].strip(" \t") == "\n":
                    comment = shared
                found.append((text.count("\n", 0, begin) + 1, signature, comment))
                shared, last = comment, i + 1
            start = i + 1
    return found


def doc_comment(before):
    """The doc comment at the end of the text before something, or ''."""
    before = before.rstrip()
    if not before.endswith("*/"):
        return ""
    begin = before.rfind("/*")
    return before[begin:] if before.startswith("/**", begin) else ""


def finish(name, problems, done):
    """Prints the problems, or what was found in order; returns the exit status."""
    for p in problems:
        print(p)
    print(f"{name}: {len(problems)} problems" if problems else f"{name}: {done}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit("not a program")
