//! The command line of `fold`. It writes its outputs to the working folder.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use fold::chain::{Chain, SIDE};
use fold::contacts::ContactMap;
use fold::exact::DensityOfStates;
use fold::model::{Model, TEMPERATURES};
use fold::state::State;
use fold::{analysis, plot, structure, trajectory};

const USAGE: &str = "usage:
  fold contacts STRUCTURE.pdb                         prints the contact map
  fold start CONTACTS MOVES TEMPERATURE TRAJECTORY    writes state.txt
  fold continue CONTACTS MOVES STATE                  writes state.txt
  fold analyse CONTACTS FOLDER                        writes folded.csv, free-energy.csv, fold.svg";

/// The moves between two pictures for the volunteer: about a fifth of a second.
const PREVIEW_MOVES: u64 = 10_000_000;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match run(&arguments.iter().map(String::as_str).collect::<Vec<_>>()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("fold: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[&str]) -> Result<()> {
    match arguments {
        ["contacts", pdb] => {
            print!("{}", read(pdb, structure::contact_map)?);
            Ok(())
        }
        ["start", contacts, moves, temperature, trajectory] => {
            let valid = temperature.parse().ok().filter(|it| TEMPERATURES.contains(it));
            let temperature = valid.ok_or_else(|| {
                let (low, high) = TEMPERATURES.into_inner();
                format!("TEMPERATURE is {temperature:?}; give a number from {low} to {high}")
            })?;
            let trajectory = trajectory
                .parse()
                .map_err(|error| format!("TRAJECTORY is {trajectory:?}: {error}"))?;
            simulate(contacts, moves, &State::unfolded(temperature, trajectory))
        }
        ["continue", contacts, moves, state] => {
            simulate(contacts, moves, &read(state, State::parse)?)
        }
        ["analyse", contacts, folder] => analyse(contacts, folder),
        _ => Err(USAGE.into()),
    }
}

fn simulate(contacts: &str, moves: &str, state: &State) -> Result<()> {
    let valid = moves.parse().ok().filter(|moves| *moves > 0);
    let moves = valid.ok_or_else(|| format!("MOVES is {moves:?}; give a whole number above 0"))?;
    let map = read(contacts, ContactMap::parse)?;
    let (model, mut chain) = (Model::new(&map), Chain::new(&map));
    let show = |native| {
        let pixels = chain.draw(native);
        let pixel = |x, y| pixels[usize::from(y) * usize::from(SIDE) + usize::from(x)];
        manyhands_task::preview(SIDE, SIDE, pixel);
    };
    let state = trajectory::advance_observed(&model, state, (moves, PREVIEW_MOVES), show);
    write("state.txt", &state.to_string())
}

fn analyse(contacts: &str, folder: &str) -> Result<()> {
    let model = Model::new(&read(contacts, ContactMap::parse)?);
    let paths = state_files(Path::new(folder)).map_err(|error| format!("{folder}: {error}"))?;
    if paths.is_empty() {
        return Err(format!("there is no *state.txt below {folder}").into());
    }
    let states = paths.iter().map(|path| read(path, State::parse)).collect::<Result<_>>()?;
    let (ensembles, exact) = (analysis::ensembles(states)?, DensityOfStates::new(&model));
    write("folded.csv", &analysis::folded_table(&ensembles, &exact))?;
    write("free-energy.csv", &analysis::free_energy_table(&ensembles, &exact))?;
    write("fold.svg", &plot::svg(&ensembles, &exact)?)
}

fn state_files(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            paths.extend(state_files(&entry.path())?);
        } else if entry.file_name().to_string_lossy().ends_with("state.txt") {
            paths.push(entry.path());
        }
    }
    Ok(paths)
}

/// Remarks in a PDB file may be in any encoding, so invalid UTF-8 is tolerated.
fn read<T, E: Error>(
    path: impl AsRef<Path>,
    parse: fn(&str) -> std::result::Result<T, E>,
) -> Result<T> {
    let name = path.as_ref().display();
    let bytes = fs::read(&path).map_err(|error| format!("cannot read {name}: {error}"))?;
    if bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]) {
        return Err(format!("{name} is UTF-16; save it as UTF-8").into());
    }
    Ok(parse(&String::from_utf8_lossy(&bytes)).map_err(|error| format!("{name}: {error}"))?)
}

fn write(name: &str, text: &str) -> Result<()> {
    Ok(fs::write(name, text).map_err(|error| format!("cannot write {name}: {error}"))?)
}
