"""Functions that read and write files. Runs in an empty folder."""

import csv
import errno
import glob
import os
import sqlite3
import tempfile
from pathlib import Path

from harness import expect, grid, pool, same, warned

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


def written():
    found = {path.name: path.read_text() for path in sorted(Path("out").iterdir())}
    return found, sorted(Path("log.txt").read_text().split())


def search():
    return glob.glob("data/*.csv"), os.path.exists("data/deep/b.csv"), os.path.exists("nowhere")


def save(name):
    with sqlite3.connect(f"{name}.db") as database:
        database.execute("create table t (x)")
    Path(name).write_text("lost")


def spoil(_):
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


def announce():
    Path("out/started").write_text("yes")


def plant():
    Path("out/sitecustomize.py").write_text("raise SystemExit")


if __name__ == "__main__":
    same(read, scratch, inputs=["data", "../above.txt", ABSOLUTE])

    Path("log.txt").write_text("before\n")
    with (
        warned(tolerated=["listed the folder 'out'"]),
        grid(outputs=["out/*.txt", "log.txt"]) as there,
    ):
        expect(
            "no call sees another's files",
            list(there.map(write, range(4), chunksize=2)),
            [True] * 4,
        )
    found = written()
    Path("log.txt").write_text("before\n")
    with pool() as here:
        list(here.map(write, range(4)))
    expect("outputs", found, written())

    with warned("searched for 'data/*.csv'", "looked for 'data/deep/b.csv'"), grid() as there:
        there.submit(search).result()
        notes = there.submit(open, "data/a.csv").exception().__notes__
        expect("a missing input is named", "inputs=['data/a.csv']" in notes[0], True)
    with warned("wrote 'made'", "wrote 'made.db'"), grid() as there:
        there.submit(save, "made").result()
    with warned("removed 'data/a.csv'"), grid(inputs="data/*") as there:
        expect("inputs are restored", set(there.map(spoil, range(2), chunksize=2)), {"x,y\n1,2\n"})
        expect("hidden files stay", there.submit(os.listdir, "data").result(), ["a.csv", "deep"])
    insert(7)
    with warned("first line of 'out/rows.csv'"), grid(outputs="out") as there:
        error = there.submit(insert, 8).exception()
        list(there.map(with_header, range(2)))
    rows = sqlite3.connect("out/all.db").execute("select x from t").fetchall()
    expect("a database is not replaced unseen", (type(error), rows), (FileExistsError, [(7,)]))
    Path("count").write_text("0")
    with warned(), grid(inputs="count", outputs="count") as there:
        errors = [call.exception() for call in there.calls(increment, [1, 1], chunksize=2)]
    expect("no update is lost", list(map(type, errors)), [type(None), FileExistsError])
    with warned("searched for 'data/*/*'"), grid(inputs="data/*.csv") as there:
        there.submit(glob.glob, "data/*.csv").result()
        there.submit(glob.glob, "data/*/*").result()
        expect("errno", there.submit(open, "nowhere").exception().errno, errno.ENOENT)
    with warned("initializer wrote 'out/started'"), grid(initializer=announce, outputs="out") as it:
        it.submit(abs, 1).result()
    with warned("wrote 'out/sitecustomize.py'"), grid(outputs="out") as there:
        there.submit(plant).result()
    expect("no wildcard writes code", os.path.exists("out/sitecustomize.py"), False)
