// A certified OpenID provider that gives programs access tokens for any resource, by client credentials. Prints its address.
//
// node programs.mjs PORT ALGORITHM    it signs with a new key after each start
import Provider from 'oidc-provider';
import { generateKeyPairSync } from 'node:crypto';

const [port, alg] = process.argv.slice(2);
const pairs = [generateKeyPairSync('rsa', { modulusLength: 2048 }), generateKeyPairSync('ec', { namedCurve: 'P-256' })];
const issuer = `http://127.0.0.1:${port}`;
const provider = new Provider(issuer, {
  clients: ['portal-app', 'report-app', 'unlisted-app'].map((client_id) => ({
    client_id,
    client_secret: 'only for tests',
    grant_types: ['client_credentials'],
    redirect_uris: [],
    response_types: [],
    token_endpoint_auth_method: 'client_secret_post',
  })),
  jwks: { keys: pairs.map((pair) => pair.privateKey.export({ format: 'jwk' })) },
  ttl: { ClientCredentials: 600 },
  // A request with the header `Expired` gets a token that has ended five minutes ago.
  formats: { customizers: { jwt: (ctx, token, jwt) => void (jwt.payload.exp -= ctx.get('expired') ? 900 : 0) } },
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      enabled: true,
      getResourceServerInfo: (ctx, audience) => ({ audience, scope: '', accessTokenFormat: 'jwt', jwt: { sign: { alg } } }),
    },
  },
});
provider.listen(Number(port), '127.0.0.1', () => console.log(issuer));
