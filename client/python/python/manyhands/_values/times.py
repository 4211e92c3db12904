"""Days, times, spans and time zones."""

from __future__ import annotations

import datetime
import struct

from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Optional, Set, Union

    from .decoder import Decoder
    from .encoder import Encoder, Writer

DAY = struct.Struct("<HBB")
CLOCK = struct.Struct("<BBBIB")
SPAN = struct.Struct("<iII")
ZONES: Set[str] = set()
PYTZ = "a time zone of pytz came back as one of the standard library"


def write_day(to: "Encoder", value: datetime.date) -> None:
    """Writes a day."""
    to.out += b"y" + DAY.pack(value.year, value.month, value.day)


def write_datetime(to: "Encoder", value: datetime.datetime) -> None:
    """Writes a day and time."""
    if value.tzinfo is not None and is_pytz(type(value.tzinfo)):
        to.remark(PYTZ)
        value = without_pytz(value)
    to.out += b"w" + DAY.pack(value.year, value.month, value.day)
    write_clock(to, value)


def write_time(to: "Encoder", value: datetime.time) -> None:
    """Writes a time of day."""
    if value.tzinfo is not None and is_pytz(type(value.tzinfo)):
        to.remark(PYTZ)
    to.out += b"h"
    write_clock(to, value)


def write_clock(to: "Encoder", value: Union[datetime.datetime, datetime.time]) -> None:
    """Writes hour to microsecond, which of two equal hours it is, and the time zone."""
    to.out += CLOCK.pack(value.hour, value.minute, value.second, value.microsecond, value.fold)
    to.put(plain_zone(value.tzinfo))


def write_zone(to: Encoder, value: datetime.tzinfo) -> None:
    """Writes a time zone."""
    if is_pytz(type(value)):
        to.remark(PYTZ)
    to.out += b"z"
    to.put(plain_zone(value))


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for a time zone."""
    return write_zone if issubclass(kind, datetime.tzinfo) else None


def is_pytz(kind: type) -> bool:
    """Whether a time zone's class is from pytz."""
    return kind.__module__.partition(".")[0] == "pytz"


def without_pytz(value: datetime.datetime) -> datetime.datetime:
    """The same wall time and offset with a time zone of the standard library."""
    import zoneinfo

    try:
        zone = zoneinfo.ZoneInfo(plain_zone(value.tzinfo))
        for fold in (0, 1):
            if value.replace(tzinfo=zone, fold=fold).utcoffset() == value.utcoffset():
                return value.replace(tzinfo=zone, fold=fold)
    except (CannotTravel, LookupError):
        pass
    return value.replace(tzinfo=datetime.timezone(value.utcoffset() or datetime.timedelta()))


def plain_zone(zone: Any) -> Any:
    """None, a fixed offset (and its name), or a zone's key."""
    if zone is None:
        return None
    if type(zone) is datetime.timezone:
        return zone.__getinitargs__()  # type: ignore[attr-defined]
    kind = type(zone)
    known = kind.__module__.partition(".")[0] == "zoneinfo" or is_pytz(kind)
    key = (getattr(zone, "key", None) or getattr(zone, "zone", None)) if known else None
    if not isinstance(key, str):
        raise CannotTravel(f"a time zone of {type(zone).__module__} cannot travel; use zoneinfo or UTC")
    return key


def read_datetime(source: "Decoder") -> datetime.datetime:
    """Reads a day and time."""
    day = datetime.date(*DAY.unpack(source.take(DAY.size)))
    return datetime.datetime.combine(day, read_time(source))


def read_time(source: "Decoder") -> datetime.time:
    """Reads a time of day."""
    hour, minute, second, microsecond, fold = CLOCK.unpack(source.take(CLOCK.size))
    return datetime.time(hour, minute, second, microsecond, read_zone(source), fold=fold)


def read_zone(source: "Decoder") -> Optional[datetime.tzinfo]:
    """Reads a time zone."""
    found = source.parts()
    if found is None:
        return None
    if isinstance(found, str):
        return named_zone(found)
    if isinstance(found, tuple) and found and isinstance(found[0], datetime.timedelta):
        if len(found) == 1 or (len(found) == 2 and isinstance(found[1], str)):
            return datetime.timezone(*found)
    raise ValueError("a time zone is malformed")


def named_zone(key: str) -> datetime.tzinfo:
    """The zone of this name, if it is among those that exist here."""
    import zoneinfo

    ZONES.update(ZONES or zoneinfo.available_timezones())
    if key not in ZONES:
        raise ValueError(f"this Python doesn't know the time zone {key[:60]!r}; use times in UTC")
    return zoneinfo.ZoneInfo(key)


WRITERS: Dict[type, Callable[[Any, Any], None]] = {
    datetime.datetime: write_datetime,
    datetime.date: write_day,
    datetime.time: write_time,
    datetime.timedelta: lambda to, value: to.out.extend(b"e" + SPAN.pack(value.days, value.seconds, value.microseconds)),
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"w": read_datetime,
    b"y": lambda source: datetime.date(*DAY.unpack(source.take(DAY.size))),
    b"h": read_time,
    b"z": read_zone,
    b"e": lambda source: datetime.timedelta(*SPAN.unpack(source.take(SPAN.size))),
}
