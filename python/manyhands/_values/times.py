"""Dates, times, durations and time zones."""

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
PYTZ = "a pytz time zone was returned as a standard library time zone"


def write_day(enc: Encoder, value: datetime.date) -> None:
    enc.out += b"y" + DAY.pack(value.year, value.month, value.day)


def write_datetime(enc: Encoder, value: datetime.datetime) -> None:
    if value.tzinfo is not None and is_pytz(type(value.tzinfo)):
        enc.warning(PYTZ)
        value = without_pytz(value)
    enc.out += b"w" + DAY.pack(value.year, value.month, value.day)
    write_clock(enc, value)


def write_time(enc: Encoder, value: datetime.time) -> None:
    if value.tzinfo is not None and is_pytz(type(value.tzinfo)):
        enc.warning(PYTZ)
    enc.out += b"h"
    write_clock(enc, value)


def write_timedelta(enc: Encoder, value: datetime.timedelta) -> None:
    enc.out += b"e" + SPAN.pack(value.days, value.seconds, value.microseconds)


def write_clock(enc: Encoder, value: Union[datetime.datetime, datetime.time]) -> None:
    """Writes the time of day, its `fold` and its time zone."""
    enc.out += CLOCK.pack(value.hour, value.minute, value.second, value.microsecond, value.fold)
    enc.write(plain_zone(value.tzinfo))


def write_zone(enc: Encoder, value: datetime.tzinfo) -> None:
    if is_pytz(type(value)):
        enc.warning(PYTZ)
    enc.out += b"z"
    enc.write(plain_zone(value))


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
        raise CannotTravel(f"a {kind.__module__} time zone cannot be sent; use zoneinfo or UTC")
    return key


def read_datetime(dec: Decoder) -> datetime.datetime:
    day = datetime.date(*DAY.unpack(dec.take(DAY.size)))
    return datetime.datetime.combine(day, read_time(dec))


def read_time(dec: Decoder) -> datetime.time:
    hour, minute, second, microsecond, fold = CLOCK.unpack(dec.take(CLOCK.size))
    return datetime.time(hour, minute, second, microsecond, read_zone(dec), fold=fold)


def read_zone(dec: Decoder) -> Optional[datetime.tzinfo]:
    zone = dec.parts()
    if zone is None:
        return None
    if isinstance(zone, str):
        return named_zone(zone)
    if isinstance(zone, tuple) and zone and isinstance(zone[0], datetime.timedelta):
        if len(zone) == 1 or (len(zone) == 2 and isinstance(zone[1], str)):
            return datetime.timezone(*zone)
    raise ValueError("a time zone is malformed")


def named_zone(key: str) -> datetime.tzinfo:
    """Looks up an IANA time zone, which must be available locally."""
    import zoneinfo

    ZONES.update(ZONES or zoneinfo.available_timezones())
    if key not in ZONES:
        raise ValueError(f"the time zone {key[:60]!r} is not installed locally; use UTC")
    return zoneinfo.ZoneInfo(key)


WRITERS: Dict[type, Callable[[Any, Any], None]] = {
    datetime.datetime: write_datetime,
    datetime.date: write_day,
    datetime.time: write_time,
    datetime.timedelta: write_timedelta,
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"w": read_datetime,
    b"y": lambda dec: datetime.date(*DAY.unpack(dec.take(DAY.size))),
    b"h": read_time,
    b"z": read_zone,
    b"e": lambda dec: datetime.timedelta(*SPAN.unpack(dec.take(SPAN.size))),
}
