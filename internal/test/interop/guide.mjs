// Reads guides, and starts what they show: creates the files of a section and runs its commands, as a reader does.
import { execFileSync, spawn } from 'node:child_process'
import fs from 'node:fs'
import net from 'node:net'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

export const [issuer, password, folder, only, ...guides] = process.argv.slice(2)

const fileName = /^(?:\/\/|#|<!--) (\S+\.\w+)(?: -->)?$/

// read returns the apps of a guide: those sections that contain files. A block is a file if its first line is a comment with a
// name, and a list of commands otherwise. The option limits them to sections such as express, or add-login/express.
export function read(guide) {
  const page = path.basename(guide, '.md')
  const apps = fs.readFileSync(guide, 'utf8').split(/^## /m).slice(1).map((section) => {
    const title = section.split('\n', 1)[0]
    const app = { title, name: `${page}/${title}`, files: {}, commands: '' }
    for (const [, language, body] of section.matchAll(/^```(\w*)\n(.*?)^```$/gms)) {
      const name = body.split('\n', 1)[0].match(fileName)?.[1]
      if (name) app.files[name] = body
      else if (language === 'sh') app.commands += body
      else throw new Error(`${guide}: a block in "${title}" has no file name`)
    }
    return app
  }).filter((app) => Object.keys(app.files).length > 0)
  const words = only.toLowerCase().split(',')
  return apps.filter(({ title, name }) => words.some((word) => [title, name].some((text) => text.toLowerCase().startsWith(word))))
}

// Apps that are still being installed don't listen yet, so their ports look free.
const promisedPorts = new Set()

// start runs the commands of a section in a folder of its own. The last one is the server.
export async function start(app) {
  do app.port = Number(execFileSync('freeport', { encoding: 'utf8' }))
  while (promisedPorts.has(app.port))
  promisedPorts.add(app.port)
  app.url = `http://localhost:${app.port}`
  app.folder = path.resolve(folder, app.name.toLowerCase().replaceAll(/\W+/g, '-'))
  app.log = path.join(app.folder, 'log')
  const places = { 'localhost:8000': new URL(issuer).host, 3000: app.port, 4000: app.port + 1 }
  const adapt = (text) => text.replaceAll(/localhost:8000|3000|4000/g, (found) => places[found]) // in one pass: a port may contain 3000
  for (const [name, text] of Object.entries(app.files)) {
    const file = path.join(app.folder, name)
    fs.mkdirSync(path.dirname(file), { recursive: true })
    fs.writeFileSync(file, adapt(text))
  }
  const log = fs.openSync(app.log, 'w')
  app.process = spawn('sh', ['-euc', adapt(app.commands)], { cwd: app.folder, detached: true, stdio: ['ignore', log, log] })
  await until('the app listens', 600, async () => {
    if (app.process.exitCode !== null) throw new Error(`the commands ended with ${app.process.exitCode}`)
    return fetch(app.url, { redirect: 'manual' }).then(() => true, () => false)
  })
}

export async function stop(app) {
  if (app.process?.exitCode !== null) return
  process.kill(-app.process.pid)
  await until(`${app.name} ends`, 30, () => refusesConnections(app.port))
}

// refusesConnections avoids fetch, which reuses its connection. A server that shuts down gracefully waits while that one is in use.
function refusesConnections(port) {
  return new Promise((resolve) => {
    const socket = net.connect(port, 'localhost')
    socket.on('error', () => resolve(true))
    socket.on('connect', () => {
      socket.destroy()
      resolve(false)
    })
  })
}

// attempt takes a step with each app for which all steps before have worked.
export async function attempt(apps, name, step) {
  for (const app of apps.filter((app) => !app.failed)) {
    try {
      await step(app)
      console.log(`${app.name}: ${name} works`)
    } catch (error) {
      process.exitCode = 1
      app.failed = true
      console.log(`${app.name}: ${name} fails: ${error.message}\n${await app.shown?.() ?? ''}\n${fs.readFileSync(app.log, 'utf8').slice(-4000)}`)
    }
  }
}

export const keystone = (...args) => execFileSync('keystone', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })

// rotateKeys takes as long as an access token lives.
export async function rotateKeys() {
  keystone('key', 'rotate')
  await until('the new keys sign', 180, () => !keystone('key', 'list', '--json').includes('"published"'))
}

export async function until(what, seconds, hope) {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await sleep(250)) {
    if (await hope()) return
  }
  throw new Error(`not within ${seconds} seconds: ${what}`)
}
