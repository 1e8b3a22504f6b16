# SPDX-License-Identifier: BSD-3-Clause
"""Turns what a version prints into facts, and compares the facts of two versions.

Facts are a dict from a name to a value, such as a JSON key and its type. A later version is
compatible if it has every fact of the release; it may have more. No function here does I/O, so
test_checks.py can show that each one notices a fault.
"""

import re

JSON_TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "integer",
              float: "real", type(None): "null"}


def compare(old, new):
    """One line for each fact of `old` that `new` lacks or contradicts."""
    if not old:
        return ["the release has no facts to compare with"]
    return [f"{name}: was {value}, " + (f"is {new[name]}" if name in new else "is missing")
            for name, value in sorted(old.items()) if new.get(name) != value]


def null_aside(old, new, momentary):
    """The facts of `new`, with the types of `old` where only null makes the difference, for names
    that end in one of `momentary`. Any other value that has turned into null is a break."""
    def types(text):
        return set(text.split(" or ")) - {"null"}

    return {name: old[name] if name in old and name.endswith(momentary) and (
        types(old[name]) == types(value) or "null" in (old[name], value)) else value
        for name, value in new.items()}


def labelled(label, facts):
    """The facts with a label before each name."""
    return {f"{label} {name}": value for name, value in facts.items()}


def json_types(*documents):
    """The path and type of every value. Elements of an array share one path: `.member[].node`."""
    types, todo = {}, [("", document) for document in documents]
    while todo:
        path, value = todo.pop()
        types.setdefault(path or ".", set()).add(JSON_TYPES[type(value)])
        if isinstance(value, dict):
            todo += [(f"{path}.{key}", item) for key, item in value.items()]
        elif isinstance(value, list):
            todo += [(f"{path}[]", item) for item in value]
    return {path: " or ".join(sorted(found)) for path, found in types.items()}


def counters(text):
    """The names in the output of `coronet stats`."""
    return dict.fromkeys(re.findall(r"^(\S+) \d+$", text, re.M), "a number")


def metrics(text):
    """The name and type of every metric that has a sample, from Prometheus's text format."""
    types = dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M))
    return {name: types.get(name, "untyped") for name in re.findall(r"^(\w+)[ {]", text, re.M)}


def cmap_keys(text):
    """The name and type of every key that corosync-cmapctl lists, without connection ids."""
    return {re.sub(r"^(stats\.ipcs\.service)\d+\.\d+\.\w+\.", r"\1N.PID.ID.", name): kind
            for name, kind in re.findall(r"^(\S+) \((\w+)\) = ", text, re.M)}


def symbols(text):
    """The version of every symbol that `nm -D --defined-only` lists; one fact per version."""
    names = re.findall(r"^\w+ \w (\S+)$", text, re.M)
    return {name.replace("@@", "@"): "exported" for name in names}


def layouts(text):
    """Struct sizes, member offsets and enumerators from `readelf --debug-dump=info`."""
    entries = [(tag, offset, dict(re.findall(r"DW_AT_(\w+) *: (?:\(.*\): )?(\S+)", body)))
               for offset, tag, body in re.findall(
                   r"<\d+><(\w+)>: Abbrev Number: \d+ \(DW_TAG_(\w+)\)((?:\n {4}.*)*)", text)]
    typedefs = {at.get("type"): at["name"] for tag, _, at in entries if tag == "typedef"}
    facts, struct = {}, None
    for tag, offset, at in entries:
        if tag in ("structure_type", "union_type"):
            struct = at.get("name") or typedefs.get(f"<0x{offset}>")
            if struct and "byte_size" in at:
                facts[f"sizeof {struct}"] = at["byte_size"]
        elif tag == "member" and struct and "name" in at:
            facts[f"{struct}.{at['name']}"] = f"at offset {at.get('data_member_location', 0)}"
        elif tag == "enumerator":
            facts[at["name"]] = at["const_value"]
    return facts


def conf_keys(text):
    """{(section, key): allowed values} from the tables of `coronet conf doc`."""
    keys, section = {}, None
    for line in text.splitlines():
        if line.startswith("### "):
            section = line[4:]
        elif row := re.match(r"\| `([^`]+)` \| (.*?) \|", line):
            keys[section, row[1]] = row[2]
    return keys


def conf_values(allowed):
    """Values that a key's column "Allowed" promises: each word, or the ends of the range."""
    if allowed == "any text":
        return []
    if allowed.startswith(("numbers", "only")):
        return re.findall(r"-?\d+", allowed)
    return re.split(r", | or ", allowed)


def usage_words(text):
    """The flags and subcommands that a usage text offers."""
    flags = re.findall(r"(?<![\w-])--?[a-zA-Z][a-z-]*", text)
    return {*flags, *re.findall(r"^(?:usage:| ) *coronet \w+ ([a-z]+)", text, re.M)}
