//! Translates gfortran's options. Those that it shares with gcc are left to the C compiler.

use std::ffi::OsString;

use manyhands_passes::fortran::Locals;

use super::{GNU_VERSION, Request};
use crate::options::dialect::Unsupported;
use crate::options::gcc_options::{FORTRAN_SWITCHES, is_dropped, matches_any};

/// Options that flang takes as they are.
const SAME: &str = "\
    -fbackslash -fno-backslash -fd-lines-as-code -fd-lines-as-comments -fdefault-double-8 \
    -fdefault-integer-8 -fdefault-real-8 -fimplicit-none -fno-implicit-none -frealloc-lhs \
    -fno-realloc-lhs -funderscoring -fno-underscoring -fwrapv";

/// Options that extend the search path.
const FOLDERS: [&str; 3] = ["-I", "-isystem", "-fintrinsic-modules-path="];

/// Options that change results, and that flang lacks.
const REFUSED: &str = "\
    -fdefault-real-1* -freal-* -finteger-4-integer-8 -ff2c -fpack-derived -fshort-enums \
    -fmodule-private -fno-sign-zero -fno-pad-source -fcoarray=lib";

/// The values of `-finit-*` that we can provide.
const ZEROING: &str = "-finit-local-zero -finit-real=zero -finit-integer=0 -finit-logical=false";

/// Options that get a warning, with its text.
const REPORTED: [(&str, &str); 5] = [
    ("-fcheck=*", "checks nothing but array bounds"),
    ("-ffpe-trap=*", "is ignored, so floating-point exceptions never stop the program"),
    (
        "-finit-real=* -finit-integer=* -finit-logical=* -finit-character=*",
        "is ignored, so variables do not start with that value",
    ),
    ("-fdec -fdec-format-defaults -fdec-blank-*", "does not enable DEC's extensions of formats"),
    ("-ftrapv", "is ignored, so integer overflow is not detected"),
];

/// Options that need no translation, or that are read elsewhere.
const CONSUMED: &str = "\
    -W* -w -std=* -pedantic* -cpp -nocpp -M* -traditional* -undef -C -ffpe-trap= -fcheck=no-* \
    -fcheck=bounds -ffpe-trap=none -fno-align-commons";

/// The same for switches that gcc has too, without `-f` or `-fno-`.
const CONSUMED_SWITCHES: &str =
    "cx-* dump-* openacc openmp-simd preprocessed protect-parens working-directory";

/// The values of `-fconvert`, in the order of libgfortran's numbers.
const BYTE_ORDERS: [&str; 4] = ["native", "swap", "big-endian", "little-endian"];

impl Request {
    pub(super) fn add_option(&mut self, text: &str, option: OsString) -> Result<(), Unsupported> {
        let is = |patterns| matches_any(patterns, text);
        let switch = text.strip_prefix("-fno-").or_else(|| text.strip_prefix("-f"));
        let is_consumed =
            |it| matches_any(CONSUMED_SWITCHES, it) || matches_any(FORTRAN_SWITCHES, it);
        if is(REFUSED) {
            return Err(Unsupported(text.to_owned()));
        } else if let Some((name, value)) = setting(text) {
            self.lowering.settings.insert(name, value.ok_or_else(|| Unsupported(text.to_owned()))?);
        } else if let Some(folder) = text.strip_prefix("-J") {
            self.module_folder = folder.into();
        } else if let Some(folder) = FOLDERS.iter().find_map(|it| text.strip_prefix(it)) {
            self.folders.extend((!is_dropped(text)).then(|| folder.into()));
            self.rest.push(format!("-I{folder}").into());
        } else if is(SAME) {
            self.flang.push(option);
        } else if (is(CONSUMED) || is(ZEROING)) && !is("-Wl,*") {
            return Ok(());
        } else if let Some((_, loss)) = REPORTED.iter().find(|it| is(it.0)) {
            self.caveats.push(format!("`{text}` {loss}"));
        } else if !switch.is_some_and(is_consumed) {
            self.rest.push(option);
        }
        Ok(())
    }

    /// Handles the options that override or modify each other.
    pub(super) fn add_combined_options(&mut self) {
        let has_openmp = self.has_openmp();
        let is_automatic = has_openmp || self.has("-frecursive");
        let is_static = self.switch("-fno-automatic -fmax-stack-var-size=0", "-fautomatic");
        let widens_double = self.has("-fdefault-real-8") && !self.has("-fdefault-double-8");
        let flang = [
            (has_openmp, "-fopenmp -fopenmp-version=51"),
            (is_static == Some(true), "-fno-automatic"),
            (self.has("-fcray-pointer"), "-funsafe-cray-pointers"),
            (widens_double, "-fdefault-double-8"),
            (self.has("-w") || !self.has("-Wall"), "-w"),
        ];
        let chosen = flang.into_iter().filter(|it| it.0).flat_map(|it| it.1.split(' '));
        self.flang.extend(chosen.map(OsString::from));
        self.folders.push(self.module_folder.join("."));
        if widens_double {
            let caveat = "with `-fdefault-real-8`, DOUBLE PRECISION has 8 bytes instead of 16; add \
                          -fdefault-double-8 to get the same natively";
            self.caveats.push(caveat.to_owned());
        }
        let is_legacy = self.last("-std=*") == Some("-std=legacy");
        self.lowering.settings.extend(is_legacy.then_some(("warn_std", 0)));
        self.lowering.is_optimised = self.last("-O*").is_some_and(|it| it != "-O0");
        self.lowering.has_second_underscore =
            self.switch("-fsecond-underscore", "-fno-second-underscore") == Some(true);
        self.lowering.locals = match (self.has(ZEROING), is_automatic) {
            (true, _) => Locals::Zeroed,
            (false, true) => Locals::Automatic,
            (false, false) => Locals::Retained,
        };
        // Meson reads the version from the C preprocessor's macros.
        self.rest.extend(self.has("-dM").then(|| format!("-fgnuc-version={GNU_VERSION}").into()));
        self.rest.push("-Qunused-arguments".into());
    }
}

/// The setting of libgfortran that `option` changes, and its value if that is valid.
fn setting(option: &str) -> Option<(&'static str, Option<u32>)> {
    let (name, value) = option.split_once('=')?;
    let byte_order = || BYTE_ORDERS.iter().zip(0..).find(|it| *it.0 == value).map(|it| it.1);
    match name {
        "-fconvert" => Some(("convert", byte_order())),
        "-frecord-marker" => Some(("record_marker", value.parse().ok())),
        "-fmax-subrecord-length" => Some(("max_subrecord_length", value.parse().ok())),
        _ => None,
    }
}
