"""Measures the CPU cost of programs in the sandbox over that of their native builds."""

import argparse
import sys
from contextlib import ExitStack
from pathlib import Path
from statistics import geometric_mean, median

import lockstep
from forms import Native, RunError, Sandboxed

# Each column divides the cost of one form by that of another.
RATIOS = {
    "baseline": ("baseline", "native"),
    "total": ("resumable", "native"),
    "tier": ("optimised", "native"),
    "compiler": ("clang", "native"),
    "engine": ("plain", "clang"),
    "nans": ("canonical", "plain"),
    "metering": ("metered", "canonical"),
    "checkpoints": ("resumable", "metered"),
}
NATIVE_FORMS = ("native", "clang")
SANDBOX_FORMS = ("plain", "canonical", "metered", "optimised", "resumable")

Round = dict[str, lockstep.Task]
Row = dict[str, float]


def run_round(forms: dict[str, Native | Sandboxed], previous: Round | None) -> Round:
    """Runs all forms, at such rates that they would have finished `previous` together."""
    tasks = {name: it.start(previous[name].cpu_s if previous else 1) for name, it in forms.items()}
    lockstep.run(tasks.values())
    for form in forms.values():
        form.finish()
    return tasks


def summarise(rounds: list[Round]) -> Row:
    row = {"native_s": median(it["native"].cpu_s for it in rounds)}
    for column, (above, below) in RATIOS.items():
        if above in rounds[0] and below in rounds[0]:
            ratios = [it[above].cost() / it[below].cost() for it in rounds]
            row[column] = median(ratios)
            if column == "total":
                row["spread"] = max(ratios) / min(ratios)
    return row


def measure(name: str, args: argparse.Namespace) -> Row:
    folder = (args.work / name).resolve()
    with ExitStack() as cleanup:
        natives = {it: Native(cleanup, folder, it) for it in NATIVE_FORMS if it not in args.skip}
        modules = {it: Sandboxed(cleanup, folder, args.twin, it)
                   for it in SANDBOX_FORMS if it not in args.skip}
        if args.baseline:
            twin, work = args.baseline
            modules["baseline"] = Sandboxed(cleanup, work / name, twin, "resumable")
        # The tier starts clang, which cannot run in lockstep.
        compiled = run_round({it: modules[it] for it in modules if it != "optimised"}, None)
        tier_compile_s = modules["optimised"].compile_alone() if "optimised" in modules else 0
        # The first round only sets the rates.
        rounds = [run_round({**natives, **modules}, None)]
        for _ in range(args.rounds):
            rounds.append(run_round({**natives, **modules}, rounds[-1]))
    if len({it.reply for form, it in modules.items() if form not in ("plain", "baseline")}) > 1:
        raise RunError("the deterministic forms gave different results")
    row = summarise(rounds[1:] or rounds)
    row["compile_s"] = compiled["resumable"].cpu_s
    row["compile_s_per_mb"] = row["compile_s"] / (modules["resumable"].module_bytes / 1e6)
    if "optimised" in modules:
        row["tier_compile_s"] = tier_compile_s
    if args.baseline:
        row["compile_over_baseline"] = compiled["resumable"].cost() / compiled["baseline"].cost()
    return row


def print_row(name: str, row: Row) -> None:
    print(f"| {name} |", *(f"{value:.2f} |" for value in row.values()), flush=True)


def print_figures(name: str, row: Row) -> None:
    units = {"native_s": "s", "compile_s": "s", "tier_compile_s": "s",
             "compile_s_per_mb": "s/MB"}
    for column, value in row.items():
        print(f"figure {name}_{column} {value:.3f} {units.get(column, 'ratio')}")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("twin", type=Path, help="a release build of manyhands-twin")
    parser.add_argument("work", type=Path, help="the folder of build.sh")
    parser.add_argument("programs", nargs="*", default=["tuned", "held-out"],
                        help="names or sets of programs.txt; default: those in C and C++")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--skip", nargs="+", default=[], help="forms to leave out",
                        choices=[*NATIVE_FORMS[1:], *SANDBOX_FORMS[:-1]])
    parser.add_argument("--baseline", nargs=2, type=Path, metavar=("TWIN", "WORK"),
                        help="another version, to run in the same rounds")
    return parser.parse_args()


def main() -> None:
    args = parse_arguments()
    lines = Path(__file__).with_name("programs.txt").read_text(encoding="utf-8").splitlines()
    sets = {line.split()[0]: line.split()[1] for line in lines if not line.startswith("#")}
    if unknown := set(args.programs) - {*sets, *sets.values()}:
        sys.exit(f"not in programs.txt: {', '.join(sorted(unknown))}")
    lockstep.use_one_core()
    print("Ratios of", "CPU time" if lockstep.open_counter(0) is None else "cycles")
    rows: dict[str, Row] = {}
    for name in (it for it in sets if {it, sets[it]} & set(args.programs)):
        try:
            rows[name] = measure(name, args)
        except (RunError, OSError) as error:
            sys.exit(f"{name}: {error}")
        if len(rows) == 1:
            print("| program |", " | ".join(rows[name]), "|\n|---|" + "---|" * len(rows[name]))
        print_row(name, rows[name])
    means = {}
    for group in [*dict.fromkeys(sets[name] for name in rows), "all"]:
        members = [row for name, row in rows.items() if group in (sets[name], "all")]
        means[group] = {key: geometric_mean(row[key] for row in members) for key in members[0]}
        print_row(f"geometric mean, {group}", means[group])
    for name, row in (rows | means).items():
        print_figures(name, row)


if __name__ == "__main__":
    main()
