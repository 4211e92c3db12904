//! `manyhands check` on compiled programs: missing files, and outputs in binary formats.

use manyhands_test_support::trial::needs_programs;

use crate::Folder;

pub(crate) fn missing_file_is_named_with_the_input_that_adds_it() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("helium.dat", "0.245\n");
    let source = r#"#include <stdio.h>
        int main(void) { FILE *table = fopen(TABLE, "r"); return !table || getc(table) != '0'; }"#;
    folder.write("a.c", source);
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    let build = r#"$M cc -DTABLE="\"$PWD/helium.dat\"" a.c; $M check job.toml >log || cat log"#;
    folder.expect(build, 0, "helium.dat`, which the native program can open here");
    let add = r#"echo "input = [$(grep -o '{ file = [^}]*}' log)]" >>job.toml; $M check job.toml"#;
    folder.expect(add, 0, "✓ two runs gave identical results");
    Ok(())
}

pub(crate) fn missing_folder_is_named_with_the_input_that_adds_it() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "#include <dirent.h>\nint main(void) { return !opendir(\"tables\"); }");
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    let build = "mkdir tables; touch tables/a; $M cc a.c; $M check job.toml >log || cat log";
    folder.expect(build, 0, "the sandbox lacks the folder `tables`");
    let add = r#"echo "input = [$(grep -o '{ files = [^}]*}' log)]" >>job.toml; $M check job.toml"#;
    folder.expect(add, 0, "✓ two runs gave identical results");
    Ok(())
}

pub(crate) fn file_in_proc_can_be_an_input() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "a.c",
        "#include <stdio.h>\nint main(void) { return !fopen(\"/proc/cpuinfo\", \"r\"); }",
    );
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    let add = r#"touch cpuinfo; $M cc a.c; $M check job.toml 2>log ||
        echo "input = [$(grep -o '{ file = [^}]*}' log)]" >>job.toml; $M check job.toml"#;
    folder.expect(add, 0, "✓ two runs gave identical results");
    Ok(())
}

pub(crate) fn binary_formats_are_compared_by_their_content() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("gzip h5dump h5import ncdump ncgen")?;
    folder.write("a.c", "#include <stdlib.h>\nint main(void) { return system(\"cp ours o\"); }");
    let inputs = "input = [{ file = 'ours' }, { file = 'theirs' }]";
    folder.write("job.toml", &format!("name = 'a'\nmodule = 'a.out'\noutputs = ['o']\n{inputs}"));
    folder.write("native", "#!/bin/sh\nexec /bin/cp theirs o");
    folder.expect("$M cc a.c; chmod +x native", 0, "");
    let cdl = "netcdf x { dimensions: n = 2; variables: double v(n); data: v = 1, $1; }";
    let hdf5 = "echo 1 $1 >t; h5import t -d 2 -p v -t TEXTFP -s 64 -o $2";
    // Each writes the numbers 1 and `$1` to the file `$2`, and pads the native file.
    for (tool, write) in [
        ("gzip", "echo 1 $1 | gzip >$2; echo -n | gzip >>theirs".to_owned()),
        ("h5dump", format!("{hdf5}; echo >>theirs")),
        ("ncdump", format!("echo \"{cdl}\" | ncgen -3 -o $2; echo >>theirs")),
        ("ncdump", format!("echo \"{cdl}\" | ncgen -4 -o $2; echo >>theirs")),
    ] {
        let check = |value: &str, code: i32, part: &str| {
            let files = format!("rm -f ours theirs; write {value} theirs; write 0.25 ours");
            let script = format!("write() {{ {write}; }}; {files}");
            folder.expect(&format!("{script}; $M check job.toml --native native"), code, part);
        };
        check("0.25", 0, &format!("o, decoded by {tool}: no difference"));
        check("0.2500000001", 0, "equal within the tolerance");
        check("0.26", 1, "`--tolerance 4e-2` would accept");
        if tool == "h5dump" {
            check("0.26", 1, "v: (1): 0.25");
        }
    }
    folder.expect("PATH=/absent $M check job.toml --native native", 1, "install `ncdump`");
    Ok(())
}

pub(crate) fn fma_in_the_native_build_is_named() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("gcc objdump")?;
    if !folder.run("gcc", "-march=native -dM -E -xc /dev/null").contains("__FP_FAST_FMA") {
        return Err("this processor has no FMA".to_owned());
    }
    folder.write(
        "a.c",
        "#include <stdio.h>
        int main(int count, char **arguments) {
            double x = count / 7.0;
            for (int step = 0; step < 300; step++) x = 1 - 1.9 * x * x, fwrite(&x, 8, 1, stdout);
        }",
    );
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    let build = "$M cc -O2 -march=native a.c; gcc -O2 -march=native a.c -o fused
        gcc -O2 -ffp-contract=off a.c -o plain; $M check job.toml --native plain";
    folder.expect(build, 0, "the native results are identical");
    for part in ["the native build uses FMA instructions", "as 8-byte floats"] {
        folder.expect("$M check job.toml --native fused", 1, part);
    }
    Ok(())
}

