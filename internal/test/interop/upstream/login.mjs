// login.mjs ISSUER PROVIDER: somebody new gets an account, twice the same one. Somebody whose address is not verified gets none.
// Somebody who is disabled loses access, and a crash of the leader locks nobody out for good.
import assert from 'node:assert'
import { chromium } from 'playwright-core'
import { checkLeaver, dev, equip, keystone } from '../leavers.mjs'

const [issuer, upstream] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] })

async function signInThere(page, person) {
  await page.fill('input[name=login]', person)
  await page.fill('input[name=password]', 'anything')
  await page.click('button[type=submit]')

  // The provider asks for consent, and again for offline access if Keystone lacks the person's refresh token.
  for (await page.waitForSelector('text=Continue'); page.url().startsWith(upstream); ) {
    await Promise.all([page.waitForEvent('load'), page.getByText('Continue').click()])
  }
}

async function signIn(person) {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60_000)
  await page.goto(`${issuer}/login`)
  await page.click('#provider-acme')
  await signInThere(page, person)
  await page.waitForURL(`${issuer}/**`)
  return page
}

try {
  for (let time = 1; time <= 2; time++) {
    const page = await signIn('ada')
    assert.equal(new URL(page.url()).pathname, '/account')
    await page.getByText('ada@example.org').first().waitFor()
  }
  const page = await signIn('eve')
  await page.locator('#found').waitFor()
  console.log('People can sign in with oidc-provider.')

  assert(keystone('provider', 'show', 'acme').recheck)
  const lea = await equip({ browser, issuer, provider: 'acme', person: 'lea', signInThere })
  await checkLeaver(lea, (enabled) => fetch(`${upstream}/control?disabled=${enabled ? '' : 'lea'}`))

  const { leader } = keystone('cluster', 'status')
  const others = dev.nodes.filter((node) => node.name !== leader)
  process.env.KEYSTONE_DATA = `data/${others[0].name}`
  await fetch(`${upstream}/control?crash=${dev.nodes.find((node) => node.name === leader).pid}`)
  lea.recheck(/Refused: 1\.$/) // the new leader has only the spent token
  await lea.signIn()
  lea.recheck(/confirmed: 1\. Refused: 0\.$/)
  await lea.expect('after a crash of the leader and a sign-in', true, others)
  console.log('A refresh token that is lost in a crash costs one sign-in.')
} finally {
  await browser.close()
}
