//! How `manyhands check --native` tells noise, rounding and other causes of a difference apart.

use super::{NATIVE, Project};

#[test]
fn native_program_that_differs_from_itself_is_recognised() {
    let project = Project::printing("", "at 0\n42\n", "date '+at %s'; echo 42");
    project.expect(NATIVE, 1, &["varies between runs", "racing threads", "--mask", "one thread"]);
    project.expect(&format!("{NATIVE} --ignore at"), 0, &["apart from ignored text"]);
}

#[test]
fn every_unit_and_output_that_differs_is_compared_with_a_second_native_run() {
    let job = "args = ['{n}']\naxis = [{ name = 'n', values = [0, 1] }]\noutputs = ['a']";
    let script = "echo 2 >a; if [ $1 = 1 ]; then echo $$; else echo 0; fi";
    let project = Project::writing(job, &[("1", "0\n"), ("out/a", "1\n")], "", script);
    let row = project.json(NATIVE);
    let repeatable = |unit: usize, output: usize| {
        row["native"]["samples"][unit]["outputs"][output]["native_is_repeatable"].as_bool().unwrap()
    };
    assert_eq!([repeatable(0, 1), repeatable(1, 0), repeatable(1, 1)], [true, true, false]);
    let parts = ["run agrees", "run also differs", "varies between runs", "--sanitize"];
    project.expect(&format!("{NATIVE} --unit 1"), 1, &parts);
}

#[test]
fn varying_line_does_not_hide_a_real_difference() {
    let project = Project::printing("", "pid 0\ninflow 1.5\n", "echo pid $$; echo inflow 1.6");
    let parts = ["1 line differs, first at line 2", "first here, but not in 1 other line"];
    assert!(!project.expect(NATIVE, 1, &parts).contains("also differs"));
    let project = Project::printing("", "took 0\ntook 0\n", "echo took $$; echo took 5");
    project.expect(NATIVE, 1, &["also differs"]);
}

#[test]
fn time_does_not_hide_a_result_in_the_same_line() {
    let script = "echo step 1 E=-7.1234 t=0.$$ 99.5%; echo step 2 E=-7.2345 t=0.1234 99.5%";
    let log = |energy| format!("step 1 E=-7.1234 t=0.0 50.0%\nstep 2 E={energy} t=0.0 50.0%\n");
    let parts = ["1 line differs, first at line 2, column 10", "`--tolerance 2e-2`"];
    Project::printing("", &log("-7.3345"), script).expect(NATIVE, 1, &parts);
    let text = Project::printing("", &log("-7.2346"), script).expect(NATIVE, 1, &["also differs"]);
    assert!(!text.contains("--sanitize"), "{text}");
}

#[test]
fn other_order_of_lines_is_named() {
    let text = Project::printing("", "c\na\nb\n", r"printf 'a\nb\nc\n'").expect(NATIVE, 1, &[]);
    assert!(text.contains("only in the order") && !text.contains("--sanitize"), "{text}");
    let text = Project::printing("", "b\nb\na\n", r"printf 'a\na\nb\n'").expect(NATIVE, 1, &[]);
    assert!(!text.contains("only in the order") && text.contains("--sanitize"), "{text}");
}

#[test]
#[cfg(target_os = "linux")]
fn order_that_varies_natively_is_noise() {
    let script = r"case $LD_PRELOAD in '') printf 'a\nb\nc\n';; *) printf 'c\na\nb\n'; esac";
    let parts = ["in another order", "also differs from the first"];
    Project::printing("", "c\na\nb\n", script).expect(NATIVE, 1, &parts);
}

#[test]
#[cfg(target_os = "linux")]
fn second_native_run_has_another_clock() {
    Project::printing("", "none\n", "date +%B").expect(NATIVE, 1, &["also differs"]);
}

#[test]
fn date_is_told_from_a_wrong_result() {
    for (count, is_wrong) in [(1, false), (2, true)] {
        let script = format!("echo built in $(LD_PRELOAD= date +%Y); echo count {count}");
        let text =
            Project::printing("", "built in 1970\ncount 1\n", &script).expect(NATIVE, 1, &[]);
        assert_eq!(
            [text.contains("--sanitize"), !text.contains("describe the date")],
            [is_wrong; 2]
        );
    }
}

#[test]
fn largest_difference_is_shown_with_the_tolerance_that_passes() {
    let script = "echo 1.00100; echo 2.0 3.9; echo 7.1";
    let project = Project::printing("", "1.00000\n2.0 3.0\n7.0\n", script);
    let parts = ["largest relative difference 2.3e-1 at line 2, column 5", "`--tolerance 3e-1`"];
    project.expect(NATIVE, 1, &parts);
    project.expect(&format!("{NATIVE} --tolerance 3e-1"), 0, &["within the tolerance"]);
    let counts = Project::printing("", "1.0 5\n", "echo 1.1 6");
    assert!(!counts.expect(NATIVE, 1, &["largest relative"]).contains("would accept"));
    let zero = Project::printing("", "0.2 -9e-18\n", "echo 0.2 2e-17");
    zero.expect(NATIVE, 1, &["`--absolute-tolerance 3e-17` would accept"]);
    zero.expect(&format!("{NATIVE} --absolute-tolerance 3e-17"), 0, &["within the tolerance"]);
    zero.expect(&format!("{NATIVE} --absolute-tolerance 2e-17"), 1, &[]);
    let hidden = Project::printing("", "1.01\nE nan\n", "echo 1.02; echo E 12.5");
    hidden.expect(NATIVE, 1, &["difference that is no rounding at line 2, column 3", "E nan"]);
}

#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn run_without_fma_tells_rounding_from_other_causes() {
    for (without_fma, expected) in [
        ("1.5000", "the cause is rounding"),
        ("1.9000", "the cause is probably rounding"),
        ("1.0010", "but less"),
        ("1.0000", "without FMA agrees with the first"),
    ] {
        let script =
            format!("case $GLIBC_TUNABLES in *-FMA*) echo {without_fma};; *) echo 1.0; esac");
        let text = Project::printing("", "1.5000\n", &script).expect(NATIVE, 1, &[]);
        assert_eq!(text.contains(expected), is_x86_feature_detected!("fma"), "{text}");
        assert_ne!(text.contains("--sanitize"), text.contains("the cause is"), "{text}");
    }
    // Another line changes by chance.
    let script = "echo count 1; case $GLIBC_TUNABLES in *-FMA*) echo 1 s;; *) echo 0 s; esac";
    let text = Project::printing("", "count 2\n0 s\n", script).expect(NATIVE, 1, &["--sanitize"]);
    assert!(!text.contains("the cause is"), "{text}");
}
