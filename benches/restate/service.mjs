// The process of benches/load as a virtual object of Restate: checks the signature of a Standard Webhook and changes one state.
// Restate recognizes repeated messages itself, by their `idempotency-key`.

import { createHmac, timingSafeEqual } from "node:crypto";
import { createServer } from "node:http2";
import * as restate from "@restatedev/restate-sdk";

const key = Buffer.from(process.env.SYNCLINE_LOAD_SECRET.replace("whsec_", ""), "base64");

function verify({ headers, body }) {
  const signed = `${headers.get("webhook-id")}.${headers.get("webhook-timestamp")}.`;
  const expected = createHmac("sha256", key).update(signed).update(body).digest();
  const given = Buffer.from((headers.get("webhook-signature") ?? "").replace("v1,", ""), "base64");
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) {
    throw new restate.TerminalError("the signature is wrong", { errorCode: 401 });
  }
}

const touch = restate.object({
  name: "touch",
  handlers: {
    confirm: async (context, { data }) => {
      verify(context.request());
      const touches = ((await context.get("state"))?.touches ?? 0) + 1;
      context.set("state", { opportunity_id: data.Id, amount: data.Amount, touches });
      return touches;
    },
    count: async (context) => (await context.get("state"))?.touches ?? 0,
  },
});

createServer(restate.createEndpointHandler({ services: [touch] })).listen(Number(process.env.PORT), "127.0.0.1");
