#!/usr/bin/env python3
"""Summarizes a CI run in the current directory. Fails if a stage or a test failed, or if a test was skipped.

The inputs are the times that stages.sh recorded, the XML reports that Surefire and Failsafe left in each module, and the
files that TestCost wrote beside those.
"""

import sys
from collections import Counter, defaultdict
from collections.abc import Iterable
from pathlib import Path
from xml.etree import ElementTree

EXPENSIVE_CLASSES = 30
CAUSE_LINES = 8
CAUSE_COLUMNS = 600
OUTCOMES = {"failure": "failed", "error": "failed", "flakyFailure": "failed", "flakyError": "failed", "skipped": "skipped"}


def root_cause(case: ElementTree.Element) -> list[str]:
    """Returns the first lines of the message of a test's innermost exception."""
    trace = "".join(child.text or "" for child in case if child.tag in OUTCOMES)
    message = trace.rpartition("\nCaused by: ")[2].partition("\n\tat ")[0]
    return [f"    {line[:CAUSE_COLUMNS]}" for line in message.splitlines() if line.strip()][:CAUSE_LINES]


def reports(pattern: str) -> list[Path]:
    return sorted(file for module in ("*", "*/*") for file in Path().glob(f"{module}/target/*-reports*/{pattern}"))


def print_costs(suites: dict[Path, ElementTree.Element]) -> float:
    """Prints the classes that used the most CPU time. Returns the CPU seconds of all classes."""
    wall: dict[tuple[Path, str], float] = defaultdict(float)
    for report, suite in suites.items():
        # Surefire writes 1,234.5 for more than a thousand seconds.
        wall[report.parent, suite.get("name", "").partition("(")[0]] += float(suite.get("time", "0").replace(",", ""))
    cpu: dict[tuple[Path, str], float] = defaultdict(float)
    brokers: Counter[tuple[Path, str]] = Counter()
    for file in reports("COST-*.tsv"):
        name, millis, starts = file.read_text(encoding="utf-8").split()
        cpu[file.parent, name] += int(millis) / 1000
        brokers[file.parent, name] += int(starts)
    print("\nThe most expensive test classes, in seconds, with their child processes:")
    print("     CPU    Wall Brokers  Class")
    for key in sorted(cpu, key=cpu.__getitem__, reverse=True)[:EXPENSIVE_CLASSES]:
        folder, name = key
        place = f"{folder.parent.parent}, {folder.name.split('-')[1]}"
        print(f"{cpu[key]:8.1f}{wall[key]:8.1f}{brokers[key]:8}  {name.rpartition('.')[2]}  ({place})")
    print(f"{sum(cpu.values()):8.1f}{'':8}{sum(brokers.values()):8}  All {len(cpu)} classes\n")
    return sum(cpu.values())


def print_problems(suites: Iterable[ElementTree.Element]) -> Counter[str]:
    """Prints the tests that did not pass. Returns the number of tests with each outcome."""
    counts: Counter[str] = Counter()
    for suite in suites:
        for case in suite.iter("testcase"):
            outcome = next((OUTCOMES[child.tag] for child in case if child.tag in OUTCOMES), "passed")
            counts[outcome] += 1
            if outcome != "passed":
                print(f"{outcome.upper()}  {case.get('classname')}#{case.get('name')}", *root_cause(case), sep="\n")
    return counts


def print_stages(cpu_of_classes: float) -> bool:
    """Prints the times of the stages. Returns whether all of them passed."""
    total_budget = total_wall = total_cpu = 0
    passed = True
    print("   Wall  Budget     CPU  Stage")
    for line in Path("target/stages.tsv").read_text(encoding="utf-8").splitlines():
        name, *numbers = line.split("\t")
        budget_minutes, wall, user, system, status = map(int, numbers)
        print_stage(name + (": FAILED" if status else ""), 60 * budget_minutes, wall, user + system)
        total_budget += 60 * budget_minutes
        total_wall += wall
        total_cpu += user + system
        passed &= status == 0
    print_stage("Total", total_budget, total_wall, total_cpu)
    print(f"{'':15} {minutes(round(cpu_of_classes))}  Of this, in test classes")
    return passed


def print_stage(name: str, budget: int, wall: int, cpu: int) -> None:
    print(f"{minutes(wall)} {minutes(budget)} {minutes(cpu)}  {name}{': over budget' if wall > budget else ''}")


def minutes(seconds: int) -> str:
    return f"{seconds // 60:4}:{seconds % 60:02}"


def main() -> int:
    suites = {report: ElementTree.parse(report).getroot() for report in reports("TEST-*.xml")}
    cpu_of_classes = print_costs(suites)
    counts = print_problems(suites.values())
    stages_passed = print_stages(cpu_of_classes)
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 0 if stages_passed and set(counts) == {"passed"} else 1


if __name__ == "__main__":
    sys.exit(main())
