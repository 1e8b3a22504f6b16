#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""header_man.py HEADER LIBRARY SECTION-3-PAGE: the manual page of a client library, made from the
comments of its public header, so that there is one text of what a function promises."""

import os
import re
import sys

ESCAPES = str.maketrans({"\\": "\\e", "-": "\\-"})


def plain(comment):
    """The text of a comment without its stars, as lines."""
    body = re.sub(r"^/\*+|\*/$", "", comment.strip())
    body = re.sub(r" @(return|role|source)", r"\n@\1", body)
    return [re.sub(r"^\s*\* ?", "", line).rstrip() for line in body.split("\n")]


def roff(text):
    """Running text as lines of input that hold no request, a sentence each."""
    lines = re.sub(r"(?<=\S[.?!]) (?=[^a-z])", "\n", text.translate(ESCAPES)).split("\n")
    return "\n".join("\\&" + line if line[:1] in (".", "'") else line for line in lines)


def paragraphs(lines):
    """Running text in paragraphs; (text, {tag: text}) of a comment in Doxygen's form."""
    text, tags, tag = [], [], None
    for line in lines:
        found = re.match(r"@(param \w+|return|role|source)\s*(.*)", line.strip())
        if found:
            tag = found.group(1)
            tags.append([tag, found.group(2)])
        elif tag is not None and line.strip():
            tags[-1][1] += " " + line.strip()
        elif not line.strip():
            text.append("")
        else:
            text.append(line if line.startswith("\t") else line.strip())
    return "\n".join(text).strip().split("\n\n"), tags


def emit_code(out, code, options=""):
    out.append(f".Bd -literal{options}")
    out += [re.sub(r"\t", "        ", line).translate(ESCAPES)
            for line in code.split("\n") if line.strip()]
    out.append(".Ed")


def emit_text(out, paras):
    for n, para in enumerate(p for p in paras if p.strip()):
        if para.startswith("\t"):
            emit_code(out, para)
            continue
        if n:
            out.append(".Pp")
        out.append(roff(" ".join(para.split())))


def emit_call(out, comment, declaration):
    """One function or type of callback."""
    name = re.search(r"\(?\*?(\w+)\)?\s*\(", declaration.replace("typedef ", "")).group(1)
    if "(*" in declaration:
        name = re.search(r"\(\*(\w+)\)", declaration).group(1)
    out.append(f".It Fn {name}")
    emit_code(out, declaration, " -compact")
    text, tags = paragraphs(plain(comment))
    emit_text(out, text)
    shown = [(t, d) for t, d in tags if t not in ("role", "source") and d != "nothing"]
    if shown:
        out.append(".Bl -tag -width Ds -compact")
        for tag, description in shown:
            head = f".Fa {tag[6:]}" if tag.startswith("param") else "Returns"
            out.append(f".It {head[1:] if head[0] == '.' else head}")
            out.append(roff(description))
        out.append(".El")


def page(source, library):
    head = plain(re.findall(r"/\*.*?\*/", source, re.S)[1])
    text, _ = paragraphs(head)
    opening = re.sub(r"^lib[\w-]+: ", "", text[0].replace("\n", " "))
    package = library if library.startswith("lib") else "libcoronet"
    first, rest = re.fullmatch(r"(.*?[.?:])(.*)", opening).groups()
    rest = re.sub(r"^ *Library lib\w+\.", "", rest).strip()
    title = library.upper()
    out = ['.\\" SPDX-License-Identifier: BSD-3-Clause', ".Dd $Mdocdate$", f".Dt {title} 3",
           ".Os Coronet", ".Sh NAME", f".Nm {library}", f".Nd {roff(first.rstrip('.?:'))}",
           ".Sh LIBRARY", f"Linked by the words of pkg\\-config for {roff(package)}; see",
           ".Xr coronet_libraries 7 .", ".Sh DESCRIPTION"]
    emit_text(out, [p for p in [rest, *text[1:]] if p.strip()] or [first])
    calls = re.findall(r"(/\*\*(?:(?!\*/).)*?\*/)\n((?:typedef )?[a-z][^;{}#/]*?\([^;{}#]*?\));",
                       source, re.S)
    # The structs of Coronet's own headers carry a part of the contract.
    types = re.findall(r"^(?:/\*\*(?:(?!\*/).)*?\*/\n)?(?:struct|enum) coronet_\w+ \{.*?^\};",
                       source, re.S | re.M)
    if constants := re.findall(r"^#define CORONET_\w+ .*/\*\*<.*\*/$", source, re.M):
        out.append(".Sh CONSTANTS")
        emit_code(out, "\n".join(constants))
    out += [".Sh TYPES"] * bool(types)
    for definition in types:
        emit_code(out, definition)
    out += [".Sh FUNCTIONS", ".Bl -tag -width Ds"]
    for comment, declaration in calls:
        emit_call(out, comment, declaration + ";")
    out += [".El", ".Sh SEE ALSO", ".Xr coronet_libraries 7 ,", ".Xr coronetd 8"]
    return "\n".join(out) + "\n"


def main():
    header, library, target = sys.argv[1:]
    with open(header, encoding="utf-8") as f:
        source = f.read()
    # A header of types alone, such as replica_status.h, is a part of the page of replica.h.
    stem = os.path.basename(header).removesuffix(".h")
    for part in re.findall(rf"#include <coronet/({stem}_(?:config|status)\.h)>", source):
        with open(os.path.join(os.path.dirname(header), part), encoding="utf-8") as f:
            source += f.read()
    with open(target, "w", encoding="utf-8") as f:
        f.write(page(source, library))


if __name__ == "__main__":
    main()
