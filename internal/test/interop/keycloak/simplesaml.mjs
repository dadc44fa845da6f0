// simplesaml.mjs ISSUER SITE: somebody new signs in to Keystone with SimpleSAMLphp, twice to the same account. Whoever signs out on one
// side is signed out on the other.
import { chromium } from 'playwright-core'

const [issuer, site] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] })
let page
try {
  for (const signOut of [
    async () => { await page.goto(`${site}/saml2/idp/SingleLogoutService.php?ReturnTo=${site}/`) },
    async () => {
      await page.goto(`${issuer}/logout`)
      await page.click('#logout-confirm')
      await page.waitForSelector('#logout-login')
    },
  ]) {
    page = await (await browser.newContext()).newPage()
    page.setDefaultTimeout(60_000)
    await page.goto(`${issuer}/login`)
    await page.click('#provider-simple')
    await page.fill('input[name=username]', 'cleo')
    await page.fill('input[name=password]', 'password')
    await page.keyboard.press('Enter')
    await page.waitForURL(`${issuer}/account/applications`)
    await page.click('#nav-account')
    await page.getByText('cleo@example.org').first().waitFor()
    await signOut()
    await page.goto(`${issuer}/account`)
    await page.click('#provider-simple')
    await page.waitForSelector('input[name=username]')
    await page.waitForSelector('input[name=password]')
  }
  console.log('People can sign in with SimpleSAMLphp, and out.')
} catch (error) {
  console.error(page.url(), await page.innerText('body').catch(() => ''))
  throw error
} finally {
  await browser.close()
}
