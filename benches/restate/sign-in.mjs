// Signs in to the simulated systems that need OAuth, and prints their tokens as JSON: variables for the service in orders/.
// Usage: node sign-in.mjs SANDBOX_URL. The tokens last 30 minutes.

import { sign } from "node:crypto";
import { readFileSync } from "node:fs";

const sandbox = process.argv[2];
const client = "syncline-sandbox";

function buildAssertion(aud) {
  const connector = readFileSync(new URL("../../config/connectors/erp.yaml", import.meta.url), "utf8");
  const key = connector.match(/-----BEGIN.*?END PRIVATE KEY-----/s)[0].replace(/^ +/gm, "");
  const header = { alg: "ES256", kid: "sandbox-certificate" };
  const claims = { iss: client, aud, scope: "rest_webservices", exp: Math.floor(Date.now() / 1000) + 60 };
  const signed = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), { key, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
}

async function fetchToken(url, proof = { client_secret: "sandbox-secret" }) {
  const body = new URLSearchParams({ grant_type: "client_credentials", client_id: client, ...proof });
  const answer = await fetch(url, { method: "POST", body });
  if (!answer.ok) throw new Error(`${url} answered ${answer.status}: ${await answer.text()}`);
  return (await answer.json()).access_token;
}

const erp = `${sandbox}/erp/services/rest/auth/oauth2/v1/token`;
const tokens = {
  CRM_TOKEN: await fetchToken(`${sandbox}/crm/services/oauth2/token`),
  ERP_TOKEN: await fetchToken(erp, { client_assertion: buildAssertion(erp) }),
  SUPPORT_TOKEN: await fetchToken(`${sandbox}/support/oauth/tokens`),
};
console.log(JSON.stringify(tokens));
