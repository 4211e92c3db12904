//! The stack of a trap, and the clock that advances with work.

use manyhands_test_support::grid::Grid;
use manyhands_test_support::trial::needs_programs;
use serde_json::{Value, json};

use crate::Folder;

const TRAPS: &str = "#include <stdlib.h>
    static int divide(int a, int b) {
        return a / b;
    }
    __attribute__((noinline)) int average(int count) {
        double sum = 0;
        for (int i = 0; i < 1000; i++) sum += rand() * 0.5;
        return divide(sum, count);
    }
    int main(int count, char **arguments) {
        return !average(atoi(arguments[1]));
    }\n";

fn check(folder: &Folder, job: &str) -> Value {
    folder.write("job.toml", &format!("name = 'j'\nmodule = 'a.out'\n{job}"));
    serde_json::from_str(&folder.shell("$M check job.toml --json 2>/dev/null").1).unwrap()
}

pub(crate) fn trap_names_functions_and_lines() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", TRAPS);
    folder.manyhands("cc a.c");
    assert_eq!(check(&folder, "args = ['0']")["stack"], json!(["average", "main"]));
    let lines = json!(["divide (a.c:3)", "average (a.c:8)", "main (a.c:11)"]);
    for options in ["-g -m32", "-g -O0", "-g"] {
        folder.manyhands(&format!("cc {options} a.c"));
        for keys in ["checkpoint = false", "clock = 'work'"] {
            assert_eq!(
                check(&folder, &format!("args = ['0']\n{keys}"))["stack"],
                lines,
                "{options}"
            );
        }
    }

    let grid = Grid::with_workers(&["ada", "grace"]);
    let job = grid.submit(&folder.0.path().join("job.toml"));
    grid.wait_until_ended(job, 1);
    let why = grid.ok(&["why", &format!("{}/0", job.0)]);
    let stack =
        "by zero; in divide (a.c:3), called from average (a.c:8), called from main (a.c:11)";
    assert!(why.contains(stack), "{why}");
    Ok(())
}

pub(crate) fn line_table_does_not_change_the_work_count() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", TRAPS);
    let [plain, marked] = ["cc a.c", "cc -g a.c"].map(|command| {
        folder.manyhands(command);
        check(&folder, "args = ['1']")
    });
    assert_eq!(plain["outcome"], "success");
    assert_eq!(plain["work"], marked["work"]);
    Ok(())
}

pub(crate) fn mismatched_call_is_explained() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "double half(double);\nint main(int n, char **v) { return half(n); }");
    folder.write("b.c", "float half(float a) { return a / 2; }");
    folder.write("c.c", "double half();\nint main(void) { return half(1.0); }");
    let explanation = "a call of `half` with other types than its definition has";
    for options in ["-fno-lto a.c", "-O2 a.c", "-O2 c.c"] {
        let (_, printed) = folder.shell(&format!("$M cc -w {options} b.c"));
        assert_eq!(printed.matches("calling it crashes the program").count(), 1, "{printed}");
        assert_eq!(check(&folder, "")["stack"], json!([explanation, "main"]));
    }
    folder.write("d.c", "double half(double a, int unused) { return a / 2; }");
    assert_eq!(folder.shell("$M cc -w -O2 c.c d.c"), (0, String::new()));
    Ok(())
}

pub(crate) fn silent_failure_names_its_files() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "#include <stdio.h>\nint main(void) { return !!fopen(\"notes\", \"w\"); }");
    folder.write("job.toml", "name = 'j'\nmodule = 'a.out'");
    folder.expect("$M cc a.c; $M check job.toml", 1, "the program wrote `notes`, but a failed");
    Ok(())
}

pub(crate) fn files_may_be_named_like_folders() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("gcc")?;
    folder.write(
        "a.c",
        r#"#include <stdio.h>
        #include <unistd.h>
        int main(void) {
            FILE *scratch = fopen("tmp", "w");
            fputc(fgetc(fopen("./in", "r")), scratch), fclose(scratch);
            printf("%d ", rename("tmp", "out")), printf("%d ", access("tmp", F_OK));
            printf("%c\n", fgetc(fopen("out", "r")));
        }"#,
    );
    folder.write("data", "7");
    let files = "outputs = ['out']\ninput = [{ path = 'in', file = 'data' }]";
    folder.write("job.toml", &format!("name = 'j'\nmodule = 'a.out'\n{files}"));
    let script = "gcc a.c -o native; $M cc a.c; $M check job.toml --native native";
    folder.expect(script, 0, "0 -1 7");
    Ok(())
}

pub(crate) fn cpu_limit_is_checked() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "int main(void) { for (volatile int i = 0; i < 100000000; i++); }");
    folder.write("job.toml", "name = 'j'\nmodule = 'a.out'\nlimits.cpu = '1 ms'");
    folder.expect("$M cc a.c; $M check job.toml", 0, "would fail, as `limits.cpu` is only 1 ms");
    folder.write("a.c", "int main(void) { for (volatile int i = 0;; i++); }");
    folder.expect("$M cc a.c; $M check job.toml >report", 1, "limit of CPU time");
    folder.expect("cat report", 0, "limits.cpu");
    folder.expect("cat report", 0, "instructions until it was stopped");
    Ok(())
}

pub(crate) fn time_budget_ends_after_the_same_work() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        r#"#include <stdio.h>
        #include <stdlib.h>
        #include <time.h>
        int main(int count, char **arguments) {
            unsigned long state = 1, rounds = 0, batch = atol(arguments[1]);
            unsigned long wanted = count > 2 ? atol(arguments[2]) : 0;
            for (; (clock() < CLOCKS_PER_SEC / 10 && !wanted) || rounds < wanted; rounds++) {
                for (unsigned long i = 0; i < batch; i++) state = state * state + i;
            }
            struct timespec due, now;
            clock_t used = clock();
            clock_gettime(CLOCK_MONOTONIC, &due), due.tv_sec += 5;
            clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL);
            clock_gettime(CLOCK_MONOTONIC, &now);
            long late_ms = (now.tv_sec - due.tv_sec) * 1000 + (now.tv_nsec - due.tv_nsec) / 1000000;
            printf("%lu %lu\n", rounds, state);
            return late_ms < 0 || late_ms > 10 || clock() - used > CLOCKS_PER_SEC / 100;
        }"#,
    );
    folder.manyhands("cc a.c");
    let [small, plain, large] = [("100", true), ("100", false), ("1000000", true)].map(|it| {
        let keys = format!("args = ['{}']\ncheckpoint = {}", it.0, it.1);
        check(&folder, &format!("clock = 'work'\nseed = 1\n{keys}"))
    });
    assert_eq!(small["printed"], plain["printed"]);
    for (batch, report) in [(100, small), (1_000_000, large)] {
        assert!(report["outcome"] == "success" && report["reproducible"] == true, "{report}");
        // A tenth of a second is 400 million of the program's own instructions.
        let rounds = report["printed"][0].as_str().unwrap().split(' ').next().unwrap();
        let own = check(&folder, &format!("args = ['{batch}', '{rounds}']\ncheckpoint = false"));
        assert!((400..420).contains(&(own["work"][0].as_u64().unwrap() / 1_000_000)), "{own}");
    }
    Ok(())
}