pub(crate) fn last_bit_of_math_functions_is_named() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("cc gcc")?;
    folder.write(
        "a.c",
        r#"#include <math.h>
        #include <stdio.h>
        static double f(double x) { return fmod(9 * cbrt(x + 1), 1); }
        int main(int count, char **arguments) {
            double x = count / 7.0;
            for (int step = 0; step < 900; step++) printf("%g\n", x = START + f(x));
        }"#,
    );
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    let check =
        "gcc -ffp-contract=off -DSTART=0 a.c -o native -lm; $M check job.toml --native native";
    folder.expect(&format!("$M cc -DSTART=0 a.c; {check}"), 1, "the cause is probably rounding");
    // This difference is large from the start.
    folder.expect(&format!("$M cc -DSTART=0.01 a.c; {check}"), 1, "--sanitize");
    Ok(())
}

pub(crate) fn long_double_is_named_only_if_its_precision_matters() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("cc gcc")?;
    if !cfg!(target_arch = "x86_64") {
        return Err("`long double` is not that of x86".to_owned());
    }
    folder.write(
        "a.c",
        r#"#include <stdio.h>
        int main(int count, char **arguments) {
            long double x = count / 7.0L;
            for (int step = 0; step < STEPS; step++) printf("%Lg\n", x = 1 - 1.9 * x * x + BIAS);
        }"#,
    );
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    for (steps, bias, matters) in [(300, 0.0, true), (3, 0.01, false)] {
        let (code, output) = folder.shell(&format!(
            "$M cc -DSTEPS={steps} -DBIAS={bias} a.c; gcc -DSTEPS={steps} -DBIAS=0 a.c -o native
            $M check job.toml --native native"
        ));
        assert_eq!(code, 1, "{output}");
        assert_eq!(output.contains("the cause may be `long double`"), matters, "{output}");
    }
    Ok(())
}

pub(crate) fn hints_fit_the_program() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    folder.write("native", "#!/bin/sh\necho 2.5");
    let blas = "__attribute__((weak)) double ddot_(double x) { return x; }";
    for (definitions, value, hint) in [
        ("", "time(0) + 0.5", "compare with a native build at `-O0`"),
        (blas, "ddot_(count) / 2", "rounding in BLAS"),
        ("volatile char big[300 << 20];", "big[count] + 0.5", "static arrays fill its memory"),
    ] {
        let headers = ["math", "stdio", "time"].map(|it| format!("#include <{it}.h>\n")).concat();
        let main = format!("int main(int count, char **words) {{ printf(\"%f\\n\", {value}); }}");
        folder.write("a.c", &format!("{headers}{definitions}{main}"));
        folder.expect(
            "chmod +x native; $M cc -fno-lto a.c; $M check job.toml --native native",
            1,
            hint,
        );
    }
    Ok(())
}

pub(crate) fn version_of_a_library_gets_no_tolerance() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("job.toml", "name = 'a'\nmodule = 'a.out'\n");
    for line in ["tool=3.0+htslib-1.16", "Version: 2.16", "HDF5 library v1.16"] {
        folder.write("native", &format!("#!/bin/sh\necho '{line}'"));
        let main = format!("int main(void) {{ puts(\"{}\"); }}", line.replace("16", "21"));
        folder.write("a.c", &format!("#include <stdio.h>\n{main}"));
        let (code, output) =
            folder.shell("chmod +x native; $M cc a.c; $M check job.toml --native native");
        assert!(code == 1 && output.contains("a library's version"), "{output}");
        assert!(!output.contains("tolerance") && !output.contains("-O0"), "{output}");
    }
    Ok(())
}

pub(crate) fn missing_output_folder_is_named() -> Result<(), String> {
    let folder = Folder::new()?;
    let job = "name = 'a'\nmodule = 'a.out'\noutputs = ['res/*.txt']\n";
    for status in ["!file", "0"] {
        let main =
            format!(r#"int main() {{ FILE *file = fopen("res/a.txt", "w"); return {status}; }}"#);
        folder.write("a.c", &format!("#include <stdio.h>\n{main}"));
        folder.write("job.toml", job);
        folder.expect("$M cc a.c; $M check job.toml", 1, r#"`path = "res/placeholder"`"#);
        let input = "input = [{ file = 'a.c', path = 'res/placeholder' }]";
        folder.write("job.toml", &format!("{job}{input}"));
        folder.expect("$M check job.toml", 0, "res/a.txt");
    }
    Ok(())
}
