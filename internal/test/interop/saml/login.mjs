// login.mjs ISSUER APP APP: somebody signs in to two applications, and out again: at the first one, and at Keystone.
import assert from 'node:assert'
import { chromium } from 'playwright-core'

const [issuer, ...apps] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] })
const page = await (await browser.newContext()).newPage()
page.setDefaultTimeout(30_000)

async function signIn() {
  await page.goto(apps[0])
  for (let busy = 10; busy > 0; busy--) { // a full machine has no time for the password, and Keystone asks to try again
    await page.fill('#username', 'alice')
    await page.fill('#password', 'Correct-Horse-7-Battery')
    const answer = page.waitForResponse((response) => response.request().method() === 'POST' && response.url().startsWith(`${issuer}/login`))
    await page.click('#login-submit')
    if (!(await answer).headers().location?.includes('outcome=')) break
  }
  await page.waitForURL(`${apps[0]}/**`)
  const names = []
  for (const app of apps) { // Keystone asks for the password once
    await page.goto(app)
    await page.getByText('alice@example.org').waitFor()
    names.push(JSON.parse(await page.innerText('body')).nameID)
  }
  assert.notEqual(names[0], names[1], 'the applications can tell that it is the same person')
}

async function isSignedOut() {
  for (const app of apps) {
    await page.goto(app)
    await page.locator('#username').waitFor()
  }
}

try {
  await signIn()
  await page.goto(`${apps[0]}/logout`)
  await page.getByText('signed out everywhere').waitFor()
  await isSignedOut()

  await signIn()
  await page.goto(`${issuer}/logout`)
  await page.click('#logout-confirm')
  await page.locator('#logout-login').waitFor()
  await isSignedOut()
  console.log('People can sign in to SAML applications, and out of all of them.')
} catch (error) {
  console.error(page.url(), await page.innerText('body').catch(() => ''))
  throw error
} finally {
  await browser.close()
}
