"""Writes Java's properties format."""

import re
from collections.abc import Mapping

Settings = Mapping[str, object]
"""Values by Kafka's names. A list is joined with commas, and None removes a setting."""


def to_properties(settings: Settings) -> str:
    return ''.join(
        f'{_escape(name, "[ =:#!]")}={_escape(_text(value), "^ ")}\n'
        for name, value in settings.items()
        if value is not None
    )


def _text(value: object) -> str:
    if isinstance(value, list | tuple | set):
        return ','.join(map(_text, value))
    return str(value).lower() if isinstance(value, bool) else str(value)


def _escape(text: str, special: str) -> str:
    def code_units(match: re.Match[str]) -> str:
        return ''.join(rf'\u{unit}' for unit in match[0].encode('utf-16-be').hex(' ', 2).split())

    return re.sub(rf'{special}|\\|[^ -~]', code_units, text)
