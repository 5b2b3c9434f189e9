"""Models of pydantic as they come from JSON, and the exceptions of pydantic and FastAPI."""
import collections
import datetime
import decimal
import enum
import fractions
import http
import ipaddress
import json
import pathlib
import re
import traceback
import uuid
from collections.abc import Iterable, Mapping, Sequence
from typing import Annotated, Any, Generic, Literal, NamedTuple, TypeVar

import fastapi
import pydantic
import pytest
from typing_extensions import TypedDict

import fairlead
from fairlead import _codec, _outcomes
from fairlead._field_notes import UsedClasses
from support import Machine, take_snapshot, wait_for

PORT = 24244
ADMIN = f"127.0.0.1:{PORT + 1}"
T = TypeVar("T")
Color = enum.StrEnum("Color", "RED")
Point = NamedTuple("Point", [("x", int)])
Row = TypedDict("Row", {"day": datetime.date})


@pydantic.dataclasses.dataclass
class Visit:
    at: datetime.datetime


class Item(pydantic.BaseModel, extra="allow"):
    count: pydantic.PositiveInt = pydantic.Field(default=1, alias="Count")
    parent: "Item | None" = None
    _seen: list[int] = pydantic.PrivateAttr(default_factory=list)


class Page(pydantic.BaseModel, Generic[T]):
    items: list[T]


class Tags(pydantic.RootModel[list[str]]):
    _source: str = "web"


SCHEMES = dict(AnyUrl="x", AnyHttpUrl="http", HttpUrl="https", AnyWebsocketUrl="ws", WebsocketUrl="wss", FtpUrl="ftp",
               PostgresDsn="postgres", CockroachDsn="cockroachdb", AmqpDsn="amqp", RedisDsn="redis", MongoDsn="mongodb",
               KafkaDsn="kafka", NatsDsn="nats", MySQLDsn="mysql", MariaDBDsn="mariadb", ClickHouseDsn="clickhouse",
               SnowflakeDsn="snowflake")
FIELDS: list[tuple[Any, Any]] = [
    (bool, "yes"), (int, 2**70), (float, 0.5), (str, "é"), (bytes, "a"), (None, None), (Any, {"a": [1]}),
    (decimal.Decimal, "1.10"), (complex, "1+2j"), (fractions.Fraction, "1/3"), (Color, "red"), (Literal["a"], "a"),
    (datetime.datetime, "2027-01-01T00:00:00Z"), (datetime.datetime, 1700000000), (datetime.time, "04:08+02:00"),
    (pydantic.AwareDatetime, "2027-01-01T00:00:00.5-03:30"), (pydantic.NaiveDatetime, "2027-01-01T00:00"),
    (pydantic.PastDate, "2000-01-01"), (datetime.timedelta, "P3DT1H"), (pydantic.UUID4, uuid.uuid4().hex),
    (tuple[int, str], [1, "a"]), (set[int], [1]), (frozenset[int], [1]), (collections.deque[int], [1]),
    (Sequence[int], [1]), (Mapping[pydantic.HttpUrl, int], {"http://a": 1}), (collections.Counter[str], {"a": 1}),
    (collections.defaultdict[str, list[int]], {"a": [1]}), (collections.OrderedDict[str, int], {"a": 1}),
    (Point, [1]), (Row, {"day": "2027-01-01"}), (Visit, {"at": 0}), (re.Pattern[str], "(?i)a+"),
    (pathlib.Path, "a/b"), (pathlib.PurePath, "/a"), (pathlib.PureWindowsPath, "C:/a"),
    (pydantic.FilePath, __file__), (ipaddress.IPv4Address, "192.0.2.1"), (ipaddress.IPv4Interface, "192.0.2.1/24"),
    (ipaddress.IPv4Network, "192.0.2.0/24"), (pydantic.IPvAnyAddress, "fe80::1%eth0"),
    (pydantic.IPvAnyInterface, "2001:db8::1/64"), (pydantic.IPvAnyNetwork, "2001:db8::/32"),
    (pydantic.SecretStr, "hunter2"), (pydantic.SecretBytes, "hunter2"), (pydantic.Secret[datetime.date], "2000-01-01"),
    (pydantic.EmailStr, "a@example.com"), (pydantic.NameEmail, "A <a@example.com>"), (pydantic.ByteSize, "1KiB"),
    (pydantic.PaymentCardNumber, "4000000000000002"), (pydantic.Base64Bytes, "YQ=="), (pydantic.Base64Str, "YQ=="),
    (pydantic.Json, "[1]"), (pydantic.JsonValue, {"a": None}), (pydantic.FileUrl, "file:///a"),
    *((getattr(pydantic, name), f"{scheme}://me:pw@bücher.example/1?a=b c") for name, scheme in SCHEMES.items()),
    (pydantic.PostgresDsn, "postgres://me:pw@a:1,b:2/db"),
    (pydantic.HttpUrl, "http://a/" + "é" * 500),  # With its escapes, it is too long for HttpUrl().
    (Annotated[pydantic.AnyUrl, pydantic.UrlConstraints(preserve_empty_path=True)], "http://a"),
    (Item | int, {"Count": 2, "parent": {}, "other": [1]}), (Page[Item], {"items": [{}]}), (Tags, ["a"]),
    (pydantic.RootModel[dict[str, int]], {"a": 1})]


