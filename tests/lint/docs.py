#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The documents tell the truth, as far as a script can know:
  - links between them lead somewhere, to headings too;
  - a source file that a page names exists, and so does a page that a source file names;
  - the tables of statistics and of build options are what the source says
    (docs.py --write renews them);
  - each log message of the daemon stands in docs/reference/log-messages.md;
  - no section is empty, and no table is too wide for a screen;
  - no file speaks of the place where it was written: machine paths and trackers."""

import os
import re
import sys

import tree

STATISTICS_PAGE = "docs/reference/statistics.md"
OPTIONS_PAGE = "docs/reference/packages.md"
MESSAGES_PAGE = "docs/reference/log-messages.md"
DECISIONS_PAGE = "docs/internals/decisions/README.md"
OURS = ("apps", "controlplane", "dataplane", "ipc-shm", "rings")

# (file, macro, what comes before each name in `coronet stats`)
STATISTICS = [
    ("dataplane/core/core.h", "CN_CORE_STATS", "core."),
    ("dataplane/totem/totem_stats.h", "CN_TOTEM_STATS", "srp."),
    ("dataplane/detector/detector.h", "CN_DETECTOR_STATS", "detector."),
    ("rings/base/verdict.h", "CN_VERDICT_LIST", "srp.rx_"),
    ("dataplane/transport/transport_stats.h", "CN_TRANSPORT_STATS", "transport."),
    ("dataplane/transport/links.h", "CN_LINKS_STATS", "knet."),
    ("dataplane/transport/dpdk/nic_stats.h", "CN_DPDK_VALUES", "dpdk.N."),
    ("dataplane/transport/dpdk/nic_stats.h", "CN_DPDK_STATS", "dpdk.N."),
    ("dataplane/transport/dpdk/nic_stats.h", "CN_DPDK_POLLS", "dpdk.N."),
    ("dataplane/transport/dpdk/devwatch.h", "CN_DEVWATCH_LOSSES", "dpdk.N."),
    ("dataplane/transport/dpdk/card.h", "CN_CARD_VALUES", "dpdk.N."),
    ("dataplane/transport/dpdk/card.h", "CN_CARD_VALUES", "dpdk.N.member.N."),
    ("dataplane/transport/dpdk/card.h", "CN_CARD_MEMBER_VALUES", "dpdk.N.member.N."),
    ("dataplane/transport/dpdk/netwire.h", "CN_NETWIRE_DROPS", "dpdk.N.drop_"),
    ("dataplane/transport/dpdk/nethost.h", "CN_NETHOST_STATS", "dpdk.N."),
    ("dataplane/transport/rdma/rdma_stats.h", "CN_RDMA_VALUES", "rdma."),
    ("dataplane/transport/rdma/rdma_stats.h", "CN_RDMA_STATS", "rdma."),
    ("dataplane/transport/rdma/rdma_stats.h", "CN_RDMA_CM_STATS", "rdma."),
    ("dataplane/core/stats.c", "RING_VALUES", "ring."),
    ("dataplane/core/stats.c", "POOL_VALUES", "pool."),
    ("controlplane/membership/membership.h", "CN_MEMB_STATS", "memb."),
    ("rings/base/verdict.h", "CN_VERDICT_LIST", "memb.rx_"),
    ("dataplane/sync/sync.h", "CN_SYNC_STATS", "sync."),
    ("ipc-shm/proto/shared.h", "CN_IPC_STATS", "ipc."),
]

FORBIDDEN = [
    (re.compile(r"(?<![\w.$})])/(?:work|home|root|Users)/\w"), "a path of one machine"),
    (re.compile(r"\b[Ii]ssue #?\d+|\(#\d+\)"), "a tracker's number"),
]
# The patterns above, and what self-tests plant.
SPEAKS_OF_IT = {"tests/lint/docs.py"}

TABLE_COLUMNS_MAX = 8
# Of a table's row as it is displayed, in the README and the user's pages [characters]. The
# reference may have whole paragraphs in its cells.
ROW_MAX = 160

LINK = re.compile(r"\[[^\]\n]*\]\(([^)\s]+)\)")
SOURCE_NAME = re.compile(r"`([a-z0-9_/-]+\.(?:c|h|cc|py|sh))`")
PAGE_NAME = re.compile(r"\bdocs/[\w/-]+\.md")
X_ROW = re.compile(r'X\((?:\w+, )?"?(\w+)"?(?:, *"((?:[^"\\]|\\.)*)")?\)')


def anchor(heading):
    """The name that a heading can be linked by."""
    text = re.sub(r"[`*]", "", heading.strip()).lower()
    return re.sub(r"[^\w\- ]", "", text).replace(" ", "-")


def anchors(text):
    """All such names of a document."""
    plain = re.sub(r"```.*?```", "", text, flags=re.DOTALL)
    return {anchor(h) for h in re.findall(r"(?m)^#+ +(.*)$", plain)}


def check_links(root, path, text):
    """Problems with the links of one document."""
    problems = []
    for target in LINK.findall(re.sub(r"```.*?```", "", text, flags=re.DOTALL)):
        if re.match(r"\w+:", target):
            continue
        name, _, part = target.partition("#")
        full = os.path.normpath(os.path.join(os.path.dirname(path), name)) if name else path
        if not os.path.exists(os.path.join(root, full)):
            problems.append(f"{path}: {target} leads nowhere")
        elif part and full.endswith(".md") and part not in anchors(tree.read(root, full)):
            problems.append(f"{path}: {target}: no such heading")
    return problems


def check_shape(path, text):
    """Problems with the sections and tables of one document."""
    plain = re.sub(r"```.*?```", "code", text, flags=re.DOTALL)
    problems = [f"{path}: the section {title} is empty" for level, title, following
                in re.findall(r"(?m)^(#+) (.*)\s*(?=^(#+) |\Z)", plain)
                if len(following) <= len(level)]
    for row in re.findall(r"(?m)^\|.*", plain):
        shown = re.sub(r"\]\([^)]*\)|[\[`*]", "", row)
        if row.startswith("|--") and row.count("|") - 1 > TABLE_COLUMNS_MAX:
            problems.append(f"{path}: a table has more than {TABLE_COLUMNS_MAX} columns")
        elif len(shown) > ROW_MAX and os.path.dirname(path) in ("", "docs"):
            problems.append(f"{path}: a row is too wide, so make its table a list: {shown:.40}")
    return problems


def check_names(root, pages):
    """Problems with file names that are not links. A source file may be named by a path suffix."""
    sources = tree.files(root, (".c", ".h", ".cc", ".py", ".sh", ".build", ".conf"), all_files=True)
    problems = [f"{page}: there is no file {name}"
                for page in pages for name in SOURCE_NAME.findall(tree.read(root, page))
                if not any(f"/{source}".endswith(f"/{name}") for source in sources)]
    return problems + [f"{source}: there is no page {name}"
                       for source in sources for name in PAGE_NAME.findall(tree.read(root, source))
                       if name not in pages]


def x_rows(text, macro):
    """(name, help) of the rows of an X-macro table, or None if there is no such macro."""
    match = re.search(r"#define " + macro + r"\(X\)((?:.*\\\n)*.*)", text)
    if match is None:
        return None
    body = re.sub(r"\\\n\s*", "", match.group(1))
    body = re.sub(r'"\s+"', "", body)
    return X_ROW.findall(body)


def statistics_table(root):
    """The table of all published counters, and problems."""
    lines, problems = ["| name | meaning |", "|---|---|"], []
    for path, macro, prefix in STATISTICS:
        if not os.path.exists(os.path.join(root, path)):
            continue
        rows = x_rows(tree.read(root, path), macro)
        if rows is None:
            problems.append(f"{path}: {macro} is not there any more: see docs.py")
            continue
        for name, meaning in rows:
            if not meaning:
                problems.append(f"{path}: {prefix}{name} has no help text")
            lines.append(f"| `{prefix}{name}` | {meaning} |")
    known = {macro for _, macro, _ in STATISTICS}
    for path in tree.files(root, (".c", ".h"), OURS):
        for macro in re.findall(r"#define (\w+_STATS)\(X\)", tree.read(root, path)):
            if macro not in known:
                problems.append(f"{path}: {macro} is not in the list of docs.py")
    return "\n".join(lines), problems


def options_table(root):
    """The table of the options of meson_options.txt."""
    lines = ["| option | default | meaning |", "|---|---|---|"]
    if os.path.exists(os.path.join(root, "meson_options.txt")):
        text = tree.read(root, "meson_options.txt")
        for entry in re.findall(r"(?s)option\((.*?)\n?\)(?=\n|$)", text):
            name = re.match(r"\s*'(\w+)'", entry).group(1)
            value = re.search(r"\bvalue\s*:\s*'?([\w-]*)'?", entry)
            what = re.search(r"description\s*:\s*'((?:[^'\\]|\\.)*)'", entry)
            lines.append(f"| `-D{name}` | {value.group(1) or 'none' if value else ''} | "
                         f"{what.group(1) if what else ''} |")
    return "\n".join(lines)


def fill(text, title, table):
    """The text with the part between the marks of a table replaced; None if there are no marks."""
    begin, end = f"<!-- {title}: begin -->\n", f"<!-- {title}: end -->"
    if begin not in text or end not in text:
        return None
    head, rest = text.split(begin, 1)
    return head + begin + table + "\n" + end + rest.split(end, 1)[1]


def log_messages(root):
    """(path, format string) of each message that the daemon can log."""
    found = []
    for path in tree.files(root, ".c", ("apps", "controlplane", "ipc-shm")):
        text = tree.read(root, path)
        call = r"\b(?:cn_log|cn_host_log|->log|say)\((?=[^;]*?\bLOG_)([^;]*);"
        for match in re.finditer(call, text):
            form = match.group(1).split('",')[0] + '"'
            strings = re.findall(r'"((?:[^"\\]|\\.)*)"(?:\s*PRI\w+)?', form)
            message = "".join(strings)
            if re.search(r"[a-z]{3}", re.sub(r"%\S+", "", message)):
                found.append((path, message))
    return found


def check_table(root, page, title, table, write):
    """Problems of one generated table; with `write`, a stale table is regenerated instead."""
    text = tree.read(root, page)
    fresh = fill(text, title, table)
    if fresh is None:
        return [f"{page}: no place for the table of {title}"]
    if fresh == text:
        return []
    if not write:
        return [f"{page}: a generated table is stale: run docs.py --write"]
    with open(os.path.join(root, page), "w", encoding="utf-8") as f:
        f.write(fresh)
    return []


def check_reference(root, write):
    """Problems of the generated tables and of the list of messages."""
    missing = [f"{page} is not there" for page in (STATISTICS_PAGE, OPTIONS_PAGE, MESSAGES_PAGE)
               if not os.path.exists(os.path.join(root, page))]
    if missing:
        return missing
    table, problems = statistics_table(root)
    problems += check_table(root, STATISTICS_PAGE, "statistics", table, write)
    problems += check_table(root, OPTIONS_PAGE, "build options", options_table(root), write)
    words = re.sub(r"\s+", " ", tree.read(root, MESSAGES_PAGE))
    for source, message in log_messages(root):
        if re.sub(r"\s+", " ", message).strip() not in words:
            problems.append(f"{source}: log message not in {MESSAGES_PAGE}: {message}")
    return problems


def check_decisions(root, pages):
    """Problems with the index of the decisions."""
    decisions = [page for page in pages if re.match(r"docs/internals/decisions/\d", page)]
    index = tree.read(root, DECISIONS_PAGE) if DECISIONS_PAGE in pages else ""
    return [f"{page} is not in {DECISIONS_PAGE}" for page in decisions
            if f"({os.path.basename(page)})" not in index]


def check_words(root):
    """Problems with what files speak of."""
    problems = []
    for path in tree.files(root, "", all_files=True):
        if path in SPEAKS_OF_IT:
            continue
        try:
            text = tree.read(root, path)
        except UnicodeDecodeError:
            continue
        for number, line in enumerate(text.split("\n"), 1):
            for pattern, what in FORBIDDEN:
                match = pattern.search(line)
                if match:
                    problems.append(f"{path}:{number}: {what}: {match.group(0)}")
    return problems


def main():
    """Exit status 1 if a document lies."""
    parser = tree.root_option("documents")
    parser.add_argument("--write", action="store_true", help="renew the generated tables")
    args = parser.parse_args()
    problems = check_reference(args.root, args.write)
    pages = tree.files(args.root, ".md", all_files=True)
    for path in pages:
        problems += check_links(args.root, path, tree.read(args.root, path))
        problems += check_shape(path, tree.read(args.root, path))
    problems += check_names(args.root, pages) + check_words(args.root)
    problems += check_decisions(args.root, pages)
    return tree.finish("docs", problems, f"{len(pages)} pages")


if __name__ == "__main__":
    sys.exit(main())
