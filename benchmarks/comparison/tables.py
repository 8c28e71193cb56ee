"""Maps the cells of a table to turns, and prints their figures as Markdown."""

import statistics
from collections.abc import Sequence
from dataclasses import dataclass

from .clusters import Cluster
from .loads import Figures, Turn
from .rows import Row


@dataclass(frozen=True)
class Column:
    cluster: Cluster
    flushes: bool = False

    @property
    def title(self) -> str:
        return f"{self.cluster.title} with `flush.messages=1`" if self.flushes else self.cluster.title

    def turn(self, row: Row) -> Turn | None:
        if self.flushes and row.workload in ("replay", "share-group", "failover"):
            return None
        if self.cluster.number and row.workload in ("transactions", "share-group"):
            return None  # Another build may lack them.
        return Turn(self.cluster, row.client if self.cluster.system == "millrace" else row.rival_client, row.workload, self.flushes)


class Table:
    """The first cluster is the Millrace of this checkout. Each other build gets a further column, with the ratio within a round."""

    def __init__(self, title: str, rows: Sequence[Row], clusters: Sequence[Cluster]) -> None:
        self.title = title
        self.rows = rows
        columns = [Column(cluster) for cluster in clusters] + [Column(cluster, flushes=True) for cluster in clusters if cluster.system == "kafka"]
        self.columns = [column for column in columns if any(column.turn(row) for row in rows)]
        self.builds = [column for column in self.columns if column.cluster.number]

    def turns(self) -> list[Turn]:
        """Returns each turn once, even if several cells show its figures."""
        return list(dict.fromkeys(turn for column in self.columns for row in self.rows if (turn := column.turn(row))))

    def print_head(self) -> None:
        titles = [self.title, *(column.title for column in self.columns), *(f"{self.columns[0].title} / {build.title}" for build in self.builds)]
        print()
        _print_line(titles)
        _print_line(["---"] * len(titles))

    def print_rows(self, workload: str, results: dict[Turn, list[Figures]]) -> None:
        for row in (row for row in self.rows if row.workload == workload):
            values = {column: [each[row.figure] for each in results[turn]] if (turn := column.turn(row)) else [] for column in self.columns}
            ratios = [[ours / theirs for ours, theirs in zip(values[self.columns[0]], values[build], strict=False) if theirs] for build in self.builds]
            _print_line([row.title, *map(_cell, [*values.values(), *ratios])])


def _print_line(cells: Sequence[str]) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def _cell(values: list[float]) -> str:
    def text(value: float) -> str:
        return f"{value:,.0f}" if value >= 20 else f"{value:.1f}" if value >= 2 else f"{value:.2f}"

    return f"{text(statistics.median(values))} ({text(min(values))}–{text(max(values))})" if values else ""