def model(body: dict[str, Any] = {}, **fields: Any) -> Any:
    return type("Job", (pydantic.BaseModel,), {"__module__": __name__, "__annotations__": fields, **body})


def store(*listed: Any) -> Any:
    class Store:
        __fairlead_types__ = listed

        def __init__(self) -> None:
            self.data: list[Any] = []

        @fairlead.write
        def add(self, value: Any) -> Any:
            self.data.append(value)
            return value

        @fairlead.write
        def run(self, code: str) -> None:
            exec(code)

        @fairlead.read
        def all(self) -> list[Any]:
            return self.data

    return Store


def facts(value: Any) -> list[Any]:
    return [value, value.model_dump_json(), value.model_dump(exclude_unset=True),
            [(type(field), f"{field:%c %Z}" if hasattr(field, "tzinfo") else str(field))
             for field in vars(value).values() if type(field) is not Visit]]


@pytest.mark.filterwarnings("ignore:The `PaymentCardNumber` class is deprecated")
def test_each_type_of_field_survives_a_call_a_snapshot_and_a_restart(open_one: Any) -> None:
    cls = model(**{f"f{at}": kind for at, (kind, _) in enumerate(FIELDS)})
    job = cls.model_validate_json(json.dumps({f"f{at}": given for at, (_, given) in enumerate(FIELDS)}))
    item = Item()
    item._seen.append(1)
    with open_one(store(cls), admin=ADMIN) as proxy:
        assert facts(proxy.add([job, item])[0]) == facts(job)
        take_snapshot(ADMIN)
        proxy.add([job, item])
    with open_one(store(cls)) as proxy:
        loaded = proxy.all()
    assert [(facts(one), other._seen) for one, other in loaded] == [(facts(job), [1])] * 2
    classes = Machine(store(cls)).classes
    assert len({_codec.encode_with_checksum(one, "", classes).checksum for one in (job, loaded[0][0])}) == 1


def test_a_generic_model_that_only_a_function_names_keeps_its_class() -> None:
    machine, other = Machine(store()), Machine(store())
    pages = [Page[Visit](items=[]), Page[int](items=[1])]
    machine.write("add", pages)
    assert other.load(machine.save())
    assert list(map(type, other.read("all")[0])) == list(map(type, pages))
    with pytest.raises(TypeError, match=r"add Page\[list\[int\]\] to `__fairlead_types__"):
        machine.write("add", Page[list[int]](items=[]))


def test_exclude_unset_follows_a_renamed_field_in_both_directions() -> None:
    old = model({"owner": "", "size": 0}, owner=str, size=int)
    new = model({"user": "", "size": 0, "__fairlead_renamed__": {"owner": "user"}}, user=str, size=int)
    before, after = Machine(store(old)), Machine(store(new))
    call = _codec.encode_call("add", 1, (new(user="a"),), {}, UsedClasses(after.classes))
    before.apply([(call, 0)], (0, 0, 7, 1, 0, 0, 17))
    assert before.read("all")[0].model_dump(exclude_unset=True) == {"owner": "a"}
    assert after.load(before.save())
    assert after.read("all")[0].model_dump(exclude_unset=True) == {"user": "a"}


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("old", [model(name=str), model({"_old": 0}, name=str), NamedTuple("Job", [("name", str)])])
def test_a_stored_model_gets_new_defaults_private_attributes_and_extras(old: Any) -> None:
    new = model({"title": pydantic.Field(default_factory=lambda data: data["name"].upper(), deprecated=True),
                 "_new": 0, "_seen": pydantic.PrivateAttr(default_factory=list), "model_config": {"extra": "allow"},
                 "__fairlead_renamed__": {"_old": "_new"}}, name=str, title=str)
    before, after = Machine(store(old)), Machine(store(new))
    before.write("add", old(name="a"))
    assert after.load(before.save())
    after.write("run", "self.data[0].other = 1")
    [job] = after.read("all")
    assert job == new(name="a", other=1) and job.model_dump(exclude_unset=True) == {"name": "a", "other": 1}


