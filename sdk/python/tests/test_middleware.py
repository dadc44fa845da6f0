"""The middleware, mostly through the examples of the guides."""

import base64
import hashlib
import json
import re
import ssl
import time
import uuid
from typing import Annotated

import httpx
import jwt
import pytest
from conftest import AUDIENCE, CHECKOUT, PATIENT
from cryptography.hazmat.primitives.asymmetric import ec
from fastapi import FastAPI, WebSocket
from fastapi.testclient import TestClient
from starlette.testclient import WebSocketDenialResponse

from keystone_auth import Claims, Introspector, Verifier, asgi, wsgi
from keystone_auth.fastapi import Auth

INVALID = '401 Bearer error="invalid_token"'


def examples(page):
    return re.findall(r"^```python\n(.*?)^```$", (CHECKOUT / "docs" / page).read_text(), re.M | re.S)


FASTAPI, FLASK, STARLETTE, CALLER, FAKE = examples("integrations/python.md")
BEFORE, AFTER = examples("examples/fastapi.md")


@pytest.fixture
def run(cluster, service, closing, monkeypatch):
    def execute(code, url=cluster.url, secret=service.secret, timeout=PATIENT):
        monkeypatch.setenv("CLIENT_SECRET", secret)
        code = code.replace("http://localhost:8000", url).replace('SECRET"],', f'SECRET"], timeout={timeout},')
        names = {"__name__": "example"}
        exec(code.replace('SECRET"]),', f'SECRET"]), timeout={timeout},'), names)
        for client in names.keys() & {"tokens", "keystone"}:
            closing(names[client])
        return names

    return execute


def call(app, token=None, path="/orders", scheme="Bearer"):
    headers = {"Authorization": f"{scheme} {token}"} if token else {}
    response = (app.test_client() if hasattr(app, "wsgi_app") else TestClient(app)).get(path, headers=headers)
    detail = response.headers.get("WWW-Authenticate") or response.headers.get("Retry-After")
    return f"{response.status_code} {detail}" if detail else response.status_code


def dpop_proof(cluster):
    key = ec.generate_private_key(ec.SECP256R1())
    header = {"typ": "dpop+jwt", "jwk": jwt.algorithms.ECAlgorithm.to_jwk(key.public_key(), as_dict=True)}
    claims = {"jti": str(uuid.uuid4()), "htm": "POST", "htu": f"{cluster.url}/oauth2/token", "iat": int(time.time())}
    return {"DPoP": jwt.encode(claims, key, "ES256", header)}


@pytest.mark.parametrize("code", [FASTAPI, FLASK, STARLETTE, AFTER], ids=["FastAPI", "WSGI", "ASGI", "migrated"])
def test_statuses(cluster, run, serve, code):
    app, clerk = run(code)["app"], cluster.client("--scope", "admin:orders")
    token = clerk.token()
    reader = cluster.client("--scope", "read:orders")
    key = json.loads(cluster.run("api-key", "create", "Key", "--client", reader.id, "--scope", "read:orders", "--json"))
    assert call(app, token) == call(app, token, scheme="bearer") == call(app, key["key"]) == 200
    assert call(app, key["key"], scheme="Token") == call(app, "42|" + key["key"]) == 200
    assert call(app) == call(app, token, scheme="Basic") == "401 Bearer"
    assert call(app, token[:-8] + "AAAAAAAA") == call(app, clerk.token(dpop_proof(cluster))) == INVALID
    assert call(app, cluster.client().token()) == '403 Bearer error="insufficient_scope", scope="read:orders"'
    assert call(app, path="/health") == 404, "an open path reaches the application"
    assert call(run(code, secret="wrong")["app"], token) == 500
    assert call(run(code, url=serve(lambda _: httpx.Response(503)), timeout=0.05)["app"], token) == "503 1"
    clerk.revoke(token)
    assert call(app, token) == INVALID


def test_the_service_from_before_the_migration_still_works(cluster, run):
    app, reader = run(BEFORE)["app"], cluster.client("--scope", "read:orders")
    assert [call(app, token) for token in (reader.token(), cluster.client().token(), "unknown")] == [200, 403, 401]


def test_roles_and_groups(cluster, run):
    app, shop = run(FASTAPI)["app"], cluster.application("--claim", "groups=groups")
    cluster.run("role", "create", "manager")
    manager, auditor, outsider = cluster.user("--role", "manager"), cluster.user(), cluster.user()
    for group, user in [("Audit", auditor), ("Auditors", outsider), ("manager", outsider)]:
        cluster.run("group", "create", group)
        cluster.run("group", "add", group, user)
    lacks = '403 Bearer error="insufficient_scope"'
    for user, answers in {manager: [200, lacks], auditor: [lacks, 200], outsider: [lacks, lacks]}.items():
        token = shop.sign_in(user)
        assert [call(app, token, "/reports"), call(app, token, "/invoices")] == answers, user


