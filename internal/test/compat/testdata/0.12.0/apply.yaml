# The configuration of a Keystone cluster, for keystone apply.
# Secrets are left out. Refer to them as client_secret: {file: PATH} or {env: NAME}.

settings:
  ACCESS_TOKEN_EXPIRE_MINUTES: 15
  ACCOUNT_LOCKOUT_MINUTES: 15
  ALLOWED_HOSTS: null
  ALLOWED_ORIGINS: null
  DEFAULT_USER_ROLE: user
  JWT_ALGORITHM: ES256
  JWT_ISSUER: own-issuer
  KEYSTONE_ASSERTION_AUDIENCE: issuer
  KEYSTONE_AUDIT_KEEP_COUNT: 10000000
  KEYSTONE_AUDIT_KEEP_DAYS: 0
  KEYSTONE_AUDIT_REFRESHES: daily
  KEYSTONE_BRAND_COLOR: null
  KEYSTONE_BRAND_NAME: null
  KEYSTONE_CLIENT_DOCUMENTS: false
  KEYSTONE_CLIENT_REGISTRATION: "off"
  KEYSTONE_CLIENT_RESOURCES: null
  KEYSTONE_CLIENT_SCOPES: null
  KEYSTONE_COMMAND_LINE_LOGIN: true
  KEYSTONE_DAILY_BACKUPS: false
  KEYSTONE_EMAIL_CODES: false
  KEYSTONE_EMAIL_VERIFICATION_URL: null
  KEYSTONE_HELP_URL: null
  KEYSTONE_HOLD_UPGRADES: false
  KEYSTONE_IGNORE_FINDINGS: null
  KEYSTONE_IMPORT_DEFAULT_ROLE: true
  KEYSTONE_INACTIVE_DAYS: 0
  KEYSTONE_INTERNAL_URLS: null
  KEYSTONE_KEY_PUBLISH: 24h
  KEYSTONE_KEY_ROTATION_DAYS: 0
  KEYSTONE_KNOWN_DEVICE_DAYS: 30
  KEYSTONE_LISTENERS: null
  KEYSTONE_LOCKOUT_UNTIL_UNLOCKED: false
  KEYSTONE_MTLS_URL: null
  KEYSTONE_OAUTH_ISSUER: public_url
  KEYSTONE_PASSKEY_DOMAIN: null
  KEYSTONE_PASSWORD_GRANT: true
  KEYSTONE_PASSWORD_RESET_URL: null
  KEYSTONE_PERSONAL_API_KEYS: true
  KEYSTONE_POSIX_RANGE: 1879048192-2147352575
  KEYSTONE_PRIVACY_URL: null
  KEYSTONE_PUBLIC_URL: http://localhost:13051
  KEYSTONE_RATE_LIMIT_MAIL: 10/hour
  KEYSTONE_REFRESH_RETRY_MINUTES: 1440
  KEYSTONE_REGISTRATION: "off"
  KEYSTONE_SECOND_FACTOR: optional
  KEYSTONE_SECOND_FACTOR_FROM: null
  KEYSTONE_SESSION_LIMIT: 0
  KEYSTONE_SHARED_COMPUTER_IDLE_MINUTES: 15
  KEYSTONE_SIGN_IN_HOURS: 168
  KEYSTONE_SIGN_IN_IDLE_MINUTES: 480
  KEYSTONE_SIGN_IN_NOTICE: null
  KEYSTONE_SIGN_IN_REMEMBER_DAYS: 30
  KEYSTONE_SMS_PER_HOUR: 300
  KEYSTONE_SMS_PREFIXES: null
  KEYSTONE_TOKEN_FORMAT: at+jwt
  KEYSTONE_TRUSTED_PROXIES: null
  KEYSTONE_WIFI_CERTIFICATE: node
  MAX_LOGIN_ATTEMPTS: 5
  PASSWORD_MAX_AGE_DAYS: 0
  PASSWORD_MAX_LENGTH: 128
  PASSWORD_MIN_LENGTH: 8
  PASSWORD_PASSPHRASE_LENGTH: 20
  PASSWORD_PREVENT_REUSE_COUNT: 5
  PASSWORD_REQUIRE_DIGITS: true
  PASSWORD_REQUIRE_LOWERCASE: true
  PASSWORD_REQUIRE_SPECIAL: true
  PASSWORD_REQUIRE_UPPERCASE: true
  RATE_LIMIT_API: 100/minute
  RATE_LIMIT_LOGIN: 5/minute
  RATE_LIMIT_REFRESH: 10/minute
  RATE_LIMIT_REGISTER: 3/hour
  RATE_LIMIT_SERVICE_TOKEN: 20/minute
  REFRESH_TOKEN_EXPIRE_DAYS: 3650
  SERVICE_TOKEN_EXPIRE_MINUTES: 15

scopes:
  - name: read:files
    description: Read files

roles:
  - name: admin
    description: Administrators
    scopes:
      - admin:audit
      - admin:backup
      - admin:clients
      - admin:cluster
      - admin:import
      - admin:keys
      - admin:permissions
      - admin:roles
      - admin:scopes
      - admin:tokens
      - admin:users
      - read:events
      - read:profile
      - write:profile
  - name: reader
    description: Reads files
    scopes: ['read:files']
  - name: service
    description: Programs
  - name: user
    description: People with an account
    scopes: ['read:profile', 'write:profile']

providers:
  - kind: github
    issuer: https://github.com
    name: github
    title: GitHub
    client_id: id
    enabled: false

organizations:
  - name: chandler
    title: Ship Chandler Ltd

groups:
  - name: Crew
    description: Everybody aboard
    parents: [Staff]
  - name: Guests
    managed_by: [Crew]
    allow_requests: true
  - name: Octocats
    provider: github
    external_id: octo/cats
  - name: Staff
    roles: [reader]

clients:
  - client_id: leaked
    name: Leaked
    is_active: false
    first_party: true
  - client_id: logbook
    name: Logbook
    client_type: public
    first_party: true
    allowed_groups: [Staff]
    claims:
      deck:
        when:
          - group: Crew
            value: upper
        value: none
      rank: attributes.rank
  - client_id: nas
    name: NAS
    first_party: true
    protocol: ldap
    passwords: device
  - client_id: reports
    name: Reports
    scopes: ['read:files']
    audiences: ['https://files.example']
    allowed_ips: [127.0.0.0/8]
    first_party: true
  - client_id: shop
    name: Shop
    redirect_uris: ['http://localhost:13051/health/live']
    first_party: false
    grant_types:
      - authorization_code
      - refresh_token
      - urn:ietf:params:oauth:grant-type:device_code
  - client_id: wifi
    name: Wi-Fi
    allowed_ips: [192.0.2.0/24]
    first_party: true
    protocol: radius

site_profiles:
  - name: ships
    groups: [Crew]
    clients: [logbook]
    settings:
      MAX_LOGIN_ATTEMPTS: "3"

sites:
  - name: ship
    url: http://localhost:13052
    roles: [reader]
    groups: [Crew]
    clients: [logbook, reports]
    max_extension: 1209600

webhooks:
  - title: Paused
    url: http://localhost:13051/hook
    enabled: false

looks:
  - client_id: shop
    color: '#284ea7'
