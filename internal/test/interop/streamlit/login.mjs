// login.mjs ISSUER APP: uses the Streamlit app with Chromium. Called by run.sh.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { chromium } from 'playwright-core'

const [issuer, app] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM })
const page = await browser.newPage()
page.setDefaultTimeout(90_000)
const button = (name) => page.getByRole('button', { name, exact: true })
const greeting = page.getByText('Hello alice@example.org')

async function signIn(person) {
  await button('Sign in').click()
  await page.waitForURL(`${issuer}/**`)
  await page.fill('#username', person)
  await page.fill('#password', fs.readFileSync('password', 'utf8'))
  await page.click('#login-submit')
  await page.waitForURL(`${app}/**`)
}

try {
  await page.goto(app)
  await signIn('alice')
  await greeting.waitFor()
  await button('Sign out').click()
  await signIn('alice') // Keystone shows its form only if its own session has ended too.
  await greeting.waitFor()
  console.log('Streamlit admits a person with the role, and signs her out of Keystone too.')

  execFileSync('keystone', ['user', 'lock-down', 'alice'])
  await page.reload()
  await greeting.waitFor()
  console.log('Its session outlasts a lock-down.')

  for (const person of ['bob', 'carol']) {
    await page.context().clearCookies()
    await page.goto(app)
    await signIn(person)
    assert.equal(await page.getByTestId('stAlert').or(page.getByTestId('stException')).innerText(), 'You need the role analyst for this app.')
    await page.locator('[data-test-script-state=notRunning]').waitFor()
    assert.equal(await page.getByText('Hello').count(), 0)
  }
  console.log('It refuses people without the role.')
} catch (error) {
  console.error(`${page.url()} shows: ${await page.innerText('body')}`)
  throw error
} finally {
  await browser.close()
}
