// login.mjs: uses a website and Keystone through each proxy with Chromium, once under a path and once on plain HTTP. Called by
// run.sh.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium } from 'playwright-core'
import { proxies, startProxy } from './proxies.mjs'

const keystone = (...args) => execFileSync('keystone', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
const dev = JSON.parse(fs.readFileSync('dev.json', 'utf8'))
const password = fs.readFileSync('password', 'utf8')
const nodes = dev.nodes.map((node) => new URL(node.http).host)
const port = Number(execFileSync('freeport', { encoding: 'utf8' }))

// The website says what its proxy has told it.
const website = http.createServer({ maxHeaderSize: 64 << 10 }, (request, response) => {
  const told = ['username', 'roles', 'claim-mail'].map((name) => request.headers[`x-auth-${name}`])
  response.setHeader('Content-Type', 'text/plain')
  response.end(`website ${request.url} ${told.join(' / ')}`)
}).listen(port + 2, '127.0.0.1')
await once(website, 'listening')

async function signIn(page, username, secret = password) {
  for (let busy = 10; busy > 0; busy--) { // a full machine has no time for the password, and Keystone asks to try again
    await page.fill('#username', username)
    await page.fill('#password', secret)
    const answer = page.waitForResponse((response) => response.request().method() === 'POST')
    await page.click('#login-submit')
    if (!(await answer).headers().location?.includes('outcome=')) return
  }
}

const seesWebsite = (page, target) => page.getByText(`website ${target} alice / staff user / alice@example.org`).waitFor()
const fetched = (page, headers = {}) => page.evaluate((headers) => fetch('/data', { headers }).then(async (r) => `${r.status} ${await r.text()}`), headers)

const steps = {
  async 'four tabs sign in and come back'({ context, app, issuer }) {
    const tabs = await Promise.all([1, 2, 3, 4].map(() => context.newPage()))
    await Promise.all(tabs.map((tab, n) => tab.goto(`${app}/page/${n}?a=b%20c&d`)))
    assert.ok(tabs[0].url().startsWith(`${issuer}/login`), tabs[0].url())
    await signIn(tabs[0], 'alice')
    await seesWebsite(tabs[0], '/page/0?a=b%20c&d')
    for (const n of [1, 2, 3]) {
      await tabs[n].reload()
      await seesWebsite(tabs[n], `/page/${n}?a=b%20c&d`)
    }
  },

  async 'logout holds at the next request'({ page, context, app }) {
    await page.goto(app)
    await signIn(page, 'alice')
    await seesWebsite(page, '/')
    assert.match(await fetched(page, { 'X-Auth-Username': 'admin' }), /^200 website \/data alice /)
    const other = await context.newPage()
    await other.goto(`${app}/.keystone/logout`)
    await other.click('#logout-confirm')
    await other.locator('#logout-return').waitFor()
    for (let request = 0; request < 6; request++) assert.match(await fetched(page), /^401 /) // the proxies take the nodes in turn
    await other.click('#logout-return')
    await other.locator('#login-submit').waitFor()
  },

  async 'the access rule holds for people and tokens'({ page, app }) {
    await page.goto(app)
    await signIn(page, 'bob')
    await page.click('#denied-other')
    await signIn(page, 'alice')
    await seesWebsite(page, '/')
    for (const [username, want] of [['alice', /^200 website \/data alice /], ['bob', /^403 /]]) {
      const answer = await fetch(`http://${nodes[0]}/api/v1/auth/token`, { method: 'POST', body: new URLSearchParams({ username, password }) })
      assert.match(await fetched(page, { Authorization: `Bearer ${(await answer.json()).access_token}` }), want)
    }
    assert.match(await fetched(page, { Authorization: 'Bearer a.b.c' }), /^401 /)
  },

  async 'a long state comes back'({ page, app, issuer }) {
    const state = 's'.repeat(3500)
    await page.goto(`${issuer}/oauth2/authorize?${new URLSearchParams({ client_id: 'shop', redirect_uri: `${app}/shop`, response_type: 'code', scope: 'openid', state })}`)
    const back = page.waitForRequest((request) => request.url().startsWith(`${app}/shop?code=`))
    await signIn(page, 'alice')
    assert.equal(new URL((await back).url()).searchParams.get('state'), state)
  },

  async 'pages, console and documentation load'({ page, issuer }) {
    const missing = []
    page.on('response', (response) => response.status() === 404 && !response.url().endsWith('/favicon.ico') && missing.push(response.url()))
    await page.goto(`${issuer}/console/clients`)
    await signIn(page, dev.admin.username, dev.admin.password)
    await page.getByRole('link', { name: 'shop' }).first().click()
    await page.getByText('How to connect').first().waitFor()
    await page.goto(`${issuer}/account`)
    await page.click('#nav-profile')
    await page.waitForURL(`${issuer}/account/profile`)
    const isDocument = (url) => String(url).startsWith(`${issuer}/openapi.json`)
    await page.route(isDocument, (route) => route.abort()) // drawing it takes longer than all other steps
    await Promise.all([page.waitForRequest((request) => isDocument(request.url())), page.goto(`${issuer}/docs`)])
    await page.goto(`${issuer}/docs/guide`)
    assert.equal(page.url(), `${issuer}/docs/guide/index.html`)
    assert.deepEqual(missing, [])
    const metrics = page.waitForResponse(`${issuer}/metrics`)
    await page.evaluate((url) => location.assign(url), `${issuer}/metrics`)
    assert.equal((await metrics).status(), 404)
  },

  async 'many cookies do no harm, and too many are explained'({ page, context, app, issuer }) {
    const add = (names, site) => context.addCookies([...names].map((name) => ({ name, value: 'c'.repeat(3500), url: `${new URL(site).origin}/` })))
    await Promise.all([add('abcde', issuer), add('abcde', app)])
    await page.goto(app)
    await signIn(page, 'alice')
    await seesWebsite(page, '/')
    await add('fghij', issuer)
    await page.goto(`${issuer}/login`)
    await page.getByRole('heading', { name: 'Too many cookies' }).waitFor()
  },
}

async function attempt(name, step, place) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true })
  context.setDefaultTimeout(30_000)
  try {
    await step({ ...place, context, page: await context.newPage() })
    console.log(`${name}: works`)
    return true
  } catch (error) {
    process.exitCode = 1
    console.log(`${name}: fails: ${error.message}`)
    for (const page of context.pages()) console.log(page.url().slice(0, 200), (await page.innerText('body').catch(() => '')).slice(0, 600))
    return false
  } finally {
    await context.close()
  }
}

