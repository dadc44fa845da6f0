"""app.py PORT: a WSGI application that answers every request, of any method, with what it was told."""
import json
import socketserver
import sys
from wsgiref import simple_server


def application(environ, start_response):
    told = {name: value for name, value in environ.items() if name.startswith("HTTP_")}
    told["PATH_INFO"], told["REQUEST_METHOD"] = environ["PATH_INFO"], environ["REQUEST_METHOD"]
    told["BODY_LENGTH"] = str(len(environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))))
    headers = [("Content-Type", "text/plain"), ("X-Application", "yes")]
    if environ["PATH_INFO"].startswith("/careless/"):  # leaves as much as it can in the browser
        headers[0] = ("Content-Type", "text/html")
        headers += [("Cache-Control", "private, max-age=3600"), ("Set-Cookie", f"own={told['HTTP_X_AUTH_USERNAME']}; Path=/; Max-Age=3600")]
    if "HTTP_ORIGIN" in environ:
        headers += [("Access-Control-Allow-Origin", environ["HTTP_ORIGIN"]), ("Access-Control-Allow-Credentials", "true")]
    if "HTTP_ACCESS_CONTROL_REQUEST_METHOD" in environ:
        headers += [("Access-Control-Allow-Methods", "DELETE"), ("Access-Control-Allow-Headers", "Authorization")]
    start_response("200 OK", headers)
    return [json.dumps(told).encode()]


class Server(socketserver.ThreadingMixIn, simple_server.WSGIServer):
    daemon_threads = True


simple_server.make_server("127.0.0.1", int(sys.argv[1]), application, Server).serve_forever()