def test_openapi_describes_the_authorize_button(cluster, run):
    document = run(FASTAPI)["app"].openapi()
    assert document["paths"]["/orders"]["get"]["security"] == [{"Keystone": ["read:orders"]}]
    assert "parameters" not in document["paths"]["/orders"]["get"]
    flow = document["components"]["securitySchemes"]["Keystone"]["flows"]["authorizationCode"]
    assert (flow["authorizationUrl"], flow["scopes"]) == (f"{cluster.url}/oauth2/authorize", {"read:orders": ""})
    assert run(AFTER)["app"].openapi()["components"]["securitySchemes"]["Keystone"]["scheme"] == "bearer"

    # Swagger UI sends this header to the token endpoint, so the browser asks Keystone for permission.
    asked = {"Origin": "http://localhost:3000", "Access-Control-Request-Method": "POST"}
    preflight = httpx.options(flow["tokenUrl"], headers=asked, timeout=PATIENT, trust_env=False)
    assert "X-Requested-With" in preflight.headers["Access-Control-Allow-Headers"]


def test_the_example_that_calls_another_service(service, run):
    token = run(CALLER)["stock"].auth.token()
    assert jwt.decode(token, options={"verify_signature": False})["sub"] == service.id


@pytest.mark.parametrize("by_middleware", [False, True])
def test_websockets(run, by_middleware):
    app, tokens = FastAPI(), run(FAKE)["FakeTokens"]()
    if by_middleware:
        app.add_middleware(asgi.RequireToken, tokens)

    @app.websocket("/", dependencies=[] if by_middleware else [Auth(tokens).require(role="manager")])
    async def greet(socket: WebSocket):
        await socket.accept()
        await socket.send_text("hello")

    with TestClient(app) as client:
        with client.websocket_connect("/", headers={"Authorization": "Bearer ada"}) as socket:
            assert socket.receive_text() == "hello"
        with pytest.raises(WebSocketDenialResponse) as refused, client.websocket_connect("/"):
            pass
    assert refused.value.status_code == 401


def test_middleware_refuses_bound_tokens_that_its_verifier_accepts(cluster, service, closing):
    app, tokens = FastAPI(), closing(Verifier(cluster.url, audience=AUDIENCE, bound=True, max_age=PATIENT))

    @app.get("/orders")
    def orders(caller: Annotated[Claims, Auth(tokens).require()]):
        return caller

    bound = service.token(dpop_proof(cluster))
    assert "jkt" in tokens.verify(bound)["cnf"]
    assert [call(app, service.token()), call(app, bound)] == [200, INVALID]


def test_a_token_that_is_bound_to_a_certificate_needs_it(service, serve, closing):
    thumbprint = base64.urlsafe_b64encode(hashlib.sha256(b"own").digest()).decode().rstrip("=")
    answer = {"active": True, "aud": AUDIENCE, "cnf": {"x5t#S256": thumbprint}}
    url = serve(lambda _: httpx.Response(200, json={"results": [answer]}))
    tokens = closing(Introspector(url, **service.credentials, audience=AUDIENCE, timeout=PATIENT))
    app = wsgi.RequireToken(lambda *_: [b"passed"], tokens)
    for shown, body in [(b"own", b"passed"), (b"other", b"Unauthorized"), (None, b"Unauthorized")]:
        environ = {"HTTP_AUTHORIZATION": "Bearer bound", "SSL_CLIENT_CERT": shown and ssl.DER_cert_to_PEM_cert(shown)}
        assert app(environ, lambda *_: None) == [body]


def test_mistakes_are_found_at_the_start(cluster, service, run):
    auth = Auth(run(FAKE)["FakeTokens"]())
    with pytest.raises(ValueError, match="audience"):
        Auth(Introspector(cluster.urls, **service.credentials))
    with pytest.raises(ValueError, match="role"):
        auth.require(role=[])
    with pytest.raises(ValueError, match="scope"):
        auth.require('read:"orders"')


@pytest.mark.parametrize(
    ("root", "path", "is_open"),
    [
        ("/api", "/api/health", True),
        ("/api", "/health", True),
        ("/api", "/api/orders", False),
        ("/api", "/api/api/health", False),
        ("", "/api/health", False),
    ],
)
def test_open_paths_below_a_root_path(run, root, path, is_open):
    app = asgi.RequireToken(FastAPI(), run(STARLETTE)["tokens"], open_paths="/health")
    assert TestClient(app, root_path=root).get(path).status_code == (404 if is_open else 401)


@pytest.mark.parametrize("code", [FASTAPI, FLASK, STARLETTE], ids=["FastAPI", "WSGI", "ASGI"])
def test_refusal_is_found_by_the_ids_of_its_request(cluster, run, code):
    app = run(code)["app"]
    client = app.test_client() if hasattr(app, "wsgi_app") else TestClient(app)
    request, trace = str(uuid.uuid4()), uuid.uuid4().hex
    ids = {"X-Request-ID": request, "traceparent": f"00-{trace}-00f067aa0ba902b7-01"}
    assert client.get("/orders", headers={"Authorization": "Bearer nonsense", **ids}).status_code == 401
    [check] = json.loads(cluster.run("token", "explain", "--request", request, "--json"))["checks"]
    assert (check["reason"], check["trace_id"]) == ("malformed", trace)

    good = {"Authorization": f"Bearer {cluster.client('--scope', 'read:orders').token()}", "X-Request-ID": "a, b" * 900}
    assert client.get("/orders", headers=good).status_code == 200
