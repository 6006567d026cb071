"""NATS JetStream, through the client nats-py."""

import asyncio
import json

from kit import Server, System, find_program, free_port, require_module


class JetStream(System):
    name = "nats"
    has_output = True

    def __init__(self, folder, options=(), login=None):
        super().__init__(folder)
        self.nats, self.port, self.login = require_module("nats"), free_port(), login or {}
        command = [find_program("nats-server"), "-a", "127.0.0.1", "-p", self.port, "-js", "-sd", folder / "nats", *options]
        self.server = Server(command, folder / "nats.log", self.port)

    def call(self, action):
        """Returns the result of `await action(jetstream)`, on a connection of its own."""

        async def ignore(_error):
            pass

        async def connect_and_call():
            options = {"allow_reconnect": False, "max_reconnect_attempts": 1, "reconnect_time_wait": 0.1, "error_cb": ignore}
            client = await self.nats.connect(f"nats://localhost:{self.port}", **options, **self.login)
            try:
                return await action(client.jetstream(timeout=10))
            finally:
                await client.close()

        return asyncio.run(connect_and_call())

    def prepare(self):
        self.call(lambda js: js.add_stream(name="INBOX", subjects=["inbox.>"]))
        self.call(lambda js: js.add_stream(name="REPORTS", subjects=["reports.>"]))

    def connector(self):
        return f"""
            base_url: nats://127.0.0.1:{self.port}
            auth: {{scheme: none}}
            operations:
              report:
                publish: {{subject: "reports.{{input.key}}"}}
                body: {{key: input.key, n: input.n}}
        """

    def source(self):
        return {"consume": {"connector": "server", "stream": "INBOX"}}

    def publish(self, bodies, subject="inbox.counted"):
        async def publish_all(js):
            for message_id, body in bodies:
                await js.publish(subject, body, headers=message_id and {"Nats-Msg-Id": message_id})

        self.call(publish_all)

    def send(self, messages):
        self.publish((message["id"], json.dumps(message).encode()) for message in messages)

    def send_bulk(self, messages):
        async def publish_all(js):
            await asyncio.gather(*[await js.publish_async("inbox.counted", json.dumps(message).encode()) for message in messages])

        self.call(publish_all)

    def send_poison(self):
        self.publish([(None, b"\xff\x00{"), (None, b"")])
        return 2 + super().send_poison()

    def count_left(self):
        consumer = self.call(lambda js: js.consumer_info("INBOX", "syncline-inbox"))
        return consumer.num_pending + consumer.num_ack_pending

    def read_output(self):
        async def read_all(js):
            count = (await js.stream_info("REPORTS")).state.messages
            subscription = await js.subscribe("reports.>", ordered_consumer=True)
            return [await subscription.next_msg(10) for _ in range(count)]

        return [(message.headers["Nats-Msg-Id"], json.loads(message.data)) for message in self.call(read_all)]
