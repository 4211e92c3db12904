//! Compiles C, C++ and Fortran programs as build systems do, and runs them in the sandbox.
//!
//! Without a WebAssembly compiler, the tests are reported as ignored, with the missing tool.
#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod abi;
mod alone;
mod boinc;
mod builds;
mod check;
mod differential;
mod fortran;
mod output;
mod overrides;
mod running;
mod seeding;
mod sources;
mod speed;
mod tutorial;
mod x86;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Output};

use manyhands::cc::tools::{SearchPaths, Tools};
use manyhands_test_support::trial::{self, Test, needs_programs, needs_sysroot};
use manyhands_test_support::trials;

use crate::builds::{
    build_tools_get_inputs_and_keep_outputs, code_that_assumes_a_64_bit_long_is_fixed_or_reported,
    installed_wasm_opt_is_not_run, legacy_code_that_gcc_accepts_compiles,
    makefile_that_names_gcc_builds, stale_native_objects_are_reported,
    tentative_definitions_are_merged, zlib_is_found_once_installed,
};

fn main() -> ExitCode {
    let listed = TESTS.iter().chain(fortran::TESTS).map(|&(name, test)| trial::new(name, test));
    trial::run(listed.chain(differential::trials()).collect())
}

const TESTS: &[(&str, Test)] = trials!(
    abi::mixed_objects_are_refused_with_advice,
    abi::m32_applies_to_a_whole_build,
    abi::options_of_earlier_builds_keep_working,
    abi::linux_is_a_macro_unless_the_standard_is_strict,
    abi::va_list_works_in_every_standard,
    abi::address_of_a_va_list_parameter_works_or_is_refused,
    abi::step_program_needs_no_change,
    abi::whole_cxx_library_is_there,
    abi::check_names_calls_that_depend_on_argument_order,
    abi::check_warns_if_results_depend_on_the_heap,
    abi::sysroot_is_installed_from_its_release_file,
    alone::every_library_function_works_alone,
    alone::every_library_function_works_alone_with_m32,
    boinc::library_gives_the_results_of_the_original,
    boinc::imported_application_survives_a_restart,
    boinc::native_application_is_not_standalone,
    boinc::c_application_shows_stubs_and_its_last_words,
    boinc::import_finds_the_inputs_of_each_unit,
    running::trap_names_functions_and_lines,
    running::line_table_does_not_change_the_work_count,
    running::mismatched_call_is_explained,
    running::silent_failure_names_its_files,
    running::files_may_be_named_like_folders,
    running::cpu_limit_is_checked,
    running::time_budget_ends_after_the_same_work,
    seeding::c_idioms_give_distinct_streams,
    seeding::cxx_idioms_give_distinct_streams,
    seeding::fortran_idioms_give_distinct_streams,
    seeding::program_without_a_seed_source_gets_a_warning,
    speed::hot_spots_name_library_code_and_its_user,
    speed::hot_spots_find_code_without_loops,
    speed::hot_spots_show_lost_vector_code,
    speed::workers_recognise_wide_products,
    x86::intrinsics_equal_the_hardware,
    x86::intrinsics_compile_in_every_dialect,
    x86::all_feature_tests_agree,
    x86::assembly_with_one_vector_instruction_works,
    x86::files_are_embedded_by_assembly,
    x86::code_for_the_kernel_compiles,
    x86::constants_outside_of_an_enumeration_compile,
    x86::queries_name_files_that_exist,
    output::invalid_module_is_reported_and_not_written,
    output::killed_link_keeps_the_previous_program,
    output::dependency_file_names_the_program,
    overrides::own_definition_is_called_directly,
    overrides::own_wrapper_replaces_ours_with_a_warning,
    sources::libcxx_is_needed_only_by_programs_that_use_it,
    sources::geng_example_lists_every_graph_once,
    tutorial::tutorial_ends_with_verified_results,
    c_program_uses_threads_and_files,
    check_compares_a_c_program_with_its_native_build,
    builds::program_replaces_definitions_of_its_shared_library,
    check::version_of_a_library_gets_no_tolerance,
    check::missing_output_folder_is_named,
    check::last_bit_of_math_functions_is_named,
    check::missing_file_is_named_with_the_input_that_adds_it,
    check::missing_folder_is_named_with_the_input_that_adds_it,
    check::fma_in_the_native_build_is_named,
    check::file_in_proc_can_be_an_input,
    check::long_double_is_named_only_if_its_precision_matters,
    check::hints_fit_the_program,
    check::binary_formats_are_compared_by_their_content,
    edited_copy_of_a_source_is_announced,
    parser_of_shell_commands_survives_fuzzing,
    cxx_program_uses_the_standard_library,
    threaded_program_resumes_from_a_checkpoint,
    static_library_and_partial_link_work,
    makefile_that_names_gcc_builds,
    installed_wasm_opt_is_not_run,
    build_tools_get_inputs_and_keep_outputs,
    legacy_code_that_gcc_accepts_compiles,
    builds::code_that_clang_rejects_is_corrected_or_explained,
    builds::calls_without_a_prototype_are_adapted_across_files,
    builds::meson_probes_find_the_platform,
    builds::own_shared_libraries_are_linked_statically,
    builds::shared_libraries_keep_archives_and_constructor_order,
    builds::cmake_project_with_own_compiler_and_shared_library_builds,
    code_that_assumes_a_64_bit_long_is_fixed_or_reported,
    stale_native_objects_are_reported,
    tentative_definitions_are_merged,
    zlib_is_found_once_installed,
    listed_exit_codes_count_as_success,
    vector_instructions_match_x86,
    configure_test_programs_run_locally,
);

