//! Tests which loops are *settled*, and that all loops are counted correctly.
//!
//! A settled loop adds its work once, at its exits, and derives the number of iterations from an
//! induction variable. See `METERING.md` in `manyhands-prepare`.

use super::comparison::assert_equal_counts;

/// Asserts that `body` is counted correctly, and has `exits` settled loop exits.
#[track_caller]
fn assert_settled(body: &str, exits: usize) {
    let body = body.replace("INCREMENT", INCREMENT);
    let runs = assert_equal_counts(&format!(
        r#"(module (memory (export "memory") 1) (global (mut i32) (i32.const 0))
        (func $leaf (param i32) (result i32) (i32.mul (local.get 0) (i32.const 3)))
        (func (export "_start") (local $i i32) (local $n i32) (local $x i32) (local $l i64)
            {body}))"#
    ));
    assert_eq!(runs.settled, exits, "{body}");
}

const INCREMENT: &str = "(local.set $i (i32.add (local.get $i) (i32.const 1)))";

#[test]
fn constant_strides_are_settled() {
    for (from, step, condition) in [
        (0, 1, "(i32.lt_u (local.get $i) (i32.const 100))"),
        (0, 1, "(i32.ne (local.get $i) (i32.const 100))"),
        (100, -1, "(local.get $i)"),
        (100, -1, "(i32.gt_s (local.get $i) (i32.const 0))"),
        (0, 4, "(i32.ne (local.get $i) (i32.const 400))"),
        (0, 12, "(i32.lt_s (local.get $i) (i32.const 1300))"),
        (7, -24, "(i32.ge_s (local.get $i) (i32.const -1000))"),
        (0, 0x1001, "(i32.lt_u (i32.and (local.get $i) (i32.const 0xffff)) (i32.const 0xff00))"),
    ] {
        assert_settled(
            &format!(
                "(local.set $i (i32.const {from})) (loop
                (local.set $x (i32.xor (local.get $x) (local.get $i)))
                (local.set $i (i32.add (local.get $i) (i32.const {step})))
                (br_if 0 {condition}))"
            ),
            1,
        );
    }
}

/// The loop has one exit. The second `i64.mul` multiplies by the modular inverse of the stride.
#[test]
fn i64_induction_variable_is_settled() {
    assert_settled(
        "(local.set $l (i64.const 0x1234567890)) (loop
        (local.set $l (i64.sub (local.get $l) (i64.const 3)))
        (br_if 0 (i64.ne (local.get $l) (i64.const 0x1234567800))))",
        2,
    );
}

#[test]
fn wrapping_induction_variable_is_settled() {
    assert_settled(
        "(local.set $i (i32.const -50))
            (loop INCREMENT (br_if 0 (i32.ne (local.get $i) (i32.const 50))))",
        1,
    );
    assert_settled(
        "(local.set $i (i32.const 0x7ffffff0)) (loop
        (local.set $i (i32.add (local.get $i) (i32.const 8)))
        (br_if 0 (i32.ne (local.get $i) (i32.const -0x7fffff00))))",
        1,
    );
}

/// The variable has only four values, and repeats while the loop continues for another reason. So
/// it does not determine the number of iterations.
#[test]
fn repeating_variable_is_not_settled() {
    assert_settled(
        "(block (loop
        (local.set $i (i32.add (local.get $i) (i32.const 0x40000000)))
        (global.set 0 (i32.add (global.get 0) (i32.const 1)))
        (br_if 1 (i32.gt_u (global.get 0) (i32.const 100)))
        (br_if 0 (i32.ne (local.get $i) (i32.const 1)))))",
        0,
    );
}

/// Unlike above, the variable takes all values before it repeats.
#[test]
fn each_of_several_exits_is_settled() {
    assert_settled(
        "(block (block (loop
            (br_if 1 (i32.load (i32.mul (local.get $i) (i32.const 4))))
            INCREMENT
            (if (i32.gt_u (local.get $i) (i32.const 1000)) (then (br 3)))
            (br_if 2 (i32.eq (global.get 0) (i32.const 5)))
            (br_if 0 (i32.lt_u (local.get $i) (i32.const 50))))))",
        4,
    );
}

#[test]
fn early_return_is_a_settled_exit() {
    assert_settled(
        "(loop INCREMENT
            (if (i32.eq (i32.const 30) (local.get $i)) (then (return)))
            (br_if 0 (i32.ne (local.get $i) (i32.const 40))))",
        2,
    );
}

#[test]
fn settled_loop_may_contain_branches() {
    assert_settled(
        "(loop
            (if (i32.and (local.get $i) (i32.const 1))
                (then (local.set $x (i32.mul (local.get $x) (i32.const 3))))
                (else (drop (call $leaf (local.get $i)))))
            (block (br_if 0 (i32.and (local.get $i) (i32.const 2)))
                (local.set $x (i32.rem_u (local.get $x) (i32.const 11))))
            INCREMENT
            (br_if 0 (i32.ne (local.get $i) (i32.const 64))))",
        1,
    );
}