def test_entries_and_snapshots_below_level_17_lack_format_3(caplog: Any) -> None:
    machine, path = Machine(store(), level=16), pathlib.Path("a")
    machine.write("add", pydantic.TypeAdapter(datetime.datetime).validate_json("0"))
    assert b"pydantic" not in machine.save()
    with pytest.raises(fairlead.RefusedError, match="needs level 17"):
        machine.write("add", path)
    call = _codec.encode_call("add", 5, (path,), {})
    assert _codec.decode(call)[1] % 2**32 == 2**32 - 1
    assert _codec.open_call(call, machine.classes)[1:3] == (5, 3)
    with pytest.raises(TypeError, match="default_factory that cannot be stored"):
        machine.write("add", collections.defaultdict(fractions.Fraction))
    machine.write("run", "self.data.append(pathlib.Path('a'))")
    assert machine.read("all")[1:] == [path]
    assert machine.save() is None and "the state['data'][1] has a type that needs level 17" in caplog.text
    assert Machine(store(fairlead.Stored(type(path), str, pathlib.Path)), level=16).write("add", path) == path


def test_the_initial_state_and_the_call_of_a_client_may_have_the_types_of_level_17(open_one: Any) -> None:
    cls = store()
    cls.__init__ = lambda self: setattr(self, "data", [1j])
    Machine(cls).check_call(_codec.encode_call("add", 1, (2j,), {}), False)
    with open_one(cls) as proxy:
        assert proxy.add(2j) == 2j and proxy.all() == [1j, 2j]


def test_a_lazy_field_is_refused_with_its_name() -> None:
    cls = model(numbers=Iterable[int])
    with pytest.raises(TypeError, match=r"args\[0\].numbers has the type ValidatorIterator"):
        Machine(store(cls)).write("add", cls(numbers=[1]))


def test_secrets_stay_out_of_messages_summaries_and_logs(caplog: Any) -> None:
    machine, secret = Machine(store()), "hunter2"
    with pytest.raises(TypeError, match="has the type range") as refused:
        machine.write("add", {pydantic.SecretStr(secret): pydantic.Secret({secret: range(3)})})
    machine.write("add", [pydantic.SecretStr(secret), pydantic.RedisDsn(f"redis://:{secret}@a:11")])
    with pytest.raises(KeyError) as raised:
        machine.write("run", "raise KeyError(self.data[0][0])")
    with pytest.raises(pydantic.ValidationError) as invalid:
        Item.model_validate({"Count": secret})
    assert not machine.load(machine.save().replace(b"@a:11", b"@a:xx")) and "rejects a stored RedisDsn" in caplog.text
    assert secret not in str([caplog.text, *map(traceback.format_exception, (refused.value, raised.value)),
                              *(_outcomes.summarize("run", one.value) for one in (raised, invalid))])


def test_a_member_logs_a_validation_error_without_its_input(open_one: Any, caplog: Any) -> None:
    cls = store()
    cls.due = fairlead.deadline(lambda self: Item(Count=self.data[0]).count if self.data else None)
    cls.expire = fairlead.timer(lambda self: None)
    with open_one(cls) as proxy:
        proxy.add("hunter2")
        wait_for(lambda: "validation error for Item" in caplog.text)
    assert "hunter2" not in caplog.text


@pytest.mark.parametrize("code", ["KeyError(pathlib.Path('a'))", "ExceptionGroup('', [KeyError(pathlib.Path('a'))])"])
def test_an_exception_with_a_type_of_format_3_arrives_also_in_the_form_of_0_11_0(code: str) -> None:
    error = eval(code)
    data = _outcomes.of_exception(error, _codec.BUILT_IN, 3)
    old = b"E" + _codec.encode([*_codec.decode(_outcomes.of_exception(error, _codec.BUILT_IN, 2)[1:]), data], "")
    for outcome in (data, old):
        with pytest.raises(type(error)) as raised:
            _outcomes.deliver(outcome, _codec.BUILT_IN)
        assert getattr(raised.value, "exceptions", [raised.value])[0].args == (pathlib.Path("a"),)


def test_a_validation_error_arrives_as_a_value_error_and_a_method_error() -> None:
    with pytest.raises(ValueError, match="ValidationError: 1 validation error for Item") as raised:
        Machine(store()).write("run", "Item(Count=-1)")
    assert isinstance(raised.value, fairlead.MethodError) and raised.value.code == ""
    assert raised.value.args == (str(raised.value),)


@pytest.mark.parametrize("status", ["409", "status_code=http.HTTPStatus.CONFLICT"])
def test_an_http_exception_arrives_as_it_was_raised(status: str) -> None:
    with pytest.raises(fastapi.HTTPException) as raised:
        Machine(store()).write("run", f"raise fastapi.HTTPException({status}, detail=[1], headers=dict(a='b'))")
    error = raised.value
    assert (type(error), error.status_code, error.detail, error.headers) == (
        fastapi.HTTPException, http.HTTPStatus.CONFLICT, [1], {"a": "b"})
