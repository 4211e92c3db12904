"""The format of results: replicas produce identical bytes, and decoding runs no sender's code.

The same files run on the scientist's machine and in the sandbox. `encoder.py` describes the bytes.
"""

from __future__ import annotations

from .decoder import Decoder
from .encoder import Encoded, message_of
from .records import Record, RecordDict, RecordTuple
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Iterable, Optional, Union

__all__ = ["CannotTravel", "Encoded", "Record", "RecordDict", "RecordTuple", "decode", "encode"]


def encode(
    value: object, *, name: str = "value", classes: Optional[Dict[type, None]] = None
) -> bytes:
    """The value's bytes, or `CannotTravel` with the path of a part, as in `result[3]["model"]`.

    `name` starts that path. The classes of the objects in the value are added to `classes`.
    """
    try:
        return message_of(value, {} if classes is None else classes)
    except CannotTravel as refusal:
        refusal.about(name)
        raise


def decode(
    data: Union[bytes, bytearray, memoryview],
    classes: Iterable[type] = (),
    warn: Optional[Callable[[str], None]] = None,
) -> Any:
    """The value of these untrusted bytes, or `ValueError`.

    Objects become instances of the matching one of `classes`, or else stand-ins such as `Record`.
    After decoding, `warn` is called once for each way in which the value differs from the original.
    """
    decoder = Decoder(data, classes)
    value = decoder.whole()
    if warn is not None:
        for warning in decoder.warnings:
            warn(warning)
    return value
