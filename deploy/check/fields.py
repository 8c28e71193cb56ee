"""Refuses the fields of a file that the stand-in neither honours nor ignores on purpose."""
from __future__ import annotations

from typing import Any


class Failure(Exception):
    """Ends the command with a message."""


def check(where: str, value: Any, honoured: str, ignored: str = "", path: str = "") -> None:
    """Both lists have dotted paths. `a.b` covers all fields below it, and `a.b=c` covers only that value."""
    known = f"{honoured} {ignored}".split()
    if value is None or path in known or f"{path}={value}" in known:
        return
    if isinstance(value, list):
        for item in value:
            check(where, item, honoured, ignored, path)
    elif isinstance(value, dict) and (value or not path):
        for key, item in value.items():
            check(where, item, honoured, ignored, f"{path}.{key}" if path else key)
    else:
        raise Failure(f"{where} has {path}={value}, which the stand-in does not know. Honour it in deploy/check, or list it as ignored.")
