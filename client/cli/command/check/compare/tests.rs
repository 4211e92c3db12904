//! Tests of the comparison of outputs.

use super::Agreement::{Different, Identical, IgnoredLines, WithinTolerance};
use super::{Agreement, Comparison, Difference, Excerpt, Rules, compare};

fn rules(tolerance: f64, ignore: &[&str]) -> Rules {
    let ignore = ignore.iter().map(|&text| text.to_owned()).collect();
    Rules { tolerance, ignore, ..Rules::default() }
}

fn diff(a: impl AsRef<[u8]>, b: impl AsRef<[u8]>) -> Comparison {
    compare(a.as_ref(), b.as_ref(), &rules(1e-6, &[]))
}

#[track_caller]
fn assert_all(expected: Agreement, pairs: &[(&str, &str)]) {
    for (a, b) in pairs {
        assert_eq!(diff(a, b).agreement, expected, "{a:?} and {b:?}");
        assert_eq!(diff(b, a).agreement, expected, "{b:?} and {a:?}");
    }
}

fn excerpts(comparison: Comparison) -> [Option<Excerpt>; 2] {
    match comparison.first_difference {
        Some(Difference::Text { sandbox, native }) => [sandbox, native],
        other => panic!("{other:?}"),
    }
}

#[test]
fn rounding_is_within_the_tolerance() {
    assert_all(
        WithinTolerance,
        &[
            ("3.14159265358979", "3.14159265358980"),
            ("1.000000001e-300", "1.000000002e-300"),
            ("1.234567891e+4000", "1.234567892e+4000"),
            ("0.1234567891D+03", "0.1234567892D+03"),
            ("1.0D+00", "1.0E+00"),
            ("12.34", "12.35"),
            ("9.99999e-01", "1.00000e+00"),
            ("0.999999", "1"),
            ("0.5", "0.500001"),
            ("-0.000", "0.000"),
            ("nan", "-nan"),
            ("took 12.34ms.", "took 12.35ms."),
            ("a,1.2345,7\r\n", "a,1.2346,7\r\n"),
            ("((A:0.12345,B:0.2):0.30001);", "((A:0.12346,B:0.2):0.3);"),
            (r#"{"x":[1.2345,-2.0001e-3]}"#, r#"{"x":[1.2344,-2.0002e-3]}"#),
            ("1.2345-2.3456", "1.2346-2.3457"),
        ],
    );
}

#[test]
fn counts_names_and_coarse_numbers_must_be_equal() {
    assert_all(
        Different,
        &[
            ("1000000000", "1000000001"),
            ("9007199254740992", "9007199254740993"),
            ("0.12", "0.13"),
            ("0.00001", "0.00002"),
            ("12.34", "12.36"),
            ("1234.", "1235."),
            ("0.5", "0.5002"),
            ("1.2345", "-1.2345"),
            ("1.2345e10", "1.2345e11"),
            ("1e4000", "1e-4000"),
            ("0.0", "1e-4000"),
            ("nan", "1.0"),
            ("inf", "-inf"),
            ("inf", "1.7976e308"),
            ("inf", "0"),
            ("nanometre", "-nanometre"),
            ("NM_001234.1234", "NM_001234.1235"),
            ("v1.2345", "v1.2346"),
            ("1.2345.6", "1.2346.6"),
            ("12345678e1f0", "12345679e1f0"),
            ("1.0\n", "1.0\r\n"),
            ("1.0\n", "1.0"),
        ],
    );
    let digits = "1".repeat(80);
    assert_all(Different, &[(&format!("3.{digits}4"), &format!("3.{digits}5"))]);
}

#[test]
fn padding_may_differ_only_beside_a_number() {
    assert_all(WithinTolerance, &[("x  9.9999 y", "x 10.0000 y"), ("|0.5     |", "|0.500001|")]);
    assert_all(Different, &[("a b", "a  b"), ("a b 1.2345", "a  b 1.2346"), ("a ", "a")]);
    assert_all(WithinTolerance, &[("1.5 ", "1.5"), (" n=           3   1.5    \n", " n= 3 1.5\n")]);
    assert_all(Different, &[("1\t\t2", "1\t2"), ("1 2", "12"), ("1 .5", "1.5"), ("- 1", "-1")]);
}

#[test]
fn spellings_of_one_value_agree_without_a_tolerance() {
    let values = [
        ".5 0.5 +0.50000000 5.E-1 0.5D+00 50d-2",
        "-.5 -0.5000",
        "1 1. 1D0 1.0000000000000000 0.1E+001",
        "1.0000000000000000001",
        "0.25-100 2.5E-101",
        "0.25+100 2.5e99",
        "0 .0 0.000E+00",
        "Infinity +Inf inf",
        "-Infinity -inf",
    ];
    let spellings = values.iter().flat_map(|value| value.split(' ').map(move |it| (value, it)));
    for (value, a) in spellings.clone() {
        for (other, b) in spellings.clone() {
            let agreement = compare(a.as_bytes(), b.as_bytes(), &rules(0.0, &[])).agreement;
            assert_eq!(agreement != Different, value == other, "{a} and {b}");
        }
    }
}

#[test]
fn adjacent_number_is_not_an_exponent() {
    assert_all(WithinTolerance, &[("1.5-123.456", "1.5 -123.457"), ("1.5-1234", "1.5 -1234")]);
    assert_all(Different, &[("0.000-100", "0.000-101"), ("1.500-100", "1.500-101")]);
}

#[test]
fn zero_tolerance_allows_no_rounding() {
    assert_eq!(compare(b"1.23456", b"1.23457", &rules(0.0, &[])).agreement, Different);
    assert_eq!(compare(b"1.0", b"1.05", &rules(0.1, &[])).agreement, WithinTolerance);
}

#[test]
fn reports_counts_and_the_first_difference() {
    let comparison = diff("é\n1.000\né = 5\nx\n", "é\n1.001\né = 6\nx\nmore\n");
    assert_eq!((comparison.lines_different, comparison.lines_within_tolerance), (2, 1));
    assert!((comparison.relative_difference_max - 0.001 / 1.001).abs() < 1e-12);
    let [sandbox, native] = excerpts(comparison).map(Option::unwrap);
    assert_eq!(sandbox, Excerpt { line: 3, column: 5, text: "é = 5".to_owned(), indent: 4 });
    assert_eq!(native.text, "é = 6");
    assert!(matches!(excerpts(diff("a\n", "a\nb\n")), [None, Some(Excerpt { line: 2, .. })]));
}

#[test]
fn excerpts_are_short_and_printable() {
    let long = "ACGT".repeat(10_000);
    let [sandbox, _] = excerpts(diff(format!("{long}A{long}"), format!("{long}C{long}")));
    let sandbox = sandbox.unwrap();
    assert_eq!((sandbox.column, sandbox.text.chars().count()), (40_001, 74));
    let texts = excerpts(diff(b"\x1b[2J\xff\r\n", b"\x1b[2J\xff\n")).map(|it| it.unwrap().text);
    assert_eq!(texts, [r"\u{1b}[2J\xff\r", r"\u{1b}[2J\xff\n"]);
}

#[test]
fn ignored_lines_are_skipped_on_each_side() {
    let rules = rules(1e-6, &["time", "host"]);
    assert_eq!(compare(b"time 1\na\n", b"host\ntime 2\na\n", &rules).agreement, IgnoredLines);
    let lines = excerpts(compare(b"a\n", b"host\nb\n", &rules)).map(|it| it.unwrap().line);
    assert_eq!(lines, [1, 2]);
}

#[test]
fn stray_nul_does_not_make_text_binary() {
    let text = |number| format!("started Tue Jan 5\0\nenergy {number}\n");
    assert_eq!(diff(text("1.2345"), text("1.2346")).agreement, WithinTolerance);
}

#[test]
fn repeated_lines_are_no_shift() {
    let comparison = diff("1e-17\n0.0\n0.0\n0.0\n0.0\n", "0.0\n0.0\n0.0\n0.0\n0.0\n");
    assert_eq!((comparison.lines_different, comparison.other_difference), (1, None));
}

#[test]
fn binary_outputs_must_be_identical() {
    assert_eq!(diff("\0 1.2345", "\0 1.2345").agreement, Identical);
    let difference = diff("\0 1.2345", "\0 1.2346").first_difference;
    assert_eq!(difference, Some(Difference::Binary { byte_offset: 7, bytes_different: 1 }));
    let difference = diff("\0abc", "\0xbyzz").first_difference;
    assert_eq!(difference, Some(Difference::Binary { byte_offset: 1, bytes_different: 4 }));
}

#[test]
fn extra_lines_do_not_shift_the_comparison() {
    let table = |rows: std::ops::Range<u32>, decimals: &str| {
        rows.map(|row| format!("row {row} 1.{decimals}\n")).collect::<Vec<_>>().concat()
    };
    let (rows, rounded) = (table(0..200, "2345"), table(0..200, "2346"));
    let banner = |lines| "banner\n".repeat(lines);
    for (a, b, count) in [
        (rows.clone(), banner(1) + &rounded, 1),
        (rows.clone(), banner(32) + &rows, 32),
        (rows.clone(), rows.clone() + &banner(100), 100),
        (format!("other\n{rows}"), banner(3) + &rows, 3),
        (rows.clone(), banner(1) + &rows.replace("row 150", "row x"), 2),
        (rows.clone(), table(0..200, "9"), 200),
        ("0\n0\n0\n1\n".to_owned(), "banner\n0\n0\n0\n1\n".to_owned(), 1),
        ("0\n1\n0\n0\n1\n".to_owned(), "1\n1\n0\n0\n1\n".to_owned(), 1),
    ] {
        assert_eq!(diff(&a, &b).lines_different, count, "{b}");
        assert_eq!(diff(&b, &a).lines_different, count, "{b}");
    }
}

#[test]
fn mask_hides_only_the_rest_of_its_line() {
    let rules = Rules { mask: vec!["MB=".to_owned(), "TIME=".to_owned()], ..Rules::default() };
    let agreement = |native: &[u8]| compare(b"7 TIME=1 MB=2\nend\n", native, &rules).agreement;
    assert_eq!(agreement(b"7 TIME=30 MB=40\nend\n"), IgnoredLines);
    assert_eq!(agreement(b"8 TIME=1 MB=2\nend\n"), Different);
    assert_eq!(agreement(b"7 TIME=1 MB=2\nMB=\n"), Different);
}

/// Returns a seeded generator of random numbers below a given bound.
fn generator(seed: &str) -> impl FnMut(usize) -> usize {
    let mut stream = blake3::Hasher::new().update(seed.as_bytes()).finalize_xof();
    move |bound| {
        let mut bytes = [0; 4];
        stream.fill(&mut bytes);
        u32::from_le_bytes(bytes) as usize % bound
    }
}

#[test]
fn random_tables_tolerate_noise_but_not_a_changed_count() {
    let mut random = generator("tables");
    for _ in 0..2_000 {
        let magnitude = 10_f64.powi(i32::try_from(random(40)).unwrap() - 20);
        let value = (random(2_000_000) as f64 - 999_999.5) * magnitude;
        let noisy = value * (1.0 + random(1_000) as f64 * 1e-10);
        let (count, digits, separator) =
            (random(1 << 31), 3 + random(14), [" ", ",", "\t"][random(3)]);
        let row =
            |count, value: f64| format!("id7{separator}{count}{separator}{value:26.digits$e}\n");
        let exact = row(count, value);
        assert_ne!(diff(&exact, row(count, noisy)).agreement, Different, "{exact} {noisy}");
        assert_eq!(diff(&exact, row(count + 1, value)).agreement, Different, "{exact}");
        assert_eq!(diff(&exact, row(count, value * 1.01)).agreement, Different, "{exact}");
    }
}

#[test]
fn random_bytes_compare_symmetrically() {
    const ALPHABET: &[u8] = b"0011599..eD+- \t\r\nnan_\x1b\xc3\xa9";
    let mut random = generator("bytes");
    for _ in 0..20_000 {
        let a: Vec<u8> = (0..=random(100)).map(|_| ALPHABET[random(ALPHABET.len())]).collect();
        let mut b = a.clone();
        let at = random(b.len());
        b.splice(at..at + random(2), (0..random(2)).map(|_| ALPHABET[random(ALPHABET.len())]));
        let (forward, backward) = (diff(&a, &b), diff(&b, &a));
        assert_eq!(forward.agreement, backward.agreement, "{a:?} {b:?}");
        assert_eq!(forward.agreement == Identical, a == b);
        assert_ne!(forward.agreement, IgnoredLines);
        if forward.agreement == Different {
            let mut sides = excerpts(forward).into_iter().flatten();
            assert!(sides.all(|excerpt| !excerpt.text.contains(char::is_control)));
        }
    }
}
