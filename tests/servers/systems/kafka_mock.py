"""Kafka: librdkafka's mock cluster as the server, through the client kafka-python, which shares no code with it."""

import contextlib
import json
import sys

from kit import ROOT, Server, System, require_module


class Kafka(System):
    name = "kafka"
    has_output = True
    keeps_data = False

    def __init__(self, folder):
        super().__init__(folder)
        require_module("confluent_kafka")
        self.kafka = require_module("kafka")
        self.server = Server([sys.executable, ROOT / "tests/servers/brokers/kafka", folder / "address", "inbox", "reports"], folder / "kafka.log")
        self.address = self.client_options = self.producer = None
        self.output, self.reader = [], None

    def start(self):
        self.server.start()
        self.address = self.server.wait_for((self.folder / "address").read_text, "its address")
        # The two libraries fail to agree on a version by themselves.
        self.client_options = {"bootstrap_servers": self.address.split(","), "api_version": (2, 1)}

    def close(self):
        for client in filter(None, (self.producer, self.reader)):
            client.close()

    def connector(self):
        return f"""
            base_url: "kafka://{self.address}"
            auth: {{scheme: none}}
            operations:
              report:
                publish: {{topic: reports, key: "{{input.key}}"}}
                body: {{key: input.key, n: input.n}}
        """

    def source(self):
        return {"consume": {"connector": "server", "topic": "inbox"}}

    def publish(self, records, topic="inbox"):
        """Publishes records, each a dict of the arguments of `KafkaProducer.send`, and returns where they are."""
        # Compressed, so that a large backlog fits into the mock cluster.
        options = {"compression_type": "gzip", "linger_ms": 20, "batch_size": 1 << 19, "max_in_flight_requests_per_connection": 1}
        self.producer = self.producer or self.kafka.KafkaProducer(**self.client_options, **options)
        sent = [self.producer.send(topic, **record) for record in records]
        self.producer.flush()
        return [future.get() for future in sent]

    def send(self, messages):
        # Without ids: the position identifies a message.
        self.publish({"key": message["key"].encode(), "value": json.dumps(message).encode()} for message in messages)

    def send_poison(self):
        self.publish([{"value": b"\xff\x00{", "key": b"\xff\x00"}, {"key": b"unexpected tombstone"}])
        return 2 + super().send_poison()

    def open_consumer(self, topic, group=None):
        consumer = self.kafka.KafkaConsumer(
            **self.client_options, group_id=group, enable_auto_commit=False, auto_offset_reset="earliest", fetch_max_wait_ms=50
        )
        consumer.assign([self.kafka.TopicPartition(topic, number) for number in consumer.partitions_for_topic(topic)])
        return consumer

    def count_left(self):
        with contextlib.closing(self.open_consumer("inbox", "syncline-inbox")) as consumer:
            ends = consumer.end_offsets(list(consumer.assignment()))
            return sum(end - (consumer.committed(partition) or 0) for partition, end in ends.items())

    def read_records(self):
        self.reader = self.reader or self.open_consumer("reports")
        ends = self.reader.end_offsets(list(self.reader.assignment()))
        while any(self.reader.position(partition) < end for partition, end in ends.items()):
            self.output += [record for records in self.reader.poll(100).values() for record in records]
        return self.output

    def read_output(self):
        return [(dict(record.headers)["message-id"].decode(), json.loads(record.value)) for record in self.read_records()]
