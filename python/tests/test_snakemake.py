"""`snakemake --executor manyhands`, with the real Snakemake and a grid on loopback."""

import csv
import json
import os
import shutil
import signal
import stat

import pytest

from native_lab import Lab, require_native
from snakemake_project import Project, eventually, finish

require_native()
pytest.importorskip("snakemake")

FEATURES = r"""
    configfile: "config.yaml"
    envvars: "LAB_NAME"
    shell.prefix("set -euo pipefail; export PREFIXED=yes; ")
    FAR = os.path.abspath("../far away")

    def parts(wildcards):
        folder = checkpoints.split.get().output[0]
        return expand("out/part {n}.txt", n=sorted(glob_wildcards(folder + "/{n}.txt").n))

    rule all:
        input: "out/joined", "out/paths", "out/named", "out/flag", "out/script", "out/python",
            "out/piped", "out/grouped", "out/large-a", "out/large-b", "out/link"

    checkpoint split:
        input: "data/words.txt"
        output: directory("out/parts")
        log: "out/parts/log"
        shell: "mkdir -p {output}/empty; awk '{{ print > \"{output}/\" NR \".txt\" }}' {input}"

    rule shout:
        input: "out/parts/{n}.txt"
        output: temp("out/part {n}.txt")
        params: mark=config["mark"]
        shell: "echo $(tr a-z A-Z < {input}){params.mark}{wildcards.n} > {output:q}"

    rule join:
        input: parts=parts, folder="out/parts"
        output: protected("out/joined")
        benchmark: repeat("benchmark.tsv", 2)
        threads: 2
        shell: "(cat {input.parts:q}; ls {input.folder}; echo {threads} $(nproc)) > {output}"

    rule paths:
        input: FAR + "/absolute.txt", "../far away/relative.txt", workflow.source_path("cached")
        output: "out/paths", FAR + "/result.txt"
        params: other=FAR + "/parameter.txt"
        shell: "cat {input:q} {params.other:q} | tee {output:q}"

    rule named:
        input: "data/words.txt"
        output: "out/named"
        params: index="index/genome"
        shell:
            "(tools/tool; cat {input}.idx {params.index}.1 more/*.txt; ls folder; "
            "echo $LAB_NAME $PREFIXED $(ls -d {resources.tmpdir}/.)) > {output}"

    rule flag:
        output: touch("out/flag")
        shell: "echo scratch > forgotten.txt"

    rule script:
        input: words="data/words.txt"
        output: "out/script"
        params: mark=config["mark"]
        shadow: "shallow"
        script: "scripts/count.sh"

    rule python:
        input: "out/script"
        output: "out/python"
        group: "pair"
        run:
            shell("echo {config[mark]} | cat {input} - > {output}")

    rule source:
        output: pipe("out/pipe")
        shell: "seq 100000 > {output}"

    rule sink:
        input: "out/pipe"
        output: "out/piped"
        shell: "wc -l < {input} > {output}"

    rule early:
        output: temp("out/early")
        group: "pair"
        shell: "echo early > {output}"

    rule late:
        input: "out/early", "/dev/null"
        output: "out/grouped"
        group: "pair"
        shell: "cat {input} {input} > {output}"

    rule large:
        input: "data/{name}.bin", "data/shared.bin", "data/words.txt"
        output: "out/large-{name}"
        shell: "cksum {input} > {output}"

    rule link:
        input: "data/words.txt"
        output: "out/link"
        shell: "ln -s ../{input} {output}"
"""

BLOCKED = """
    rule blocked:
        output: "result"
        shell: "touch /tmp/{0}; until [ -e /tmp/go ]; do sleep 0.05; done; echo done > {{output}}"
"""

PYTHON = "channels: [conda-forge]\ndependencies: [python=3.12, six]\n"


@pytest.fixture(scope="module")
def lab():
    with Lab() as lab:
        yield lab


