"""The fixture `keystone`. pytest finds this module through the entry point in pyproject.toml."""

from collections.abc import Iterator

import pytest

from .testing import DevServer


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("keystone_seed", "file with the users and applications of the fixture keystone")
    parser.addini("keystone_audience", "name of the service for which the fixture keystone issues tokens")


@pytest.fixture(scope="session")
def keystone(pytestconfig: pytest.Config) -> Iterator[DevServer]:
    """A real Keystone node, which all tests of the session share."""
    name = pytestconfig.getini("keystone_seed")
    seed = pytestconfig.rootpath / name if name else None
    with DevServer(seed=seed, audience=pytestconfig.getini("keystone_audience")) as server:
        yield server
