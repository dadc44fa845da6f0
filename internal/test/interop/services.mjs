// Starts each service of the guide about access tokens, and calls it with good and bad ones.
import { attempt, issuer, keystone, rotateKeys, start, stop, until } from './guide.mjs'

function newCaller(name, ...audiences) {
  const flags = audiences.flatMap((audience) => ['--audience', audience])
  const { client_secret: secret } = JSON.parse(keystone('client', 'create', name, ...flags, '--json'))
  return { Authorization: `Basic ${btoa(`${name}:${secret}`)}` }
}

async function post(path, headers, form) {
  const response = await fetch(issuer + path, { method: 'POST', headers, body: new URLSearchParams(form) })
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${await response.text()}`)
  return response
}

async function tokenOf(caller) {
  return (await (await post('/oauth2/token', caller, { grant_type: 'client_credentials' })).json()).access_token
}

async function answers(app, status, token) {
  const response = await fetch(app.url, { headers: token && { Authorization: `Bearer ${token}` } })
  const text = await response.text()
  if (response.status !== status) throw new Error(`answered ${response.status} instead of ${status} to ${token ?? 'no token'}: ${text}`)
  if (status === 200 && !text.includes('caller')) throw new Error(`does not know its caller: ${text}`)
}

export async function checkServices(apps) {
  try {
    const caller = newCaller('caller', 'https://orders.example', 'https://orders-py.example', 'https://orders-go.example')
    const stranger = newCaller('stranger', 'https://other.example')
    await Promise.all(apps.map((app) => attempt([app], 'the installation', start)))
    await attempt(apps, 'a good token', async (app) => answers(app, 200, await tokenOf(caller)))
    await attempt(apps, 'a bad token', async (app) => {
      const good = await tokenOf(caller)
      for (const bad of [undefined, 'x', good.slice(0, -8) + 'AAAAAAAA', await tokenOf(stranger)]) await answers(app, 401, bad)
    })
    await attempt(apps.filter((app) => app.title.startsWith('Introspection')), 'a revoked token', async (app) => {
      const token = await tokenOf(caller)
      await post('/oauth2/revoke', caller, { token })
      await answers(app, 401, token)
    })
    await attempt(apps.filter((app) => app.name.startsWith('check-tokens-offline/')), 'a revoked token', async (app) => {
      const token = await tokenOf(caller)
      await answers(app, 200, token)
      await post('/oauth2/revoke', caller, { token })
      await until('it is refused', 60, () => answers(app, 401, token).then(() => true, () => false))
    })
    if (!process.env.NO_KEY_ROTATION && apps.some((app) => !app.failed)) { // It takes a minute, so make check leaves it out.
      await rotateKeys()
      await attempt(apps, 'a new key', async (app) => answers(app, 200, await tokenOf(caller)))
    }
  } finally {
    for (const app of apps) await stop(app)
  }
}
