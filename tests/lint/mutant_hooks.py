#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A mutant's hook only switches a condition or a call off, so the product has no code that runs for
a mutant alone. These forms are allowed:

    condition || CN_MUTANT(name)                the condition is taken as true
    condition && !CN_MUTANT(name)               it is taken as false
    return !CN_MUTANT(name);                    so is one that has just been found true; also
                                                as a whole argument, or the whole value assigned
    if (!CN_MUTANT(name)) { ... }               the block is left out; it has no else
    if (CN_MUTANT(name)) { return CONSTANT; }   the rest of the function is left out
    CN_MUTANT(name) ? CONSTANT : call(...)      the call is left out

Any other fault is an edit in tests/sim/wrong_code.txt, and each of those must fit its file."""

import os
import re
import sys

import tree

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "sim"))
import wrong_code  # noqa: E402

PRODUCT = tuple(folder for folder in tree.CODE if folder != "tests")
DEFINITION = "rings/base/mutant.h"
HOOK = re.compile(r"(!?)\bCN_MUTANT\((\w+)\)")
CONSTANT = r"(?:true|false|[A-Z0-9_]+)"
# What stands before and behind a whole operand of ||.
OPENS, CLOSES = r"(?:\|\||[(,?:]|[^=!<>]=|\breturn)$", r"\|\||[),;?:]"
# The hooks of other forms that 0.1.0 had. Its files are not rewritten; this may only shrink.
OF_FIRST_RELEASE = ("across_hole", "aru_early", "aru_falls", "dup_token", "retransmit_altered",
                    "ring_id_reused", "trans_off_by_one")


def behind(text, brackets):
    """What follows the first pair of these brackets."""
    depth = 0
    for i in range(text.index(brackets[0]), len(text)):
        depth += {brackets[0]: 1, brackets[1]: -1}.get(text[i], 0)
        if depth == 0:
            return text[i + 1:].lstrip()
    return ""


def is_switch(before, negated, after):
    """Whether a hook between these texts has one of the allowed forms."""
    if re.search(r"\bif \($", before) and after.startswith(") {"):
        if negated:
            return not behind(after, "{}").startswith("else")
        return bool(re.match(rf"\) {{ return( {CONSTANT})?; }}(?! else)", after))
    if after.startswith("?") and re.search(OPENS, before) and not before.endswith("||"):
        return bool(not negated and re.match(rf"\? {CONSTANT} : [\w>.-]+\(", after)
                    and re.match("[),;]", behind(after, "()")))
    operator = "&&" if negated else "||"
    left, right = before.endswith(operator), after.startswith(operator)
    if not left and not right:
        return bool(negated and re.search(r"(\breturn|[^=!<>&|^+*-]=|[,?])$", before)
                    and re.match("[),;:]", after))
    return bool((left or re.search(OPENS, before)) and (right or re.match(CLOSES, after)))


def check(path, text):
    """(number of hooks, problems) of a file."""
    code, problems = tree.blank(text), []
    hooks = list(HOOK.finditer(code))
    for hook in hooks:
        before, after = (re.sub(r"[\s\\]+", " ", part).strip()
                         for part in (code[:hook.start()][-200:], code[hook.end():]))
        if not is_switch(before, bool(hook[1]), after) and hook[2] not in OF_FIRST_RELEASE:
            line = code.count("\n", 0, hook.start()) + 1
            problems.append(f"{path}:{line}: {hook[2]} does more than switch something off; "
                            f"move it into {wrong_code.TABLE}")
    return len(hooks), problems


def main():
    """Exit status 1 if a hook has another form, or an edit does not fit."""
    root = tree.root_option(__doc__).parse_args().root
    problems, n_hooks = [], 0
    for path in tree.files(root, (".c", ".h"), PRODUCT):
        if path != DEFINITION and "CN_MUTANT(" in (text := tree.read(root, path)):
            n, found = check(path, text)
            n_hooks, problems = n_hooks + n, problems + found
    try:
        wrong_code.edited_files(root)
    except wrong_code.Stale as error:
        problems.append(str(error))
    return tree.finish("mutant hooks", problems, f"{n_hooks} hooks")


if __name__ == "__main__":
    sys.exit(main())