async function listens({ page, issuer }) {
  for (const end = Date.now() + 60_000; (await page.goto(`${issuer}/health/ready`).catch(() => undefined))?.status() !== 200; await sleep(200)) {
    if (Date.now() > end) throw new Error('no answer within a minute')
  }
}

// Every name leads to this machine. Keystone and the website have different domains.
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--host-resolver-rules=MAP * 127.0.0.1', '--no-proxy-server'] })
try {
  for (const [how, scheme, base] of [['under a path', 'https', '/auth'], ['on plain HTTP', 'http', '']]) {
    const place = { issuer: `${scheme}://auth.example.com:${port}${base}`, app: `${scheme}://app.example.net:${port}` }
    const insecure = `--allow-insecure-redirects=${scheme === 'http'}`
    keystone('settings', 'set', `KEYSTONE_PUBLIC_URL=${place.issuer}`)
    keystone('client', 'update', 'app', '--redirect-uri', `${place.app}/.keystone/callback`, insecure)
    keystone('client', 'update', 'shop', '--redirect-uri', `${place.app}/shop`, insecure)
    for (const proxy of proxies) {
      const stop = startProxy(proxy, keystone('proxy', 'config', proxy, '--client', 'app', '--upstream', `127.0.0.1:${port + 2}`,
        '--bind', '127.0.0.1', '--certificates', process.cwd(), '--verify-address', `127.0.0.1:${port + 1}`))
      let good = await attempt(`${proxy} ${how}: start`, listens, place)
      for (const [name, step] of good ? Object.entries(steps) : []) good = await attempt(`${proxy} ${how}: ${name}`, step, place) && good
      const log = await stop()
      if (!good) console.log(log.slice(-3000))
    }
  }
} finally {
  await browser.close()
  website.close()
}
