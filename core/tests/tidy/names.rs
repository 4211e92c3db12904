//! Keeps obscure released names out of our own code. The modules `internal` have the usual terms.
//!
//! The check reads text, not types. So it covers the variants that `internal` renames, and the
//! fields, methods and types whose names mean nothing else in this repository.

use std::collections::BTreeSet;

use super::{Source, check, sources};

/// Fields and methods, with their replacements. Struct literals and patterns must name a field.
const MEMBERS: &[(&str, &str)] = &[
    ("after_earlier", "waits_for_earlier_jobs"),
    ("begun_ahead", "started_ahead"),
    ("believed", "accepted"),
    ("disputes_calling", "disputes_asking"),
    ("doubts", "warnings"),
    ("founders", "trusted_parties_min"),
    ("furniture", "environment"),
    ("gives_back", "supports_recall"),
    ("governed", "governor"),
    ("handing", "lease_sizing"),
    ("hoards", "leases_hoarded"),
    ("is_alone", "has_no_peers"),
    ("is_blamed", "is_banned or deserves_ban"),
    ("is_voice", "has_vote"),
    ("is_well", "has_passed"),
    ("jobs_swept", "jobs_being_swept"),
    ("life", "epoch"),
    ("opens_to", "matches"),
    ("parties_of_standing", "trusted_party_count"),
    ("rest_base", "suspension_min"),
    ("revoked_by", "role_to_revoke"),
    ("room", "allowed_paths"),
    ("spoilt", "unresolved"),
    ("standing", "trust"),
    ("stands", "is_active"),
    ("stretch", "median_session"),
    ("tells_outlook", "sends_forecasts"),
    ("terms", "quota"),
    ("turns_of", "audit_count"),
    ("units_of_turn", "units_to_audit"),
    ("units_vouched", "units_voted_on"),
    ("units_waking", "units_becoming_ready"),
    ("voices", "verdicts"),
    ("vouchers", "contributors"),
    ("walls", "isolation"),
    ("wish", "owner_command"),
];

/// The ends of types' paths, with their replacements.
const TYPES: &[(&str, &str)] = &[
    ("Furniture", "GuestEnvironment"),
    ("Room", "AllowedPaths"),
    ("Standing", "TrustRecord"),
    ("UnderWay", "ActiveDispute"),
    ("Voucher", "Contributor"),
    ("Wall", "IsolationLayer"),
    ("Wish", "ControlCommand"),
    ("job_stats::Test", "CheckKind"),
    ("rank::Rank", "AdminRole"),
    ("v1::Act", "WireAuditLogEntry"),
    ("v1::Note", "SlotReplyFrame"),
    ("v1::Order", "SlotRequestFrame"),
    ("v1::Outlook", "WireAvailability"),
    ("v1::Rank", "WireAdminRole"),
    ("v1::Terms", "WireQuota"),
];

/// Names that have other meanings too, and so are refused only where a comment translates them.
const AMBIGUOUS: &[&str] = &["outlook", "parts", "sealed", "takes_back", "told", "turn"];

/// Files that must spell out these names.
const EXEMPT: &[&str] = &[
    "core/tests/tidy/names.rs",
    // The names are hashed into the cluster protocol's version.
    "proto/src/cluster/layouts.rs",
    // It implements `Store` by calling another implementation.
    "coordinator/store/src/postgres/writer/reads.rs",
    "proto/tests/released_paths.rs",
    // Its `turn` is a guest's export.
    "toolchain/passes/src/link/interpreter/tests.rs",
];

/// A variant that `internal` renames.
struct Variant {
    /// The enum's name, or its alias.
    of: String,
    name: String,
    replacement: String,
}

#[test]
fn our_code_uses_the_usual_terms() {
    let (internal, ours) = split_sources();
    let variants = renamed_variants(&internal);
    check(&ours, |source| released_name_in_code(&source.text, &variants));
}

#[test]
fn comments_do_not_translate_released_names() {
    let (internal, ours) = split_sources();
    let variants = renamed_variants(&internal);
    check(&ours, |source| translating_comment(&source.text, &variants));
}

#[test]
fn internal_modules_say_that_they_are_unstable() {
    let (mut internal, _) = split_sources();
    internal.retain(|source| source.path.ends_with("src/internal.rs"));
    check(&internal, |source| {
        let first = source.text.lines().next()?;
        (!first.contains("any release may change it")).then(|| "copy the usual header".to_owned())
    });
}

#[test]
fn released_names_and_translations_are_detected() {
    let variants = renamed_variants(&split_sources().0);
    let in_code = |line| released_name_in_code(line, &variants).is_some();
    let in_comment = |line| translating_comment(line, &variants).is_some();
    for line in ["it.is_voice", "Kind::TakeBack", "AdminRole::Look", "Command::Go(x)", "v1::Wall"] {
        assert!(in_code(line), "{line}");
    }
    for line in
        ["it.has_vote()", "it.lifetime", "R { is_voice: true }", "f(\"a.walls\")", "0..life"]
    {
        assert!(!in_code(line), "{line}");
    }
    for line in ["// `is_voice`: a vote", "life: 0, // the epoch", "// `TakeBack` revokes it."] {
        assert!(in_comment(line), "{line}");
    }
    assert!(!in_comment("// A `Hello` lists every lease."));
}