/// A temporary working folder for one test.
struct Folder(tempfile::TempDir);

impl Folder {
    /// Creates the folder, or returns the missing compiler tool as an error.
    fn new() -> Result<Self, String> {
        Tools::find(&SearchPaths::detect()).map_err(|missing| missing.to_string())?;
        needs_sysroot(env!("CARGO_BIN_EXE_manyhands"))?;
        Ok(Self(tempfile::tempdir().unwrap()))
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).unwrap();
    }

    /// Runs a program with the arguments in `line`, asserts success, and returns its stdout.
    fn run(&self, program: impl AsRef<Path>, line: &str) -> String {
        let Output { status, stdout, stderr } = Command::new(program.as_ref())
            .args(line.split_whitespace())
            .current_dir(self.0.path())
            .output()
            .unwrap();
        let error = String::from_utf8_lossy(&stderr);
        assert!(status.success(), "{} {line}: {status}\n{error}", program.as_ref().display());
        String::from_utf8(stdout).unwrap()
    }

    fn manyhands(&self, line: &str) -> String {
        self.run(env!("CARGO_BIN_EXE_manyhands"), line)
    }

    /// Runs a shell script in which `$M` is `manyhands`. Returns its exit code and all its output.
    fn shell(&self, script: &str) -> (i32, String) {
        let mut shell = Command::new("sh");
        shell.args(["-ec", &format!("exec 2>&1\n{script}")]).current_dir(self.0.path());
        let output = shell.env("M", env!("CARGO_BIN_EXE_manyhands")).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8_lossy(&output.stdout).into_owned())
    }

    #[track_caller]
    fn expect(&self, script: &str, code: i32, text: &str) {
        let (actual, output) = self.shell(script);
        assert!(actual == code && output.contains(text), "{script}: {actual}\n{output}");
    }

    /// Creates the cache folder `cache`, with the compiled sysroots but no installed libraries.
    fn share_sysroot(&self) {
        let script = r#"$M cc -m32 --version
            mkdir -p cache/manyhands/cc
            ln -s "${XDG_CACHE_HOME:-$HOME/.cache}"/manyhands/cc/sysroot-*/ cache/manyhands/cc
            for sysroot in "${XDG_CACHE_HOME:-$HOME/.cache}"/manyhands/cc/????????????????/; do
                copy=cache/manyhands/cc/$(basename "$sysroot")
                mkdir -p "$copy"
                ln -s "$sysroot"/include "$sysroot"/lib "$sysroot"/wrappers.rsp "$copy"
                cp -R "$sysroot"/src "$copy"
            done"#;
        self.expect(script, 0, "");
    }
}

