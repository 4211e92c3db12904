"""Local stand-ins for the services that a release is published to."""

import email.parser
import json
import socketserver
import threading
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from itertools import count
from pathlib import Path
from socket import AF_INET, AF_UNIX
from typing import Any
from urllib.parse import parse_qs, urlsplit

Reply = tuple[int, Any]


class Service:
    """An HTTP server in a thread, on a Unix socket or else on a loopback port."""

    def __init__(self, socket: Path | None = None) -> None:
        service, lock = self, threading.Lock()

        class Handler(BaseHTTPRequestHandler):
            def respond(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                with lock:
                    status, value = service.answer(self, body)
                data = value if isinstance(value, bytes) else json.dumps(value).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def log_message(self, format: str, *args: Any) -> None:
                pass

            do_GET = do_POST = do_PATCH = do_DELETE = respond

        class Server(socketserver.ThreadingMixIn, socketserver.TCPServer):
            request_queue_size = 64
            address_family = AF_UNIX if socket else AF_INET

            def handle_error(self, request: Any, client_address: Any) -> None:
                """gh cancels requests; any other failure also shows in the client."""

        address: Any = str(socket) if socket else ("127.0.0.1", 0)
        self.server = Server(address, Handler)
        threading.Thread(target=self.server.serve_forever, args=[0.01]).start()

    def answer(self, request: BaseHTTPRequestHandler, body: bytes) -> Reply:
        raise NotImplementedError

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()


@dataclass
class Release:
    tag: str
    is_draft: bool
    assets: dict[int, tuple[str, bytes]] = field(default_factory=dict)

    def files(self) -> dict[str, bytes]:
        return dict(self.assets.values())


class GitHub(Service):
    """The releases of one repository, as far as gh uses them."""

    # gh reserves this host for a local GitHub.
    REPOSITORY = "http://github.localhost/lab/grid"
    URL = "http://api.github.localhost/repos/lab/grid/releases"

    def __init__(self, socket: Path) -> None:
        self.releases: dict[int, Release] = {}
        self.latest = ""
        # The upload of this file breaks off, and leaves a part of it.
        self.broken_file = ""
        self.numbers = count(1)
        super().__init__(socket)

    def describe(self, number: int) -> dict[str, Any]:
        release = self.releases[number]
        assets = [{"id": key, "name": name, "size": len(data), "url": f"{self.URL}/assets/{key}"}
                  for key, (name, data) in release.assets.items()]
        return {"id": number, "tag_name": release.tag, "draft": release.is_draft, "assets": assets,
                "url": f"{self.URL}/{number}", "upload_url": f"{self.URL}/{number}/assets{{?name}}"}

    def answer(self, request: BaseHTTPRequestHandler, body: bytes) -> Reply:
        url = urlsplit(request.path)
        if url.path == "/graphql":
            return 200, {"data": {"repository": self.query(json.loads(body)["variables"])}}
        match [request.command, *url.path.removeprefix(urlsplit(self.URL).path).split("/")[1:]]:
            case ["GET"]:
                return 200, [self.describe(it) for it in self.releases]
            case ["POST"]:
                number, fields = next(self.numbers), json.loads(body)
                self.releases[number] = Release(fields["tag_name"], fields["draft"])
                return 201, self.describe(number)
            case ["GET", "tags", tag]:
                for number, release in self.releases.items():
                    if release.tag == tag and not release.is_draft:
                        return 200, self.describe(number)
            case ["GET", text]:
                return 200, self.describe(int(text))
            case ["PATCH", text]:
                fields, release = json.loads(body), self.releases[int(text)]
                release.is_draft = fields["draft"]
                self.latest = self.latest if fields.get("make_latest") == "false" else release.tag
                return 200, self.describe(int(text))
            case ["POST", text, "assets"]:
                return self.upload(self.releases[int(text)], parse_qs(url.query)["name"][0], body)
            case [method, "assets", text]:
                (assets,) = [it.assets for it in self.releases.values() if int(text) in it.assets]
                if method == "GET":
                    return 200, assets[int(text)][1]
                del assets[int(text)]
                return 204, b""
        return 404, {"message": "Not Found"}

    def query(self, variables: dict[str, str]) -> dict[str, Any]:
        """Whether a tag exists, or which release has it."""
        tag = variables["tagName"]
        if tag.startswith("refs/tags/"):
            return {"ref": {"id": tag}}
        found = ({"databaseId": number, "isDraft": it.is_draft}
                 for number, it in self.releases.items() if it.tag == tag)
        return {"release": next(found, None)}

    def upload(self, release: Release, name: str, data: bytes) -> Reply:
        if name in release.files():
            return 422, {"message": "already_exists"}
        is_broken = name == self.broken_file
        release.assets[next(self.numbers)] = name, data[:1] if is_broken else data
        return (400, {"message": "the upload broke off"}) if is_broken else (201, {"name": name})


class PackageIndex(Service):
    """PyPI's upload address, with its rules for sizes, classifiers and repeated files."""

    FILE_BYTES_MAX = 100 << 20

    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        self.broken_file = ""
        super().__init__()
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}/legacy/"

    def answer(self, request: BaseHTTPRequestHandler, body: bytes) -> Reply:
        header = f"Content-Type: {request.headers['Content-Type']}\r\n\r\n".encode()
        for part in email.parser.BytesParser().parsebytes(header + body).walk():
            name, data = part.get_filename(), part.get_payload(decode=True)
            if not isinstance(data, bytes):
                continue
            if not name and data.startswith(b"Private ::"):
                return 400, "invalid classifier"
            if name and (name == self.broken_file or len(data) > self.FILE_BYTES_MAX):
                return 400, "the upload failed"
            if name and self.files.setdefault(name, data) != data:
                return 400, "File already exists"
        return 200, "OK"
