"""The codec: values keep their types, their order and their shared parts, or are refused."""
import collections
import random
import sys

import msgpack
import pytest

from fairlead import _codec
from fairlead._classes import Classes
from fairlead._codec import DEPTH_MAX, decode, encode
from support import HERE
from values import OBJECTS, SCALARS, Job, Point, Shelf, describe, draw_value

CLASSES = Classes(Shelf)


def hash_value(value, is_ordered=True, form=2):
    return _codec.encode_with_checksum(value, "", CLASSES, form, is_ordered=is_ordered).checksum


def as_0_8_0_decodes(data):
    """With the package msgpack, and the five extension types of format 1."""
    def unpack(data):
        return msgpack.unpackb(data, ext_hook=extension, strict_map_key=False, unicode_errors="surrogatepass")

    def extension(code, data):
        if code == 5:
            place, kind = unpack(data)
            return shared.setdefault(place, (list, dict, set)[kind]())
        return int.from_bytes(data, signed=True) if code == 4 else {1: tuple, 2: set, 3: frozenset}[code](unpack(data))

    shared = {}
    parts = unpack(data)
    for place, container in shared.items():
        (container.extend if type(container) is list else container.update)(parts[place])
    return parts[0]


@pytest.mark.parametrize("form", [1, 2])
def test_random_values_survive_with_their_checksums(form):
    for seed in range(1500):
        value = draw_value(random.Random(seed), 4, [], has_objects=form == 2)
        data, expected = encode(value, "value", CLASSES, form), describe(value, {})
        assert describe(decode(data, CLASSES), {}) == expected, seed
        assert form == 2 or describe(as_0_8_0_decodes(data), {}) == expected, seed
        assert hash_value([[decode(data, CLASSES)]]) == hash_value([[value]], form=form), seed


def test_plain_values_get_the_bytes_that_msgpack_gives_them():
    numbers = [sign * 2**bits + step for bits in range(64) for sign in (1, -1) for step in (0, sign * -1)]
    sized = [make(size) for size in (15, 16, 31, 32, 255, 256, 65535, 65536)
             for make in (bytes, "a".__mul__, [0].__mul__, lambda size: dict.fromkeys(range(size)))]
    for value in (numbers, sized, random.Random(1).randbytes(3_000_000)):
        assert encode(value, "", form=1) == msgpack.packb([value]) and decode(msgpack.packb([value])) == value
    tuples = [(bytes(size),) for size in (*range(20), 252, 253, 65531, 65532)]
    assert encode(tuples, "", form=1) == msgpack.packb([[msgpack.ExtType(1, msgpack.packb(one)) for one in tuples]])


def test_a_shared_part_is_stored_once_and_is_shared_again():
    for part in ("text" * 500, bytes(2000), tuple(range(2000)), frozenset(range(2000))):
        data = encode([[part] for _ in range(2000)], "")
        assert len(data) < 20000 and len({id(inbox[0]) for inbox in decode(data)}) == 1


def test_encoding_and_decoding_keep_no_reference():
    part = ["".join("ab")]
    value = {"a": (part, Job(part), part[0])}
    counts = sys.getrefcount(part), sys.getrefcount(part[0]), sys.getrefcount(Job)
    data = encode(value, "", CLASSES)
    with pytest.raises(TypeError):
        encode([value, range(3)], "", CLASSES)
    with pytest.raises(ValueError):
        decode(data + b"\0", CLASSES)
    assert (sys.getrefcount(part), sys.getrefcount(part[0]), sys.getrefcount(Job)) == counts