fn c_program_uses_threads_and_files() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "program.c",
        r#"
        #include <pthread.h>
        #include <pwd.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <unistd.h>
        static void *twice(void *number) { return (void *)(2 * (long)number); }
        int main(int count, char **arguments) {
            pthread_t thread;
            void *made;
            if (pthread_create(&thread, NULL, twice, (void *)21) != 0) return 1;
            pthread_join(thread, &made);
            FILE *kept = tmpfile();
            fprintf(kept, "%d", (int)(long)made);
            rewind(kept);
            int number = 0;
            if (fscanf(kept, "%d", &number) != 1) return 2;
            printf("%s %d %d %.3Lf\n", arguments[count - 1], number, fork(), 0.5L);
            return system("ls") == -1 && getpwuid(getuid()) != NULL ? 0 : 3;
        }"#,
    );
    folder.manyhands("cc -Werror=all -o program program.c -lm -lpthread");
    assert_eq!(folder.manyhands("cc-run program last"), "last 42 -1 0.500\n");
    Ok(())
}

fn edited_copy_of_a_source_is_announced() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("a.c", "int main(void) {\n unsigned a = 0;\n asm(\"cpuid\" : \"+a\"(a));\n}");
    folder.expect("$M cc a.c", 0, "compiled an edited copy of a.c, to read line 3 as GCC does");
    Ok(())
}

fn parser_of_shell_commands_survives_fuzzing() -> Result<(), String> {
    needs_programs("gcc")?;
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/../toolchain/libc/tests/shell_syntax.c");
    let build = format!("gcc -fsanitize=address,undefined -fno-sanitize-recover=all '{source}'");
    Folder::new()?.expect(&format!("{build} && ./a.out && echo passed"), 0, "passed");
    Ok(())
}

fn check_compares_a_c_program_with_its_native_build() -> Result<(), String> {
    let folder = Folder::new()?;
    needs_programs("gcc")?;
    if !cfg!(target_pointer_width = "64") {
        return Err("the native build needs a 64-bit `long`".into());
    }
    let source = r#"#include <stdio.h>
        #include <stdlib.h>
        int main(int argc, char **argv) {
            FILE *scratch = fopen("scratch.dat", "w");
            REAL x = strtod(argv[1], NULL);
            printf("%s %d %g\n", argv[0], scratch != NULL, (double)(x / (x + argc)));
            printf("%lu\n", strtoul(argv[1], NULL, 10) * 100000);
        }"#;
    let job = "args = [\"{n}\"]\naxis = [{ name = \"n\", values = [7, 100000] }]";
    folder.write("job.toml", &format!("name = \"j\"\nmodule = \"program.wasm\"\n{job}\n"));
    folder.write("a.c", source);
    folder.run("gcc", "-DREAL=double a.c -o native");
    folder.manyhands("cc -O2 -DREAL=double a.c -o program.wasm");
    folder.expect("$M check job.toml --native native", 0, "the native results are identical");
    folder.manyhands("cc -m32 -O2 -DREAL=double a.c -o program.wasm");
    let (code, report) = folder.shell("$M check job.toml --native native");
    for part in ["unit 0    identical", "native   10000000000", "sandbox  1410065408"] {
        assert!(code == 1 && report.contains(part), "{report}");
    }
    assert!(!report.contains("long double"), "{report}");
    folder.write("a.c", &source.replace("REAL", "long double"));
    folder.manyhands("cc -O2 a.c -o program.wasm");
    folder.expect("$M check job.toml", 0, "main` computes with `long double`");
    Ok(())
}

fn cxx_program_uses_the_standard_library() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "program.cc",
        r#"
        #include <fstream>
        #include <iostream>
        #include <mutex>
        #include <vector>
        int main() {
            std::mutex mutex;
            std::lock_guard<std::mutex> guard(mutex);
            std::ofstream("/tmp/numbers") << 3 << ' ' << 4;
            std::ifstream file("/tmp/numbers");
            std::vector<int> numbers;
            for (int number; file >> number;) numbers.push_back(number);
            if (numbers.size() > 2) throw numbers;
            register int product = numbers.at(0) * numbers.at(1);
            std::cout << product << std::endl;
        }"#,
    );
    folder.manyhands("c++ -std=c++17 -O1 program.cc -o program");
    assert_eq!(folder.manyhands("cc-run program"), "12\n");
    Ok(())
}

