import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

import httpx
import pytest
from conftest import CHECKOUT, PATIENT, http

from keystone_auth import Introspector
from keystone_auth.testing import DevServer, DevServerError

PROGRAM = os.environ["KEYSTONE"]


def test_the_example_of_the_manual_passes(tmp_path):
    page = (CHECKOUT / "docs/connect/testing.md").read_text()
    for name, language in {"test_orders.py": "python", "seed.yaml": "yaml", "pytest.ini": "ini"}.items():
        (tmp_path / name).write_text(re.search(f"```{language}\n(.*?)```", page, re.DOTALL)[1])
    (tmp_path / "test_seed.py").write_text("def test_seed(keystone): keystone.run('user', 'show', 'grace')")
    env = os.environ | {"KEYSTONE_PROGRAM": PROGRAM}
    subprocess.run([sys.executable, "-m", "pytest", "--quiet"], cwd=tmp_path, env=env, check=True)


def test_tokens_have_what_was_asked_for_and_nothing_remains(monkeypatch):
    monkeypatch.setenv("KEYSTONE_PUBLIC_URL", "http://localhost/of-the-application")
    with (
        DevServer(program=PROGRAM, audience="stock") as server,
        Introspector(**server.introspector_options(), timeout=PATIENT) as tokens,
    ):
        first = server.token("ada", scopes="read:stock write:stock", roles=["buyer"], groups="Sales, North")
        assert tokens.verify(server.token("ada")).scopes == {"read:profile"}
        assert tokens.verify(server.service_token(scopes=["read:stock"])).scopes == {"read:stock"}
        assert not tokens.introspect(server.token(audience="billing")).active
        ada = tokens.verify(first)
        assert (ada.username, ada.scopes, ada.groups) == ("ada", {"read:stock", "write:stock"}, {"Sales, North"})
        assert "buyer" in ada.roles
        assert ada["iss"] == server.url
        with pytest.raises(DevServerError, match="not one of them"):
            server.token("admin")
    assert not server.data.exists()
    with pytest.raises(httpx.ConnectError):
        http.get(server.url)


def test_a_service_tells_organizations_apart():
    with (
        DevServer(program=PROGRAM) as server,
        Introspector(**server.introspector_options(), timeout=PATIENT) as tokens,
    ):
        ada = tokens.verify(server.token("ada", organization="acme", attributes={"plan": "gold, yearly"}))
        bob = tokens.verify(server.token("bob", organization="globex"))
        staff = tokens.verify(server.token("sam"))
        assert (ada.org_name, bob.org_name, staff.org_name) == ("acme", "globex", None)
        assert len({ada.org_id, bob.org_id, staff.org_id}) == 3
        assert (ada["plan"], bob.get("plan")) == ("gold, yearly", None)


def test_an_api_gets_its_claims_also_from_the_cache():
    with DevServer(program=PROGRAM) as server:
        flags = ["--kind=api", "--audience=https://trades.example", "--claim=limit=attributes.max", "--cache-lease"]
        server.run("client", "create", "trades", *flags)
        token = server.token("ada", api="trades", attributes={"max": "500"})
        with Introspector(**server.api_options("trades"), cache_lease=True, timeout=PATIENT) as tokens:
            assert [tokens.verify(token)["limit"] for _ in range(3)] == ["500"] * 3
            assert tokens.verify(server.service_token(api="trades"))["limit"] is None
            server.token("ada", api="trades", attributes={"max": "5"})
            assert tokens.verify(token)["limit"] == "5"


def test_a_failed_start_says_why_and_leaves_nothing(tmp_path, monkeypatch):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    with pytest.raises(DevServerError, match="KEYSTONE_PROGRAM"):
        DevServer(program=tmp_path / "missing")
    with pytest.raises(DevServerError, match=r"missing\.yaml"):
        DevServer(program=PROGRAM, seed=tmp_path / "missing.yaml")
    assert not list(tmp_path.iterdir())


def test_parallel_tests_get_tokens_for_any_scope():
    scopes = ["stock:read", "stock-read", "api://stock/read", "patient/*.read", "read:" + "x" * 50]
    with (
        DevServer(program=PROGRAM) as server,
        Introspector(**server.introspector_options(), timeout=PATIENT) as tokens,
        ThreadPoolExecutor(len(scopes)) as pool,
    ):
        issued = list(pool.map(lambda scope: server.token("ada", scopes=[scope]), scopes))
        assert [tokens.verify(token).scopes for token in issued] == [{scope} for scope in scopes]
        assert tokens.verify(server.token("j.r.")).username == "j.r."
        standard = ["openid", "email", "stock:read"]
        assert tokens.verify(server.token("ada", scopes=standard)).scopes == set(standard)


def test_the_dump_of_another_cluster_does_not_bring_its_address(tmp_path):
    seed = tmp_path / "seed.yaml"
    with DevServer(program=PROGRAM) as other:
        other.token()
        seed.write_text(other.run("dump"))
    with DevServer(program=PROGRAM, seed=seed) as server:
        metadata = http.get(f"{server.url}/.well-known/openid-configuration").json()
        assert (metadata["issuer"], metadata["token_endpoint"]) == (server.url, f"{server.url}/oauth2/token")
        assert server.token()


def test_the_node_ends_with_tests_that_crash(tmp_path):
    script = "import os, keystone_auth.testing as t; s = t.DevServer(); print(s.url, flush=True); os._exit(0)"
    env = os.environ | {"KEYSTONE_PROGRAM": PROGRAM, "TMPDIR": str(tmp_path)}
    url = subprocess.check_output([sys.executable, "-c", script], env=env, text=True).strip()
    deadline = time.monotonic() + PATIENT
    with pytest.raises((httpx.NetworkError, httpx.RemoteProtocolError)):
        while time.monotonic() < deadline:
            http.get(f"{url}/health")
            time.sleep(0.05)
