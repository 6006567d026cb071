"""RabbitMQ with the queues of tests/servers/brokers/rabbitmq, through the client pika."""

import contextlib
import itertools
import json

from kit import ROOT, Server, System, find_program, free_port, require_module


class RabbitMq(System):
    name = "rabbitmq"
    has_output = True
    rebalances_in_quick = True

    def __init__(self, folder):
        super().__init__(folder)
        find_program("rabbitmq-server")
        self.pika = require_module("pika")
        self.port = free_port(3)
        self.server = Server([ROOT / "tests/servers/brokers/rabbitmq", folder / "rabbitmq", self.port], folder / "rabbitmq.log", self.port)
        self.env = {"RABBITMQ_PASSWORD": "guest"}

    def connector(self):
        return f"""
            base_url: amqp://127.0.0.1:{self.port}
            auth: {{scheme: basic, username: guest, password: {{ref: "env:RABBITMQ_PASSWORD"}}}}
            operations:
              report:
                publish: {{exchange: shop, key: order.reported}}
                body: {{key: input.key, n: input.n}}
        """

    def source(self):
        return {"consume": {"connector": "server", "queue": "orders"}}

    @contextlib.contextmanager
    def open_channel(self):
        with self.pika.BlockingConnection(self.pika.ConnectionParameters("127.0.0.1", self.port)) as connection:
            yield connection.channel()

    def publish(self, bodies):
        with self.open_channel() as channel:
            channel.tx_select()  # one confirmation for all
            for message_id, body in bodies:
                channel.basic_publish("", "orders", body, self.pika.BasicProperties(message_id=message_id, delivery_mode=2))
            channel.tx_commit()

    def send(self, messages):
        self.publish((message["id"], json.dumps(message)) for message in messages)

    def send_poison(self):
        self.publish([("bytes", b"\xff\x00{"), (None, '{"key": "without-id", "n": 1}')])
        return 2 + super().send_poison()

    def count_left(self):
        # AMQP does not tell how many messages are delivered but not acknowledged.
        with self.open_channel() as channel:
            return sum(channel.queue_declare(queue, passive=True).method.message_count for queue in ("orders", "orders-refused"))

    def read_output(self):
        # Nothing is acknowledged, so the queue keeps all messages in their order, and reading adds no repeats.
        with self.open_channel() as channel:
            count = channel.queue_declare("order-status", passive=True).method.message_count
            messages = itertools.islice(channel.consume("order-status", inactivity_timeout=5), count)
            return [(properties.message_id, json.loads(body)) for _, properties, body in messages]
