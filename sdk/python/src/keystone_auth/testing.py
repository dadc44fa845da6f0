"""Runs a real Keystone for your tests. With pytest, the fixture `keystone` is a running DevServer."""

import contextlib
import json
import os
import secrets
import shutil
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import httpx

from ._errors import KeystoneError

__all__ = ["DevServer", "DevServerError"]

_PATIENCE = 60  # seconds
_CHEAP_HASHES = {"KEYSTONE_ARGON2_MEMORY_KIB": "64", "KEYSTONE_ARGON2_PASSES": "1"}
_OUTSIDER = "dev-outsider"  # the role that "keystone dev token" gives to the people of organizations
# Other variables belong to the application under test, and could point a command at a real cluster.
_INHERITED = ("PATH", "SYSTEMROOT", "TEMP", "TMPDIR")


class DevServerError(KeystoneError):
    """Keystone did not start, or has refused a command."""


class DevServer:
    """One node on a free port, with its data in a temporary folder.

    Attributes:
        url: The node's URL, which is also the issuer of its tokens.
        audience: The name of the service under test, for which tokens are issued.
        admin_password: The password of the user "admin".
        data: The data folder.
    """

    def __init__(
        self,
        *,
        program: str | os.PathLike[str] | None = None,
        seed: str | os.PathLike[str] | None = None,
        audience: str | None = None,
        env: Mapping[str, str] | None = None,
    ) -> None:
        """Starts the node, and returns when it is ready.

        Args:
            program: Keystone's program. The default is the variable KEYSTONE_PROGRAM, or keystone on the PATH.
            seed: A file with the users and applications to start with.
            audience: The name of the service under test. The default is https://orders.example, as in the manual.
            env: Settings for the node, and the variables that the seed file refers to.
        """
        self.audience = audience or "https://orders.example"
        self._apis: dict[str, dict[str, str]] = {}
        self._program = _find(program or os.environ.get("KEYSTONE_PROGRAM") or "keystone")
        inherited = {name: os.environ[name] for name in _INHERITED if name in os.environ}
        self._env = {**inherited, **_CHEAP_HASHES, **(env or {})}
        with contextlib.ExitStack() as cleanup:
            self.data = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="keystone-")))
            log = cleanup.enter_context(tempfile.TemporaryFile())
            command = [self._program, "dev", "--json", "--nodes=1", "--port=auto", "--no-demo", "--no-rate-limit"]
            # The pipe ends the node even if this process is killed.
            command += ["--stop-with-stdin", f"--data={self.data}"]
            if seed:
                command.append(f"--seed={os.path.abspath(seed)}")
            process = subprocess.Popen(
                command, cwd=self.data, env=self._env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
            )
            cleanup.callback(_stop, process)
            line = process.stdout.readline() if process.stdout else b""  # "keystone dev" has its own timeout.
            if not line:
                log.seek(0)
                raise DevServerError(f"Keystone did not start:\n{log.read().decode(errors='replace')}")
            report = json.loads(line)
            self.url: str = report["url"]
            self.admin_password: str = report["admin"]["password"]
            self._cleanup = cleanup.pop_all()

    def token(
        self,
        user: str = "test-user",
        *,
        scopes: Sequence[str] = (),
        roles: Sequence[str] = (),
        groups: Sequence[str] = (),
        organization: str | None = None,
        attributes: Mapping[str, str] | None = None,
        audience: str | None = None,
        api: str | None = None,
    ) -> str:
        """Returns a person's access token with exactly these scopes, or else with only read:profile.

        A missing user, scope, role, group or organization is created. Each attribute becomes a claim of the same name.
        The user keeps the roles, groups, organization and attributes. With `api`, the token is for the API with that
        client ID, whose own claims decide what it learns of the attributes.
        """
        flags = [f"--user={user}", *_flags("role", roles), *_flags("group", groups)]
        flags += [f"--attribute={name}={value}" for name, value in (attributes or {}).items()]
        if organization:
            flags.append(f"--organization={organization}")
        return self._token(scopes, audience, api, *flags)

    def service_token(self, *, scopes: Sequence[str] = (), audience: str | None = None, api: str | None = None) -> str:
        """Like `token`, for a calling service in place of a person."""
        return self._token(scopes, audience, api, "--service")

    def revoke(self, token: str) -> None:
        """Revokes an active access token, and returns when every introspector refuses it."""
        response = httpx.post(
            f"{self.url}/oauth2/revoke",
            headers={"Authorization": f"Bearer {token}"},
            data={"token": token},
            timeout=_PATIENCE,
            trust_env=False,
        )
        if response.status_code != 200:
            raise DevServerError(f"the token was not revoked: {response.text}")

    def introspector_options(self) -> dict[str, Any]:
        """Creates a client for the service under test. Returns urls, client_id, client_secret and audience."""
        client_id = f"service-{secrets.token_hex(4)}"
        with contextlib.suppress(DevServerError):  # It may exist already. If it is missing, the next command fails.
            self.run("role", "create", _OUTSIDER)
        flags = ["--kind=service", f"--audience={self.audience}", "--cache-lease", f"--admit={_OUTSIDER}", "--json"]
        secret = json.loads(self.run("client", "create", client_id, *flags))["client_secret"]
        return {"urls": [self.url], "client_id": client_id, "client_secret": secret, "audience": self.audience}

    def api_options(self, api: str) -> dict[str, Any]:
        """Like `introspector_options`, for the API with this client ID, which the seed file or `run` has created."""
        if api not in self._apis:
            client = json.loads(self.run("client", "rotate-secret", api, "--json"))
            self._apis[api] = {"client_secret": client["client_secret"], "audience": client["audiences"][0]}
        return {"urls": [self.url], "client_id": api, **self._apis[api]}

    def run(self, *arguments: str, stdin: str = "") -> str:
        """Runs a command, such as run("session", "end", "ada"), and returns its output."""
        command = [self._program, *arguments, f"--data={self.data}"]
        done = subprocess.run(
            command, env=self._env, input=stdin, capture_output=True, encoding="utf-8", timeout=_PATIENCE
        )
        if done.returncode != 0:
            raise DevServerError(done.stderr.strip())
        return done.stdout

    def close(self) -> None:
        """Stops the node, and deletes its data."""
        self._cleanup.close()

    def __enter__(self) -> "DevServer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _token(self, scopes: Sequence[str], audience: str | None, api: str | None, *flags: str) -> str:
        # Without --scope, a token would get all scopes that earlier tests have asked for.
        wanted = _flags("scope", (scopes.split() if isinstance(scopes, str) else scopes) or "read:profile")
        target = [f"--api={api}"] if api else _flags("audience", audience or self.audience)
        return self.run("dev", "token", *target, *wanted, *flags).strip()


def _flags(name: str, values: Sequence[str]) -> list[str]:
    """Quotes each value as in CSV, because these flags split at commas."""
    escaped = (value.replace('"', '""') for value in ([values] if isinstance(values, str) else values))
    return [f'--{name}="{value}"' for value in escaped]


def _find(program: str | os.PathLike[str]) -> str:
    found = shutil.which(os.fspath(program))
    if not found:
        raise DevServerError(f"can't find the program {program}: put keystone on the PATH, or set KEYSTONE_PROGRAM")
    return os.path.abspath(found)


def _stop(process: subprocess.Popen[bytes]) -> None:
    with process:
        process.terminate()
        try:
            process.wait(_PATIENCE)
        except subprocess.TimeoutExpired:
            process.kill()
