// Signs two people in to each app of the guides with Chromium. Then it revokes the sessions of the second, rotates the signing
// keys, and waits until the access tokens have expired: the app has to refresh those of the first, and to ask the second to
// sign in again.
import fs from 'node:fs'
import { chromium } from 'playwright-core'
import { attempt, issuer, keystone, password, rotateKeys, start, stop } from './guide.mjs'

// asksToSignIn waits for the form of Keystone. Some apps have a button in front of it.
async function asksToSignIn(page) {
  const form = page.locator('#username')
  const button = page.getByText('Log in', { exact: true })
  await form.or(button).first().waitFor()
  if (await button.isVisible()) await button.click()
  await page.waitForURL(`${issuer}/**`)
  await form.waitFor()
}

async function signIn(app, page, person) {
  await page.goto(app.url)
  await asksToSignIn(page)
  for (let busy = 10; busy > 0; busy--) { // a full machine has no time for the password, and Keystone asks to try again
    await page.fill('#username', person)
    await page.fill('#password', password)
    const answer = page.waitForResponse((response) => response.request().method() === 'POST' && response.url().startsWith(`${issuer}/login`))
    await page.click('#login-submit')
    if (!(await answer).headers().location?.includes('outcome=')) break
  }
  await page.waitForURL(`${app.url}/**`)
  await seesName(page, person)
}

async function seesName(page, person) {
  await page.getByText(`${person}@example.org`).first().waitFor()
}

async function openBrowser(app, browser) {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60_000)
  page.on('console', (message) => fs.appendFileSync(app.log, `browser: ${message.text()}\n`))
  return page
}

async function logIn(app, browser) {
  await start(app)
  app.alice = await openBrowser(app, browser)
  app.bob = await openBrowser(app, browser)
  app.shown = async () => {
    const texts = await Promise.all([app.alice, app.bob].map((page) => page.innerText('body').catch(() => '')))
    return [app.alice.url(), texts[0], app.bob.url(), texts[1]].join('\n')
  }
  await signIn(app, app.alice, 'alice')
  await signIn(app, app.bob, 'bob')
}

async function refresh({ alice, url }) {
  let asked = false // Keystone would sign her in again without a word
  alice.on('request', (request) => {
    asked ||= request.url().startsWith(`${issuer}/oauth2/authorize`) && !request.url().includes('prompt=none')
  })
  await alice.goto(url)
  await seesName(alice, 'alice')
  if (asked) throw new Error('the app did not use its refresh token')
}

async function beRevoked({ bob, url }) {
  await bob.goto(url)
  if (await bob.getByText('Logged Out').isVisible()) await bob.goto(url) // as Apache says once
  await asksToSignIn(bob)
}

async function logOut({ alice, url }) {
  const button = alice.getByText(/^log out$/i).last()
  if (!await button.isVisible()) await alice.goto(`${url}/logout`)
  if (await button.isVisible()) await button.click() // Spring asks first
  const confirm = alice.locator('#logout-confirm') // Keystone asks if the app does not say who it means
  await confirm.or(alice.locator('#username')).or(alice.getByText('Log in', { exact: true })).first().waitFor()
  if (await confirm.isVisible()) {
    await confirm.click()
    await confirm.waitFor({ state: 'hidden' })
    await alice.goto(url) // Keystone sends nobody back then
  }
  await asksToSignIn(alice)
}

export async function checkLogins(apps) {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM })
  try {
    await attempt(apps, 'login', (app) => logIn(app, browser))
    if (apps.some((app) => !app.failed)) {
      keystone('user', 'reset-password', 'bob')
      await rotateKeys()
      await attempt(apps, 'refresh', refresh)
      await attempt(apps, 'revocation', beRevoked)
      await attempt(apps, 'logout', logOut)
      await attempt(apps, 'new key', (app) => signIn(app, app.alice, 'alice'))
    }
  } finally {
    await browser.close()
    for (const app of apps) await stop(app)
  }
}
