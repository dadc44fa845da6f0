//go:build system

package draft_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

// parsed reads a mapping as from a file.
func parsed(t *testing.T, text string) mapping.Mapping {
	t.Helper()
	path := filepath.Join(t.TempDir(), "mapping.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	m, err := mapping.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// administrators is a program that has its own, who are not to administer the cluster unless a mapping says so.
const administrators = `CREATE TABLE users (id serial PRIMARY KEY, username text, email text, password_hash text, is_superuser bool);
	CREATE TABLE roles (id int PRIMARY KEY, name text); CREATE TABLE user_roles (user_id int, role_id int);
	INSERT INTO users VALUES (1, 'ann', 'ann@example.org', 'h', true), (2, 'bob', 'bob@example.org', 'h', false);
	INSERT INTO roles VALUES (1, 'admin'), (2, 'editor'); INSERT INTO user_roles VALUES (1, 1), (2, 2)`

const superTokens = `CREATE TABLE dashboard_users (user_id char(36) PRIMARY KEY, email text, password_hash text);
	CREATE TABLE dashboard_user_sessions (user_id char(36) REFERENCES dashboard_users);
	CREATE TABLE emailpassword_users (app_id text, user_id char(36), email text, password_hash text, time_joined bigint, PRIMARY KEY (app_id, user_id));
	INSERT INTO emailpassword_users VALUES ('public', gen_random_uuid(), 'ann@example.org', 'h', 1);`

// TestFrameworks: the tables of usual frameworks come in with the mapping that keystone import mapping writes, as it is.
func TestFrameworks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, tables, want string
		mapping            string // "" = the one that is written
		hash               string // of ann's password, if it is made of several columns
	}{
		{
			name: "Django", want: "ann(Editors,Site-managers,is_staff) -bob(Prufer,role-921e5035,role-784f0e08)",
			tables: `CREATE TABLE auth_user (id serial PRIMARY KEY, password varchar(128) NOT NULL, last_login timestamptz, is_superuser bool NOT NULL, username varchar(150) UNIQUE NOT NULL,
					first_name varchar(150) NOT NULL, last_name varchar(150) NOT NULL, email varchar(254) NOT NULL, is_staff bool NOT NULL, is_active bool NOT NULL, date_joined timestamptz NOT NULL);
				CREATE TABLE auth_group (id serial PRIMARY KEY, name varchar(150) UNIQUE NOT NULL);
				CREATE TABLE auth_user_groups (id bigserial PRIMARY KEY, user_id int, group_id int, UNIQUE (user_id, group_id));
				INSERT INTO auth_user VALUES (1, 'h', NULL, false, 'ann', 'Ann', '', 'ann@example.org', true, true, now()), (2, 'h', NULL, false, 'bob', '', '', '', false, false, now());
				INSERT INTO auth_group VALUES (1, 'Editors'), (2, 'Site managers'), (3, 'Prüfer'), (4, 'Врачи'), (5, 'Гости');
				INSERT INTO auth_user_groups (user_id, group_id) VALUES (1, 1), (1, 2), (2, 3), (2, 4), (2, 5)`,
		},
		{
			name: "names of one's own", want: "anna(Staff) -bert",
			tables: `CREATE TABLE accounts (account_no bigint PRIMARY KEY, login text, mail text, pass_hash text, disabled bool, removed_on date);
				CREATE TABLE groups (id int PRIMARY KEY, title text);
				CREATE TABLE account_groups (account_no bigint, group_id int, PRIMARY KEY (account_no, group_id));
				INSERT INTO accounts VALUES (1001, 'anna', 'anna@example.org', 'h', false, NULL), (1002, 'bert', 'bert@example.org', 'h', true, NULL), (1003, 'anna', 'a@example.com', 'h', false, now());
				INSERT INTO groups VALUES (1, 'Staff'); INSERT INTO account_groups VALUES (1001, 1)`,
		},
		{
			name: "Devise", want: "ann@example.org+ -bob@example.org",
			tables: `CREATE TABLE users (id bigserial PRIMARY KEY, email varchar UNIQUE NOT NULL, encrypted_password varchar NOT NULL, reset_password_token varchar, reset_password_sent_at timestamp,
					remember_created_at timestamp, sign_in_count int, current_sign_in_at timestamp, confirmation_token varchar, confirmed_at timestamp, unconfirmed_email varchar,
					failed_attempts int, unlock_token varchar, locked_at timestamp, created_at timestamp(6), updated_at timestamp(6));
				INSERT INTO users (email, encrypted_password, confirmed_at, locked_at) VALUES ('ann@example.org', 'h', now(), NULL), ('bob@example.org', 'h', NULL, now())`,
		},
		{
			name: "Laravel", want: "ann@example.org+ bob@example.org",
			tables: `CREATE TABLE users (id bigserial PRIMARY KEY, name varchar(255) NOT NULL, email varchar(255) UNIQUE NOT NULL, email_verified_at timestamp(0), password varchar(255) NOT NULL,
					remember_token varchar(100), created_at timestamp(0), updated_at timestamp(0), deleted_at timestamp(0));
				INSERT INTO users (name, email, email_verified_at, password, deleted_at) VALUES ('Ann', 'ann@example.org', now(), 'h', NULL), ('Bob', 'bob@example.org', NULL, 'h', NULL), ('Bob', 'bob@example.com', NULL, 'h', now())`,
		},
		{
			name: "ASP.NET Identity", want: "ann+(Admin)[Google 107] -bob",
			tables: `CREATE TABLE "AspNetUsers" ("Id" text PRIMARY KEY, "UserName" varchar(256), "NormalizedUserName" varchar(256), "Email" varchar(256), "NormalizedEmail" varchar(256), "EmailConfirmed" bool NOT NULL,
					"PasswordHash" text, "SecurityStamp" text, "ConcurrencyStamp" text, "PhoneNumber" text, "PhoneNumberConfirmed" bool NOT NULL, "TwoFactorEnabled" bool NOT NULL, "LockoutEnd" timestamptz,
					"LockoutEnabled" bool NOT NULL, "AccessFailedCount" int NOT NULL);
				CREATE TABLE "AspNetRoles" ("Id" text PRIMARY KEY, "Name" varchar(256), "NormalizedName" varchar(256), "ConcurrencyStamp" text);
				CREATE TABLE "AspNetUserRoles" ("UserId" text, "RoleId" text, PRIMARY KEY ("UserId", "RoleId"));
				INSERT INTO "AspNetUsers" VALUES ('a1', 'ann', 'ANN', 'ann@example.org', 'ANN@EXAMPLE.ORG', true, 'h', '', '', NULL, false, false, NULL, true, 0),
					('b2', 'bob', 'BOB', 'bob@example.org', 'BOB@EXAMPLE.ORG', false, 'h', '', '', NULL, false, false, '9999-01-01', true, 0);
				CREATE TABLE "AspNetUserLogins" ("LoginProvider" text NOT NULL, "ProviderKey" text NOT NULL, "ProviderDisplayName" text, "UserId" text NOT NULL, PRIMARY KEY ("LoginProvider", "ProviderKey"));
				CREATE TABLE "AspNetUserTokens" ("UserId" text NOT NULL, "LoginProvider" text NOT NULL, "Name" text NOT NULL, "Value" text);
				INSERT INTO "AspNetUserLogins" VALUES ('Google', '107', 'Google', 'a1');
				INSERT INTO "AspNetRoles" VALUES ('r', 'Admin', 'ADMIN', '');
				INSERT INTO "AspNetUserRoles" VALUES ('a1', 'r')`,
		},
		{
			name: "ASP.NET Identity with an app, an unfinished setup and codes by email", want: "ann[JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP  0/0] bob cid{factor}",
			tables: `CREATE TABLE "AspNetUsers" ("Id" text PRIMARY KEY, "UserName" text, "PasswordHash" text, "TwoFactorEnabled" bool NOT NULL);
				CREATE TABLE "AspNetUserTokens" ("UserId" text, "LoginProvider" text, "Name" text, "Value" text);
				INSERT INTO "AspNetUsers" VALUES ('a', 'ann', 'h', true), ('b', 'bob', 'h', false), ('c', 'cid', 'h', true);
				INSERT INTO "AspNetUserTokens" VALUES ('a', '[AspNetUserStore]', 'AuthenticatorKey', 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP'),
					('a', '[AspNetUserStore]', 'RecoveryCodes', 'x;y'), ('b', '[AspNetUserStore]', 'AuthenticatorKey', 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ')`,
		},
		{name: "SuperTokens with an empty dashboard", want: "ann@example.org", tables: superTokens},
		{name: "SuperTokens with an operator", want: "ann@example.org", tables: superTokens + "INSERT INTO dashboard_users VALUES ('o', 'operator@example.org', 'h')"},
		{name: "an empty table named users", want: "ann@example.org", tables: superTokens + "ALTER TABLE dashboard_users RENAME TO users"},
		{
			name: "Better Auth without a foreign key", want: "ann@example.org+[github 7] bob@example.org{factor}", hash: "salt:key",
			tables: `CREATE TABLE "user" (id text PRIMARY KEY, email text, "emailVerified" bool, "twoFactorEnabled" bool);
				CREATE TABLE account (id text PRIMARY KEY, "accountId" text, "providerId" text, "userId" text, password text);
				INSERT INTO "user" VALUES ('a', 'ann@example.org', true, NULL), ('b', 'bob@example.org', false, true);
				INSERT INTO account VALUES ('1', 'a', 'credential', 'a', 'salt:key'), ('2', '7', 'github', 'a', NULL)`,
		},
		{
			name: "Better Auth", want: "ann@example.org+ -bob@example.org cid@example.org",
			tables: `CREATE TABLE "user" (id text PRIMARY KEY, name text NOT NULL, email text UNIQUE NOT NULL, "emailVerified" bool NOT NULL, image text, "createdAt" timestamptz, "updatedAt" timestamptz,
					role text, banned bool, "banReason" text, "banExpires" timestamptz);
				CREATE TABLE account (id text PRIMARY KEY, "userId" text, "providerId" text, password text);
				INSERT INTO "user" VALUES ('k3Jd', 'Ann', 'ann@example.org', true, NULL, now(), now(), 'user', false, NULL, NULL), ('pQ9x', 'Bob', 'bob@example.org', false, NULL, now(), now(), 'user', true, 'spam', NULL),
					('zz1', 'Cid', 'cid@example.org', false, NULL, now(), now(), 'user', true, 'spam', now() - interval '1 day');
				INSERT INTO account VALUES ('1', 'k3Jd', 'credential', 'h')`,
			mapping: `tables:
  users:
    query: SELECT u.*, a.password FROM "user" u LEFT JOIN account a ON a."userId" = u.id AND a."providerId" = 'credential'
    columns: {password_hash: password, is_verified: emailVerified, created_at: createdAt, updated_at: updatedAt, display_name: name}
`,
		},
		{
			name: "django-otp", want: "ann[3132333435363738393031323334353637383930 hex 6/30] bob",
			tables: `CREATE TABLE auth_user (id serial PRIMARY KEY, password varchar(128) NOT NULL, username varchar(150) UNIQUE NOT NULL, email varchar(254) NOT NULL, is_active bool NOT NULL);
				CREATE TABLE otp_totp_totpdevice (id serial PRIMARY KEY, name varchar(64) NOT NULL, confirmed bool NOT NULL, key varchar(80) NOT NULL, step smallint NOT NULL, t0 bigint NOT NULL,
					digits smallint NOT NULL, tolerance smallint NOT NULL, drift smallint NOT NULL, last_t bigint NOT NULL, user_id int NOT NULL);
				INSERT INTO auth_user VALUES (1, 'h', 'ann', 'ann@example.org', true), (2, 'h', 'bob', 'bob@example.org', true);
				INSERT INTO otp_totp_totpdevice VALUES (1, 'phone', true, '3132333435363738393031323334353637383930', 30, 0, 6, 1, 0, 0, 1), (2, 'phone', false, 'abcd', 30, 0, 6, 1, 0, 0, 2)`,
			mapping: `tables:
  users: {table: auth_user, columns: {password_hash: password}}
  authenticator_apps:
    query: SELECT user_id, key AS secret, 'hex' AS encoding, digits, step AS period, name FROM otp_totp_totpdevice WHERE confirmed
`,
		},
		{
			name: "a column of the users", want: "ann[GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ  0/0] -bob[MFRGGZDFMZTWQ2LKMFRGGZDFMZTWQ2LK  0/0] cid",
			tables: `CREATE TABLE users (id bigserial PRIMARY KEY, email varchar UNIQUE NOT NULL, username text, password varchar NOT NULL, banned_at timestamptz, confirmed_at timestamptz, totp_secret text);
				INSERT INTO users (email, username, password, banned_at, totp_secret) VALUES ('ann@example.org', 'ann', 'h', NULL, 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ'),
					('bob@example.org', 'bob', 'h', now(), 'MFRGGZDFMZTWQ2LKMFRGGZDFMZTWQ2LK'), ('cid@example.org', 'cid', 'h', NULL, NULL)`,
			mapping: `tables:
  users: {columns: {password_hash: password}}
  authenticator_apps: {table: users, columns: {user_id: id, secret: totp_secret}}
`,
		},
		{
			name: "two tenants", want: "ann(editor) bob",
			tables: `CREATE TABLE users (tenant_id int, id int, username text, email text, password_hash text, PRIMARY KEY (tenant_id, id));
				CREATE TABLE roles (id int PRIMARY KEY, name text);
				CREATE TABLE user_roles (tenant_id int, user_id int, role_id int, expires_at timestamptz);
				INSERT INTO users VALUES (1, 1, 'ann', 'ann@example.org', 'h'), (2, 1, 'bob', 'bob@example.org', 'h');
				INSERT INTO roles VALUES (1, 'editor');
				INSERT INTO user_roles VALUES (1, 1, 1, NULL), (2, 1, 1, now() - interval '1 day')`,
		},
		{
			name: "django-allauth 65.23 with a user model of one's own", want: "ann+(Editors,is_staff,is_superuser)[JBSWY3DPEHPK3PXP base32 6/30] bob[3132333435363738393031323334353637383930 hex 6/30] -cid+[google 107]",
			tables: `CREATE TABLE accounts_user (id bigserial PRIMARY KEY, password varchar(128) NOT NULL, last_login timestamptz, is_superuser bool NOT NULL, username varchar(150) UNIQUE NOT NULL,
					first_name varchar(150) NOT NULL, last_name varchar(150) NOT NULL, email varchar(254) NOT NULL, is_staff bool NOT NULL, is_active bool NOT NULL, date_joined timestamptz NOT NULL);
				CREATE TABLE auth_group (id serial PRIMARY KEY, name varchar(150) UNIQUE NOT NULL);
				CREATE TABLE accounts_user_groups (id bigserial PRIMARY KEY, user_id bigint NOT NULL REFERENCES accounts_user, group_id int NOT NULL REFERENCES auth_group);
				CREATE TABLE account_emailaddress (id serial PRIMARY KEY, email varchar(254) NOT NULL, verified bool NOT NULL, "primary" bool NOT NULL, user_id bigint NOT NULL REFERENCES accounts_user);
				CREATE TABLE mfa_authenticator (id bigserial PRIMARY KEY, type varchar(20) NOT NULL, data jsonb NOT NULL, user_id bigint NOT NULL REFERENCES accounts_user, created_at timestamptz, last_used_at timestamptz);
				CREATE TABLE otp_totp_totpdevice (id serial PRIMARY KEY, name varchar(64) NOT NULL, confirmed bool NOT NULL, key varchar(80) NOT NULL, step smallint NOT NULL, t0 bigint NOT NULL,
					digits smallint NOT NULL, tolerance smallint NOT NULL, drift smallint NOT NULL, last_t bigint NOT NULL, user_id bigint NOT NULL REFERENCES accounts_user);
				CREATE TABLE socialaccount_socialaccount (id serial PRIMARY KEY, provider varchar(200) NOT NULL, uid varchar(191) NOT NULL, last_login timestamptz NOT NULL, date_joined timestamptz NOT NULL, extra_data jsonb NOT NULL,
					user_id bigint NOT NULL REFERENCES accounts_user);
				CREATE TABLE socialaccount_socialapp (id serial PRIMARY KEY, provider varchar(30) NOT NULL, name varchar(40) NOT NULL, client_id varchar(191) NOT NULL, secret varchar(191) NOT NULL, provider_id varchar(200) NOT NULL);
				INSERT INTO accounts_user VALUES (1, 'h', NULL, true, 'ann', 'Ann', '', 'ann@example.org', true, true, now()), (2, 'h', NULL, false, 'bob', '', '', 'bob@example.org', false, true, now()),
					(3, '!A1fMzKS1h7BHyas4co3cAXV3ebVCRSQ7o2sccPKP', NULL, false, 'cid', '', '', 'cid@example.org', false, false, now());
				INSERT INTO socialaccount_socialaccount VALUES (1, 'google', '107', now(), now(), '{}', 3);
				INSERT INTO auth_group VALUES (1, 'Editors'); INSERT INTO accounts_user_groups VALUES (1, 1, 1);
				INSERT INTO account_emailaddress VALUES (1, 'Ann@example.org', true, true, 1), (2, 'bob@example.org', false, true, 2), (3, 'cid@example.org', true, true, 3);
				INSERT INTO mfa_authenticator VALUES (1, 'totp', '{"secret": "JBSWY3DPEHPK3PXP"}', 1, now(), NULL), (2, 'recovery_codes', '{"seed": "7c26", "used_mask": 0}', 1, now(), NULL);
				INSERT INTO otp_totp_totpdevice VALUES (1, 'phone', true, '3132333435363738393031323334353637383930', 30, 0, 6, 1, 0, 0, 2)`,
		},
		{
			name: "Flask-AppBuilder 5.3", want: "ann(Admin,Public) -bob(Public)",
			tables: `CREATE TABLE ab_user (id int PRIMARY KEY, first_name varchar(64) NOT NULL, last_name varchar(64) NOT NULL, username varchar(128) UNIQUE NOT NULL, password varchar(256), active bool,
					email varchar(320) UNIQUE NOT NULL, last_login timestamp, login_count int, fail_login_count int, created_on timestamp, changed_on timestamp, created_by_fk int REFERENCES ab_user);
				CREATE TABLE ab_register_user (id int PRIMARY KEY, first_name varchar(64), username varchar(128), password varchar(256), email varchar(320), registration_hash varchar(256));
				CREATE TABLE ab_role (id int PRIMARY KEY, name varchar(64) UNIQUE NOT NULL); CREATE TABLE ab_group (id int PRIMARY KEY, name varchar(100));
				CREATE TABLE ab_user_group (id int PRIMARY KEY, user_id int REFERENCES ab_user, group_id int REFERENCES ab_group);
				CREATE TABLE ab_user_role (id int PRIMARY KEY, user_id int REFERENCES ab_user, role_id int REFERENCES ab_role);
				INSERT INTO ab_user VALUES (1, 'Ann', '', 'ann', 'h', true, 'ann@example.org'), (2, 'Bob', '', 'bob', 'h', false, 'bob@example.org');
				INSERT INTO ab_register_user VALUES (1, 'New', 'new', 'h', 'new@example.org', 'x');
				INSERT INTO ab_role VALUES (1, 'Admin'), (2, 'Public'); INSERT INTO ab_user_role VALUES (1, 1, 1), (2, 1, 2), (3, 2, 2)`,
		},
		{
			name: "Better Auth 1.7", want: "ann@example.org+(app-admin,editor)[google 1138] -bob@example.org(user)",
			tables: `CREATE TABLE "user" (id text PRIMARY KEY, name text NOT NULL, email text UNIQUE NOT NULL, "emailVerified" bool NOT NULL, image text, "createdAt" timestamptz, "updatedAt" timestamptz,
					role text, banned bool, "banReason" text, "banExpires" timestamptz, "twoFactorEnabled" bool);
				CREATE TABLE account (id text PRIMARY KEY, "accountId" text NOT NULL, "providerId" text NOT NULL, "userId" text NOT NULL REFERENCES "user", "accessToken" text, password text);
				INSERT INTO "user" VALUES ('k3Jd', 'Ann', 'ann@example.org', true, NULL, now(), now(), 'admin,editor', false), ('pQ9x', 'Bob', 'bob@example.org', false, NULL, now(), now(), 'user', true);
				INSERT INTO account VALUES ('1', 'k3Jd', 'credential', 'k3Jd', NULL, 'h'), ('2', '1138', 'google', 'k3Jd', 't', NULL)`,
		},
		{
			name: "Auth.js 5", want: "ann@example.org+[github 1138][google 107]",
			tables: `CREATE TABLE users (id serial PRIMARY KEY, name varchar(255), email varchar(255), "emailVerified" timestamptz, image text, password text);
				CREATE TABLE accounts (id serial PRIMARY KEY, "userId" int NOT NULL, type varchar(255) NOT NULL, provider varchar(255) NOT NULL, "providerAccountId" varchar(255) NOT NULL, refresh_token text, access_token text,
					expires_at bigint, id_token text, scope text, session_state text, token_type text);
				INSERT INTO users VALUES (1, 'Ann', 'ann@example.org', now());
				INSERT INTO accounts VALUES (1, 1, 'oidc', 'google', '107', NULL, 't', 1700000000), (2, 1, 'oauth', 'github', '1138', NULL, 't', NULL), (3, 1, 'credentials', 'credentials', '1', NULL, NULL, NULL)`,
		},
		{
			name: "Social Auth for Django 5.9", want: "ann[google-oauth2 107] bob[github 1138]",
			tables: `CREATE TABLE auth_user (id serial PRIMARY KEY, password varchar(128) NOT NULL, username varchar(150) UNIQUE NOT NULL, email varchar(254) NOT NULL, is_active bool NOT NULL);
				CREATE TABLE social_auth_association (id bigserial PRIMARY KEY, server_url varchar(255) NOT NULL, handle varchar(255) NOT NULL, secret varchar(255) NOT NULL, issued int NOT NULL, lifetime int NOT NULL, assoc_type varchar(64) NOT NULL);
				CREATE TABLE social_auth_usersocialauth (id bigserial PRIMARY KEY, provider varchar(32) NOT NULL, uid varchar(255) NOT NULL, extra_data jsonb NOT NULL, user_id int NOT NULL REFERENCES auth_user, created timestamptz, modified timestamptz);
				INSERT INTO auth_user VALUES (1, '!x', 'ann', 'ann@example.org', true), (2, 'h', 'bob', 'bob@example.org', true);
				INSERT INTO social_auth_usersocialauth VALUES (1, 'google-oauth2', 'ann@example.org', '{"sub": "107"}', 1, now(), now()), (2, 'github', '1138', '{"id": 1138}', 2, now(), now())`,
		},
		{
			name: "Logto 1", want: "ann+(editor)[JBSWY3DPEHPK3PXP base32 6/30][google 107] -bob+", hash: "$argon2i$v=19$m=4096",
			tables: `CREATE TABLE users (tenant_id varchar(21) NOT NULL, id varchar(12) PRIMARY KEY, username varchar(128), primary_email varchar(128), primary_phone varchar(128), password_encrypted varchar(256), password_encryption_method varchar,
					name varchar(128), avatar varchar(2048), profile jsonb NOT NULL DEFAULT '{}', application_id varchar(21), identities jsonb NOT NULL DEFAULT '{}', custom_data jsonb NOT NULL DEFAULT '{}', logto_config jsonb NOT NULL DEFAULT '{}',
					mfa_verifications jsonb NOT NULL DEFAULT '[]', is_suspended boolean NOT NULL DEFAULT false, last_sign_in_at timestamptz, created_at timestamptz NOT NULL DEFAULT now(), updated_at timestamptz NOT NULL DEFAULT now());
				CREATE TABLE roles (tenant_id varchar(21) NOT NULL, id varchar(21) PRIMARY KEY, name varchar(128) NOT NULL, description varchar(128) NOT NULL, type varchar NOT NULL DEFAULT 'User');
				CREATE TABLE users_roles (tenant_id varchar(21) NOT NULL, id varchar(21) PRIMARY KEY, user_id varchar(21) NOT NULL REFERENCES users (id), role_id varchar(21) NOT NULL REFERENCES roles (id));
				INSERT INTO users (tenant_id, id, username, primary_email, password_encrypted, is_suspended, identities, mfa_verifications) VALUES ('admin', 'r00t', 'root', NULL, 'h', false, '{}', '[]'),
					('default', 'x1y2', 'ann', 'ann@example.org', '$argon2i$v=19$m=4096', false, '{"google": {"userId": "107", "details": {}}}', '[{"id": "1", "key": "JBSWY3DPEHPK3PXP", "type": "Totp"}, {"id": "2", "type": "BackupCode", "codes": []}]'),
					('default', 'x3y4', 'bob', 'bob@example.org', 'h', true, '{}', '[]');
				INSERT INTO roles VALUES ('default', 'r1', 'editor', ''); INSERT INTO users_roles VALUES ('default', 'ur1', 'x1y2', 'r1')`,
		},
		{
			name: "Directus 11", want: "ann@example.org[google 107] -bob@example.org(Editor)",
			tables: `CREATE TABLE directus_roles (id uuid PRIMARY KEY, name varchar(100) NOT NULL, icon varchar(64) NOT NULL DEFAULT 'x', description text, parent uuid);
				CREATE TABLE directus_users (id uuid PRIMARY KEY, first_name varchar(50), last_name varchar(50), email varchar(128) UNIQUE, password varchar(255), location varchar(255), title varchar(50), description text, tags json, avatar uuid, language varchar(255),
					tfa_secret varchar(255), status varchar(16) NOT NULL DEFAULT 'active', role uuid REFERENCES directus_roles, token varchar(255), last_access timestamptz, last_page varchar(255), provider varchar(128) NOT NULL DEFAULT 'default', external_identifier varchar(255) UNIQUE, auth_data json);
				INSERT INTO directus_roles (id, name) VALUES ('00000000-0000-4000-8000-00000000000a', 'Editor');
				INSERT INTO directus_users (id, email, password, status, role, provider, external_identifier) VALUES ('00000000-0000-4000-8000-000000000001', 'ann@example.org', NULL, 'active', NULL, 'google', '107'),
					('00000000-0000-4000-8000-000000000002', 'bob@example.org', 'h', 'suspended', '00000000-0000-4000-8000-00000000000a', 'default', NULL)`,
		},
		{
			name: "Devise with OmniAuth", want: "ann@example.org[google_oauth2 107] bob@example.org",
			tables: `CREATE TABLE users (id bigserial PRIMARY KEY, email varchar UNIQUE NOT NULL, encrypted_password varchar NOT NULL, provider varchar, uid varchar);
				INSERT INTO users VALUES (1, 'ann@example.org', 'h', 'google_oauth2', '107'), (2, 'bob@example.org', 'h', NULL, NULL)`,
		},
		{
			name: "Gitea 1.25", want: "ann(is_admin) -bob", hash: "$pbkdf2-sha256$i=50000$Nw2dSDJMulE0wimJhK2UvA$kdpshOU",
			tables: `CREATE TABLE "user" (id bigserial PRIMARY KEY, lower_name varchar(255) UNIQUE NOT NULL, name varchar(255) UNIQUE NOT NULL, full_name varchar(255), email varchar(255) NOT NULL, passwd varchar(255) NOT NULL,
					passwd_hash_algo varchar(255) NOT NULL, login_name varchar(255), type int, salt varchar(32), created_unix bigint, last_login_unix bigint, is_active bool, is_admin bool, prohibit_login bool NOT NULL);
				INSERT INTO "user" VALUES (1, 'ann', 'ann', 'Ann', 'ann@example.org', '91da6c84e5', 'pbkdf2$50000$50', '', 0, '370d9d48324cba5134c2298984ad94bc', 1766568617, 0, true, true, false),
					(2, 'bob', 'bob', '', 'bob@example.org', '00', 'pbkdf2$50000$50', '', 0, '00', 1766568617, 0, true, false, true), (3, 'shop', 'shop', '', 'shop@example.org', '', 'pbkdf2$50000$50', '', 1, '', 1766568617, 0, true, false, false)`,
		},
		{
			name: "Redmine 5.0", want: "ann(app-admin)[JBSWY3DPEHPK3PXP  0/0] -bob", hash: "sha1$db29$062c",
			tables: `CREATE TABLE users (id serial PRIMARY KEY, login varchar NOT NULL, hashed_password varchar(40) NOT NULL, firstname varchar(30), lastname varchar(255), admin bool NOT NULL, status int NOT NULL, last_login_on timestamp,
					auth_source_id int, created_on timestamp, updated_on timestamp, type varchar, salt varchar(64), passwd_changed_on timestamp, twofa_scheme varchar, twofa_totp_key varchar);
				CREATE TABLE email_addresses (id serial PRIMARY KEY, user_id int NOT NULL, address varchar NOT NULL, is_default bool NOT NULL);
				INSERT INTO users VALUES (1, 'ann', '062c', 'Ann', '', true, 1, NULL, NULL, now(), now(), 'User', 'db29', NULL, 'totp', 'JBSWY3DPEHPK3PXP'),
					(2, 'bob', '062c', 'Bob', '', false, 3, NULL, NULL, now(), now(), 'User', 'db29', NULL, NULL, 'MFRGGZDFMZTWQ2LK'), (3, '', '', '', 'Staff', false, 1, NULL, NULL, now(), now(), 'Group', NULL, NULL, NULL, NULL);
				INSERT INTO email_addresses VALUES (1, 1, 'ann@example.org', true), (2, 1, 'a@example.com', false)`,
		},
		{
			name: "Payload 3", want: "ann@example.org -bob@example.org", hash: "pbkdf2:sha256:600000$65cd$3465",
			tables: `CREATE TABLE users (id serial PRIMARY KEY, updated_at timestamptz(3) NOT NULL, created_at timestamptz(3) NOT NULL, email varchar UNIQUE NOT NULL, reset_password_token varchar, salt varchar, hash varchar, login_attempts numeric, lock_until timestamptz(3));
				INSERT INTO users VALUES (1, now(), now(), 'ann@example.org', NULL, '65cd', 'pbkdf2-sha256-v1:3465', 0, NULL), (2, now(), now(), 'bob@example.org', NULL, '65cd', 'aa', 5, now() + interval '1 day')`,
		},
		{
			name: "RedwoodJS 8", want: "ann@example.org(app-admin) bob@example.org", hash: "scrypt:16384:8:1$f813$" + strings.Repeat("a5", 32),
			tables: `CREATE TABLE "User" (id serial PRIMARY KEY, email text UNIQUE NOT NULL, "hashedPassword" text NOT NULL, salt text NOT NULL, "resetToken" text, roles text[]);
				INSERT INTO "User" VALUES (1, 'ann@example.org', repeat('a5', 32) || '|16384|8|1', 'f813', NULL, '{admin}'), (2, 'bob@example.org', 'x', '', NULL, NULL)`,
		},
		{
			name: "Medusa 2", want: "ann@example.org", hash: "c2NyeXB0AA8",
			tables: `CREATE TABLE auth_identity (id text PRIMARY KEY, app_metadata jsonb); CREATE TABLE customer (id text PRIMARY KEY, email text, first_name text);
				CREATE TABLE provider_identity (id text PRIMARY KEY, entity_id text NOT NULL, provider text NOT NULL, auth_identity_id text NOT NULL REFERENCES auth_identity, user_metadata jsonb, provider_metadata jsonb, created_at timestamptz, updated_at timestamptz, deleted_at timestamptz);
				INSERT INTO auth_identity VALUES ('authid_1', '{}'), ('authid_2', '{}');
				INSERT INTO provider_identity VALUES ('1', 'ann@example.org', 'emailpass', 'authid_1', NULL, '{"password": "c2NyeXB0AA8"}', now(), now()), ('2', '1138', 'google', 'authid_2', NULL, NULL, now(), now())`,
		},
		{
			name: "Spring Security's schema", want: "ann(ROLE_ADMIN,ROLE_USER) -bob(ROLE_USER)", hash: "{bcrypt}$2a",
			tables: `CREATE TABLE users (username varchar(50) NOT NULL PRIMARY KEY, password varchar(500) NOT NULL, enabled boolean NOT NULL);
				CREATE TABLE authorities (username varchar(50) NOT NULL REFERENCES users, authority varchar(50) NOT NULL, UNIQUE (username, authority));
				INSERT INTO users VALUES ('ann', '{bcrypt}$2a', true), ('bob', '{bcrypt}$2a', false);
				INSERT INTO authorities VALUES ('ann', 'ROLE_ADMIN'), ('ann', 'ROLE_USER'), ('bob', 'ROLE_USER')`,
		},
		{
			name: "Ory Kratos 1.3", want: "ann@example.org+ -bob@example.org cid[JBSWY3DPEHPK3PXP base32 6/30][google 107]", hash: "$2a$12",
			tables: `CREATE TABLE identities (id uuid PRIMARY KEY, schema_id varchar, traits jsonb NOT NULL, created_at timestamp, updated_at timestamp, state varchar, state_changed_at timestamp);
				CREATE TABLE identity_credential_types (id uuid PRIMARY KEY, name varchar);
				CREATE TABLE identity_credentials (id uuid PRIMARY KEY, config jsonb, identity_credential_type_id uuid REFERENCES identity_credential_types, identity_id uuid REFERENCES identities, created_at timestamp, updated_at timestamp);
				CREATE TABLE identity_verifiable_addresses (id uuid PRIMARY KEY, via varchar, verified bool, value varchar, identity_id uuid REFERENCES identities, created_at timestamp);
				INSERT INTO identity_credential_types VALUES ('a0000000-0000-4000-8000-000000000001', 'password'), ('a0000000-0000-4000-8000-000000000002', 'totp');
				INSERT INTO identities VALUES ('00000000-0000-4000-8000-000000000001', 'default', '{"email": "ann@example.org"}', now(), now(), 'active'), ('00000000-0000-4000-8000-000000000002', 'default', '{"email": "bob@example.org"}', now(), now(), 'inactive'),
					('00000000-0000-4000-8000-000000000003', 'default', '{"username": "cid"}', now(), now(), 'active');
				INSERT INTO identity_credentials SELECT gen_random_uuid(), '{"hashed_password": "$2a$12"}', 'a0000000-0000-4000-8000-000000000001', id FROM identities;
				INSERT INTO identity_credentials VALUES (gen_random_uuid(), '{"totp_url": "otpauth://totp/x:cid?digits=6&issuer=x&secret=JBSWY3DPEHPK3PXP"}', 'a0000000-0000-4000-8000-000000000002', '00000000-0000-4000-8000-000000000003');
				INSERT INTO identity_credentials VALUES (gen_random_uuid(), '{"providers": [{"provider": "google", "subject": "107"}]}', NULL, '00000000-0000-4000-8000-000000000003');
				INSERT INTO identity_verifiable_addresses VALUES (gen_random_uuid(), 'email', true, 'ann@example.org', '00000000-0000-4000-8000-000000000001', now())`,
		},
		{
			name: "JupyterHub's native authenticator 1.3", want: "ann -bob", hash: "$2b$12$abc",
			tables: `CREATE TABLE users (id serial PRIMARY KEY, name varchar UNIQUE, admin bool, created timestamp);
				CREATE TABLE users_info (id serial PRIMARY KEY, username varchar NOT NULL, password bytea NOT NULL, is_authorized bool, login_email_sent bool, email varchar, has_2fa bool, otp_secret varchar(16));
				INSERT INTO users_info VALUES (1, 'ann', '$2b$12$abc', true, false, NULL, false, 'JBSWY3DPEHPK3PXP'), (2, 'bob', '$2b$12$abc', false, false, NULL, false, 'JBSWY3DPEHPK3PXP')`,
		},
		{
			name: "administrators of a program", want: "ann(app-admin,is_superuser) bob(editor)", tables: administrators,
		},
		{
			name: "administrators of the old login", want: "ann*(admin) bob(editor)", tables: administrators, mapping: "administrators: true",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			url := testsource.Database(t, c.tables)
			if c.mapping == "" {
				s, err := draft.Inspect(t.Context(), url, mapping.Mapping{})
				if err != nil {
					t.Fatal(err)
				}

				var text strings.Builder
				if err := s.WriteMapping(&text); err != nil {
					t.Fatal(err)
				}

				t.Log(text.String())
				c.mapping = text.String()
			}

			if hash := c.hash; hash != "" {
				s, err := importer.Open(t.Context(), url, parsed(t, c.mapping))
				if err != nil {
					t.Fatal(err)
				}

				first, _, _ := strings.Cut(strings.NewReplacer("(", " ", "[", " ", "+", " ").Replace(c.want), " ")
				if got, _, err := s.HashOf(t.Context(), first); err != nil || got != hash {
					t.Errorf("the password is %s (%v), want %s", got, err, hash)
				}
			}

			all, _ := people(t, url, parsed(t, c.mapping))
			if got := strings.Join(all, " "); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// TestPasswordsElsewhere: people do not come without their passwords unnoticed, and are the same ones by a query as by the table.
func TestPasswordsElsewhere(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE "user" (id text PRIMARY KEY, email text); CREATE TABLE account (user_id text, password text);
		INSERT INTO "user" VALUES ('k3Jd', 'ann@example.org'); INSERT INTO account VALUES ('k3Jd', 'h')`)

	d, err := draft.Inspect(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	var text strings.Builder
	if err := d.WriteMapping(&text); err != nil {
		t.Fatal(err)
	}

	s, err := importer.Open(t.Context(), url, parsed(t, text.String()))
	if err != nil {
		t.Fatal(err)
	}
	if hash, _, err := s.HashOf(t.Context(), "ann@example.org"); hash != "h" {
		t.Errorf("the guessed mapping finds the password %q: %v", hash, err)
	}
	if _, err := importer.Open(t.Context(), url, parsed(t, "tables: {users: {table: user}}")); err == nil || !strings.Contains(err.Error(), "there is no column password_hash") {
		t.Errorf("%v", err)
	}

	names := map[string]bool{}
	for _, m := range []string{
		`tables: {users: {table: user, columns: {password_hash: ""}}}`,
		`tables: {users: {query: 'SELECT u.*, password AS password_hash FROM "user" u JOIN account ON user_id = u.id'}}`,
	} {
		s, err := importer.Open(t.Context(), url, parsed(t, m))
		if err != nil {
			t.Fatal(err)
		}
		names[s.Name()] = true
	}

	if len(names) != 1 {
		t.Errorf("one source has the names %v", names)
	}
}
