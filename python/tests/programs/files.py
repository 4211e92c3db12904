"""Functions that read and write files. Runs in an empty folder."""

import csv
import errno
import glob
import os
import sqlite3
import tempfile
from pathlib import Path

from harness import compare_all, expect, grid, pool, warns_about

Path("study/data/deep").mkdir(parents=True)
Path("study/out").mkdir()
Path("above.txt").write_text("above")
ABSOLUTE = Path("absolute ü.txt").resolve()
ABSOLUTE.write_text("absolute")
os.chdir("study")
Path("data/a.csv").write_text("x,y\n1,2\n")
Path("data/deep/b.csv").write_text("x,y\n3,4\n")
HERE = Path.cwd()
Path("data/.env").write_text("secret")


def read():
    names = sorted(glob.glob("data/**/*.csv", recursive=True))
    rows = [list(csv.DictReader(Path(name).read_text().splitlines())) for name in names]
    return (
        names,
        rows,
        Path("../above.txt").read_text(),
        ABSOLUTE.read_text(),
        (HERE / "data/a.csv").resolve().read_text(),
    )


def scratch():
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "part").write_text("1")
        return os.listdir(folder)


def write(number):
    Path("out/partial").write_text(f"{number}")
    os.replace("out/partial", f"out/{number}.txt")
    with open("log.txt", "a") as log:
        print(number, file=log)
    return sorted(os.listdir("out")) == [f"{number}.txt"]


def read_outputs():
    actual = {path.name: path.read_text() for path in sorted(Path("out").iterdir())}
    return actual, sorted(Path("log.txt").read_text().split())


def search():
    return glob.glob("data/*.csv"), os.path.exists("data/deep/b.csv"), os.path.exists("nowhere")


def save(name):
    with sqlite3.connect(f"{name}.db") as database:
        database.execute("create table t (x)")
    Path(name).write_text("lost")


def remove_input(_):
    text = Path("data/a.csv").read_text()
    os.remove("data/a.csv")
    return text


def insert(number):
    with sqlite3.connect(HERE / "out/all.db") as database:
        database.execute("create table if not exists t (x)")
        database.execute("insert into t values (?)", [number])


def with_header(number):
    with open("out/rows.csv", "a") as file:
        file.write(f"{number}\n" if file.tell() else f"x\n{number}\n")


def increment(step):
    count = int(Path("count").read_text())
    Path("count").write_text(str(count + step))


def write_once():
    if not os.path.exists("out/once"):
        Path("out/once").write_text("1")


def write_marker():
    Path("out/started").write_text("yes")


def write_module():
    Path("out/sitecustomize.py").write_text("raise SystemExit")


if __name__ == "__main__":
    compare_all(read, scratch, inputs=["data", "../above.txt", ABSOLUTE])

    Path("log.txt").write_text("before\n")
    with (
        warns_about(tolerated=["listed the folder 'out'"]),
        grid(outputs=["out/*.txt", "log.txt"]) as remote,
    ):
        expect(
            "no call sees another's files",
            list(remote.map(write, range(4), chunksize=2)),
            [True] * 4,
        )
    actual = read_outputs()
    Path("log.txt").write_text("before\n")
    with pool() as local:
        list(local.map(write, range(4)))
    expect("outputs", actual, read_outputs())

    with warns_about("searched for 'data/*.csv'", "looked for 'data/deep/b.csv'"), grid() as remote:
        remote.submit(search).result()
        notes = remote.submit(open, "data/a.csv").exception().__notes__
        expect("a missing input is named", "inputs=['data/a.csv']" in notes[0], True)
    with warns_about("wrote 'made'", "wrote 'made.db'"), grid() as remote:
        remote.submit(save, "made").result()
    with warns_about("removed 'data/a.csv'"), grid(inputs="data/*") as remote:
        texts = set(remote.map(remove_input, range(2), chunksize=2))
        expect("inputs are restored", texts, {"x,y\n1,2\n"})
        expect("no hidden files", remote.submit(os.listdir, "data").result(), ["a.csv", "deep"])
    for expected in [], ["looked for 'out/once'"]:
        with warns_about(*expected), grid(outputs="out") as remote:
            remote.submit(write_once).result()
    Path("out/runs/first").mkdir(parents=True)
    for pattern in "out", "out/*/*/*.txt", HERE / "out":
        with warns_about(), grid(outputs=pattern) as remote:
            remote.submit(Path("out/runs/first/a.txt").write_text, str(pattern)).result()
        expect("existing subfolders", Path("out/runs/first/a.txt").read_text(), str(pattern))
    insert(7)
    with warns_about("header of 'out/rows.csv'"), grid(outputs="out") as remote:
        error = remote.submit(insert, 8).exception()
        list(remote.map(with_header, range(2)))
    rows = sqlite3.connect("out/all.db").execute("select x from t").fetchall()
    expect("a database is not overwritten", (type(error), rows), (FileExistsError, [(7,)]))
    Path("count").write_text("0")
    with warns_about(), grid(inputs="count", outputs="count") as remote:
        errors = [call.exception() for call in remote.calls(increment, [1, 1], chunksize=2)]
    expect("no update is lost", list(map(type, errors)), [type(None), FileExistsError])
    with warns_about("searched for 'data/*/*'"), grid(inputs="data/*.csv") as remote:
        remote.submit(glob.glob, "data/*.csv").result()
        remote.submit(glob.glob, "data/*/*").result()
        expect("errno", remote.submit(open, "nowhere").exception().errno, errno.ENOENT)
    options = {"initializer": write_marker, "outputs": "out"}
    with warns_about("initializer wrote 'out/started'"), grid(**options) as remote:
        remote.submit(abs, 1).result()
    with warns_about("wrote 'out/sitecustomize.py'"), grid(outputs="out") as remote:
        remote.submit(write_module).result()
    expect("no wildcard writes code", os.path.exists("out/sitecustomize.py"), False)
