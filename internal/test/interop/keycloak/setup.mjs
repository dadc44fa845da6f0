// setup.mjs realm KEYCLOAK ISSUER: makes a realm with four people, and two clients for OpenID Connect.
// setup.mjs client KEYCLOAK FILE: adds Keystone as a SAML application, from its metadata.
// setup.mjs provider KEYCLOAK ADDRESS: lets people sign in to the realm with Keystone, from its metadata.
// setup.mjs enabled KEYCLOAK true|false: enables or disables the person lea.
import assert from 'node:assert'
import { readFile } from 'node:fs/promises'

const [step, keycloak, from] = process.argv.slice(2)
const login = await fetch(`${keycloak}/realms/master/protocol/openid-connect/token`, {
  method: 'POST',
  body: new URLSearchParams({ grant_type: 'password', client_id: 'admin-cli', username: 'admin', password: 'admin' }),
})
const { access_token: token } = await login.json()

async function post(path, body, type = 'application/json', method = 'POST') {
  const answer = await fetch(`${keycloak}/admin/realms${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, 'content-type': type },
    body: typeof body === 'string' ? body : JSON.stringify(body),
  })
  const text = await answer.text()
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${text}`)
  return text && JSON.parse(text)
}

const person = (name) => ({
  username: name, email: `${name}@example.org`, emailVerified: true, firstName: name, lastName: 'Example', enabled: true,
  credentials: [{ type: 'password', value: 'password', temporary: false }],
})

// predefined are the mappers that the admin console offers by these names. Without them the assertion has no attributes.
const predefined = [['email', '1.2.840.113549.1.9.1'], ['firstName', '2.5.4.42'], ['lastName', '2.5.4.4']].map(([property, oid]) => ({
  name: `X500 ${property}`, protocol: 'saml', protocolMapper: 'saml-user-property-mapper',
  config: { 'user.attribute': property, 'attribute.name': `urn:oid:${oid}`, 'attribute.nameformat': 'URI Reference' },
}))

const steps = {
  async realm() {
    await post('', {
      realm: 'acme', enabled: true, users: [person('ada'), person('bob'), ...['eve', 'lea'].map((id) => ({ ...person(id), id, realmRoles: ['offline_access'] }))],
      clients: [
        { clientId: 'keystone', secret: 'Correct-Horse-7-Battery', redirectUris: [`${from}/login/with/acme-oidc/callback`] },
        { clientId: 'wiki', redirectUris: [`${keycloak}/realms/acme`] },
      ],
    })
  },
  async enabled() {
    await post('/acme/users/lea', { enabled: from === 'true' }, 'application/json', 'PUT')
  },
  async client() {
    const client = await post('/acme/client-description-converter', await readFile(from, 'utf8'), 'application/xml')
    assert.equal(client.attributes['saml.encrypt'], 'true') // Keycloak encrypts if the metadata has a certificate for that
    await post('/acme/clients', { ...client, protocolMappers: predefined })
  },
  async provider() {
    const config = await post('/acme/identity-provider/import-config', { providerId: 'saml', fromUrl: from })
    await post('/acme/identity-provider/instances', { alias: 'keystone', providerId: 'saml', enabled: true, config })
  },
}
await steps[step]()
