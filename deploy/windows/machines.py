"""The machines of the Windows check: a Wine prefix, and a Linux grid."""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Any, Callable, Optional, TypeVar

ROOT = Path(__file__).resolve().parents[2]
WINE = str(ROOT / "deploy/windows/wine.sh")
TIMEOUT_SECONDS = float(os.environ.get("CHECK_TIMEOUT", 600))
# The check has its own network namespace, so this port is free.
SITE = "127.0.0.1:8080"
T = TypeVar("T")


def wait_for(description: str, condition: Callable[[], Optional[T]]) -> T:
    """Polls until the condition gives a true value, and returns that."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        result = condition()
        if result:
            return result
        time.sleep(0.2)
    raise TimeoutError(description)


def run(*args: object, check: bool = True, env: Optional[dict[str, str]] = None) -> str:
    """Runs a command and returns its output. A pipe would stay open in processes that it leaves."""
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
        code = subprocess.run(
            [str(arg) for arg in args], stdin=subprocess.DEVNULL, stdout=out, stderr=errors,
            timeout=TIMEOUT_SECONDS, env={**os.environ, **(env or {})},
        ).returncode
        out.seek(0)
        errors.seek(0)
        text = out.read().decode(errors="replace").replace("\r", "").strip()
        if check and code != 0:
            stderr = errors.read().decode(errors="replace")
            raise RuntimeError(f"{args} failed with {code}: {text}\n{stderr}")
        return text


def start(log: Path, *args: object) -> subprocess.Popen[bytes]:
    """Starts a command that appends its output to a log."""
    with log.open("ab") as out:
        return subprocess.Popen(
            [str(arg) for arg in args], stdin=subprocess.DEVNULL, stdout=out, stderr=out)


def text_of(path: Path) -> str:
    """A file's text; empty if there is no file."""
    return path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""


class Windows:
    """A Wine prefix with a desktop, a taskbar, and a browser that only records addresses."""

    def __init__(self, work: Path) -> None:
        self.work, self.drive = work, work / "prefix/drive_c"
        os.environ.update(WINEPREFIX=str(work / "prefix"), LANG="C.UTF-8")
        os.environ["WINEDLLOVERRIDES"] = "mscoree,mshtml,winemenubuilder.exe="
        self.wine("wineboot", "--init")
        self.set_value(r"HKCU\Software\Wine\Explorer", "Desktop", "shell")
        self.set_value(r"HKCU\Software\Wine\Explorer\Desktops", "shell", "1024x700")
        self.set_value(r"HKCR\http\shell\open\command", "", r"cmd /c echo %1>>C:\browser.txt")
        self.wine("reg", "delete", r"HKCR\http\shell\open\ddeexec", "/f", check=False)
        self.shut_down()
        self.enable_tray_clicks()
        self.boot()
        self.local = next(self.drive.glob("users/*/AppData/Local"))
        self.program = self.local / "Programs/Manyhands/manyhands.exe"

    def enable_tray_clicks(self) -> None:
        """Makes this prefix's `Shell_NotifyIconGetRect` succeed.

        It is a failing stub in Wine 10, and the tray library ignores clicks if it fails.
        """
        library = self.drive / "windows/system32/shell32.dll"
        listing = run("x86_64-w64-mingw32-objdump", "-p", "-h", library)
        (index,) = re.findall(r"\[ *(\d+)\].* Shell_NotifyIconGetRect$", listing, re.MULTILINE)
        (address,) = re.findall(rf"\[ *{index}\] \+base\[ *\d+\] +(\w+) Export RVA", listing)
        (base,) = re.findall(r"ImageBase\s+(\w+)", listing)
        ((section, offset),) = re.findall(r"\.text +\w+ +(\w+) +\w+ +(\w+)", listing)
        at = int(base, 16) + int(address, 16) - int(section, 16) + int(offset, 16)
        # With its mark, Wine would load its own copy instead.
        code = bytearray(library.read_bytes().replace(b"Wine builtin DLL", bytes(16), 1))
        code[at:at + 3] = b"\x31\xc0\xc3"  # xor eax, eax; ret
        library.write_bytes(code)
        os.environ["WINEDLLOVERRIDES"] += ";shell32=n"

    def boot(self) -> None:
        """Starts the services, and a program that keeps the desktop open."""
        start(self.work / "desktop.log", WINE, "wine", "notepad")
        wait_for("the desktop", lambda: "notepad.exe" in self.wine("tasklist"))

    def shut_down(self) -> None:
        """Kills all processes of this prefix, as a power cut would."""
        run(WINE, "wineserver", "--kill", check=False)
        run(WINE, "wineserver", "--wait")

    def wine(self, *args: object, check: bool = True) -> str:
        return run(WINE, "wine", *args, check=check)

    def manyhands(self, *args: object, check: bool = True) -> str:
        return self.wine(self.program, *args, check=check)

    def status(self, *flags: object) -> dict[str, Any]:
        """The worker's snapshot; empty if none runs."""
        output = self.manyhands("worker", "status", "--json", *flags, check=False)
        return dict(json.loads(output or "{}"))

    def set_value(self, key: str, name: str, value: str) -> None:
        self.wine("reg", "add", key, *(["/v", name] if name else ["/ve"]), "/d", value, "/f")

    def value(self, key: str, name: str) -> str:
        """A registry value; empty if there is none."""
        output = self.wine("reg", "query", key, *(["/v", name] if name else ["/ve"]), check=False)
        return output.partition("REG_SZ")[2].strip()

    def run_line(self, line: str) -> None:
        """Runs a command line as Windows would run an autostart entry."""
        (self.drive / "line.bat").write_text(f'start "" {line}\r\n')
        self.wine("cmd", "/c", r"C:\line.bat")

    def opened(self) -> list[str]:
        """The addresses that the browser was given."""
        return text_of(self.drive / "browser.txt").split()

    def processes(self, *required_args: str) -> list[int]:
        """The Linux ids of this prefix's `manyhands.exe` processes with all these arguments."""
        result = []
        for folder in Path("/proc").glob("[0-9]*"):
            try:
                args = (folder / "cmdline").read_text(errors="replace").split("\0")
                environment = (folder / "environ").read_text(errors="replace")
            except OSError:  # it has just ended
                continue
            is_ours = f"WINEPREFIX={self.work}/prefix\0" in environment
            is_manyhands = args[0].strip().lower().endswith("manyhands.exe")
            if is_ours and is_manyhands and set(required_args) <= set(args):
                result.append(int(folder.name))
        return result