#[test]
fn settled_loop_may_contain_br_table() {
    assert_settled(
        "(loop
            (block (block (block (br_table 0 1 2 (i32.rem_u (local.get $i) (i32.const 4))))
                (local.set $x (i32.mul (local.get $x) (i32.const 3))))
                (local.set $x (i32.add (local.get $x) (i32.const 3))))
            INCREMENT
            (br_if 0 (i32.ne (local.get $i) (i32.const 64))))",
        1,
    );
}

#[test]
fn loop_left_by_br_table_is_not_settled() {
    assert_settled(
        "(block (loop INCREMENT
            (block (br_table 0 2 (i32.gt_u (local.get $i) (i32.const 9))))
            (br 0)))",
        0,
    );
}

#[test]
fn only_the_inner_loop_is_settled() {
    assert_settled(
        "(loop
                (local.set $i (i32.const 0))
                (loop INCREMENT (br_if 0 (i32.ne (local.get $i) (i32.const 9))))
                (local.set $n (i32.add (local.get $n) (i32.const 1)))
                (br_if 0 (i32.ne (local.get $n) (i32.const 5))))",
        1,
    );
}

#[test]
fn loop_with_two_back_edges_is_not_settled() {
    assert_settled(
        "(loop INCREMENT
            (br_if 0 (i32.and (local.get $i) (i32.const 1)))
            (br_if 0 (i32.ne (local.get $i) (i32.const 64))))",
        0,
    );
}

#[test]
fn loop_without_induction_variable_is_not_settled() {
    // The variable is updated conditionally, twice, by a variable amount, or after the back edge.
    assert_settled(
        "(loop (if (i32.eqz (local.get $x)) (then
            (local.set $i (i32.add (local.get $i) (i32.const 1)))))
        (br_if 0 (i32.ne (local.get $i) (i32.const 20))))",
        0,
    );
    assert_settled(
        "(loop INCREMENT INCREMENT (br_if 0 (i32.ne (local.get $i) (i32.const 20))))",
        0,
    );
    assert_settled(
        "(local.set $x (i32.const 2)) (loop
        (local.set $i (i32.add (local.get $i) (local.get $x)))
        (br_if 0 (i32.ne (local.get $i) (i32.const 20))))",
        0,
    );
    assert_settled("(loop (br_if 0 (i32.ne (local.get $i) (i32.const 0))) INCREMENT)", 0);
}

/// The bound changes while the loop runs, so the variable may repeat.
#[test]
fn loop_with_changing_bound_is_not_settled() {
    assert_settled(
        "(local.set $n (i32.const 10))
            (loop INCREMENT (local.set $n (i32.load (i32.const 0)))
            (br_if 0 (i32.lt_s (local.get $i) (local.get $n))))",
        0,
    );
}

/// Compilers use a temporary like this if they still need the old value.
#[test]
fn update_through_a_temporary_is_settled() {
    assert_settled(
        "(loop
        (local.set $n (i32.add (local.get $i) (i32.const 1)))
        (local.set $x (i32.add (local.get $x) (local.get $i)))
        (local.set $i (local.get $n))
        (br_if 0 (i32.ne (local.get $n) (i32.const 30))))",
        1,
    );
}

#[test]
fn code_after_the_back_edge_and_dead_code_are_counted_correctly() {
    assert_settled(
        "(block (loop INCREMENT
            (br_if 0 (i32.ne (local.get $i) (i32.const 30)))
            (local.set $x (i32.mul (local.get $x) (i32.const 3)))
            (br_if 1 (local.get $x))
            (local.set $x (i32.const 5))
            (br 1)
            (loop (br 0)) (drop (i32.mul))))",
        0,
    );
    assert_settled(
        "(block (loop INCREMENT
            (br_if 0 (i32.ne (local.get $i) (i32.const 30)))
            (local.set $x (i32.mul (local.get $x) (i32.const 3)))
            (br_if 1 (local.get $x))
            (local.set $x (i32.const 5))
            (br 1)))",
        2,
    );
}

#[test]
fn branches_and_loops_with_results_are_counted_correctly() {
    assert_equal_counts(
        r#"(module (memory (export "memory") 1) (global (mut i32) (i32.const 0))
        (func $f (param $i i32) (result i32)
            (block (result i32)
                (loop (result i32)
                (local.set $i (i32.add (local.get $i) (i32.const 1)))
                (drop (br_if 1 (local.get $i) (i32.gt_u (local.get $i) (i32.const 77))))
                (br_if 0 (i32.ne (local.get $i) (i32.const 60)))
                (i32.const 4))
                (i32.add (i32.const 1))))
        (func $two (param $i i32) (result i32 i64)
            (block (result i32 i64)
                (loop
                (local.set $i (i32.add (local.get $i) (i32.const 1)))
                (br_if 0 (i32.ne (local.get $i) (i32.const 60))))
                (br_if 1 (local.get $i) (i64.const 2) (local.get $i))))
        (func (export "_start")
            (i32.store (i32.const 0) (call $f (i32.const 3)))
            (i32.store (i32.const 4) (call $f (i32.const 70)))
            (call $two (i32.const 2)) drop drop))"#,
    );
}
