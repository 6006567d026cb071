"""FIFO queues of Amazon SQS: served by moto, through the client boto3."""

import itertools
import json
import sys

from kit import ROOT, Server, System, free_port, require_module

REGION, ACCOUNT = "eu-central-1", "123456789012"


class Sqs(System):
    name = "sqs"
    keeps_data = False
    # moto looks at every message of a queue for each message that is sent or deleted.
    size_messages = speed_messages = 2_000
    has_output = True

    def __init__(self, folder):
        super().__init__(folder)
        require_module("moto")
        self.boto3, self.port = require_module("boto3"), free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.server = Server([sys.executable, "-P", ROOT / "tests/servers/kit/moto_queues.py", self.port], folder / "moto.log", self.port)
        self.env = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
        self.sqs = self.open_client("sqs")
        self.output = []
        # Each message is sent as a new one, so that it is Syncline that finds the duplicates.
        self.numbers = itertools.count()

    def open_client(self, service):
        keys = {name.lower(): value for name, value in self.env.items()}
        return self.boto3.client(service, REGION, endpoint_url=self.url, **keys)

    def create_queue(self, name, **attributes):
        fifo = {"FifoQueue": "true"} if name.endswith(".fifo") else {}
        return self.sqs.create_queue(QueueName=name, Attributes={"VisibilityTimeout": "2", **fifo, **attributes})["QueueUrl"]

    def prepare(self):
        self.inbox, self.reports = self.create_queue("inbox.fifo"), self.create_queue("reports.fifo", VisibilityTimeout="600")

    def connector(self):
        return f"""
            base_url: {self.url}/{ACCOUNT}
            auth:
              scheme: aws_sigv4
              region: {REGION}
              service: sqs
              access_key: {{ref: "env:AWS_ACCESS_KEY_ID"}}
              secret_key: {{ref: "env:AWS_SECRET_ACCESS_KEY"}}
            operations:
              report:
                publish: {{queue: reports.fifo, key: "{{input.key}}"}}
                body: {{key: input.key, n: input.n}}
        """

    def source(self):
        return {"consume": {"connector": "server", "queue": "inbox.fifo"}}

    def build_entry(self, message_id, key, body):
        number, attributes = str(next(self.numbers)), {"message-id": {"DataType": "String", "StringValue": message_id}}
        return {"Id": number, "MessageDeduplicationId": number, "MessageGroupId": key, "MessageBody": body, "MessageAttributes": attributes}

    def send(self, messages):
        entries = [self.build_entry(message["id"], message["key"], json.dumps(message)) for message in messages]
        for first in range(0, len(entries), 10):
            assert not self.sqs.send_message_batch(QueueUrl=self.inbox, Entries=entries[first : first + 10]).get("Failed")

    def send_bulk(self, messages):
        # With a backlog, moto can take longer than the timeout to serve the calls that wait, and would deliver the same messages for ever.
        self.sqs.set_queue_attributes(QueueUrl=self.inbox, Attributes={"VisibilityTimeout": "60"})
        self.send(messages)

    def send_poison(self):
        self.sqs.send_message_batch(QueueUrl=self.inbox, Entries=[self.build_entry("broken", "poison-0", "{")])
        return 1 + super().send_poison()

    def count_left(self, queue=None):
        names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
        return sum(map(int, self.sqs.get_queue_attributes(QueueUrl=queue or self.inbox, AttributeNames=names)["Attributes"].values()))

    def take_messages(self, queue):
        """Receives and deletes all messages of a queue."""
        options, taken = {"MaxNumberOfMessages": 10, "MessageAttributeNames": ["All"], "MessageSystemAttributeNames": ["All"]}, []
        while messages := self.sqs.receive_message(QueueUrl=queue, **options).get("Messages"):
            taken += messages
            self.sqs.delete_message_batch(QueueUrl=queue, Entries=[{"Id": m["MessageId"], "ReceiptHandle": m["ReceiptHandle"]} for m in messages])
        return taken

    def read_output(self):
        for message in self.take_messages(self.reports):
            self.output.append((message["MessageAttributes"]["message-id"]["StringValue"], json.loads(message["Body"])))
        return self.output
