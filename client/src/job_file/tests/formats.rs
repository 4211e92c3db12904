//! Tests encodings, file names and table formats as real editors and spreadsheets produce them.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;

use super::*;

/// The file names on an axis with `files = patterns`.
fn files(folder: &Folder, patterns: &str) -> Vec<String> {
    let job = folder.job(&format!("[[axis]]\nname = \"file\"\nfiles = {patterns}\n")).unwrap();
    let units = (0..job.manifest.units_total()).map(|unit| job.manifest.unit(unit).unwrap());
    units.map(|unit| unit.values[0].1.clone()).collect()
}

#[test]
fn encoding_and_line_endings_do_not_change_the_job() {
    let folder = Folder::new();
    let text = "name = \"größe\"\nmodule = \"a.wasm\"\nargs = [\"ü\"]\n";
    let plain = folder.text(text).unwrap().encoded;
    let windows = text.replace('\n', "\r\n");
    let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [
        windows.as_bytes(),
        &[b"\xef\xbb\xbf", text.as_bytes()].concat(),
        &[b"\xff\xfe", wide.as_slice()].concat(),
    ] {
        let path = folder.path().join("job.toml");
        fs::write(&path, bytes).unwrap();
        assert_eq!(JobFile::read(&path, SECRET).unwrap().encoded, plain);
    }
}

#[test]
fn typographic_quotes_are_explained() {
    let error = Folder::new().job("args = [“x”]").unwrap_err().to_string();
    assert!(error.contains("job.toml:3: `“` is a typographic quotation mark"), "{error}");
}

#[test]
fn globs_skip_hidden_and_junk_files() {
    let folder = Folder::new().file("data/a.csv", b"a").file("data/b.csv", b"b");
    let junk =
        [".DS_Store", "._a.csv", "~$a.csv", "Thumbs.db", "desktop.ini", ".~lock.a.csv#", "a.csv~"];
    let folder = junk.iter().fold(folder, |folder, name| folder.file(&format!("data/{name}"), b""));
    assert_eq!(files(&folder, "\"data/*\""), ["a.csv", "b.csv"]);
    // Explicitly named files are included.
    assert_eq!(files(&folder, "[\"data/.DS_Store\", \"data/a.csv~\"]"), [".DS_Store", "a.csv~"]);
}

#[test]
fn non_utf8_file_name_is_an_error() {
    let folder = Folder::new().file("data/a.csv", b"a").file("data/a.txt", b"a");
    let latin1 = folder.path().join("data").join(OsStr::from_bytes(b"M\xfcnchen.csv"));
    fs::write(latin1, "x").unwrap();
    let error = folder.job("[[axis]]\nname = \"file\"\nfiles = \"data/*.csv\"\n").unwrap_err();
    assert!(error.to_string().contains("nchen.csv has a name that is not UTF-8"), "{error}");
    assert_eq!(files(&folder, "\"data/*.txt\""), ["a.txt"]);
}

#[test]
fn duplicate_file_names_are_prefixed_with_their_folders() {
    let folder =
        Folder::new().file("sky/a/1.fil", b"a").file("sky/b/1.fil", b"b").file("sky/b/2.fil", b"c");
    assert_eq!(files(&folder, "\"sky/*/1.fil\""), ["a/1.fil", "b/1.fil"]);
    assert_eq!(files(&folder, "\"sky/*/*\""), ["a/1.fil", "b/1.fil", "b/2.fil"]);
    assert_eq!(files(&folder, "\"sky/b/*\""), ["1.fil", "2.fil"]);
    let job = folder.job("[[input]]\npath = \"in\"\nfiles = \"sky/*/1.fil\"\n").unwrap();
    let paths: Vec<&str> =
        job.manifest.draft().inputs.iter().map(|input| input.path.as_str()).collect();
    assert_eq!(paths, ["in/a/1.fil", "in/b/1.fil"]);
}

/// The values of column `n` and the warnings, for a job whose only placeholder is `{n}`.
fn column(table: &str) -> Result<(String, String), JobFileError> {
    let folder = Folder::new().file("t.csv", table.as_bytes());
    let job = folder.job("args = ['{n}']\n[[axis]]\ntable = 't.csv'")?;
    let units = (0..job.manifest.units_total()).map(|unit| job.manifest.unit(unit).unwrap());
    let values: Vec<String> = units.map(|unit| unit.args.concat()).collect();
    Ok((values.join("|"), job.warnings().join("\n")))
}

/// An empty `warning` means that there is none.
#[track_caller]
fn check_column(table: &str, expected: &str, warning: &str) {
    let (values, warnings) = column(table).unwrap();
    assert_eq!(values, expected, "{table:?}");
    assert!(warnings.contains(warning), "{table:?}: {warnings}");
    assert_eq!(warnings.is_empty(), warning.is_empty(), "{table:?}: {warnings}");
}