/// The files of the modules `internal`, and those that must use them.
fn split_sources() -> (Vec<Source>, Vec<Source>) {
    let is_in = |source: &Source, module: &str| {
        source.path.with_extension("").iter().any(|name| name == module)
    };
    let is_exempt =
        |it: &Source| is_in(it, "compat") || EXEMPT.iter().any(|path| it.path.ends_with(path));
    sources(&["rs"]).into_iter().filter(|it| !is_exempt(it)).partition(|it| is_in(it, "internal"))
}

/// Parses the lines `use …::Enum::Old as New;` and `const NEW: Self = Self::Old;`.
fn renamed_variants(internal: &[Source]) -> Vec<Variant> {
    let mut variants = Vec::new();
    let mut implemented = "";
    for line in internal.iter().flat_map(|source| source.text.lines()) {
        let (of, name, replacement) = match words(line).collect::<Vec<_>>()[..] {
            ["impl", name] => {
                implemented = name;
                continue;
            }
            [.., "const", new, "Self", "Self", old] if line.contains("= Self::") => {
                (implemented, old, new)
            }
            ["pub", .., of, old, "as", new] if of.starts_with(char::is_uppercase) => (of, old, new),
            _ => continue,
        };
        let [of, name, replacement] = [of, name, replacement].map(str::to_owned);
        variants.push(Variant { of, name, replacement });
    }
    variants
}

/// The first use of a released name in a file that does not define it.
fn released_name_in_code(text: &str, variants: &[Variant]) -> Option<String> {
    let declared = declared_types(text);
    let members = MEMBERS.iter().map(|(old, new)| (format!(".{old}"), *new));
    let types = TYPES.iter().filter(|(old, _)| !declared.contains(old));
    let types = types.map(|(old, new)| ((*old).to_owned(), *new));
    let variants = variants.iter().filter(|it| !declared.contains(it.of.as_str()));
    let variants = variants.map(|it| (format!("{}::{}", it.of, it.name), it.replacement.as_str()));
    let names = members.chain(types).chain(variants);
    let names: Vec<_> = names.filter(|(old, _)| text.contains(old)).collect();
    if names.is_empty() {
        return None;
    }
    text.lines().zip(1..).find_map(|(line, number)| {
        // A range is no field access, and `-Wall` no type.
        let code = split_comment(line).0.replace("..", " ").replace("-W", " ");
        let (old, new) = names.iter().find(|(old, _)| has_name(&code, old))?;
        Some(format!("line {number}: write `{new}` for `{old}`; see the crate's `internal`"))
    })
}

/// The types, variants and aliases that a file declares.
fn declared_types(text: &str) -> BTreeSet<&str> {
    let mut declared = BTreeSet::new();
    for line in text.lines() {
        if line.starts_with("pub") {
            let pairs = words(line).zip(words(line).skip(1));
            let names = pairs.filter(|(word, _)| ["struct", "enum", "type", "as"].contains(word));
            declared.extend(names.map(|(_, name)| name));
        } else if let Some((variant, _)) =
            line.strip_prefix("    ").and_then(|it| it.split_once('('))
        {
            declared.insert(variant);
        }
    }
    declared
}

/// The first plain comment that quotes a released name, or that follows a field with one.
fn translating_comment(text: &str, variants: &[Variant]) -> Option<String> {
    let is_field =
        |name: &str| AMBIGUOUS.contains(&name) || MEMBERS.iter().any(|(old, _)| *old == name);
    let is_released = |name: &&str| {
        is_field(name)
            || TYPES.iter().any(|(old, _)| words(old).last() == Some(name))
            || variants.iter().any(|it| it.name == *name)
    };
    text.lines().zip(1..).filter(|(line, _)| line.contains("// ")).find_map(|(line, number)| {
        let (code, comment) = split_comment(line);
        let comment = comment.filter(|it| !it.starts_with(['/', '!']))?;
        let quoted = comment.split('`').skip(1).step_by(2).flat_map(words).find(is_released);
        let field = code.split_once(": ").map(|(name, _)| name.trim()).filter(|it| is_field(it));
        let name = quoted.or(field)?;
        Some(format!("line {number}: do not explain `{name}` here; use the term in `internal`"))
    })
}

/// A line's code without its string literals, and the text after `//`.
fn split_comment(line: &str) -> (String, Option<&str>) {
    let is_outside_strings = |at: &usize| line[..*at].matches('"').count().is_multiple_of(2);
    let start = line.match_indices("//").map(|(at, _)| at).find(is_outside_strings);
    let code = line[..start.unwrap_or(line.len())].split('"').step_by(2).collect();
    (code, start.map(|at| &line[at + 2..]))
}

/// Whether `name` occurs other than as a part of a longer identifier.
fn has_name(code: &str, name: &str) -> bool {
    code.match_indices(name).any(|(at, _)| {
        let is_suffix = name.starts_with(is_word_char) && code[..at].ends_with(is_word_char);
        !is_suffix && !code[at + name.len()..].starts_with(is_word_char)
    })
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c| !is_word_char(c)).filter(|word| !word.is_empty())
}

fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}
