#!/usr/bin/env python3
"""Lists the tests that failed and then passed, and fails if one of them checks loss, duplicates, order or rights.

A race that loses a record shows only now and then, so a second attempt proves nothing about such a test. The input is the XML reports
that Surefire and Failsafe left in each module.
"""

import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

# Besides the classes that docs/internals/testing.md names, a test is strict by its class or package, or by a word of its name.
STRICT_CLASS = re.compile(r"IT$|\.(access|login|security|tls)\.|Acl|Login|Right|Revo[ck]|Secur|Tls|Kill|Crash|Histor(ies|yChecker)")
STRICT_WORD = re.compile(
    r"los(es?|s|t|ing)|survives?|gaps?|duplicat.*|twice|once|(re)?order(s|ed|ing)?|acknowledg.*|acks?|acked|confirm.*"
    r"|rights?|den(y|ies|ied)|acls?|rules?|(un)?authori[sz].*|revok.*"
)
# These integration tests check tools and packaging.
LENIENT_CLASSES = frozenset({"CliIT", "ConsoleIT", "ImageSettingsIT", "LocaleIT", "ServiceFileIT"})
# Another process took a port that the test had chosen: no check has failed.
PORT_TAKEN = re.compile(r"Address already in use|PORT_IN_USE")


@dataclass(frozen=True)
class Flake:
    class_name: str
    method: str
    failure: str
    """The exception and message of the attempt that failed."""

    def is_strict(self, guaranteed: frozenset[str]) -> bool:
        if PORT_TAKEN.search(self.failure):
            return False
        outer = self.class_name.partition("$")[0]
        simple = outer.rpartition(".")[2]
        words = re.findall(r"[A-Z]?[a-z]+", f"{simple} {self.method.partition('(')[0]}")
        return (
            simple in guaranteed
            or (simple not in LENIENT_CLASSES and STRICT_CLASS.search(outer) is not None)
            or any(STRICT_WORD.fullmatch(word.lower()) for word in words)
        )

    def __str__(self) -> str:
        return f"{self.class_name}#{self.method}: {' '.join(self.failure.split())[:300]}"


def flakes(root: Path) -> Iterator[Flake]:
    for report in sorted(root.glob("**/target/*-reports*/TEST-*.xml")):
        for case in ElementTree.parse(report).iter("testcase"):
            for attempt in (*case.findall("flakyFailure"), *case.findall("flakyError")):
                failure = f"{attempt.get('type', '')}: {attempt.get('message', '')}"
                yield Flake(case.get("classname", ""), case.get("name", ""), failure)


def main() -> int:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).parent.parent
    page = (root / "docs/internals/testing.md").read_text(encoding="utf-8")
    guaranteed = frozenset(re.findall(r"\b[A-Z]\w+(?:Test|IT)\b", page))
    found = list(flakes(root))
    strict = [flake for flake in found if flake.is_strict(guaranteed)]
    print(f"Tests that passed only at the second attempt: {len(found)}")
    for flake in found:
        print(f"  {'FAILED' if flake in strict else 'flaky '}  {flake}")
    if strict:
        print("The build fails: the tests marked FAILED check loss, duplicates, order or rights. Find the cause of the first attempt.")
    return 1 if strict else 0


if __name__ == "__main__":
    sys.exit(main())
