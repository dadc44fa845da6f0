// login.mjs ISSUER KEYCLOAK: people sign in to Keystone with Keycloak, twice to the same account, and to Keycloak with Keystone. Whoever
// signs out on one side is signed out on the other. Whoever is disabled in Keycloak loses access.
import assert from 'node:assert'
import { execFileSync } from 'node:child_process'
import { chromium } from 'playwright-core'
import { checkLeaver, equip, keystone } from '../leavers.mjs'

const [issuer, keycloak] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] })
let page

async function start(address) {
  page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(120_000)
  await page.goto(address)
}

async function signInThere(there, person) {
  await there.fill('#username', person)
  await there.fill('#password', 'password')
  await there.click('#kc-login')
}

async function withKeycloak(button, person) {
  await start(`${issuer}/login`)
  await page.click(button)
  await signInThere(page, person)
  await page.waitForURL(`${issuer}/**`)
  assert.equal(new URL(page.url()).pathname, '/account/applications') // because Keycloak is an application too
  await page.click('#nav-account')
  await page.getByText(`${person}@example.org`).first().waitFor()
}

try {
  for (const [button, person] of [['#provider-acme', 'ada'], ['#provider-acme', 'ada'], ['#provider-acme-oidc', 'bob']]) await withKeycloak(button, person)
  console.log('People can sign in with Keycloak, by SAML and by OpenID Connect.')

  await withKeycloak('#provider-acme-oidc', 'eve')
  await page.goto(`${keycloak}/realms/acme/protocol/openid-connect/auth?client_id=wiki&response_type=code&prompt=none&redirect_uri=${keycloak}/realms/acme`)
  assert(new URL(page.url()).searchParams.has('code'))
  console.log("A sign-in that brings a refresh token keeps Keycloak's single sign-on.")

  for (const [there, button, done] of [
    [`${keycloak}/realms/acme/protocol/openid-connect/logout`, '#kc-logout', 'text=You are logged out'],
    [`${issuer}/logout`, '#logout-confirm', '#logout-login'],
  ]) {
    await withKeycloak('#provider-acme', 'ada')
    await page.goto(there)
    await page.click(button)
    await page.waitForSelector(done)
    await page.goto(`${issuer}/account`)
    await page.click('#provider-acme')
    await page.waitForSelector('#kc-login') // without which Keycloak knows the person still
  }
  console.log('People who sign out of Keycloak or of Keystone are signed out of both.')

  await start(`${keycloak}/realms/acme/account`)
  await page.click('#social-keystone')
  await page.fill('#username', 'alice')
  await page.fill('#password', 'Correct-Horse-7-Battery')
  await page.click('#login-submit')
  await page.fill('#email', 'alice@example.org') // Keycloak asks for what it does not take from the assertion
  await page.fill('#firstName', 'Alice')
  await page.fill('#lastName', 'Example')
  await page.click('[type=submit]')
  await page.getByText('Alice Example').first().waitFor()
  console.log('People can sign in to Keycloak with Keystone.')

  assert(keystone('provider', 'show', 'acme-oidc').recheck) // although bob, who has signed in above, has no offline access
  const lea = await equip({ browser, issuer, provider: 'acme-oidc', person: 'lea', signInThere })
  await checkLeaver(lea, (enabled) => execFileSync('node', ['setup.mjs', 'enabled', keycloak, String(enabled)]))
} catch (error) {
  console.error(page.url(), await page.innerText('body').catch(() => ''))
  throw error
} finally {
  await browser.close()
}
