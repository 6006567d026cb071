"""The schemes `hmac` and `login`. Stripe's library judges a signature in the form that Stripe gives its own webhooks."""

import pytest
import stripe
from kit import Answer, Integration, Refused, Server

CONNECTOR = """connector: depot
owner: {team: it, escalate: "#it"}
base_url: {ref: "env:DEPOT_URL"}
auth: AUTH
operations:
  book: {method: POST, path: /bookings, body: {name: input.name}, result: {id: body.id}}
"""
SIGNED = """{scheme: hmac, secret: {ref: "env:SECRET"}, signed: "{ts}.{body}",
  sends: {headers: {Stripe-Signature: "t={ts},v1={signature}"}}}"""
LOGIN = """{scheme: login, token_url: /login, token_at: data.token,
  parameters: {email: sync@example.com, password: {ref: "env:SECRET"}}}"""


def book(folder, server, auth, secret):
    """Returns all that `connectors try` prints."""
    (folder / "connectors").mkdir(exist_ok=True)
    (folder / "connectors/depot.yaml").write_text(CONNECTOR.replace("AUTH", auth))
    integration = Integration(folder, None, env={"DEPOT_URL": server.url, "SECRET": secret})
    return integration.run_program("connectors", "try", "depot", "book", '{"name": "Müller"}', "--config-dir", folder)


def test_a_signed_request_is_accepted_only_with_the_right_secret_which_is_never_shown(tmp_path):
    def judge(request):
        try:
            stripe.WebhookSignature.verify_header(request.body.decode(), request.headers["stripe-signature"], "s3cret", 300)
        except stripe.SignatureVerificationError:
            return Answer(401)
        return {"id": 7}

    with Server(judge) as server:
        shown = book(tmp_path, server, SIGNED, "s3cret")
        assert "stripe-signature: (secret)" in shown and '"id": 7' in shown and "s3cret" not in shown
        with pytest.raises(Refused, match="answered 401"):
            book(tmp_path, server, SIGNED, "other")


def test_a_login_sends_only_its_parameters(tmp_path):
    def judge(request):
        if request.path == "/login":
            is_known = request.json == {"email": "sync@example.com", "password": "s3cret"}
            return {"data": {"token": "t0k"}} if is_known else Answer(401)
        return {"id": 7} if request.headers["authorization"] == "Bearer t0k" else Answer(401)

    with Server(judge) as server:
        assert '"id": 7' in book(tmp_path, server, LOGIN, "s3cret")
        with pytest.raises(Refused, match="check the credentials in SECRET"):
            book(tmp_path, server, LOGIN, "other")
