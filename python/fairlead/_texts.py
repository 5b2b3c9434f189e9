"""Spells the library's objects that are stored as texts. The spellings count for checksums, so they never change.

str() would not do, because even a patch release of Python may change it: 3.11.2 writes "::ffff:c000:201" for the
address that 3.11.17 writes as "::ffff:192.0.2.1". Each class's constructor reads every spelling. So only a state that
is saved below level 19 still uses str(), because members of release 0.11.0 compare their checksums with it.
"""
import contextlib
from collections.abc import Iterator
from contextvars import ContextVar
from decimal import Decimal
from typing import Any

LEVEL = 19
_is_below_level = ContextVar("fairlead.is_below_level", default=False)
_SPECIAL_NUMBERS = {"F": "Infinity", "n": "NaN", "N": "sNaN"}  # By the exponents of Decimal.as_tuple().


@contextlib.contextmanager
def texts_of_level(level: int) -> Iterator[None]:
    token = _is_below_level.set(level < LEVEL)
    try:
        yield
    finally:
        _is_below_level.reset(token)


def of_decimal(number: Decimal) -> str:
    """Such as "-150E-2" for -1.50."""
    if _is_below_level.get():
        return str(number).upper()
    sign, digits, exponent = number.as_tuple()
    text = bytes(digits).hex()[1::2]
    if isinstance(exponent, str):  # The digits of a NaN are its payload.
        return "-" * sign + _SPECIAL_NUMBERS[exponent] + text.lstrip("0")
    return f"-{text}E{exponent}" if sign else f"{text}E{exponent}"


def of_address(value: Any) -> str:
    """For an address, interface or network of the module ipaddress. An IPv6 address has all its 32 digits."""
    if _is_below_level.get():
        return str(value)
    is_network = hasattr(value, "network_address")
    address = value.network_address if is_network else value
    text: str = ".".join(map(str, address.packed)) if address.version == 4 else address.packed.hex(":", 2)
    if address.version == 6 and address.scope_id:
        text += f"%{address.scope_id}"
    network = value if is_network else getattr(value, "network", None)
    return text if network is None else f"{text}/{network.prefixlen}"


def of_path(path: Any) -> str:
    if _is_below_level.get():
        return str(path)
    anchor: str = path.anchor
    # Without the dot, a first part such as "c:" would become a drive. Both kinds of path read the slash.
    return anchor + "/".join(path.parts[1:]) if anchor else "/".join((".", *path.parts))


def of_zone(zone: Any) -> str:
    """The name of a fixed offset that pydantic has parsed, such as "UTC" or "+02:00"."""
    if _is_below_level.get():
        return str(zone.tzname(None))
    offset = int(zone.utcoffset(None).total_seconds())
    minutes, seconds = divmod(abs(offset), 60)
    text = f"{'-' if offset < 0 else '+'}{minutes // 60:02}:{minutes % 60:02}"
    return "UTC" if offset == 0 else f"{text}:{seconds:02}" if seconds else text