@pytest.fixture
def project(lab, tmp_path):
    project = Project(tmp_path / "my project", lab)
    yield project
    for process in project.processes:
        process.kill()
        process.wait()
        process.stdout.close()


def new_jobs(lab, before):
    return lab.jobs()[len(before):]


def test_workflow_gives_the_files_of_a_local_run(project):
    project.env["LAB_NAME"] = "Ada's lab"
    project.write({
        "Snakefile": FEATURES,
        "config.yaml": "mark: '!'",
        "cached": "cached\n",
        "data/words.txt": "one\ntwo\nthree\n",
        "data/words.txt.idx": "companion\n",
        "data/a.bin": "a" * 2**20, "data/b.bin": "b" * 2**20, "data/shared.bin": "s" * 2**26,
        "index/genome.1": "prefix\n",
        "more/1.txt": "pattern\n",
        "folder/listed": "",
        "tools/tool": "#!/bin/bash\necho tool\n",
        "scripts/helper.sh": "count() { wc -l; }",
        "scripts/count.sh": """
            part=helper; . scripts/$part.sh
            echo $(count < ${snakemake_input[words]}) ${snakemake_params[mark]} \\
                > ${snakemake_output[0]}
        """,
        **{f"../far away/{it}.txt": f"{it}\n" for it in ("absolute", "relative", "parameter")},
    })
    (project.folder / "tools/tool").chmod(0o755)

    output = project.run()

    on_grid = project.files("out")
    assert on_grid["joined"].startswith(b"ONE!1\nTWO!2\nTHREE!3\n1.txt\n")
    assert on_grid["joined"].endswith(b"\n2 2\n")
    assert project.read("../far away/result.txt") == "absolute\nrelative\ncached\nparameter\n"
    assert not (project.folder / "out/joined").stat().st_mode & stat.S_IWUSR
    assert "Rule flag also wrote forgotten.txt" in output
    assert output.count("also wrote") == 1
    assert not (project.folder / "forgotten.txt").exists()
    assert "run here: python\n" in output
    rounds = list(csv.DictReader(project.read("benchmark.tsv").splitlines(), delimiter="\t"))
    assert len(rounds) == 2 and all(float(it["s"]) >= 0 for it in rounds)
    assert not any((project.folder / ".snakemake/manyhands").iterdir())
    assert "Nothing to be done" in project.run()

    shutil.rmtree(project.folder / "out")
    project.env["TMPDIR"] = "/tmp"
    project.run_locally()
    assert on_grid == project.files("out")


def test_failures_name_their_causes_and_keep_their_logs(project):
    project.write({"secret.dat": "1", "Snakefile": r"""
        NAMES = "good retried broken unsent tool absent kind hungry container gpu".split()
        rule all:
            input: expand("out/{name}", name=NAMES)
        rule good:
            output: "out/good"
            shell: "echo to the terminal; pwd > {output}"
        rule retried:
            output: "out/retried"
            retries: 2
            resources: mem_mb=lambda wildcards, attempt: 100 * attempt
            shell: "echo {resources.mem_mb} > {output}; [ {resources.mem_mb} = 200 ]"
        rule broken:
            output: "out/broken"
            log: "logs/broken.log"
            shell: "echo partial > {output}; echo why > {log}; exit 7"
        rule unsent:
            output: "out/unsent"
            shell: "cat $(echo SECRET.DAT | tr A-Z a-z) > {output}"
        rule tool:
            output: "out/tool"
            shell: "echo $(git --version) > {output}"
        rule absent:
            output: "out/absent"
            shell: "true"
        rule kind:
            output: "out/kind"
            shell: "mkdir {output}"
        rule hungry:
            output: "out/hungry"
            log: "logs/hungry.log"
            resources: mem="50MB"
            shell: "awk 'BEGIN {{ while (i++ < 3e6) a[i] = i; system(\"sleep 300\") }}' > {output}"
        rule contained:
            output: "out/container"
            container: "docker://debian"
            shell: "touch {output}"
        rule gpu:
            output: "out/gpu"
            resources: gpu=1
            shell: "touch {output}"
    """})

    output = project.run("--keep-going", code=1)

    assert sorted(os.listdir(project.folder / "out")) == ["good", "retried"]
    assert project.read("out/retried") == "200\n"
    assert project.read("logs/broken.log") == "why\n"
    assert "memory" in project.read("logs/hungry.log")
    for message in [
        "\nto the terminal\n",
        "An output of rule good contains absolute paths",
        "the command exited with code 7",
        "Raise the rule's `mem_mb`",
        "The job did not get secret.dat",
        "git: command not found\nThe job ran in the base image",
        "the command did not write the output out/absent",
        "out/kind must be a folder only if it is a `directory()`",
        "the container `docker://debian` cannot be pulled",
        "rule gpu needs a GPU",
    ]:
        assert message in output


