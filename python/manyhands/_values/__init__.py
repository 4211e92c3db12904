"""The format of results: replicas produce identical bytes, and decoding runs no sender's code.

The same files run on the scientist's machine and in the sandbox. `encoder.py` describes the bytes.
"""

from __future__ import annotations

from .codec import decode, encode
from .encoder import Encoded
from .records import Record, RecordDict, RecordTuple
from .refusal import CannotTravel

__all__ = ["CannotTravel", "Encoded", "Record", "RecordDict", "RecordTuple", "decode", "encode"]