def test_the_checksum_depends_on_the_value_and_not_on_what_is_shared():
    roles = ["reader"]
    assert hash_value({"a": roles, "b": (roles,)}) == hash_value({"a": ["reader"], "b": (["reader"],)})
    assert hash_value({8, 0}) == hash_value({0, 8}) and list({8, 0}) != list({0, 8})
    assert hash_value({"a": 1, "b": 2}) == hash_value({"b": 2, "a": 1}) != hash_value({"a": 2, "b": 1})
    assert hash_value([1, (2, 3)], False) == hash_value([(3, 2), 1], False) != hash_value([2, (1, 3)], False)
    values = [*SCALARS, *OBJECTS, float("nan"), Job(), Job("a"), 1, 1.0, [], (), {}, set(), frozenset(),
              [[]], [1, 2], [2, 1], {1: 2}, {2: 1}, {1, 2}, {3}]
    assert len({hash_value(value) for value in values}) == len(values)
    for _ in range(60):  # Without its shared parts, this value would fit into no memory.
        roles = [roles, roles]
    assert hash_value(roles) != hash_value(roles[0])
    assert hash_value([1, "a", 0.5, b"b", {None: {True}}]) == 0x2188bef22e0e4b21  # Or raise CHECKSUM_VERSION.


def test_a_cycle_does_not_count_for_the_checksum_and_the_other_attributes_do():
    first, second = Job("a"), Job("b")
    first.tags, second.tags = second, first
    one, other = {1: first, 2: second}, {2: second, 1: first}
    assert len({hash_value([{"ring": ring, "count": count}]) for ring in (one, other) for count in (0, 1)}) == 2


@pytest.mark.parametrize("form", [1, 2])
def test_damaged_bytes_raise_an_ordinary_exception_or_give_a_value(form):
    for seed in range(1500):
        draw = random.Random(seed)
        data = bytearray(encode(draw_value(draw, 3, [], form == 2), "value", CLASSES, form))
        with pytest.raises(ValueError):
            decode(bytes(data[:draw.randrange(len(data))]), CLASSES)
        for _ in range(4):
            data[draw.randrange(len(data))] = draw.choice([0, 2, 6, 0x91, 0xdd, draw.randrange(256)])
            try:
                decode(bytes(data), CLASSES)
            except (ValueError, TypeError, LookupError, AttributeError, ArithmeticError):
                pass
    for data in (b"\x91" * 100000, b"\x91" + b"\xdd\x00\x0f\x00\x00" * 200000, b"\xdd\xff\xff\xff\xff"):
        with pytest.raises(ValueError):
            decode(data)


def test_the_stored_formats_stay():
    shared = [1]
    value = {"t": (1, 2), 3: {1, 2}, "f": frozenset([1]), "n": -2**64, "s": [shared, shared], "x": [b"a", 0.5]}
    assert encode(value, "", form=1).hex() == (
        "9286a174c7030192010203c70302920102a166d5039101a16ec70904ff0000000000000000a17392c70305920100c70305920100"
        "a17892c40161cb3fe00000000000009101")
    value = [shared, Job("a", shared), Point(1), *OBJECTS, bytearray(1), collections.deque([1], 2),
             collections.Counter("a"), collections.OrderedDict(a=1), collections.defaultdict(list, a=[]),
             collections.defaultdict(lambda: 1)]
    assert describe(decode((HERE / "format-2.bin").read_bytes(), CLASSES), {}) == describe(value, {})


@pytest.mark.parametrize("value", [memoryview(b"a"), range(3), object(), len, type("Text", (str,), {})()])
def test_a_type_that_would_change_is_refused_with_its_place(value):
    with pytest.raises(TypeError, match=rf"value\['a'\]\[1\].tags\[0\] has the type {type(value).__qualname__}\."):
        encode({"a": (0, Job(tags=[value]))}, "value", CLASSES)


def test_a_key_is_checked_too():
    with pytest.raises(TypeError, match=r"value\[0\] \(a key\) has the type range"):
        encode([{range(3): 0}], "value")


@pytest.mark.parametrize("wrap", [lambda value: (value,), lambda value: [value], lambda value: {0: value}])
@pytest.mark.parametrize("form", [1, 2])
@pytest.mark.parametrize("is_state", [False, True])
def test_the_deepest_value_can_be_decoded(wrap, form, is_state):
    value = 0
    for _ in range(DEPTH_MAX[form] << is_state):
        value = wrap(value)
    encoded = _codec.encode_with_checksum(value, "value", form=form, is_state=is_state)
    assert _codec.encode_with_checksum(decode(encoded.data), "value", form=form, is_state=is_state) == encoded
    with pytest.raises(TypeError, match="nested too deeply"):
        _codec.encode_with_checksum(wrap(value), "value", form=form, is_state=is_state)