@pytest.mark.parametrize("count", [40, pytest.param(1_000, marks=pytest.mark.long)])
def test_ready_jobs_share_grid_jobs(project, count):
    project.write({"Snakefile": f"""
        rule all:
            input: expand("out/{{n}}", n=range({count}))
        rule square:
            output: "out/{{n}}"
            shell: "echo $(({{wildcards.n}} ** 2)) > {{output}}"
    """})
    before = project.lab.jobs()
    project.run()
    assert project.files("out") == {str(n): b"%d\n" % n**2 for n in range(count)}
    jobs = new_jobs(project.lab, before)
    assert sum(job["units"]["total"] for job in jobs) == count
    assert len(jobs) <= count / 40


def test_without_a_group_two_hosts_must_agree(project):
    project.write({"Snakefile": """
        rule all:
            input: "same", "random", "broken"
        rule same:
            output: directory("same")
            log: "same.log"
            shell: "mkdir {output}; touch {output}/{{a,b,c}}; echo $SRANDOM | tee {log}"
        rule random:
            output: "random"
            shell: "echo $SRANDOM$SRANDOM > {output}"
        rule broken:
            output: "broken"
            log: "broken.log"
            shell: "echo the reason > {log}; false"
    """})
    project.run("--keep-going", hosts=(), code=1)
    assert project.files("same").keys() >= {"a", "b", "c"}
    assert "not returned with a quorum" in project.read("same.log")
    assert "the reason" in project.read("broken.log")
    assert not (project.folder / "random").exists()


def test_interrupt_cancels_the_grid_job(project):
    project.write({"Snakefile": BLOCKED.format("interrupted")})
    process = project.start()
    eventually(lambda: project.lab.unit_file("interrupted"))
    process.send_signal(signal.SIGINT)
    finish(process, code=1)
    assert project.lab.jobs()[-1]["state"] == "cancelled"
    assert not (project.folder / "result").exists()


def test_job_fails_if_its_grid_job_is_cancelled(project):
    project.write({"Snakefile": BLOCKED.format("cancelled")})
    process = project.start()
    eventually(lambda: project.lab.unit_file("cancelled"))
    number = project.lab.jobs()[-1]["id"]
    project.lab.manyhands("cancel", str(number))
    assert "cancelled" in finish(process, code=1).partition("message:")[2].splitlines()[0]


def test_unknown_grid_is_reported_at_the_start(project, tmp_path):
    project.env["MANYHANDS_PROFILE"] = str(tmp_path / "nobody")
    project.write({"Snakefile": BLOCKED.format("never")})
    assert "cannot use the grid" in project.run(code=1)


@pytest.mark.long
def test_workflow_outlasts_restarts_of_the_coordinator_and_a_worker(project, lab):
    project.write({"Snakefile": BLOCKED.format("restarted")})
    process = project.start()
    marker, worker = eventually(lambda: lab.unit_file("restarted"))
    lab.kill("coordinator")
    assert any("Waiting for the coordinator" in line for line in process.stdout)
    lab.kill(worker)
    marker.unlink()
    lab.start("coordinator")
    lab.start(worker)
    marker, _ = eventually(lambda: lab.unit_file("restarted"))
    marker.with_name("go").touch()
    finish(process)
    assert project.read("result") == "done\n"


