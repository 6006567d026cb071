"""Avro and Protobuf over Kafka, with Confluent's own serializers on the other side. The process `copy` publishes what it has received."""

import base64
import datetime
import importlib
import io
import json
import sys
import uuid
from decimal import Decimal
from pathlib import Path

import pytest

from kit import OWNER, SYNCLINE, Node, require_module, run, write_files, write_integration
from kit.registry import PASSWORD, USER, Registry
from systems.kafka_mock import Kafka


def define_record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


LINE = define_record("shop.Line", price={"type": "bytes", "logicalType": "decimal", "precision": 38, "scale": 9})
ORDER = define_record(
    "shop.Order",
    big="long",
    note=["null", "string"],
    state={"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]},
    day={"type": "int", "logicalType": "date"},
    at={"type": "long", "logicalType": "timestamp-micros"},
    token={"type": "string", "logicalType": "uuid"},
    raw="bytes",
    weights={"type": "map", "values": "double"},
    lines={"type": "array", "items": "shop.Line"},
)
NOTE = define_record("Note", text="string")

PROTOS = {
    "shop/line.proto": """syntax = "proto3"; package shop; import "google/type/money.proto";
        message Line { google.type.Money price = 1; }""",
    "shop/order.proto": """syntax = "proto3"; package shop; import "shop/line.proto"; import "google/protobuf/timestamp.proto";
        message Unused {}
        message Events {
          message Placed {
            uint64 big_number = 1; State state = 2; optional string note = 3; repeated Line lines = 4; map<string, sint32> stock = 5;
            google.protobuf.Timestamp at = 6; bytes raw = 7; oneof payment { string card = 8; string iban = 9; } int32 zero = 10;
          }
        }
        enum State { NEW = 0; PAID = 1; }""",
}

# The `encoding` of each operation. A message asks for one by its header `reply`.
REPLIES = {
    "avro": {"registry": "registry", "subject": "orders-value", "version": 1},
    "protobuf": {"registry": "registry", "subject": "placed-value", "message": "shop.Events.Placed"},
    "note": {"registry": "registry", "subject": "notes/late"},
    "avro_file": {"schema": "note.avsc"},
    "protobuf_file": {"schema": "shop/order.proto", "message": "shop.Events.Placed"},
}

# The `encoding` of each source, which reads the topic of its name.
SOURCES = {
    "inbox": {"registry": "registry"},
    "keyed": {"registry": "registry", "keys": True},
    "avro_file": REPLIES["avro_file"],
    "protobuf_file": REPLIES["protobuf_file"],
}


def define_files(kafka_address, registry_url):
    keep = {"set": {"body": "data.body", "headers": "data.headers"}, "to": "kept"}
    steps = [{"when": f"data.reply == '{name}'", **keep, "call": [name]} for name in REPLIES] + [keep]
    process = {
        "process": "copy", "version": 1, "title": "Copies", "owner": OWNER, "initial": "new",
        "fields": {"body": "any", "headers": "any"},
        "messages": {"copy.made": {"is": "event", "starts": True}, "copy.close": {"is": "command"}},
        "effects": {name: {"call": f"kafka.{name}", "with": {"key": "entity.key", "body": "copy.body"}, "failure": "exception"} for name in REPLIES},
        "states": {
            "new": {"on": {"copy.made": steps}},
            "kept": {"waits_for": ["copy.close"], "on": {"copy.close": {"to": "closed"}}},
            "closed": {"end": "completed"},
        },
    }  # fmt: skip
    publish = {"publish": {"topic": "reports", "key": "{input.key}"}, "body": "input.body"}
    kafka = {"base_url": f"kafka://{kafka_address}", "auth": {"scheme": "none"}, "retry": {"cap": "1s"}, "breaker": {"failures": 5, "open_for": "1s"}}
    auth = {"scheme": "basic", "username": USER, "password": {"ref": "env:REGISTRY_PASSWORD"}}
    data = {"body": "body", "headers": "headers", "reply": "headers.reply"}
    rule = {"send": [{"event": "copy.made", "to": {"process": "copy", "key": "headers.name"}, "map": data}]}
    source = {"owner": OWNER, "class": {"failure_tolerance": "1s"}, "messages": {"copied": rule, "tombstone": rule}}
    return {
        "processes/copy.yaml": process,
        "connectors/kafka.yaml": {"connector": "kafka", "owner": OWNER, **kafka, "operations": {name: publish | {"encoding": encoding} for name, encoding in REPLIES.items()}},
        "connectors/registry.yaml": {"connector": "registry", "owner": OWNER, "base_url": registry_url, "auth": auth, "operations": {}},
        **{f"sources/{name}.yaml": {"source": name, **source, "consume": {"connector": "kafka", "topic": name}, "encoding": encoding} for name, encoding in SOURCES.items()},
        "schemas/note.avsc": NOTE,
        **{f"schemas/{name}": text for name, text in PROTOS.items()},
    }  # fmt: skip


class World:
    def __init__(self, folder, kafka, registry):
        self.kafka, self.registry = kafka, registry
        self.sr, self.avro, self.protobuf = (require_module(f"confluent_kafka.schema_registry{part}") for part in ("", ".avro", ".protobuf"))
        self.client = self.sr.SchemaRegistryClient({"url": registry.url, "basic.auth.user.info": f"{USER}:{PASSWORD}"})
        self.placed = self.compile_protos(folder / "protos")
        # The mock cluster creates a topic when a producer asks for it.
        kafka.publish([])
        for topic in SOURCES:
            kafka.producer.partitions_for(topic)
        config = write_integration(folder, define_files(kafka.address, registry.url))
        self.node = Node(folder, config, {"REGISTRY_PASSWORD": PASSWORD}).start()

    def compile_protos(self, folder):
        require_module("grpc_tools")
        google = Path(require_module("google.type.money_pb2").__file__).parents[2]
        run(sys.executable, "-m", "grpc_tools.protoc", f"-I{write_files(folder, PROTOS)}", f"-I{google}", f"--python_out={folder}", *PROTOS)
        sys.path.append(str(folder))
        module = importlib.import_module("shop.order_pb2")
        # `shop/line.proto` stays a descriptor, as some registries return it.
        self.registry.texts[base64.b64encode(module.DESCRIPTOR.serialized_pb).decode()] = PROTOS["shop/order.proto"]
        return module.Events.Placed

    def serialize(self, serializer, topic, value):
        return serializer(value, require_module("confluent_kafka.serialization").SerializationContext(topic, "value"))

    def write_avro(self, topic, schema, value, references=()):
        schema = self.sr.Schema(json.dumps(schema), "AVRO", list(references))
        return self.serialize(self.avro.AvroSerializer(self.client, schema), topic, value)

    def send(self, name, value, reply="", topic="inbox", key=None):
        headers = [("name", name.encode()), ("reply", reply.encode())]
        self.kafka.publish([{"value": value, "key": key, "headers": headers, "partition": 0}], topic)

    def read_copy(self, name):
        """Returns the fields of a copy, with exact numbers."""
        self.node.wait_for(lambda: self.node.fields(f"copy/{name}"), name)
        return json.loads(self.node.request(f"/v1/entities/copy/{name}"), parse_float=Decimal)["fields"]

    def read_reply(self, name):
        return self.node.wait_for(lambda: [record.value for record in self.kafka.read_records() if record.key == name.encode()], name)[0]

    def find_exceptions(self, text):
        return [exception for exception in self.node.exceptions() if text in json.dumps(exception)]

    def wait_for_exception(self, text):
        return self.node.wait_for(lambda: self.find_exceptions(text), text)[0]

    def retry(self, exception):
        return self.node.cli("exceptions", "retry", exception["id"], "--reason", "corrected", check=False)


@pytest.fixture(scope="module")
def world(module_folder):
    with Kafka(module_folder) as kafka, Registry() as registry:
        yield World(module_folder, kafka, registry)


def frame(schema_id, body):
    return b"\0" + schema_id.to_bytes(4, "big") + body


def test_avro_comes_in_and_goes_out_with_all_its_digits(world):
    world.client.register_schema("line", world.sr.Schema(json.dumps(LINE), "AVRO"))
    prices = [{"price": Decimal("12345678901234567890123456789.123456789")}, {"price": Decimal("-49.9")}]
    order = {
        "big": 2**63 - 1, "note": None, "state": "PAID", "day": datetime.date(1969, 12, 31), "token": uuid.UUID(int=7), "raw": b"\0\xff",
        "at": datetime.datetime(2026, 3, 1, 12, 0, 0, 1, datetime.timezone.utc), "weights": {"ä": 0.1}, "lines": prices,
    }  # fmt: skip
    sent = world.write_avro("orders", ORDER, order, [world.sr.SchemaReference("shop.Line", "line", 1)])
    # The operation is pinned to version 1.
    world.write_avro("orders", NOTE, {"text": "version 2"})
    world.send("avro", sent, "avro")
    copy = world.read_copy("avro")
    texts = {"day": "1969-12-31", "at": "2026-03-01T12:00:00.000001Z", "token": str(uuid.UUID(int=7)), "raw": "AP8="}
    assert copy["body"] == order | texts | {"weights": {"ä": Decimal("0.1")}}
    assert (copy["headers"]["schema-type"], copy["headers"]["schema-name"]) == ("avro", "shop.Order")
    reply = world.read_reply("avro")
    assert world.serialize(world.avro.AvroDeserializer(world.client), "orders", reply) == order
    assert reply[:5] == sent[:5]


def test_protobuf_comes_in_and_goes_out_with_references_and_nested_messages(world):
    price = {"currency_code": "EUR", "units": 2**63 - 1, "nanos": 10}
    placed = world.placed(big_number=2**64 - 1, state="PAID", lines=[{"price": price}], stock={"a": -1}, at={"seconds": 1}, raw=b"\xff", iban="")
    world.send("protobuf", world.serialize(world.protobuf.ProtobufSerializer(world.placed, world.client), "placed", placed), "protobuf")
    copy = world.read_copy("protobuf")
    assert copy["body"] == {
        "big_number": 2**64 - 1, "state": "PAID", "lines": [{"price": price}], "stock": {"a": -1},
        "at": "1970-01-01T00:00:01Z", "raw": "/w==", "iban": "", "zero": 0,
    }  # fmt: skip
    assert copy["headers"]["schema-name"] == "shop.Events.Placed"
    deserializer = world.protobuf.ProtobufDeserializer(world.placed, schema_registry_client=world.client)
    assert world.serialize(deserializer, "placed", world.read_reply("protobuf")) == placed


def test_schemas_may_be_files(world):
    note = io.BytesIO()
    require_module("fastavro").schemaless_writer(note, NOTE, {"text": "plain"})
    for name, sent in [("avro_file", note.getvalue()), ("protobuf_file", world.placed(big_number=7, note="").SerializeToString())]:
        world.send(name, sent, name, topic=name)
        assert world.read_reply(name) == sent


def test_keys_are_decoded_and_tombstones_pass(world):
    world.send("gone", None, "avro", "keyed", world.write_avro("keys", {"type": "string"}, "WEB-1"))
    world.send("record", world.write_avro("any", NOTE, {"text": "a"}), "", "keyed", world.write_avro("keys", define_record("Key", ID="long"), {"ID": 7}))
    assert world.read_copy("gone")["headers"]["key"] == "WEB-1"
    assert world.read_reply("gone") is None
    assert world.read_copy("record")["headers"]["key-id"] == "7"


def test_hostile_messages_go_to_quarantine_and_stop_nobody(world):
    def register(schema):
        return world.client.register_schema("hostile", world.sr.Schema(json.dumps(schema), "AVRO"))

    huge = b"\x80" * 8 + b"\x20"
    reasons = {
        "does not begin with a zero byte": b"\xffplain",
        "ends too early": frame(register(NOTE), huge),
        "bytes of `body_max`": frame(register({"type": "array", "items": "null"}), huge + b"\0"),
        "nested deeper than 64": frame(register(define_record("Chain", next=["null", "Chain"])), b"\2" * 100_000),
        "cannot be used: Unknown primitive type": frame(register("nonsense"), b"\0"),
    }
    for number, sent in enumerate([*reasons.values(), *[frame(5000, b"")] * 20, *(frame(6000 + n, b"") for n in range(20))]):
        world.send(f"hostile{number}", sent)
    for number in range(3):
        world.send(f"after{number}", world.write_avro("any", define_record("After", n="int"), {"n": number}))
    assert world.read_copy("after2")["body"] == {"n": 2}
    for reason in reasons:
        world.wait_for_exception(reason)
    world.node.wait_for(lambda: len(world.find_exceptions("it does not exist")) == 40, "an exception for each unknown id")
    assert world.registry.requests.count("/schemas/ids/5000") < 20
    assert world.registry.requests.count(f"/schemas/ids/{world.read_copy('after2')['headers']['schema-id']}") == 1


def test_a_retry_decodes_the_original_bytes_once_the_schema_is_there(world):
    world.send("early", frame(900, b"\x04hi"))
    exception = world.wait_for_exception("schema 900 ")
    assert world.retry(exception).returncode != 0
    world.registry.schemas[900] = {"schema": json.dumps(NOTE)}
    assert world.retry(exception).returncode == 0
    assert world.read_copy("early")["body"] == {"text": "hi"}
    assert not world.find_exceptions("schema 900 ")


def test_messages_wait_while_the_registry_fails(world):
    registry, quarantined = world.registry, len(world.node.entities("quarantine"))
    sent = world.write_avro("any", define_record("Waiting", n="int"), {"n": 1})
    registry.stop()
    world.send("waiting", sent)
    world.wait_for_exception("cannot be fetched from the schema registry")
    registry.status = 503
    registry.start()
    for registry.status in (503, 401, 404):
        asked = len(registry.requests)
        world.node.wait_for(lambda: len(registry.requests) > asked, "another request")
    registry.status = None
    assert world.read_copy("waiting")["body"] == {"n": 1}
    world.node.wait_for(lambda: not world.find_exceptions("cannot be fetched"), "the end of the exception")
    assert len(world.node.entities("quarantine")) == quarantined


def test_a_call_waits_for_the_registry_and_fails_if_its_body_does_not_fit(world):
    world.client.register_schema("notes/late", world.sr.Schema(json.dumps(NOTE), "AVRO"))
    fit, unfit = world.write_avro("any", NOTE, {"text": "late"}), world.write_avro("any", define_record("Unfit", text="long"), {"text": 47114711})
    world.send("known", fit)
    world.read_copy("known")
    world.registry.status = 503
    world.send("late", fit, "note")
    world.node.wait_for(lambda: "/subjects/notes%2Flate/versions/latest" in world.registry.requests, "a request for the subject")
    world.registry.status = None
    assert world.read_reply("late") == fit
    world.send("unfit", unfit, "note")
    assert "47114711" not in world.wait_for_exception("field `text`: it must be a text")["summary"]
    world.node.cli("connectors", "try", "kafka", "note", '{"key": "tried", "body": {"text": "late"}}', "--config-dir", world.node.config)
    assert world.read_reply("tried") == fit


def test_lint_finds_mistakes_in_encodings(folder):
    files = define_files("127.0.0.1:9092", "http://127.0.0.1:8081")
    files["sources/inbox.yaml"]["encoding"] = {"registry": "kafka"}
    files["sources/keyed.yaml"]["encoding"] = {"schema": "notes.avsc"}
    files["sources/protobuf_file.yaml"]["encoding"] = {"schema": "shop/order.proto", "message": "shop.Placed"}
    files["schemas/note.avsc"] = "{"
    linted = run(SYNCLINE, "lint", write_integration(folder, files), check=False)
    for text in ["`kafka` is not a schema registry", "did you mean `note.avsc`?", "no message `shop.Placed`", "cannot be used: not JSON"]:
        assert text in linted.stdout + linted.stderr
