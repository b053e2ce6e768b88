#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""promtext.py [OPENMETRICS] <TEXT - checks that TEXT is in the Prometheus 0.0.4 format and follows the rules of
"promtool check metrics". If the file OPENMETRICS is given, checks that it has the same samples in that format."""
import re
import sys

import openmetrics

TYPES = {"gauge", "counter", "histogram", "summary", "untyped"}
# Units that promtool rejects: it wants base units without abbreviations.
UNITS = re.compile(r"_(m|mu|n)?s(_|$)|_(milli|micro|nano)seconds|_(minutes|hours|days|weeks)(_|$)|"
                   r"_([kmgtp]i?b|kilobytes|megabytes|gigabytes|kibibytes|mebibytes|gibibytes|bits)(_|$)|_percent")


class Bad(Exception):
    pass


def lint(name, kind):
    """Checks a metric's name against promtool's rules."""
    if kind == "counter" and not name.endswith("_total"):
        raise Bad("a counter without _total: " + name)
    if kind != "counter" and name.endswith("_total"):
        raise Bad("_total on a metric that is not a counter: " + name)
    if kind not in ("histogram", "summary") and re.search("_(count|sum|bucket)$", name):
        raise Bad("a histogram's suffix on another type: " + name)
    if re.search("[A-Z:]", name) or re.search("_(gauge|counter|histogram|summary)(_|$)", name):
        raise Bad("a capital, a colon or a type in the name: " + name)
    if UNITS.search(name):
        raise Bad("not a base unit: " + name)


def parse(text):
    """Checks the text and returns {(name, labels): value}."""
    kinds, helps, done, values, family = {}, {}, set(), {}, None
    if not text.endswith("\n"):
        raise Bad("the last line has no newline")
    for line in text.removesuffix("# EOF\n").splitlines():
        m = re.fullmatch("# (TYPE|HELP) (%s) (.+)" % openmetrics.NAME, line)
        if m:
            table = kinds if m[1] == "TYPE" else helps
            if m[2] in table or m[2] in done:
                raise Bad("metadata is duplicated or follows its samples: " + line)
            if m[1] == "TYPE" and m[3] not in TYPES:
                raise Bad("unknown type: " + line)
            if m[1] == "HELP" and re.sub(r"\\[\\n]", "", m[3]).count("\\"):
                raise Bad("bad escape: " + line)
            table[m[2]] = m[3]
            continue
        m = re.fullmatch(r"(%s)(?:\{(.*)\})? (%s)" % (openmetrics.NAME, openmetrics.NUMBER), line)
        if not m:
            raise Bad("bad line: " + line)
        name = m[1] if m[1] in kinds else re.sub("_(bucket|count|sum)$", "", m[1])
        if name not in kinds or name not in helps:
            raise Bad("a sample without TYPE and HELP: " + line)
        if name != m[1] and kinds[name] != "histogram":
            raise Bad("not of the family %s: %s" % (name, line))
        if name != family and name in done:
            raise Bad("duplicate family: " + line)
        family = name
        done.add(name)
        lint(name, kinds[name])
        key = m[1], tuple(sorted(openmetrics.labels_of(m[2] or "").items()))
        if key in values:
            raise Bad("duplicate sample: " + line)
        values[key] = float(m[3])
    if set(kinds) - done:
        raise Bad("families without samples: %s" % (set(kinds) - done))
    return values


GOOD = """# TYPE a_bytes_total counter
# HELP a_bytes_total A \\\\ b.
a_bytes_total{x="1"} 1
# TYPE t_seconds histogram
# HELP t_seconds T.
t_seconds_bucket{le="+Inf"} 1
t_seconds_sum 0.5
t_seconds_count 1
"""


def self_test():
    assert len(parse(GOOD)) == 4
    for old, new in (("counter", "info"), ("_total", ""), ("A \\\\", 'A \\"'), ("# HELP t_seconds T.\n", ""),
                     ("histogram", "gauge"), ("t_seconds", "t_milliseconds"), ("a_bytes", "a_kb"), ("} 1", "} x"),
                     ("a_bytes_total", "aBytes_total"), ("t_seconds_sum 0.5", "t_seconds_count 1"),
                     ("t_seconds_count 1\n", "# EOF\nt_seconds_count 1\n")):
        try:
            parse(GOOD.replace(old, new))
        except Bad:
            continue
        raise AssertionError("the parser accepts %r in place of %r" % (new, old))


if __name__ == "__main__":
    self_test()
    samples = parse(sys.stdin.read())
    if len(sys.argv) > 1:
        with open(sys.argv[1]) as f:
            other = openmetrics.parse(f.read())[0]
        assert set(samples) == set(other), set(samples) ^ set(other)
