"""The example for SQS and SNS against moto, which checks every signature here."""

import json
import time
import urllib.request

import pytest

from kit import ROOT, SYNCLINE, Node, require_module, run, stall, wait_for, write_integration
from systems.sqs import ACCOUNT, REGION, Sqs

EXAMPLE = ROOT / "config/examples/aws"


def make_order(number):
    return json.dumps({"number": number, "customer": "Zoë & Co", "total": "49.90"})


def subscribe(aws, topic, queue, is_raw=False):
    fifo = {"FifoTopic": "true"} if topic.endswith(".fifo") else {}
    arn = aws.sns.create_topic(Name=topic, Attributes=fifo)["TopicArn"]
    attributes = {"RawMessageDelivery": json.dumps(is_raw)}
    aws.sns.subscribe(TopicArn=arn, Protocol="sqs", Endpoint=f"arn:aws:sqs:{REGION}:{ACCOUNT}:{queue}", Attributes=attributes)
    return arn


@pytest.fixture(scope="module")
def aws(module_folder):
    with Sqs(module_folder) as aws:
        iam, policy = aws.open_client("iam"), {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}
        iam.create_user(UserName="syncline")
        iam.put_user_policy(UserName="syncline", PolicyName="all", PolicyDocument=json.dumps(policy))
        key = iam.create_access_key(UserName="syncline")["AccessKey"]
        aws.env = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
        aws.sqs, aws.sns = aws.open_client("sqs"), aws.open_client("sns")
        aws.env |= {"SQS_URL": f"{aws.url}/{ACCOUNT}", "SNS_URL": f"{aws.url}/{ACCOUNT}"}
        aws.orders, aws.picking, aws.events = map(aws.create_queue, ["orders", "picking.fifo", "events.fifo"])
        aws.shop = subscribe(aws, "shop", "orders")
        subscribe(aws, "order-events.fifo", "events.fifo", is_raw=True)
        request = urllib.request.Request(f"{aws.url}/moto-api/reset-auth", b"0", {"content-type": "text/plain"})
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()
        yield aws


@pytest.fixture(scope="module")
def node(aws, module_folder):
    return Node(module_folder, EXAMPLE, aws.env).start()


def wait_until_done(node, key):
    node.wait_for(lambda: (node.entity(f"order/{key}") or {}).get("status") == "done", key)


def try_operation(aws, config, *words, **env):
    done = run(SYNCLINE, "connectors", "try", *words, "--config-dir", config, env=aws.env | env, check=False)
    return done.stdout + done.stderr


def test_an_order_from_a_topic_leads_to_a_message_and_to_events(aws, node):
    aws.sns.publish(TopicArn=aws.shop, Message=make_order("WEB 1"))
    wait_until_done(node, "WEB%201")
    assert node.fields("order/WEB%201")["customer"] == "Zoë & Co"
    [message] = aws.take_messages(aws.picking)
    attributes = {name: value["StringValue"] for name, value in message["MessageAttributes"].items()}
    assert (json.loads(message["Body"]), attributes["type"]) == ({"order": "WEB 1"}, "picking.requested")
    assert message["Attributes"]["MessageDeduplicationId"] == attributes["message-id"]
    assert " " not in message["Attributes"]["MessageGroupId"]
    wait_for(lambda: aws.count_left(aws.events) == 2, "the events")
    binding, messages = require_module("cloudevents.core.bindings.http"), aws.take_messages(aws.events)
    events = [binding.from_http_event(binding.HTTPMessage({}, message["Body"].encode())) for message in messages]
    assert [event.get_type() for event in events] == ["order.entered.accepted", "order.entered.done"]
    assert [message["MessageAttributes"]["message-id"]["StringValue"] for message in messages] == [event.get_id() for event in events]
    assert events[0].get_data()["fields"]["customer"] == "Zoë & Co"


def test_an_id_counts_once_whether_it_comes_in_an_envelope_or_not(aws, node):
    attributes = {"Message-Id": {"DataType": "String", "StringValue": "m-2"}}
    aws.sns.publish(TopicArn=aws.shop, Message=make_order("WEB-2"), MessageAttributes=attributes)
    aws.sqs.send_message(QueueUrl=aws.orders, MessageBody=make_order("WEB-2"), MessageAttributes=attributes)
    wait_until_done(node, "WEB-2")
    wait_for(lambda: aws.count_left(aws.orders) == 0, "the deletion")
    assert len(node.timeline("order/WEB-2")) == 2


def test_a_message_stays_hidden_until_it_is_stored(aws, folder):
    refused = aws.create_queue("refused")
    redrive = {"deadLetterTargetArn": f"arn:aws:sqs:{REGION}:{ACCOUNT}:refused", "maxReceiveCount": 1}
    queue = aws.create_queue("notes", VisibilityTimeout="4", RedrivePolicy=json.dumps(redrive))
    entries = [{"Id": str(place), "MessageBody": body} for place, body in enumerate(stall.list_bodies())]
    for first in range(0, len(entries), 10):
        aws.sqs.send_message_batch(QueueUrl=queue, Entries=entries[first : first + 10])
    node = Node(folder, stall.write_stall(folder, aws, {"queue": "notes"}), aws.env).start()
    stall.wait_until_stalled(node)
    time.sleep(5)  # longer than the visibility timeout, after which it would be a dead letter
    assert aws.count_left(queue) > 0 and aws.count_left(refused) == 0
    node.wait_for(lambda: node.metric("syncline_source_waiting", source="inbox"), "the lag")
    stall.release(node)
    wait_for(lambda: aws.count_left(queue) == 0, "the deletion")


def test_a_wrong_key_is_the_fault_of_the_connector_and_a_missing_queue_that_of_the_call(aws, folder):
    words = ("sqs", "request_picking", '{"order": "WEB-9"}')
    assert "refused" in try_operation(aws, EXAMPLE, *words, AWS_SECRET_ACCESS_KEY="wrong")
    connector = (EXAMPLE / "connectors/sqs.yaml").read_text().replace("picking.fifo", "nowhere")
    told = try_operation(aws, write_integration(folder, {"connectors/sqs.yaml": connector}), *words)
    assert "failed" in told and ("QueueDoesNotExist" in told or "NonExistentQueue" in told)


def test_bytes_that_aws_does_not_carry_travel_in_base64(aws, node, folder):
    connector = (EXAMPLE / "connectors/sqs.yaml").read_text().replace("picking.fifo", "orders").replace("{order: input.order}", "input.text")
    text = make_order("WEB-4").replace("Co", "\uffff")
    try_operation(aws, write_integration(folder, {"connectors/sqs.yaml": connector}), "sqs", "request_picking", json.dumps({"order": "x", "text": text}))
    wait_until_done(node, "WEB-4")
    assert node.fields("order/WEB-4")["customer"] == "Zoë & \uffff"
