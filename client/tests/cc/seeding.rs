//! The ways in which programs seed their generators give each unit of each stage its own stream.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use manyhands_test_support::campaign_size;
use manyhands_test_support::grid::Grid;
use manyhands_test_support::trial::needs_programs;

use crate::Folder;

/// Builds a program that prints a line for each idiom, with its name and its first numbers, and
/// runs it in two stages with the same seed and parameters.
fn assert_distinct(folder: &Folder, (compiler, name, source): (&str, &str, &str), idioms: usize) {
    folder.write(name, source);
    folder.manyhands(&format!("{compiler} -O1 -w {name} -o program.wasm"));
    let (grid, units) = (Grid::with_workers(&["ada"]), campaign_size(50, 1_000));
    fs::copy(folder.0.path().join("program.wasm"), grid.path("program.wasm")).unwrap();
    let files = grid.finish(grid.submit_text(&format!(
        "edition = 2\nname = 'seeds'\nmodule = 'program.wasm'\nseed = 1\nquorum.size = 1\n\
         checkpoint = false\n[[stage]]\nname = 'signal'\n\
         axis = [{{ name = 'n', range = {{ start = 1, end = {units} }} }}]\n\
         [[stage]]\nname = 'noise'\ninput = [{{ stage = 'signal' }}]"
    )));
    let mut streams = BTreeMap::<_, BTreeSet<_>>::new();
    for (_, bytes) in files.iter().filter(|(name, _)| name.ends_with("stdout")) {
        for line in str::from_utf8(bytes).unwrap().lines() {
            let (idiom, numbers) = line.trim().split_once(' ').unwrap();
            streams.entry(idiom).or_default().insert(numbers);
        }
    }
    let counts: Vec<_> = streams.iter().map(|(idiom, all)| (idiom, all.len())).collect();
    assert!(counts.len() == idioms && counts.iter().all(|it| it.1 == 2 * units), "{counts:?}");
}

pub(crate) fn c_idioms_give_distinct_streams() -> Result<(), String> {
    let source = r#"
        #define _GNU_SOURCE
        #include <pthread.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <sys/random.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <sys/time.h>
        #include <sys/utsname.h>
        #include <time.h>
        #include <unistd.h>
        static void show(const char *idiom, unsigned seed) {
            srand(seed);
            int first = rand();
            printf("%s %d %d\n", idiom, first, rand());
        }
        static unsigned hash(const char *text) { return *text ? *text + 33 * hash(text + 1) : 0; }
        int main(void) {
            struct timeval day; struct timespec now; struct stat file; struct utsname system;
            char host[64]; unsigned seed;
            show("time", time(NULL));
            show("pid", getpid());
            show("time^pid", time(NULL) ^ getpid());
            gettimeofday(&day, NULL), show("gettimeofday", day.tv_sec * 1000 + day.tv_usec);
            clock_gettime(CLOCK_MONOTONIC, &now), show("nanoseconds", now.tv_nsec);
            show("pthread_self", (unsigned long)pthread_self());
            show("gettid", syscall(SYS_gettid));
            gethostname(host, sizeof host), show("gethostname", hash(host));
            uname(&system), show("uname", hash(system.nodename));
            show("gethostid", gethostid());
            stat(".", &file), show("mtime", file.st_mtime);
            getrandom(&seed, sizeof seed, 0), show("getrandom", seed);
            fread(&seed, sizeof seed, 1, fopen("/dev/urandom", "r")), show("urandom", seed);
        }"#;
    assert_distinct(&Folder::new()?, ("cc", "seeds.c", source), 13);
    Ok(())
}

pub(crate) fn cxx_idioms_give_distinct_streams() -> Result<(), String> {
    let source = r#"
        #include <chrono>
        #include <cstdio>
        #include <random>
        #include <thread>
        using namespace std::chrono;
        static void show(const char *idiom, unsigned long seed) {
            std::printf("%s %lu\n", idiom, (unsigned long)std::mt19937_64(seed)());
        }
        static size_t thread_id() {
            return std::hash<std::thread::id>()(std::this_thread::get_id());
        }
        int main() {
            show("random_device", std::random_device()());
            show("system_clock", system_clock::now().time_since_epoch().count());
            show("steady_clock", steady_clock::now().time_since_epoch().count());
            show("main_thread", thread_id());
            std::thread([] { show("other_thread", thread_id()); }).join();
        }"#;
    assert_distinct(&Folder::new()?, ("c++", "seeds.cc", source), 5);
    Ok(())
}

pub(crate) fn fortran_idioms_give_distinct_streams() -> Result<(), String> {
    let source = "
        program seeds
          integer :: count, date(8)
          call random_seed()
          call show('random_seed')
          call random_init(.false., .true.)
          call show('random_init')
          call system_clock(count)
          call seed('system_clock', count)
          call date_and_time(values=date)
          call seed('date_and_time', ((date(3) * 24 + date(5)) * 60 + date(6)) * 60000 &
            + date(7) * 1000 + date(8))
          call seed('getpid', getpid())
          call seed('time', time())
        contains
          subroutine seed(idiom, value)
            character(*) :: idiom
            integer :: value, n, i
            call random_seed(size=n)
            call random_seed(put=[(value + 37 * i, i = 1, n)])
            call show(idiom)
          end subroutine
          subroutine show(idiom)
            character(*) :: idiom
            real(8) :: x(2)
            call random_number(x)
            print *, idiom, x
          end subroutine
        end program";
    let folder = Folder::new()?;
    needs_programs("flang-22")?;
    assert_distinct(&folder, ("fc", "seeds.f90", source), 6);
    Ok(())
}

pub(crate) fn program_without_a_seed_source_gets_a_warning() -> Result<(), String> {
    let folder = Folder::new()?;
    let job = "name = 'j'\nmodule = 'program.wasm'\naxis = [{ name = 'n', values = [1, 2] }]";
    folder.write("job.toml", job);
    for (seed, is_warned) in [("1", true), ("getpid()", false)] {
        let main = format!(r#"int main(void) {{ srand({seed}); printf("%d", rand()); }}"#);
        let headers = "#include <stdio.h>\n#include <stdlib.h>\n#include <unistd.h>";
        folder.write("a.c", &format!("{headers}\n{main}"));
        let (code, report) = folder.shell("$M cc a.c -o program.wasm; $M check job.toml");
        assert!(code == 0 && report.contains("differ only in `n`") == is_warned, "{report}");
    }
    Ok(())
}