#[test]
fn other_columns_identify_thousands_separators() {
    for (table, values) in [
        ("x;n\n1,5;1.200\n2;800", "1200|800"),
        ("x\tn\n1,5\t1.200\n2\t-1.200.000", "1200|-1200000"),
        ("x;n\n1;1.200\n2;1.200.000", "1200|1200000"),
        ("x;n\n1,5;1 200\n2;3'400", "1200|3400"),
        ("x;n\n0,125;1.200\nN/A;N/A", "1200|N/A"),
        ("x;n\n1.5;1,200\n2;800", "1200|800"),
        ("x\tn\n1\t1,200\n2\t1,200,000", "1200|1200000"),
        ("x,n\n1.5,\"1,200\"\n2,\"25,000\"", "1200|25000"),
    ] {
        check_column(table, values, "is read as the whole number 1200;");
    }
}

#[test]
fn ambiguous_numbers_are_reported() {
    check_column("x;n\n1;1,5\n2;N/A", "1.5|N/A", "is read as the decimal fraction 1.5;");
    for table in [
        "x;n\n1;1.200\n2;800",
        "x;n\n1;1,200\n2;800",
        "n\n1.200\n800",
        "x;y;n\n1,5;2.5;1.200\n1;2;800",
        "x,n\n\"1,5\",1.200\n2,800",
    ] {
        check_column(table, "1.200|800", "is read as the decimal fraction 1.200;");
    }
    for (table, values) in [
        ("x,n\n0.1,\"128,256\"", "128,256"),
        ("x\tn\n0.1\t128,256,512", "128,256,512"),
        ("x,n\n0.1,128 256", "128 256"),
        ("x;n\n1;64,32\n2;8,4\n3;8,4,2", "64,32|8,4|8,4,2"),
        ("x n\n1 1,5", "1,5"),
        ("x;n\n1;1,5\n2;0.125", "1,5|0.125"),
    ] {
        check_column(table, values, "in column `n` is ambiguous and is passed on as written");
    }
}

#[test]
fn unambiguous_cells_get_no_warning() {
    for (table, values) in [
        ("x,n\n1,1.200\n2,3.125", "1.200|3.125"),
        ("x;n\n1.5;1.200\n2;800", "1.200|800"),
        ("x;n\n1,5;1,200\n2;800", "1.200|800"),
        ("x;n\n1,5;1.200\n2;0.125", "1.200|0.125"),
        ("x,n\n1,\"1,200.5\"\n2,\"1,200\"", "1200.5|1200"),
        ("x;n\n1,5;192.168.100.200\n2;192.168.100.201", "192.168.100.200|192.168.100.201"),
        ("x;n\n1,5;24.12.2020\n2;1.2.3", "24.12.2020|1.2.3"),
        ("```csv\nn\n1\n2\n```\n", "1|2"),
        (",\nx,n\n1,n\n2,m", "n|m"),
    ] {
        check_column(table, values, "");
    }
    check_column("x;n\n1;1.200\n2;1,5e-3\n3;", "1200|1.5e-3|", "column `n` is missing");
}

#[test]
fn titles_above_the_header_are_skipped() {
    for title in [
        "Sweep\n",
        "My sweep\n",
        "Run 7, March\n",
        "Sweep;;\r\n;;\r\n",
        ",Sweep,\n\n\n",
        "# Exported: 2020-01-01\n# Values of n to try\n",
        "\"Two\nlines\",\n2020\n",
    ] {
        let warning = format!("t.csv:{}: using this line as the header", title.lines().count() + 1);
        for table in ["x,n\na,1.5\nb,2", "x;\"N\"\na;1,5\nb;2", "# x n\na 1.5\nb 2", "n\n1.5\n2"] {
            check_column(&format!("{title}{table}"), "1.5|2", &warning);
        }
    }
}

#[test]
fn broken_rows_are_not_skipped_as_titles() {
    for (table, expected) in [
        ("x,n\na\nb,c\nd,e", "t.csv:2: wrong number of cells: found 1"),
        ("x,n\n1\nx,n\n3,4", "t.csv:2: wrong number of cells: found 1"),
        ("sep=;\r\nSweep\r\nx;n\r\n1;2\r\n\r\n3\r\n", "t.csv:6: wrong number of cells: found 1"),
        ("Sweep,\nx,y\n1,2", "if line 1 is a title"),
        ("\nSweep 7\nx,y\n1,2", "if line 2 is a title"),
    ] {
        let error = column(table).unwrap_err().to_string();
        assert!(error.contains(expected), "{table:?}: {error}");
    }
}
