#!/usr/bin/env python3
"""Prints the slowest test classes of a build, from the XML reports that Surefire and Failsafe left in each module."""

import sys
import xml.etree.ElementTree as ElementTree
from pathlib import Path

COUNT = 30


def main() -> None:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).parent.parent
    reports = root.glob("**/target/*-reports*/TEST-*.xml")
    classes = sorted(((seconds(report), name(report)) for report in reports), reverse=True)
    print(f"The {min(COUNT, len(classes))} slowest of {len(classes)} test classes, in seconds:")
    for time, text in classes[:COUNT]:
        print(f"{time:8.1f}  {text}")


def seconds(report: Path) -> float:
    # Surefire writes 1,234.5 for more than a thousand seconds.
    return float(ElementTree.parse(report).getroot().get("time", "0").replace(",", ""))


def name(report: Path) -> str:
    """Module, class, and the stage, if it is the second one."""
    stage = "  (full)" if "full-reports" in report.parent.name else ""
    return f"{report.parents[2].name}  {report.name.removeprefix('TEST-').removesuffix('.xml')}{stage}"


if __name__ == "__main__":
    main()
