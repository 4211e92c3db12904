//! What makes compiled programs fast, and what `check` says about their speed.

use serde_json::Value;

use crate::Folder;

fn check(folder: &Folder, source: &str, options: &str) -> Value {
    folder.write("a.c", source);
    folder.write("job.toml", "name = 'j'\nmodule = 'a.out'");
    folder.manyhands("cc -g -O1 a.c");
    serde_json::from_str(&folder.manyhands(&format!("check job.toml --json {options}"))).unwrap()
}

pub(crate) fn hot_spots_name_library_code_and_its_user() -> Result<(), String> {
    let source = "volatile long double x = 1.1L, y;
        char buffer[4096], *volatile start = buffer;
        __attribute__((noinline)) void divide(void) { y = 1 / x; }
        __attribute__((noinline)) void clear(void) { __builtin_memset(start, 0, 4096); }
        int main(void) { for (int i = 0; i < 4000000; i++) divide(), clear(); }";
    let report = &check(&Folder::new()?, source, "--hot-spots")["hot_spots"];
    for expected in [["__divtf3", "divide", "long double"], ["memset", "clear", "copying"]] {
        let mut functions = report["functions"].as_array().unwrap().iter();
        let is_listed = functions.any(|it| [&it["name"], &it["caller"], &it["code"]] == expected);
        assert!(is_listed, "{report}");
    }
    assert!(report["causes"].to_string().contains("Use `double`"), "{report}");
    Ok(())
}

pub(crate) fn hot_spots_find_code_without_loops() -> Result<(), String> {
    let folder = Folder::new()?;
    for result in ["x", "next(x)"] {
        let source = format!(
            "#define FOUR(code) code code code code
            #define FUNCTION(name) __attribute__((noinline)) unsigned long name(unsigned long x)
            FUNCTION(next) {{ return x + 1; }}
            FUNCTION(mix) {{ FOUR(FOUR(FOUR(FOUR(FOUR(x = x * x + (x >> 7);))))) return {result}; }}
            int main(void) {{
                volatile unsigned long x = 3;
                for (int i = 0; i < 200000; i++) x = next(mix(x));
            }}"
        );
        let report = &check(&folder, &source, "--hot-spots")["hot_spots"];
        assert_eq!(report["functions"][0]["name"], "mix", "{report}");
    }
    Ok(())
}

pub(crate) fn hot_spots_show_lost_vector_code() -> Result<(), String> {
    let folder = Folder::new()?;
    let source = "#include <emmintrin.h>
        float data[4096];
        __attribute__((noinline)) void decay(void) {
            for (float *at = data; at < data + 4096; at += 4) {
        #ifdef __x86_64__
                _mm_storeu_ps(at, _mm_loadu_ps(at) / 3 + 1);
        #else
                for (volatile float *it = at; it < at + 4; it++) *it = *it / 3 + 1;
        #endif
            }
        }
        int main(void) { for (int i = 0; i < 150000; i++) decay(); return data[9] < 0; }";
    for (prefix, code) in
        [("", "scalar"), ("#include <emmintrin.h>\n#define __x86_64__\n", "vector")]
    {
        let report = &check(&folder, &format!("{prefix}{source}"), "--hot-spots")["hot_spots"];
        let hottest = &report["functions"][0];
        assert!(hottest["name"] == "decay" && hottest["code"] == code, "{report}");
        assert_eq!(report["causes"].to_string().contains("__x86_64__"), code == "scalar");
    }
    Ok(())
}

pub(crate) fn workers_recognise_wide_products() -> Result<(), String> {
    let folder = Folder::new()?;
    let source = "volatile unsigned long a = -1;
        int main(void) { return (unsigned __int128)a * a >> 64 != a - 1; }";
    assert_eq!(check(&folder, source, "")["outcome"], "success");
    let module = std::fs::read(folder.0.path().join("a.out")).unwrap();
    let prepared = manyhands_prepare::prepare(&module).unwrap().bytes;
    // Only the host's own form has the instruction, which no job may use.
    let refusal = manyhands_prepare::validate(&manyhands_prepare::tune(&prepared).unwrap());
    assert!(refusal.as_ref().is_err_and(|it| it.to_string().contains("wide")), "{refusal:?}");
    Ok(())
}
