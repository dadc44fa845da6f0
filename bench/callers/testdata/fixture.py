"""Starts the server of the pytest fixture several times, and prints the milliseconds until each first token."""

import json
import os
import sys
import time

from keystone_auth.testing import DevServer

times = []
for _ in range(int(sys.argv[1])):
    begun = time.monotonic()
    with DevServer(program=os.environ["BENCH_PROGRAM"]) as server:
        server.token("ada", scopes=["read:orders"])
        times.append((time.monotonic() - begun) * 1000)
print(json.dumps(times))
