"""Google's emulator of Pub/Sub, through Google's client, which speaks gRPC.

The emulator needs Java. It is in Google's package google-cloud-cli-pubsub-emulator, not in Debian: `gcloud components install pubsub-emulator`.
"""

import json
import warnings

from kit import Server, System, find_program, free_port, require_module

PROJECT = "projects/tests"
FOLDERS = [f"{root}/google-cloud-sdk/platform/pubsub-emulator/bin" for root in ("/usr/lib", "/opt", "/home/*")]


class PubSub(System):
    name = "pubsub"
    has_output = True
    keeps_data = False
    keeps_order = False  # unlike Google, the emulator delivers a message again after later ones of its key; see test_google.py
    size_messages = speed_messages = 20_000

    def __init__(self, folder):
        super().__init__(folder)
        program, self.port = find_program("cloud-pubsub-emulator", *FOLDERS, is_optional=True), free_port()
        self.api, self.grpc = require_module("google.pubsub_v1"), require_module("grpc")
        self.url = f"http://127.0.0.1:{self.port}"
        quick_start = {"JAVA_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
        self.server = Server([program, "--host=127.0.0.1", f"--port={self.port}"], folder / "pubsub.log", self.port, quick_start)
        self.output = []

    def prepare(self):
        self.channel = self.grpc.insecure_channel(f"127.0.0.1:{self.port}", [("grpc.enable_http_proxy", 0)])
        self.publisher, self.subscriber = (
            client(transport=client.get_transport_class("grpc")(channel=self.channel))
            for client in (self.api.PublisherClient, self.api.SubscriberClient)
        )
        # Google's shortest deadline is 10 s. The emulator takes a shorter one, after which a killed node's messages come again.
        self.create_topic("inbox", ack_deadline_seconds=2)
        self.create_topic("reports", ack_deadline_seconds=600)

    def close(self):
        self.channel.close()

    def create_topic(self, name, **options):
        """Creates a topic, and a subscription of the same name."""
        topic = self.publisher.create_topic(name=f"{PROJECT}/topics/{name}").name
        subscription = {"name": f"{PROJECT}/subscriptions/{name}", "topic": topic, "enable_message_ordering": True}
        self.subscriber.create_subscription(subscription | options)

    def connector(self):
        return f"""
            base_url: {self.url}/v1/{PROJECT}
            auth: {{scheme: none}}
            operations:
              report:
                publish: {{topic: reports, key: "{{input.key}}"}}
                body: {{key: input.key, n: input.n}}
        """

    def source(self):
        return {"consume": {"connector": "server", "subscription": "inbox"}}

    def publish(self, topic, messages):
        self.publisher.publish(topic=f"{PROJECT}/topics/{topic}", messages=messages)

    def send(self, messages, topic="inbox"):
        # All messages of one call must have the same ordering key.
        by_key = {}
        for message in messages:
            entry = {"data": json.dumps(message).encode(), "attributes": {"message-id": message["id"]}, "ordering_key": message["key"]}
            by_key.setdefault(message["key"], []).append(entry)
        for entries in by_key.values():
            self.publish(topic, entries)

    def send_poison(self):
        self.publish("inbox", [{"data": b"\xff\x00{", "ordering_key": "poison-0"}])
        return 1 + super().send_poison()

    def take_messages(self, name):
        """Pulls and acknowledges all messages of a subscription."""
        warnings.filterwarnings("ignore", "The return_immediately flag")
        subscription, taken = f"{PROJECT}/subscriptions/{name}", []
        while received := self.subscriber.pull({"subscription": subscription, "max_messages": 1000, "return_immediately": True}).received_messages:
            taken += [one.message for one in received]
            self.subscriber.acknowledge(subscription=subscription, ack_ids=[one.ack_id for one in received])
        return taken

    def read_output(self):
        self.output += [(message.attributes["message-id"], json.loads(message.data)) for message in self.take_messages("reports")]
        return self.output
