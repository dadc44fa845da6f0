// Starts a proxy with its sample from deploy/proxies, changed as little as it takes to run on this machine.
import { spawn } from 'node:child_process'
import fs from 'node:fs'
import path from 'node:path'

const certificate = path.resolve('proxy.pem')
const key = path.resolve('proxy.key')

// edit replaces texts, each of which the sample must have.
function edit(text, ...pairs) {
  for (const [old, now] of pairs) {
    if (!text.includes(old)) throw new Error(`the sample has no "${old}"`)
    text = text.replaceAll(old, () => now)
  }
  return text
}

// Under a path, nginx passes it on to Keystone, and the other two remove it.
const configure = {
  nginx(sample, { folder, port, tls, base }) {
    let servers = edit(sample, ['listen 443 ssl', `listen 127.0.0.1:${port}${tls ? ' ssl' : ''}`])
    servers = servers.replaceAll(/\/etc\/nginx\/tls\/\S+\.pem/g, certificate).replaceAll(/\/etc\/nginx\/tls\/\S+\.key/g, key)
    if (base) servers = edit(servers, ['location / {\n        proxy_pass', `location ${base}/ {\n        proxy_pass`])
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder};`).join('\n')
    const text = `daemon off;\nmaster_process off;\npid ${folder}/pid;\nerror_log stderr;\nevents {}\nhttp {\naccess_log off;\nroot ${folder};\n${temporary}\n${servers}}\n`
    return [text, (file) => ['-c', file]]
  },

  caddy(sample, { port, tls, base }) {
    if (base) sample = edit(sample, ['\treverse_proxy {\n\t\timport nodes\n\t}', `\thandle_path ${base}/* {\nreverse_proxy {\nimport nodes\n}\n}`], ['/metrics', `${base}/metrics`])
    const sites = sample.replaceAll(/^(\S+\.example\.\w+) \{$/gm, tls ? `https://$1:${port} {\ntls ${certificate} ${key}` : `http://$1:${port} {`)
    const options = `{\nadmin off\nauto_https off\nocsp_stapling off\ndefault_bind 127.0.0.1\nservers {\nprotocols h1 h2\n}\n}\n`
    return [options + sites, (file) => ['run', '--adapter', 'caddyfile', '--config', file]]
  },

  traefik(sample, { port, tls, base }) {
    let text = edit(sample, ['127.0.0.1:8001', `127.0.0.1:${port + 1}`])
    if (base) {
      text = edit(text, ['!PathPrefix(`/metrics`)', `PathPrefix(\`${base}/\`) && !PathPrefix(\`${base}/metrics\`)\n      middlewares: [strip]`],
        ['\n  middlewares:\n', `\n  middlewares:\n    strip: {stripPrefix: {prefixes: [${base}]}}\n`])
    }
    text = tls ? `${text}tls: {certificates: [{certFile: ${certificate}, keyFile: ${key}}]}\n` : edit(text, ['      tls: {}\n', ''])
    const entryPoints = [`web.address=127.0.0.1:${port}`, `verify.address=127.0.0.1:${port + 1}`, 'verify.forwardedHeaders.trustedIPs=127.0.0.1']
    return [text, (file) => ['--global.checkNewVersion=false', `--providers.file.filename=${file}`, ...entryPoints.map((setting) => `--entryPoints.${setting}`)]]
  },
}

export const samples = { nginx: 'nginx.conf', caddy: 'Caddyfile', traefik: 'traefik-routes.yaml' }

// startProxy returns a function that stops the proxy and gives what it has logged.
export function startProxy(name, samplesFolder, place) {
  const folder = fs.mkdtempSync(path.resolve(`${name}-`))
  const sample = edit(fs.readFileSync(path.join(samplesFolder, samples[name]), 'utf8'),
    ...place.nodes.map((node, i) => [`10.0.0.${7 + i}:8000`, node]), ['127.0.0.1:3001', place.website], ['app.example.com', 'app.example.net'])
  const [text, args] = configure[name](sample, { ...place, folder })
  const file = path.join(folder, samples[name])
  fs.writeFileSync(file, text)
  const proxy = spawn(name, args(file), { env: { ...process.env, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder } })
  let log = ''
  for (const output of [proxy.stdout, proxy.stderr]) output.on('data', (part) => { log += part })
  const ended = new Promise((resolve) => proxy.on('close', resolve))
  return async () => {
    proxy.kill('SIGKILL')
    await ended
    return log
  }
}