fn threaded_program_resumes_from_a_checkpoint() -> Result<(), String> {
    let folder = Folder::new()?;
    let pool = include_str!("../../../toolchain/libc/tests/native/threads_pool.cc");
    folder.write("pool.cc", &pool.replace("i < 20000", "i < 500000"));
    folder.manyhands("c++ -std=c++17 -o pool.wasm pool.cc");
    let check = |rest: &str| {
        folder.write("job.toml", &format!("name = \"pool\"\nmodule = \"pool.wasm\"\n{rest}"));
        let printed = folder.manyhands("check job.toml --json");
        serde_json::from_str::<serde_json::Value>(&printed).unwrap()
    };
    let (resumed, plain) = (check(""), check("checkpoint = false"));
    assert!(resumed["checkpoint"]["step"].as_u64() > Some(1), "{resumed}");
    assert!(plain["checkpoint"].is_null() && resumed["reproducible"] == true, "{plain}");
    assert_eq!(resumed["outputs"], plain["outputs"]);
    Ok(())
}

fn static_library_and_partial_link_work() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write("answer.c", "int answer(void) { return 42; }");
    folder.write(
        "program.c",
        "#include <stdio.h>\nint answer(void);\nint main(void) { printf(\"%d\\n\", answer()); }",
    );
    let environment = folder.manyhands("cc --print-env");
    let archiver = environment.lines().find_map(|line| line.strip_prefix("export AR='"));
    let archiver = PathBuf::from(archiver.unwrap().trim_end_matches('\''));
    folder.manyhands("cc -fPIC -c answer.c");
    folder.run(archiver, "rcs libanswer.a answer.o");
    folder.manyhands("cc program.c -L. -Wl,-rpath,/usr/lib -lanswer -o program");
    assert_eq!(folder.manyhands("cc-run program"), "42\n");
    folder.manyhands("cc -r answer.o -o joined.o");
    folder.manyhands("cc program.c joined.o -o another");
    assert_eq!(folder.manyhands("cc-run another"), "42\n");
    Ok(())
}

fn listed_exit_codes_count_as_success() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "solver.c",
        r#"
        #include <stdio.h>
        #include <stdlib.h>
        int main(int count, char **arguments) {
            puts("s SATISFIABLE");
            if (count > 1) exit(atoi(arguments[1]));
            return 10;
        }"#,
    );
    folder.manyhands("cc solver.c -o solver");
    let outcome = |arguments: &str, successes: &str| {
        let job = "name = \"solver\"\nmodule = \"solver\"";
        folder.write("job.toml", &format!("{job}\nargs = {arguments}\nenv = {{ {successes} }}\n"));
        let mut check = Command::new(env!("CARGO_BIN_EXE_manyhands"));
        check.args(["check", "job.toml"]).current_dir(folder.0.path()).output().unwrap().status
    };
    let successes = "MANYHANDS_SUCCESS = \"10 20\"";
    assert!(outcome("[]", successes).success());
    assert!(outcome("[\"20\"]", successes).success());
    assert!(!outcome("[\"1\"]", successes).success(), "an unlisted exit code is a failure");
    assert!(!outcome("[]", "").success(), "by default, only 0 is a success");
    Ok(())
}

fn vector_instructions_match_x86() -> Result<(), String> {
    let folder = Folder::new()?;
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("../toolchain/libc/tests");
    folder.write("vectors.c", &fs::read_to_string(tests.join("vectors.c")).unwrap());
    folder.manyhands("cc -msse4.1 vectors.c -o vectors");
    let expected = fs::read_to_string(tests.join("vectors.expected")).unwrap();
    assert_eq!(folder.manyhands("cc-run vectors"), expected);
    Ok(())
}

fn configure_test_programs_run_locally() -> Result<(), String> {
    let folder = Folder::new()?;
    folder.write(
        "conftest.c",
        "#include <stdio.h>\nint main(void) { return fclose(fopen(\"conftest.out\", \"w\")); }",
    );
    folder.manyhands("cc -o conftest conftest.c");
    folder.run(folder.0.path().join("conftest"), "");
    assert!(folder.0.path().join("conftest.out").is_file());
    Ok(())
}