class Linux:
    """A coordinator, a scientist, and a worker that can be started and stopped."""

    def __init__(self, work: Path, program: str) -> None:
        self.work, self.program = work, program
        self.worker: Optional[subprocess.Popen[bytes]] = None
        data = work / "grid"
        (work / "grid.toml").write_text("open_enrolment = true\n")
        args = ["coordinator", "--config", work / "grid.toml", "--data", data,
                "--listen", "127.0.0.1:0", "--site", SITE]
        self.coordinator = start(work / "coordinator.log", program, *args)
        wait_for("the coordinator", (data / "address").exists)
        self.manyhands("join", self.invite("scientist"))
        (work / "linux.toml").write_text(
            f"invite = '{self.invite('worker')}'\ndata_dir = '{work}/linux'\nnickname = 'linux'\n"
            "slots = 1\nalways = true\n[peers]\nmode = 'off'\n"
        )

    def manyhands(self, *args: object) -> str:
        return run(self.program, *args, env={"MANYHANDS_PROFILE": str(self.work / "scientist")})

    def invite(self, role: str) -> str:
        return self.manyhands("invite", "--data", self.work / "grid", "--role", role)

    def visit(self, path: str) -> bytes:
        """Gets a page or file of the site, as a browser on Windows."""
        headers = {"User-Agent": "Mozilla/5.0 (Windows NT 10.0; Win64; x64)"}
        request = urllib.request.Request(f"http://{SITE}{path}", headers=headers)
        with urllib.request.urlopen(request) as response:
            return bytes(response.read())

    def join_page_buttons(self) -> list[str]:
        """The targets of the join page's main buttons."""
        return re.findall('class="button main" href="(.*?)"', self.visit("/join").decode())

    def start_worker(self) -> None:
        args = ["worker", "--yes", "--config", self.work / "linux.toml"]
        self.worker = start(self.work / "linux.log", self.program, *args)

    def stop_worker(self) -> None:
        if self.worker is not None:
            self.worker.terminate()
            assert self.worker.wait() == 0
            self.worker = None

    def status(self) -> dict[str, Any]:
        """The worker's snapshot; empty if none runs."""
        args = [self.program, "worker", "status", "--json", "--data", self.work / "linux"]
        return dict(json.loads(run(*args, check=False) or "{}"))

    def close(self) -> None:
        for process in filter(None, [self.worker, self.coordinator]):
            process.kill()
            process.wait()


def print_logs(work: Path) -> None:
    """Shows the end of every log, after a failure."""
    for log in [*work.glob("*.log"), *work.glob("prefix/drive_c/**/service.log")]:
        print(f"--- {log}\n" + "\n".join(text_of(log).splitlines()[-15:]), file=sys.stderr)
