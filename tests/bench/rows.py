"""Prints benchmark results, one row per measurement.

A benchmark builds Row objects and ends with sys.exit(finish(rows, json)). The output is a
table or, with --json, one object per line with the keys what, ours, reference, ratio, limit
and holds. Repeated measurements add ours_runs and reference_runs. If the reference could not
be measured, it is null and reference_note gives the reason. The exit status is 1 if a row is
outside its limit."""

import argparse
import json
import statistics
from dataclasses import dataclass
from typing import Callable, List, Optional, Sequence


@dataclass
class Row:
    """One measurement: `ours` and `reference` in `unit`, and a `limit` for their `ratio`.

    If `ratio` is None, `limit` applies to `ours`, which is then the worst of `ours_runs`.
    `reference_note` is shown if `reference` is None. `ours` is None if the measurement did
    not finish, which counts as a failure."""

    what: str
    unit: str
    ours: Optional[float]
    reference: Optional[float]
    ratio: Optional[float]
    limit: str  # ">= 1.6" or "<= 0.8"
    ours_runs: Sequence[float] = ()
    reference_runs: Sequence[float] = ()
    reference_note: str = ""

    @property
    def holds(self) -> bool:
        sign, bound = self.limit.split()
        value = self.ours if self.ratio is None else self.ratio
        if value is None:
            return False
        return value >= float(bound) if sign == ">=" else value <= float(bound)

    def as_json(self) -> str:
        fields = {
            "what": f"{self.what} ({self.unit})", "ours": self.ours, "reference": self.reference,
            "ratio": self.ratio, "limit": self.limit, "holds": self.holds,
            "ours_runs": list(self.ours_runs), "reference_runs": list(self.reference_runs),
            "reference_note": self.reference_note}
        optional = ("ours_runs", "reference_runs", "reference_note")
        return json.dumps({key: value for key, value in fields.items()
                           if value or key not in optional})

    def as_cells(self):
        def number(value, unit, runs=()):
            if value is None:
                return ""
            text = f"{value:.4g}{unit}"
            if len(runs) > 1:
                text += f" ({min(runs):.3g}, {statistics.median(runs):.3g}, {max(runs):.3g})"
            return text

        unit = " " + self.unit
        return (self.what, number(self.ours, unit, self.ours_runs),
                number(self.reference, unit, self.reference_runs) or self.reference_note,
                number(self.ratio, ""), self.limit, "yes" if self.holds else "NO")


def parser(description: str, rounds: int = 5) -> argparse.ArgumentParser:
    """Returns a parser with the common options --build-dir, --json and --rounds."""
    options = argparse.ArgumentParser(description=description)
    options.add_argument("--build-dir", default="build", help="build directory (default: build)")
    options.add_argument("--json", action="store_true", help="print one JSON object per line")
    options.add_argument("--rounds", type=int, default=rounds, help=f"number of runs of each side (default: {rounds})")
    return options


def arguments(description: str) -> argparse.Namespace:
    """Parses the common options."""
    return parser(description).parse_args()


def measure_in_turn(rounds: int, ours: Callable[[], float], reference: Callable[[], float]):
    """Runs both sides alternately, so that background load affects both.

    Returns the medians of ours, of the reference, and of reference / ours within each round."""
    return medians([(ours(), reference()) for _ in range(rounds)])


def medians(pairs: List[tuple]):
    """Returns the same medians as measure_in_turn(), from one (ours, reference) pair per round."""
    return (
        statistics.median(a for a, _ in pairs),
        statistics.median(b for _, b in pairs),
        statistics.median(b / a for a, b in pairs),
    )


def finish(rows: List[Row], as_json: bool) -> int:
    """Prints the rows; returns the exit status."""
    if as_json:
        for row in rows:
            print(row.as_json(), flush=True)
    else:
        cells = [("measurement; reference", "Infinity", "reference", "ratio", "limit", "passed")]
        cells += [row.as_cells() for row in rows]
        widths = [max(len(line[i]) for line in cells) for i in range(len(cells[0]))]
        for line in cells:
            print("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip())
    return 0 if all(row.holds for row in rows) else 1