@pytest.mark.long
def test_jobs_wait_for_the_quota_of_open_jobs(project):
    project.write({"Snakefile": """
        rule all:
            input: "out/100", "out/200", "out/300"
        rule shape:
            output: "out/{n}"
            resources: mem_mb=lambda wildcards: int(wildcards.n), runtime=5
            shell: "touch {output}"
    """})
    quota = ["scientist", project.lab.manyhands("key"), "--data", project.lab.data, "--jobs"]
    project.lab.manyhands(*quota, "1")
    try:
        project.run()
    finally:
        project.lab.manyhands(*quota, "none")
    assert len(project.files("out")) == 3


@pytest.mark.long
def test_python_scripts_and_wrappers_run_in_their_environments(project):
    project.write({
        "workflow/Snakefile": """
            config["table"] = os.path.abspath("table.dat")
            rule all:
                input: "out/conda", "out/plain", "out/wrapped"
            rule conda:
                output: "out/conda"
                params: numbers=[1, 2]
                conda: "envs/python.yaml"
                script: "scripts/sum.py"
            rule plain:
                output: "out/plain"
                script: "scripts/plain.py"
            rule wrapped:
                output: "out/wrapped"
                log: "wrapped.log"
                wrapper: "file:" + os.path.abspath("wrappers/jq")
        """,
        "table.dat": "39",
        "workflow/envs/python.yaml": PYTHON,
        "workflow/scripts/helper.py": "def total(numbers): return sum(numbers)",
        "workflow/scripts/sum.py": """
            import sys, six, helper
            number = int(open(snakemake.config["table"]).read())
            with open(snakemake.output[0], "w") as file:
                print(sys.version_info[:2], helper.total([number, *snakemake.params.numbers]),
                      file=file)
        """,
        "workflow/scripts/plain.py": """
            import getpass
            open(snakemake.output[0], "w").write(getpass.getuser())
        """,
        "wrappers/jq/environment.yaml": "channels: [conda-forge]\ndependencies: [jq]\n",
        "wrappers/jq/wrapper.py": """
            from snakemake.shell import shell
            log = snakemake.log_fmt_shell(stdout=False)
            shell("jq -n '6 * 7' > {snakemake.output} {log}")
        """,
    })
    project.run()
    assert project.files("out") == {"conda": b"(3, 12) 42\n", "plain": b"unit", "wrapped": b"42\n"}


@pytest.mark.long
def test_r_scripts_and_notebooks_run_in_the_default_image(project):
    cell = {
        "cell_type": "code", "id": "a", "metadata": {}, "outputs": [], "execution_count": None,
        "source": 'open(snakemake.output[0], "w").write(2 * open(snakemake.input[0]).read())',
    }
    kernel = {"name": "python3", "display_name": "Python", "language": "python"}
    project.write({
        "Snakefile": """
            rule notebook:
                input: "out/r"
                output: "out/notebook"
                log: notebook="executed.ipynb"
                notebook: "double.ipynb"
            rule r:
                output: "out/r"
                params: n=6
                script: "scripts/main.R"
        """,
        "software.yml": "channels: [conda-forge]\ndependencies: [r-base, nbconvert, ipykernel]\n",
        "scripts/helper.R": "times7 <- function(n) 7 * n",
        "scripts/main.R": """
            snakemake@source("helper.R")
            cat(times7(snakemake@params$n), file = snakemake@output[[1]])
        """,
        "double.ipynb": json.dumps({
            "nbformat": 4, "nbformat_minor": 5, "cells": [cell],
            "metadata": {"kernelspec": kernel, "language_info": {"name": "python"}},
        }),
    })
    project.run("--manyhands-image", "software.yml")
    assert project.files("out") == {"r": b"42", "notebook": b"4242"}
    assert json.loads(project.read("executed.ipynb"))["cells"][-1]["execution_count"] == 2
