#!/usr/bin/env python3
"""Draws docs/images/performance.svg from the table beside Kafka in docs/reference/performance.md."""

import math
from dataclasses import dataclass
from html import escape
from pathlib import Path

DOCS = Path(__file__).resolve().parent.parent / "docs"
RATES = ("MB/s", "per second")
NOISE = 1.15
WIDTH, LABEL_WIDTH, AXIS_X, ROW_HEIGHT, TOP = 900, 440, 620, 22, 62
# The scale is logarithmic, so that a factor has the same length in both directions. Longer bars are cut.
DOUBLING_WIDTH, MAX_DOUBLINGS = 60, 2
AHEAD, LEVEL, BEHIND = "#1a7f5a", "#8c959f", "#c4552d"


@dataclass(frozen=True)
class Line:
    title: str
    factor: float | None
    """How many times better Millrace is. None makes the line a heading."""


def read_lines(page: str) -> list[Line]:
    section = page.split("## Beside Kafka")[1].split("\n## ")[0]
    rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in section.splitlines() if line.startswith("|")]
    return [_line(row[0], row[1], row[2]) for row in rows[2:]]


def _line(title: str, millrace: str, kafka: str) -> Line:
    title = title.replace("`", "").replace("*", "")
    if not millrace:
        return Line(title, None)
    ratio = float(millrace.replace(",", "")) / float(kafka.replace(",", ""))
    return Line(title.rpartition(", ")[0], ratio if title.endswith(RATES) else 1 / ratio)


def _text(x: float, y: float, text: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {style}>{escape(text)}</text>'


def _draw_line(line: Line, y: int) -> list[str]:
    if line.factor is None:
        return [_text(16, y + 15, line.title, 'font-weight="bold"')]
    is_ahead = line.factor >= 1
    times = line.factor if is_ahead else 1 / line.factor
    length = min(math.log2(times), MAX_DOUBLINGS) * DOUBLING_WIDTH
    color = LEVEL if times < NOISE else AHEAD if is_ahead else BEHIND
    left = AXIS_X if is_ahead else AXIS_X - length
    figure = f"{times:.1f}×" if times < 10 else f"{times:.0f}×"
    return [
        _text(LABEL_WIDTH, y + 15, line.title, 'text-anchor="end"'),
        f'<rect x="{left:.0f}" y="{y + 4}" width="{max(length, 1):.0f}" height="14" fill="{color}"/>',
        _text(left + length + 6, y + 15, figure) if is_ahead else _text(left - 6, y + 15, figure, 'text-anchor="end"'),
    ]


def draw(lines: list[Line]) -> str:
    bottom = TOP + ROW_HEIGHT * len(lines)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {bottom + 36}" font-family="sans-serif" font-size="13" fill="#1f2328">',
        '<rect width="100%" height="100%" fill="#fff"/>',
        _text(16, 26, "Millrace with an fsync on a majority, beside Kafka without fsync", 'font-size="16" font-weight="bold"'),
        _text(AXIS_X - 8, TOP - 8, "← Kafka is faster", f'text-anchor="end" fill="{BEHIND}"'),
        _text(AXIS_X + 8, TOP - 8, "Millrace is faster →", f'fill="{AHEAD}"'),
        *(part for number, line in enumerate(lines) for part in _draw_line(line, TOP + number * ROW_HEIGHT)),
        f'<path d="M{AXIS_X} {TOP - 20}V{bottom}" stroke="#1f2328"/>',
        _text(16, bottom + 24, f"Grey bars are within the noise. The scale is logarithmic, and ends at {2**MAX_DOUBLINGS}×.", 'fill="#59636e"'),
        "</svg>",
    ]
    return "\n".join(parts) + "\n"


if __name__ == "__main__":
    page = (DOCS / "reference/performance.md").read_text(encoding="utf-8")
    (DOCS / "images/performance.svg").write_text(draw(read_lines(page)), encoding="utf-8")
